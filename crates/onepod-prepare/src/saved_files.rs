//! Each kind of file in each way that people save it. The program that reads the result judges it.

#![expect(clippy::disallowed_methods, reason = "no reaper runs in this process")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use onepod_os::files;
use onepod_settings::trust;
use onepod_settings::{self as settings, Database, Overrides, Settings};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyPair};
use scratch::{self, Scratch, ways};

use super::{render, ssh};

fn save(root: &Scratch, name: &str, bytes: &[u8]) -> PathBuf {
    let path = root.paths.root().join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, bytes).unwrap();
    path
}

/// A volume as it is before the stage of ssh.
fn volume() -> Scratch {
    let root = Scratch::new();
    for directory in [
        root.paths.ssh_dir(),
        root.paths.own_data(),
        root.paths.run_onepod(),
    ] {
        files::private_directory(&directory).unwrap();
    }
    let user = format!(
        "oneadmin:x:{}:0::/:/bin/sh\n",
        rustix::process::geteuid().as_raw()
    );
    save(&root, "etc/passwd", user.as_bytes());
    root
}

fn load(variable: &str, path: &Path) -> Settings {
    scratch::settings(&[(variable, path.to_str().unwrap())])
}

/// The output of a command that must succeed, and whose last argument is this file.
fn run(command: &str, file: &Path) -> String {
    let mut shell = Command::new("sh");
    let output = shell
        .args(["-c", &format!("{command} \"$0\"")])
        .arg(file)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{command} {}: {output:?}",
        file.display()
    );
    String::from_utf8(output.stdout).unwrap()
}

/// A private key and the public one, without a comment.
fn new_key(options: &str) -> (String, String) {
    let root = Scratch::new();
    let path = root.paths.root().join("key");
    run(&format!("ssh-keygen -q -N '' -C '' {options} -f"), &path);
    (fs::read_to_string(&path).unwrap(), run("ssh-keygen -y -f", &path))
}

#[test]
fn passwords() {
    let root = Scratch::new();
    for (way, bytes) in ways("pa:ß w0rd\n") {
        let path = save(&root, "password", &bytes).display().to_string();
        let config = format!(
            "auth: {{ldap: {{servers: {{a: {{host: a, base: b, user: c, password_file: {path}}}}}}}}}"
        );
        let config = save(&root, "config", config.as_bytes()).display().to_string();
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
        let (backup, ldap) = (
            &settings.backup().unwrap().password,
            settings.external_auth().secrets(),
        );
        assert_eq!(
            [server.password().expose(), backup.expose(), &ldap[0]],
            ["pa:ß w0rd"; 3],
            "{way}"
        );
    }
    for (way, bytes) in ways("pa:ssw0rd \n") {
        let settings = load("ONEADMIN_PASSWORD_FILE", &save(&root, "password", &bytes));
        assert_eq!(
            settings.oneadmin_password().unwrap().expose(),
            "pa:ssw0rd",
            "{way}"
        );
    }
}

#[test]
fn private_keys_and_known_hosts() {
    for options in ["-t ed25519", "-t rsa -b 2048 -m PEM", "-t rsa -b 2048 -m PKCS8"] {
        let (key, public) = new_key(options);
        let pasted = [
            ("indented", key.replace('\n', "\n  ")),
            ("in one line", key.replace('\n', "\\n")),
        ];
        let keys = ways(&key)
            .into_iter()
            .chain(pasted.map(|(way, text)| (way, text.into())));
        for ((way, key), (_, hosts)) in
            keys.zip(ways(&format!("kvm-1 {public}kvm-2 {public}")).iter().cycle())
        {
            let root = volume();
            let [key, hosts] = [("key", &key), ("hosts", hosts)]
                .map(|(name, bytes)| save(&root, name, bytes).display().to_string());
            let settings =
                scratch::settings(&[("SSH_PRIVATE_KEY_FILE", &key), ("SSH_KNOWN_HOSTS_FILE", &hosts)]);
            ssh::prepare(&settings, &root.paths, &|_| {}).unwrap();
            let (directory, key) = (root.paths.ssh_dir(), settings.ssh_key().unwrap());
            assert_eq!(
                run("ssh-keygen -y -f", &directory.join(key.file_name())),
                public,
                "{options}, {way}"
            );
            assert_eq!(key.identity(), public.trim(), "{options}, {way}");
            for host in ["kvm-1", "kvm-2"] {
                let found = run(
                    &format!("ssh-keygen -F {host} -f"),
                    &directory.join("known_hosts"),
                );
                assert!(
                    found.contains(&format!("{host} {}", public.trim())),
                    "{way}: {found}"
                );
            }
        }
    }
}

