//! Nothing in the image gives a process more privileges.

use std::fs;

use anyhow::{Context as _, Result};
use attributes::contract;
use rustix::io::Errno;

use crate::findings::Findings;
use crate::rootfs::{self, Entry, EntryKind};
use crate::unpacked::Unpacked;

/// No setuid or setgid file, no file capability, no sudoers; oneadmin is 9869:9869 with the home `/var/lib/one`.
#[contract]
fn no_privileges() -> Result<()> {
    let image = Unpacked::from_environment()?;
    let mut findings = Findings::default();
    for entry in &rootfs::walk(&image.rootfs)? {
        if let Some(kind) = privilege(entry) {
            findings.add(kind, &entry.path);
        }
        if entry.kind == EntryKind::File && has_capability(&image, &entry.path)? {
            findings.add("files with a capability", &entry.path);
        }
    }
    let read = |file: &str| fs::read_to_string(image.rootfs.join(file)).context("users and groups");
    let passwd = is_oneadmin(
        &read("etc/passwd")?,
        &[(2, "9869"), (3, "9869"), (5, "/var/lib/one")],
    );
    findings.add_unless(passwd, "wrong oneadmin", "/etc/passwd");
    findings.add_unless(
        is_oneadmin(&read("etc/group")?, &[(2, "9869")]),
        "wrong oneadmin",
        "/etc/group",
    );
    findings.expect_none()
}

/// On a folder, setgid only sets the group of new files.
fn privilege(entry: &Entry) -> Option<&'static str> {
    match entry.kind {
        EntryKind::File if entry.mode & 0o4000 != 0 => Some("setuid files"),
        EntryKind::File if entry.mode & 0o2000 != 0 => Some("setgid files"),
        _ if entry.path.starts_with("/etc/sudoers.d/") => Some("sudoers"),
        _ => None,
    }
}

/// See `capabilities(7)`.
fn has_capability(image: &Unpacked, path: &str) -> Result<bool> {
    let file = image.rootfs.join(path.trim_start_matches('/'));
    match rustix::fs::lgetxattr(&file, "security.capability", &mut [0_u8; 64]) {
        Ok(_) => Ok(true),
        Err(Errno::NODATA | Errno::OPNOTSUPP) => Ok(false),
        Err(error) => Err(error).with_context(|| path.to_owned()),
    }
}

/// Whether `/etc/passwd` or `/etc/group` has one line with the name oneadmin or the id 9869, and this line has these fields.
fn is_oneadmin(file: &str, expected: &[(usize, &str)]) -> bool {
    let lines = file.lines().map(|line| line.split(':').collect::<Vec<_>>());
    let own = lines.filter(|fields| fields[0] == "oneadmin" || fields.get(2) == Some(&"9869"));
    let own: Vec<_> = own.collect();
    own.len() == 1
        && own[0][0] == "oneadmin"
        && expected
            .iter()
            .all(|(field, value)| own[0].get(*field) == Some(value))
}

#[test]
fn setuid_is_a_privilege_of_files_only() {
    let entry = |kind, mode| Entry {
        mode,
        ..Entry::new("/x", kind, 0)
    };
    assert_eq!(privilege(&entry(EntryKind::File, 0o4755)), Some("setuid files"));
    assert_eq!(privilege(&entry(EntryKind::File, 0o2755)), Some("setgid files"));
    assert_eq!(privilege(&entry(EntryKind::File, 0o1755)), None);
    assert_eq!(privilege(&entry(EntryKind::Directory, 0o2775)), None);
}

#[test]
fn only_oneadmin_has_its_id() {
    let passwd = "root:x:0:0::/root:/bin/sh\noneadmin:x:9869:9869::/var/lib/one:/bin/bash\n";
    let valid = |passwd: &str| is_oneadmin(passwd, &[(2, "9869"), (3, "9869"), (5, "/var/lib/one")]);
    assert!(valid(passwd));
    assert!(!valid(&format!("{passwd}other:x:9869:9869::/home:/bin/sh\n")));
    assert!(!valid(&passwd.replace("/var/lib/one", "/home/one")));
    assert!(!valid(&passwd.replace("9869:9869", "9869:0")));
    assert!(!valid(""));
}
