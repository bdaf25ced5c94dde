//! The command line tools.

use std::fs;

use crate::front_end::{FrontEnd, PASSWORD, assert_contains};

#[test]
fn a_failed_call_exits_with_255() {
    let front = FrontEnd::new();
    front.fails("oneuser list", &["Failed to open TCP connection"]);
    let _oned = front.up();
    front.write_auth("one_auth", "oneadmin:wrong\n");
    front.fails("oneuser list", &["User couldn't be authenticated"]);
}

#[test]
fn a_password_is_changed_in_the_database_and_not_in_the_file() {
    let front = FrontEnd::new();
    let _oned = front.up();
    front.ok("oneuser passwd 0 new");
    assert!(front.session_is_valid("new"));
    assert!(!front.session_is_valid(PASSWORD));
    let file = fs::read_to_string(front.auth("one_auth")).unwrap();
    assert_eq!(file, format!("oneadmin:{PASSWORD}\n"));
}

#[test]
fn invalid_passwords_are_refused() {
    let front = FrontEnd::new();
    let _oned = front.up();
    for (password, refusal) in [
        ("", "Invalid password, it cannot be empty"),
        ("a b", "Invalid password, character ' ' is not allowed"),
        (
            "x".repeat(257).as_str(),
            "Password is longer than max allowed length. Max allowed length for the driver core : 256 bytes",
        ),
    ] {
        let (code, text) = front.run_with(&["oneuser", "passwd", "0", password], &[]);
        assert!(code == 255, "{text}");
        assert!(text.contains(&format!("[one.user.passwd] {refusal}")), "{text}");
    }
    // serveradmin's driver accepts longer ones.
    front.ok(&format!("oneuser passwd 1 {}", "x".repeat(300)));
    assert!(front.session_is_valid(PASSWORD));
}

#[test]
fn the_lists_show_the_objects_of_a_new_installation() {
    let front = FrontEnd::new();
    let _oned = front.up();
    for (tool, expected) in [
        ("oneuser", &["oneadmin", "serveradmin"][..]),
        ("onegroup", &["oneadmin", "users"]),
        ("onedatastore", &["system", "default", "files"]),
        ("onecluster", &["default"]),
        ("onezone", &["OpenNebula"]),
        ("onehost", &["ID", "NAME"]),
        ("onevm", &["ID", "NAME"]),
    ] {
        assert_contains(&front.ok(&format!("{tool} list")), expected);
    }
    front.ok("oneshowback calculate");
}
