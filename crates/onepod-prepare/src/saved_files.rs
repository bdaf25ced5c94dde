//! Each kind of file in each way that people save it. The program that reads the result judges it.
//!
//! `ssh::tests` does the same for keys. That module and `remotes::tests` write their files with the functions of this one.

#![expect(clippy::disallowed_methods, reason = "no reaper runs in this process")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use onepod_settings::trust;
use onepod_settings::{self as settings, Database, Overrides, Settings};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyPair};
use scratch::{self, Scratch, ways};

use super::render;

/// Writes a file with the directories above it.
pub(crate) fn put(path: &Path, content: impl AsRef<[u8]>) -> PathBuf {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
    path.to_owned()
}

/// Writes a file below the root, and returns its path as the value of a setting.
pub(crate) fn save(root: &Scratch, name: &str, content: impl AsRef<[u8]>) -> String {
    put(&root.paths.root().join(name), content).display().to_string()
}

fn load(variable: &str, path: impl AsRef<Path>) -> Settings {
    scratch::settings(&[(variable, path.as_ref().to_str().unwrap())])
}

/// The output of a command that must succeed, and whose last argument is this file.
pub(crate) fn run(command: &str, file: impl AsRef<Path>) -> String {
    let script = format!("{command} \"$0\"");
    let file = file.as_ref();
    let output = Command::new("sh")
        .args(["-c", &script])
        .arg(file)
        .output()
        .unwrap();
    assert!(output.status.success(), "{command} {file:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn passwords() {
    let root = Scratch::new();
    for (way, bytes) in ways("pa:ß w0rd\n") {
        let path = save(&root, "password", bytes);
        let config = format!(
            "auth: {{ldap: {{servers: {{a: {{host: a, base: b, user: c, password_file: {path}}}}}}}}}"
        );
        let config = save(&root, "config", config);
        let settings = scratch::settings(&[
            ("DB_BACKEND", "mysql"),
            ("DB_HOST", "db"),
            ("DB_PASSWORD_FILE", &path),
            ("ONEPOD_BACKUP_REPOSITORY", "/backup"),
            ("ONEPOD_BACKUP_PASSWORD_FILE", &path),
            ("ONEPOD_CONFIG", &config),
        ]);
        let Database::MySql(server) = settings.database() else {
            panic!("{way}")
        };
        let backup = &settings.backup().unwrap().password;
        let ldap = settings.external_auth().secrets();
        assert_eq!(
            [server.password().expose(), backup.expose(), &ldap[0]],
            ["pa:ß w0rd"; 3],
            "{way}"
        );
    }
    for (way, bytes) in ways("pa:ssw0rd \n") {
        let settings = load("ONEADMIN_PASSWORD_FILE", save(&root, "password", bytes));
        assert_eq!(
            settings.oneadmin_password().unwrap().expose(),
            "pa:ssw0rd",
            "{way}"
        );
    }
}

#[test]
fn certificates() {
    let root = Scratch::new();
    let [first, second] = ["first", "second"].map(|name| {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, name);
        params.self_signed(&KeyPair::generate().unwrap()).unwrap()
    });
    let one = first.pem();
    let two = second.pem();
    let joined = [
        ("joined", format!("{}{two}", one.trim_end())),
        ("comments", format!("# é\n{one}subject=b\n{two}")),
    ];
    let mut given = Vec::from(ways(&format!("{one}{two}")));
    given.extend(joined.map(|(way, text)| (way, text.into())));
    given.push(("DER", first.der().to_vec()));
    // Unlike PEM, DER has one certificate in a file.
    save(&root, "DER/b", second.der());
    for (way, bytes) in given {
        let directory = root.paths.root().join(way);
        put(&directory.join("a"), bytes);
        let bundle = trust::write(&load("ONEPOD_EXTRA_CAS", &directory), &root.paths)
            .unwrap()
            .unwrap();
        for certificate in [&one, &two] {
            let verify = format!("openssl verify -CAfile '{}'", bundle.display());
            assert!(
                run(&verify, save(&root, "one.crt", certificate)).contains("OK"),
                "{way}"
            );
        }
    }
    let mut lines: Vec<&str> = one.lines().collect();
    lines.remove(2);
    let damaged = root.paths.root().join("damaged");
    put(&damaged.join("a"), format!("{two}{}", lines.join("\n")));
    let error = settings::load([("ONEPOD_EXTRA_CAS".into(), damaged.into())]).unwrap_err();
    assert!(
        error.to_string().contains("its part 2 is incomplete or damaged"),
        "{error}"
    );
}

#[test]
fn hooks() {
    for (way, bytes) in ways("#!/bin/sh\nif true; then\n  echo \"café\"\nfi\n") {
        let root = Scratch::new();
        save(&root, "given/etc/one/hook.sh", bytes);
        let settings = load("ONEPOD_FILES", root.paths.root().join("given"));
        render::extra_files::write_configuration(settings.extra_files(), &root.paths).unwrap();
        assert_eq!(
            run("exec", root.paths.etc_one().join("hook.sh")),
            "café\n",
            "{way}"
        );
    }
}

#[test]
fn overrides() {
    let root = Scratch::new();
    let text = "oned:\n  DEFAULT_UMASK: 077 # private\n  LOG_CALL_FORMAT: é\n";
    for (way, bytes) in ways(text) {
        let settings = load("ONEPOD_CONFIG", save(&root, "config", bytes));
        assert_eq!(settings.overrides(), &Overrides::parse(text).unwrap(), "{way}");
    }
}
