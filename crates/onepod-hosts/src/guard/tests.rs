//! The prologue runs in a real bash. A script stands in for ssh, and runs its command on this machine.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Output};

use tempfile::TempDir;

use super::*;

fn words(line: &str) -> Vec<OsString> {
    line.split(' ').map(OsString::from).collect()
}

#[test]
fn finds_the_command_as_ssh_does() {
    for (line, expected) in [
        ("kvm-1 true", Some(("kvm-1", 1))),
        (
            "-n -o ControlMaster=no -oPort=22 kvm-1 bash -s",
            Some(("kvm-1", 5)),
        ),
        ("-nAp 22 oneadmin@kvm-1 -l root ls -l", Some(("kvm-1", 5))),
        ("-e none -- kvm-1 -N", Some(("kvm-1", 4))),
        ("kvm-1 -- -s", Some(("kvm-1", 2))),
        ("-oUser=sNG kvm-1 true", Some(("kvm-1", 2))),
        ("kvm-1", None),
        ("backup -s sftp", None),
        ("-fNL 1:localhost:5900 kvm-1", None),
        ("-O exit kvm-1 x", None),
    ] {
        let expected = expected.map(|(name, position)| (name.to_owned(), position));
        assert_eq!(find_command(&words(line)), expected, "{line}");
    }
}

#[test]
fn without_a_front_end_nothing_changes() {
    let root = TempDir::new().unwrap();
    let arguments = guarded_arguments(words("kvm-1 true"), &Paths::new(root.path())).unwrap();
    assert_eq!(arguments, words("kvm-1 true"));
}

#[expect(clippy::disallowed_methods, reason = "no reaper runs in this test")]
fn on_host(record: Option<&str>, accepted_runs: Option<&str>, command: &[u8]) -> Output {
    let home = TempDir::new().unwrap();
    let machine = fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let folder = home.path().join(".front-end").join(machine.trim());
    fs::create_dir_all(&folder).unwrap();
    if let Some(record) = record {
        fs::write(folder.join("owner"), record).unwrap();
    }
    let ssh = home.path().join("ssh");
    fs::write(
        &ssh,
        "#!/bin/sh\nwhile [ \"$1\" = -o ]; do shift 2; done; shift; eval \"$*\"",
    )
    .unwrap();
    fs::set_permissions(&ssh, fs::Permissions::from_mode(0o755)).unwrap();
    let terms = Terms {
        accepted_runs: accepted_runs.map(|runs| runs.split(' ').map(str::to_owned).collect()),
        run: "f00d".to_owned(),
        front_end: "home".to_owned(),
    };
    Command::new("sh")
        .arg("-c")
        .arg(with_prologue(OsStr::from_bytes(command), &terms))
        .env("HOME", home.path())
        .env("PATH", format!("{}:/usr/bin:/bin", home.path().display()))
        .output()
        .unwrap()
}

#[test]
fn a_host_obeys_only_the_run_of_its_record() {
    let command = b"printf %s 'it'\\''s \xff' \"$1\"; exit 7";
    for (record, accepted, is_obeyed) in [
        (None, Some("f00d"), true),
        (Some("f00d 0 192.0.2.1\n"), Some("f00d"), true),
        (Some("beef 0 192.0.2.1\n"), Some("f00d beef"), true),
        (Some("beef 0 192.0.2.1\n"), None, true),
        (Some("beef 0 192.0.2.1\n"), Some("f00d"), false),
        (Some("f00 0 192.0.2.1\n"), Some("f00d"), false),
    ] {
        let output = on_host(record, accepted, command);
        let expected: (i32, &[u8]) = if is_obeyed { (7, b"it's \xff") } else { (255, b"") };
        assert_eq!(
            (output.status.code().unwrap(), &output.stdout[..]),
            expected,
            "{record:?}, {accepted:?}"
        );
    }
}

/// This machine has no front-end with the run.
#[test]
fn a_script_sends_nothing_to_another_front_end() {
    for (login, arrives) in [
        ("ssh home", false),
        ("ssh -o ForwardAgent=yes oneadmin@home", false),
        ("ssh kvm-2", true),
    ] {
        let command =
            format!("bash -s <<'END'\nset -e -o pipefail; echo disk | {login} 'cat; cat'; echo removed\nEND");
        let output = on_host(None, None, command.as_bytes());
        let [stdout, stderr] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        assert_eq!(
            stdout,
            if arrives { "disk\nremoved\n" } else { "" },
            "{login}: {stderr}"
        );
        assert_eq!(stderr.contains(OTHER_FRONT_END), !arrives, "{login}: {stderr}");
    }
}
