//! The program that onepod puts in front of OpenNebula's SAML driver, with the real ruby-saml. The driver verifies the signature but not
//! whose assertion it is; here it is a script that records its input.

use std::fs;
use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::pod::run;

const PROGRAM: &str = include_str!("../../../onepod-settings/src/external_auth/saml-authenticate");
const DRIVER: &str = "/usr/share/onepod/data/remotes/auth/saml/authenticate";
/// What the recording driver exits with.
const DRIVER_CODE: i32 = 7;

fn assertion(id: &str, owner: &str, signature: &str) -> String {
    format!(
        "<saml:Assertion ID='{id}'>{signature}<saml:Subject><saml:NameID>{owner}</saml:NameID></saml:Subject></saml:Assertion>"
    )
}

/// Of a signature, the program reads only what it refers to.
fn signed(owner: &str) -> String {
    let signature = "<ds:Signature xmlns:ds='http://www.w3.org/2000/09/xmldsig#'><ds:SignedInfo><ds:Reference URI='#signed'/>\
                     </ds:SignedInfo></ds:Signature>";
    assertion("signed", owner, signature)
}

/// What oned sends to a driver.
fn request(user: &str, assertions: &str) -> String {
    let response = format!(
        "<samlp:Response xmlns:samlp='urn:oasis:names:tc:SAML:2.0:protocol' xmlns:saml='urn:oasis:names:tc:SAML:2.0:assertion' \
         ID='response'>{assertions}</samlp:Response>"
    );
    let secret = STANDARD.encode(response);
    format!("<AUTHN><USERNAME>{user}</USERNAME><PASSWORD>-</PASSWORD><SECRET>{secret}</SECRET></AUTHN>")
}

/// The input of the driver, or the error if the driver was not run.
fn authenticate(request: &str) -> Result<String, String> {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name);
    assert!(PROGRAM.contains(DRIVER));
    fs::write(path("program"), PROGRAM.replace(DRIVER, "./driver")).unwrap();
    fs::write(path("request"), request).unwrap();
    fs::write(
        path("script"),
        format!("#!/bin/sh\ncat >received\nexit {DRIVER_CODE}\n"),
    )
    .unwrap();
    // A file that this process wrote may be open in a fork of another test, and could not be executed.
    let script = "install script driver && cat request | ruby program";
    let output = run(Command::new("sh").args(["-c", script]).current_dir(dir.path()));
    let received = fs::read_to_string(path("received"));
    let code = output.code;
    let errors = output.stderr;
    assert_eq!(code, if received.is_ok() { DRIVER_CODE } else { 1 }, "{errors}");
    received.map_err(|_| errors)
}

#[test]
fn the_owner_of_an_assertion_reaches_the_driver() {
    let larger_than_a_pipe = signed("alice") + &" ".repeat(100_000);
    for (user, assertions) in [
        ("alice", signed("alice")),
        ("alice%40example.org", signed("alice@example.org")),
        ("alice", larger_than_a_pipe),
    ] {
        let request = request(user, &assertions);
        assert_eq!(authenticate(&request), Ok(request));
    }
}

#[test]
fn nobody_logs_in_as_another_user() {
    let unsigned = assertion("unsigned", "oneadmin", "");
    for assertions in [
        signed("alice"),
        signed("Oneadmin"),
        signed("oneadmin<!---->.example.org"),
        unsigned.clone(),
        unsigned.clone() + &signed("alice"),
        signed("alice") + &unsigned,
        String::new(),
    ] {
        let error = authenticate(&request("oneadmin", &assertions)).unwrap_err();
        assert!(
            error.contains("not signed, or belongs to another user"),
            "{assertions}: {error}"
        );
    }
}

#[test]
fn an_unreadable_request_is_refused() {
    for request in ["", "<AUTHN>", "<AUTHN><USERNAME>alice</USERNAME></AUTHN>"] {
        let error = authenticate(request).unwrap_err();
        assert!(
            error.starts_with("cannot read the SAML assertion: "),
            "{request}: {error}"
        );
    }
}