#[test]
fn a_key_that_an_earlier_release_has_installed_with_crlf_is_repaired() {
    let (root, (key, public)) = (volume(), new_key("-t ed25519"));
    let path = root.paths.ssh_dir().join("id_ed25519");
    files::write(&path, key.replace('\n', "\r\n").as_bytes(), 0o600).unwrap();
    ssh::prepare(&scratch::settings(&[]), &root.paths, &|_| {}).unwrap();
    assert_eq!(run("ssh-keygen -y -f", &path), public);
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
    let (one, two) = (first.pem(), second.pem());
    let joined = [
        ("joined", format!("{}{two}", one.trim_end())),
        ("comments", format!("# é\n{one}subject=b\n{two}")),
    ];
    let given = ways(&format!("{one}{two}"))
        .into_iter()
        .chain(joined.map(|(way, text)| (way, text.into())));
    let given = given.map(|(way, bytes)| (way, [bytes, two.clone().into()], true));
    for (way, [a, b], is_both) in given.chain([("DER", [first.der().to_vec(), second.der().to_vec()], false)])
    {
        let directory = root.paths.root().join(way);
        save(&root, &format!("{way}/a"), &a);
        if !is_both {
            save(&root, &format!("{way}/b"), &b);
        }
        let bundle = trust::write(&load("ONEPOD_EXTRA_CAS", &directory), &root.paths)
            .unwrap()
            .unwrap();
        for certificate in [&one, &two] {
            let verify = format!("openssl verify -CAfile '{}'", bundle.display());
            assert!(
                run(&verify, &save(&root, "one.crt", certificate.as_bytes())).contains("OK"),
                "{way}"
            );
        }
    }
    let mut lines: Vec<&str> = one.lines().collect();
    lines.remove(2);
    let damaged = save(
        &root,
        "damaged/a",
        format!("{two}{}", lines.join("\n")).as_bytes(),
    );
    let error = settings::load([("ONEPOD_EXTRA_CAS".into(), damaged.parent().unwrap().into())]).unwrap_err();
    assert!(
        error.to_string().contains("its part 2 is incomplete or damaged"),
        "{error}"
    );
}

#[test]
fn hooks() {
    for (way, bytes) in ways("#!/bin/sh\nif true; then\n  echo \"café\"\nfi\n") {
        let root = Scratch::new();
        save(&root, "given/etc/one/hook.sh", &bytes);
        let settings = load("ONEPOD_FILES", &root.paths.root().join("given"));
        render::extra_files::write_configuration(settings.extra_files(), &root.paths).unwrap();
        assert_eq!(
            run("exec", &root.paths.etc_one().join("hook.sh")),
            "café\n",
            "{way}"
        );
    }
}

#[test]
fn overrides() {
    let (root, text) = (
        Scratch::new(),
        "oned:\n  DEFAULT_UMASK: 077 # private\n  LOG_CALL_FORMAT: é\n",
    );
    for (way, bytes) in ways(text) {
        let settings = load("ONEPOD_CONFIG", &save(&root, "config", &bytes));
        assert_eq!(settings.overrides(), &Overrides::parse(text).unwrap(), "{way}");
    }
}
