//! The image's configuration: what a container runtime does without further options.

use anyhow::Result;
use attributes::contract;
use serde_json::{Value, json};

use crate::findings::{Findings, text};
use crate::unpacked::{Unpacked, environment, exposed_ports, healthcheck};

const LABELS: [&str; 6] = ["title", "description", "version", "licenses", "source", "vendor"];
/// Parts of the names of variables whose value is secret.
const SECRET: [&str; 7] = [
    "PASSWORD",
    "PASSWD",
    "SECRET",
    "TOKEN",
    "KEY",
    "CREDENTIAL",
    "AUTH",
];

/// User, command, stop signal, health check and labels are the published ones, and no secret is in the environment.
#[contract]
fn configuration_is_the_published_one() -> Result<()> {
    let image = Unpacked::from_environment()?;
    check(&image.config, &image.release).expect_none()
}

fn check(config: &Value, release: &str) -> Findings {
    let mut findings = Findings::default();
    for (part, expected) in [
        ("User", json!("9869:9869")),
        ("Entrypoint", json!(["/usr/local/bin/onepod"])),
        ("Cmd", json!(["run"])),
        ("StopSignal", json!("SIGTERM")),
        ("WorkingDir", json!("/var/lib/one")),
    ] {
        let found = &config[part];
        findings.add_unless(*found == expected, part, format!("{found}, not {expected}"));
    }
    let health = healthcheck(config).join(" ");
    findings.add_unless(
        health.contains("onepod probe ready startup"),
        "Healthcheck",
        format!("\"{health}\""),
    );
    for name in LABELS {
        let label = format!("org.opencontainers.image.{name}");
        let value = config["Labels"][&label].as_str().unwrap_or_default().trim();
        let valid = if name == "version" {
            value == release
        } else {
            !value.is_empty()
        };
        findings.add_unless(valid, "Labels", format!("{label} is \"{value}\""));
    }
    let environment = environment(config);
    for name in ["PATH", "HOME", "LANG"] {
        findings.add_unless(
            environment.contains_key(name),
            "Env",
            format!("{name} is missing"),
        );
    }
    for name in environment.keys().filter(|name| is_secret(name)) {
        findings.add("Env", format!("{name} is a secret"));
    }
    findings.add_unless(exposed_ports(config).next().is_some(), "ExposedPorts", "none");
    findings
}

/// The path of a file with a secret is not secret.
fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_uppercase();
    !name.ends_with("_FILE") && SECRET.iter().any(|part| name.contains(part))
}

#[test]
fn each_deviation_is_named() {
    let published = json!({
        "User": "9869:9869", "ExposedPorts": {"2633/tcp": {}}, "StopSignal": "SIGTERM",
        "Healthcheck": {"Test": ["CMD", "/usr/local/bin/onepod", "probe", "ready", "startup"]},
        "Entrypoint": ["/usr/local/bin/onepod"], "Cmd": ["run"], "WorkingDir": "/var/lib/one",
        "Env": ["PATH=/bin", "HOME=/var/lib/one", "LANG=C.UTF-8", "DB_PASSWORD_FILE=/x"],
        "Labels": {
            "org.opencontainers.image.title": "a", "org.opencontainers.image.description": "b",
            "org.opencontainers.image.version": "7.2.0", "org.opencontainers.image.licenses": "c",
            "org.opencontainers.image.source": "d", "org.opencontainers.image.vendor": "e",
        },
    });
    assert_eq!(text(check(&published, "7.2.0")), "");
    let version = "org.opencontainers.image.version is \"7.2.0\"";
    assert_eq!(text(check(&published, "7.2.1")), format!("Labels: {version}"));
    for (part, value, finding) in [
        ("User", json!("root"), r#"User: "root", not "9869:9869""#),
        ("StopSignal", json!(null), r#"StopSignal: null, not "SIGTERM""#),
        (
            "Entrypoint",
            json!(["sh"]),
            r#"Entrypoint: ["sh"], not ["/usr/local/bin/onepod"]"#,
        ),
        ("Cmd", json!(["check"]), r#"Cmd: ["check"], not ["run"]"#),
        ("WorkingDir", json!("/"), r#"WorkingDir: "/", not "/var/lib/one""#),
        ("Healthcheck", json!({"Test": ["NONE"]}), r#"Healthcheck: """#),
        ("ExposedPorts", json!({}), "ExposedPorts: none"),
        ("Env", json!(["PATH=/bin", "LANG=C"]), "Env: HOME is missing"),
        (
            "Env",
            json!(["PATH=/", "HOME=/", "LANG=C", "db_password=abc"]),
            "Env: db_password is a secret",
        ),
    ] {
        let mut config = published.clone();
        config[part] = value;
        assert_eq!(text(check(&config, "7.2.0")), finding, "{part}");
    }
}
