use std::fs;

use super::*;

const CERTIFICATE: &str = "MIIBAAAA";

fn server(keys: &str) -> String {
    format!("auth: {{ldap: {{servers: {{main: {{host: ldap.example.org, base: dc=example, {keys}}}}}}}}}")
}

#[test]
fn completes_servers_with_safe_defaults() {
    let auth = ExternalAuth::parse(&server("encryption: simple_tls")).unwrap();
    assert_eq!(auth.default, Some(Driver::Ldap));
    let config = &auth.drivers[0];
    assert_eq!(config.common["order"], json!(["main"]));
    assert_eq!(
        Value::Object(config.entries["main"].clone()),
        json!({
            "host": "ldap.example.org", "port": 636, "base": "dc=example", "auth_method": "simple",
            "encryption": {"method": "simple_tls", "tls_options": {"verify_mode": 1}},
            "mapping_default": 1, "mapping_filename": "ldap_main.yaml"
        })
    );
    let plain = ExternalAuth::parse(&server("mapping_default: false")).unwrap();
    assert!(!plain.drivers[0].entries["main"].contains_key("mapping_default"));
    assert!(
        plain.warnings()[0].contains("clear text"),
        "{:?}",
        plain.warnings()
    );
    assert_eq!(auth.warnings(), [""; 0]);
}

#[test]
fn keys_may_be_spelled_as_in_the_vendors_file() {
    let entry = |keys| ExternalAuth::parse(&server(keys)).map(|auth| auth.drivers[0].entries["main"].clone());
    assert_eq!(
        entry("':group': cn=cloud, ':encryption': ':simple_tls', ':verify': 'False', mapping_default: 'no'"),
        entry("group: cn=cloud, encryption: simple_tls, verify: false, mapping_default: false")
    );
    assert_eq!(
        entry("':group': a, group: b").unwrap_err(),
        ["auth.ldap.servers.main.group is given twice"]
    );
    assert_eq!(entry("mapping_default: '0'").unwrap()["mapping_default"], "0");
}

#[test]
fn reads_passwords_again() {
    let root = tempfile::tempdir().unwrap();
    let path = root.path().join("password");
    fs::write(&path, "first1\n").unwrap();
    let yaml = server(&format!("user: cn=one, password_file: {}", path.display()));
    let auth = ExternalAuth::parse(&yaml).unwrap();
    assert_eq!(auth.secrets(), ["first1"]);
    assert_eq!(auth.masked().secrets(), [HIDDEN]);
    fs::write(&path, "").unwrap();
    let auth = auth.with_reloaded_passwords();
    assert_eq!(auth.secrets(), ["first1"]);
    fs::write(&path, "second2").unwrap();
    assert_eq!(auth.with_reloaded_passwords().secrets(), ["second2"]);
}

#[test]
fn explains_errors() {
    #[derive(serde::Deserialize)]
    struct Case {
        config: String,
        error: String,
    }
    cases::check(include_str!("refused.yaml"), |case: Case| {
        let errors = ExternalAuth::parse(&case.config).err().unwrap_or_default();
        assert!(
            errors.iter().any(|error| error.contains(&case.error)),
            "{errors:?}"
        );
    });
}

#[test]
fn reads_a_certificate_in_pem_form() {
    let saml = |keys: &str| {
        format!(
            "auth: {{saml: {{sp_entity_id: one, acs_url: https://one.example.org/fireedge/api/auth/acs, providers: {{a: {{{keys}}}}}}}}}"
        )
    };
    let pem = "\"-----BEGIN CERTIFICATE-----\\nMIIB\\nAAAA\\n-----END CERTIFICATE-----\\n\"";
    let auth = ExternalAuth::parse(&saml(&format!("issuer: i, idp_cert: {pem}"))).unwrap();
    assert_eq!(auth.drivers[0].entries["a"]["idp_cert"], CERTIFICATE);
}
