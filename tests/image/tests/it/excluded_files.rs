//! What must not be in an image: what only its build needed, what differs between builds, and credentials.

use std::fs;

use anyhow::Result;
use attributes::contract;

use crate::findings::Findings;
use crate::rootfs::{self, Entry, EntryKind};
use crate::unpacked::Unpacked;

/// Where credentials would be.
const PRIVATE: [&str; 8] = [
    "/etc/",
    "/home/",
    "/root/",
    "/run/",
    "/tmp/",
    "/usr/share/onepod/",
    "/var/lib/one/",
    "/var/tmp/",
];
/// Where apt has repositories and their keys.
const APT: [&str; 2] = ["/etc/apt/", "/usr/share/keyrings/"];
/// No private key is larger.
const MAX_KEY_SIZE: u64 = 64 << 10;

/// No package lists, caches, logs, headers, documentation except copyrights, credentials, or the vendor's repository.
#[contract]
fn nothing_superfluous() -> Result<()> {
    let image = Unpacked::from_environment()?;
    let mut findings = Findings::default();
    for entry in &rootfs::walk(&image.rootfs)? {
        let read = || fs::read(image.rootfs.join(entry.path.trim_start_matches('/'))).unwrap_or_default();
        if let Some(kind) = by_path(entry).or_else(|| by_content(entry, read)) {
            findings.add(kind, &entry.path);
        }
    }
    findings.expect_none()
}

fn is_below(entry: &Entry, folders: &[&str]) -> bool {
    folders.iter().any(|folder| entry.path.starts_with(folder))
}

fn by_path(entry: &Entry) -> Option<&'static str> {
    let name = entry.name();
    let below = |folder| is_below(entry, &[folder]);
    let credential = name == "one_key" || name.ends_with("_auth") || name.starts_with("id_");
    // Ubuntu's base image keeps `changelog.Debian.*` of its own packages.
    let documentation = name != "copyright" && !name.starts_with("changelog.Debian.");
    let is_file = entry.kind == EntryKind::File;
    [
        (
            name == ".one" || credential && is_below(entry, &PRIVATE),
            "credentials",
        ),
        (below("/etc/ssh/ssh_host_"), "host keys"),
        (below("/tmp/") || below("/var/tmp/"), "temporary files"),
        (
            below("/root/") && ![".bashrc", ".profile"].contains(&name),
            "temporary files",
        ),
        (is_file && below("/var/lib/apt/lists/"), "package lists"),
        (is_file && below("/var/cache/apt/"), "caches"),
        (is_file && below("/var/log/") && entry.size > 0, "logs"),
        (
            is_file && below("/usr/share/doc/") && documentation,
            "documentation",
        ),
        (is_file && below("/usr/share/man/"), "documentation"),
        (is_file && below("/usr/include/"), "headers"),
        (below("/var/lib/dpkg/info/linux-libc-dev"), "headers"),
        (
            is_file && is_below(entry, &APT) && entry.path.contains("opennebula"),
            "the vendor's repository",
        ),
    ]
    .into_iter()
    .find_map(|(found, kind)| found.then_some(kind))
}

fn by_content(entry: &Entry, read: impl FnOnce() -> Vec<u8>) -> Option<&'static str> {
    let private = is_below(entry, &PRIVATE);
    let apt = is_below(entry, &APT);
    if entry.kind != EntryKind::File || entry.size > MAX_KEY_SIZE || !(private || apt) {
        return None;
    }
    let content = read();
    let contains = |word: &[u8]| content.windows(word.len()).any(|part| part == word);
    if apt && contains(b"opennebula") {
        return Some("the vendor's repository");
    }
    contains(b"PRIVATE KEY-----").then_some("private keys")
}

#[test]
fn files_are_judged_by_their_path() {
    for (path, kind) in [
        ("/var/lib/apt/lists/x_InRelease", "package lists"),
        ("/var/cache/apt/pkgcache.bin", "caches"),
        ("/var/log/dpkg.log", "logs"),
        ("/usr/share/doc/ruby/changelog.gz", "documentation"),
        ("/usr/share/man/man1/ruby.1.gz", "documentation"),
        ("/usr/include/zmq.h", "headers"),
        ("/var/lib/dpkg/info/linux-libc-dev:amd64.list", "headers"),
        ("/etc/ssh/ssh_host_rsa_key", "host keys"),
        ("/root/.wget-hsts", "temporary files"),
        ("/tmp/x", "temporary files"),
        ("/usr/share/onepod/data/.one/sunstone_auth", "credentials"),
        ("/var/lib/one/.ssh/id_ed25519.pub", "credentials"),
        (
            "/etc/apt/sources.list.d/opennebula.list",
            "the vendor's repository",
        ),
    ] {
        assert_eq!(
            by_path(&Entry::new(path, EntryKind::File, 10)),
            Some(kind),
            "{path}"
        );
    }
    for path in [
        "/usr/share/doc/ruby/copyright",
        "/etc/ssh/ssh_config",
        "/root/.profile",
        "/usr/share/onepod/etc/auth/ldap_auth.conf",
        "/usr/lib/ruby/basic_auth",
        "/etc/apt/sources.list",
    ] {
        assert_eq!(by_path(&Entry::new(path, EntryKind::File, 10)), None, "{path}");
    }
    for (path, kind) in [
        ("/var/log/one", None),
        ("/var/tmp/build", Some("temporary files")),
        ("/srv/.one", Some("credentials")),
    ] {
        assert_eq!(
            by_path(&Entry::new(path, EntryKind::Directory, 60)),
            kind,
            "{path}"
        );
    }
    assert_eq!(
        by_path(&Entry::new("/var/log/wtmp", EntryKind::File, 0)),
        None,
        "an empty log"
    );
}

#[test]
fn files_are_judged_by_their_content() {
    let source = "deb https://downloads.opennebula.io/repo stable opennebula";
    let key = "-----BEGIN OPENSSH PRIVATE KEY-----";
    for (path, content, kind) in [
        (
            "/etc/apt/sources.list.d/x.list",
            source,
            Some("the vendor's repository"),
        ),
        ("/etc/ssl/private/snakeoil.key", key, Some("private keys")),
        ("/usr/lib/ruby/test.key", key, None),
        ("/etc/motd", source, None),
    ] {
        let found = by_content(&Entry::new(path, EntryKind::File, 10), || {
            content.as_bytes().to_vec()
        });
        assert_eq!(found, kind, "{path}");
    }
}
