//! Values mean what the user has typed, however it is spelled.

use chart_tests::helm;
use serde_json::{Value, json};

use crate::{HELMS, RELEASE, manifests_of_one_helm, objects, overrides, refuses, warnings};

/// Renders values as they are written: it is Helm's YAML that changes numbers.
fn render_text(values: &str) -> Result<String, helm::Error> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, values).unwrap();
    let chart = crate::released_chart().display().to_string();
    let file = file.path().display().to_string();
    HELMS[0].run(&[
        "template",
        RELEASE,
        &chart,
        "--values",
        &file,
        "--kube-version",
        helm::KUBERNETES,
    ])
}

#[test]
fn all_spellings_give_the_same_manifests() {
    let backup = "repository: 's3:https://s3.example.org/b', existingSecret: b";
    let usual = format!(
        r#"{{debug: true, config: {{oned: {{LOG/DEBUG_LEVEL: 2, "VM_MAD[NAME=kvm]": {{TYPE: x}}}}, oneflow: {{log/level: 3}}, fireedge: {{guacd/port: 4823}}}},
        auth: {{ldap: {{servers: {{ad: {{host: dc, base: b, group: g, encryption: simple_tls, user: u, password: {{secretKeyRef: {{name: a, key: b}}}}}}}}}}}},
        backup: {{{backup}, schedule: "0 3 * * *"}}, restore: {{snapshot: "12345678", token: "20261224", startEmpty: "20261224"}},
        upgrade: {{quiesce: {{timeout: 90}}}}, metrics: {{opennebula: {{enabled: true, interval: 120}}}}, uploads: {{maxSize: 50Gi}}}}"#
    );
    let other = format!(
        r#"{{debug: True, config: {{oned: {{log: {{debug_level: 2}}, "vm_mad[name=kvm]": {{type: x}}}}, oneflow: {{":log": {{":level": 3}}}}, fireedge: {{guacd: {{port: 4823}}}}}},
        auth: {{ldap: {{servers: {{ad: {{":host": dc, ":base": b, ":group": g, ":encryption": simple_tls, ":user": u, ":password": {{secretKeyRef: {{name: a, key: b}}}}}}}}}}}},
        backup: {{{backup}, schedule: "0  3 * * * "}}, restore: {{snapshot: 12345678, token: 20261224, startEmpty: 20261224}},
        upgrade: {{quiesce: {{timeout: 1m30s}}}}, metrics: {{opennebula: {{enabled: on, interval: 2m}}}}, uploads: {{maxSize: 53687091200}}}}"#
    );
    let manifests = render_text(&usual).unwrap();
    assert_eq!(render_text(&other).unwrap(), manifests);
    let file = overrides(&objects(&manifests));
    assert_eq!(file["oned"]["LOG/DEBUG_LEVEL"], 2);
    assert_eq!(file["auth"]["ldap"]["servers"]["ad"]["group"], "g");
    assert_eq!(file["sunstone"]["max_upload_file_size"], 50_u64 << 30);
}

#[test]
fn numbers_that_yaml_may_have_changed_are_named() {
    for (values, name) in [
        (
            "config: {oned: {DEFAULT_UMASK: 077}}",
            "config.oned.DEFAULT_UMASK",
        ),
        (
            "config: {oned: {default_umask: 0177}}",
            "config.oned.DEFAULT_UMASK",
        ),
        (
            "config: {oned: {MAX_CONN: 12345678901234567891}}",
            "config.oned.MAX_CONN",
        ),
        ("resources: {limits: {memory: 512m}}", "resources.limits.memory"),
    ] {
        let warnings = warnings(&objects(&render_text(values).unwrap()));
        assert!(warnings.contains(name), "{values}: {warnings}");
    }
    let error = render_text("restore: {snapshot: 01234567}").unwrap_err();
    assert!(error.to_string().contains("restore.snapshot"), "{error}");
    let quoted = render_text(r#"config: {oned: {DEFAULT_UMASK: "077"}}"#).unwrap();
    assert_eq!(overrides(&objects(&quoted))["oned"]["DEFAULT_UMASK"], "077");
}

#[test]
fn large_overrides_get_a_warning_while_they_fit() {
    let values = |bytes| json!({"config": {"oned": {"A": "a".repeat(bytes)}}});
    assert!(warnings(&objects(&manifests_of_one_helm(&values(300_000)))).contains("256 KiB"));
    refuses(&values(1_100_000), &["1 MiB"]);
}

#[test]
fn defaults_of_the_first_charts_are_accepted_for_features_that_are_off() {
    let values = |url: &str, is_enabled: bool| -> Value {
        json!({
            "fireedgeProxy": {"enabled": true, "publicURL": url, "image": {"repository": "nginx"}, "resources": {}},
            "vnm": {"tproxy": {"enabled": is_enabled, "onegateRemoteAddr": ""}},
        })
    };
    assert_eq!(
        manifests_of_one_helm(&values("", false)),
        manifests_of_one_helm(&json!({}))
    );
    refuses(
        &values("https://one.example.org", true),
        &["fireedgeProxy was removed", "vnm was removed"],
    );
}
