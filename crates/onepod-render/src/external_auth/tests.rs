use std::fs;

use scratch::{self, Scratch};

use crate::RenderError;

const LDAP: &str = "server 1:\n  :host: localhost\n  :port: 389\n  :base: dc=a\n  :auth_method: :simple\n  :mapping_default: 1\n  \
                    :mapping_filename: a.yaml\n  #:user_field: 'cn'\n";

/// Renders with this section `auth` over a release that has LDAP.
fn start(auth: &str) -> Result<(String, Vec<String>), RenderError> {
    let root = Scratch::new();
    let from = root.paths.pristine_etc();
    let to = root.paths.etc_one();
    for etc in [&from, &to] {
        fs::create_dir_all(etc.join("auth")).unwrap();
        fs::write(
            etc.join("oned.conf"),
            "AUTH_MAD = [ AUTHN = \"ldap,server_cipher\" ]\n",
        )
        .unwrap();
        fs::write(etc.join("monitord.conf"), "NETWORK = [ PORT = 4124 ]\n").unwrap();
        fs::write(etc.join("auth/ldap_auth.conf"), LDAP).unwrap();
        fs::write(etc.join("auth/saml_auth.conf"), "").unwrap();
    }
    let config = root.paths.root().join("config.yaml");
    fs::write(&config, auth).unwrap();
    let settings = scratch::settings(&[("ONEPOD_CONFIG", config.to_str().unwrap())]);
    let plan = crate::preview(&settings, &root.paths)?.unwrap();
    crate::render(&settings, &root.paths)?;
    let oned = fs::read_to_string(to.join("oned.conf")).unwrap();
    assert!(oned.contains("DEFAULT_AUTH = \"ldap\""), "{oned}");
    Ok((
        fs::read_to_string(to.join("auth/ldap_auth.conf")).unwrap(),
        plan.warnings,
    ))
}

#[test]
fn writes_what_the_driver_reads() {
    let (text, warnings) = start(
        "auth:\n  ldap:\n    match_user_regex: [{'^(.*)@z$': b}, {'^(.*)@a$': [a, b]}]\n    servers:\n      \
         a: {host: a.example.org, base: 'ou=Köln, dc=example', encryption: start_tls, user_fild: uid}\n      \
         b: {host: b.example.org, base: dc=example, encryption: start_tls}\n",
    )
    .unwrap();
    insta::assert_snapshot!(text);
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].contains("did you mean user_field?"), "{warnings:?}");
}

#[test]
fn refuses_what_the_release_does_not_have() {
    for (auth, part) in [
        (
            "auth: {ldap: {servers: {a: {host: a, base: b, port: many}}}}",
            "auth.ldap, a: port must be a whole number",
        ),
        (
            "auth: {saml: {sp_entity_id: a, acs_url: http://a/fireedge/api/auth/acs, providers: {a: {issuer: i, idp_cert: MIIBAAAA}}}}",
            "has no logins by saml",
        ),
    ] {
        let error = start(auth).unwrap_err().to_string();
        assert!(error.contains(part), "{error}");
    }
}
