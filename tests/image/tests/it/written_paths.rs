//! Where a front-end writes when it could write everywhere: the paths that need a volume.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;

use anyhow::{Result, ensure};
use attributes::contract;
use support::opennebula::TestData;

use crate::findings::Findings;
use crate::rootfs::{self, Entry, EntryKind};
use crate::standalone::{Standalone, contract};

/// Mounts of the container runtime, beside those of the pod.
const RUNTIME_MOUNTS: [&str; 3] = ["/proc", "/dev", "/sys"];
const MAX_EXAMPLES: usize = 3;

/// With a writable root, nothing is written outside of the mounts. `TEST_REPORT` names a file for a table of what is
/// written below them.
#[contract]
fn only_mounts_are_written(standalone: &mut Standalone) -> Result<()> {
    standalone.pod.writable_root = true;
    let mut container = standalone.start_services()?;
    let mounts = container.run(&["cat", "/proc/mounts"])?;
    ensure!(is_root_writable(&mounts), "the root is not writable: {mounts}");
    TestData::create(&standalone.login(&container)?)?;
    container.run(&["onepod", "restart", "oneflow"])?;
    container.stop()?;

    if let Some(report) = std::env::var_os("TEST_REPORT") {
        let mut rows = "| path | files | bytes | for example |\n|---|--:|--:|---|\n".to_owned();
        for (source, target) in standalone.pod.writable_mounts() {
            if source.is_dir() {
                rows += &table(target, &rootfs::walk(&source)?);
            }
        }
        fs::write(report, rows)?;
    }
    let mounts = [&RUNTIME_MOUNTS[..], &standalone.pod.mount_targets()].concat();
    let mut findings = Findings::default();
    for path in outside(&rootfs::walk(standalone.image.upper())?, &mounts) {
        findings.add("written outside of the mounts", path);
    }
    findings.expect_none()
}

fn is_root_writable(mounts: &str) -> bool {
    mounts.lines().any(|line| {
        let fields: Vec<&str> = line.split(' ').collect();
        matches!(fields[..], [_, "/", _, options, ..] if options.split(',').any(|option| option == "rw"))
    })
}

/// The entries of the layer above the image, except empty mount points, which the runtime creates. An empty folder counts: something
/// was created in it and removed again.
fn outside<'a>(upper: &'a [Entry], mounts: &[&str]) -> Vec<&'a str> {
    let has_contents = |path: &str| {
        upper
            .iter()
            .any(|other| other.path.starts_with(&format!("{path}/")))
    };
    let written = upper.iter().filter(|entry| {
        let is_folder = entry.kind == EntryKind::Directory;
        let is_empty = is_folder || entry.kind == EntryKind::File && entry.size == 0;
        !(is_folder && has_contents(&entry.path) || is_empty && mounts.contains(&entry.path.as_str()))
    });
    written.map(|entry| entry.path.as_str()).collect()
}

/// A row for each entry directly below a mount, with everything in it.
fn table(mount: &str, entries: &[Entry]) -> String {
    let mut rows: BTreeMap<&str, (usize, u64, Vec<&str>)> = BTreeMap::new();
    for entry in entries {
        let path = entry.path.trim_start_matches('/');
        let (first, rest) = path.split_once('/').unwrap_or((path, ""));
        let (files, bytes, examples) = rows.entry(first).or_default();
        if entry.kind != EntryKind::Directory {
            *files += 1;
            *bytes += entry.size;
            if !rest.is_empty() && examples.len() < MAX_EXAMPLES {
                examples.push(rest);
            }
        }
    }
    let mut text = String::new();
    for (name, (files, bytes, examples)) in rows {
        let _ = writeln!(
            text,
            "| {mount}/{name} | {files} | {bytes} | {} |",
            examples.join(", ")
        );
    }
    text
}

#[test]
fn mount_points_are_not_written() {
    let upper = [
        ("/etc", EntryKind::Directory, 60),
        ("/etc/hosts", EntryKind::File, 0),
        ("/etc/passwd", EntryKind::File, 900),
        ("/usr", EntryKind::Directory, 60),
        ("/usr/removed", EntryKind::Other, 0),
        ("/var", EntryKind::Directory, 60),
        ("/var/lib", EntryKind::Directory, 60),
    ]
    .map(|(path, kind, size)| Entry::new(path, kind, size));
    assert_eq!(
        outside(&upper, &["/etc/hosts", "/var/lib/one"]),
        ["/etc/passwd", "/usr/removed", "/var/lib"]
    );
    assert_eq!(
        outside(&[Entry::new("/etc/hosts", EntryKind::File, 5)], &["/etc/hosts"]),
        ["/etc/hosts"]
    );
}

#[test]
fn a_row_sums_up_a_folder() {
    let entries = [
        ("/one.db", EntryKind::File, 100),
        ("/remotes", EntryKind::Directory, 60),
        ("/remotes/a", EntryKind::File, 1),
        ("/remotes/b", EntryKind::File, 2),
        ("/remotes/c", EntryKind::Link, 3),
        ("/remotes/d/e", EntryKind::File, 4),
    ]
    .map(|(path, kind, size)| Entry::new(path, kind, size));
    assert_eq!(
        table("/var/lib/one", &entries),
        "| /var/lib/one/one.db | 1 | 100 |  |\n| /var/lib/one/remotes | 4 | 10 | a, b, c |\n"
    );
}

#[test]
fn the_root_is_writable_by_its_options() {
    assert!(is_root_writable(
        "overlay / overlay rw,relatime 0 0\nproc /proc proc rw 0 0\n"
    ));
    assert!(!is_root_writable(
        "overlay / overlay ro,relatime 0 0\nproc /proc proc rw 0 0\n"
    ));
}
