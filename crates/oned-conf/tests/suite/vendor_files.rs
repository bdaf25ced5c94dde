//! The vendor's own files.

use std::fs;
use std::path::PathBuf;

use oned_conf::Document;

use crate::{assert_agrees, reference};

/// `<release>/<file>` and its text, for each file of these names.
fn shared(names: &[&str]) -> Vec<(PathBuf, String)> {
    let releases = fixtures::require_releases();
    let paths = releases
        .iter()
        .flat_map(|(_, folder)| names.iter().map(|name| folder.join(name)));
    let files: Vec<_> = paths
        .filter(|path| path.is_file())
        .map(|path| (path.clone(), fs::read_to_string(&path).unwrap()))
        .collect();
    assert!(!files.is_empty(), "no release has {names:?}");
    files
}

#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn reads_vendor_files_as_opennebula_does() {
    for (path, text) in shared(&["oned.conf", "monitord.conf", "rank.conf"]) {
        let document = Document::parse(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        assert_eq!(document.to_string(), text, "{}", path.display());
        let template = reference(&text).unwrap();
        assert!(!template.attributes.is_empty());
        assert_agrees(&document, &template);
    }
}

/// OpenNebula's grammar refuses this YAML file, and so must this crate, or it would edit a file that it misreads.
#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn refuses_one_drs_conf() {
    for (path, text) in shared(&["one_drs.conf"]) {
        assert!(reference(&text).is_none(), "{}", path.display());
        let error = Document::parse(&text).unwrap_err();
        assert_eq!(
            text.lines().nth(error.line() - 1),
            Some("DEFAULT_SCHED:"),
            "{}",
            path.display()
        );
    }
}

#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn edits_one_line_of_the_vendors_oned_conf_each() {
    for (path, text) in shared(&["oned.conf"]) {
        let mut document = Document::parse(&text).unwrap();
        document.set_in("DB", "BACKEND", "mysql").unwrap();
        document
            .set_in_where("VM_MAD", "NAME", "lxc", "KEEP_SNAPSHOTS", "yes")
            .unwrap();
        document.set("HOSTNAME", "front-end").unwrap();
        let edited = document.to_string();
        let old: Vec<&str> = text.lines().collect();
        let changed: Vec<&str> = edited.lines().filter(|line| !old.contains(line)).collect();
        assert_eq!(
            changed,
            [
                "DB = [ BACKEND = \"mysql\",",
                "HOSTNAME = \"front-end\"",
                "    KEEP_SNAPSHOTS = \"yes\""
            ],
            "{}",
            path.display()
        );
        assert_eq!(edited.lines().count(), old.len() + 1);
        let hostname = edited
            .lines()
            .position(|line| line.starts_with("HOSTNAME"))
            .unwrap();
        assert_eq!(
            edited.lines().nth(hostname - 1),
            Some("# HOSTNAME = \"one-hostname\"")
        );
    }
}

/// The vendor ships the drivers for tests as comments.
#[test]
#[ignore = "needs the vendor's files: see OPENNEBULA_FIXTURES in CONTRIBUTING.md"]
fn adds_a_driver_to_vendor_files() {
    for (path, text) in shared(&["oned.conf", "monitord.conf"]) {
        let vector = if path.ends_with("oned.conf") {
            "VM_MAD"
        } else {
            "IM_MAD"
        };
        let mut document = Document::parse(&text).unwrap();
        assert_eq!(document.get_in_where(vector, "NAME", "dummy", "EXECUTABLE"), None);
        document
            .put_vector(vector, "NAME", "dummy", &[("EXECUTABLE", "one_dummy")])
            .unwrap();
        let added = format!("{vector} = [\n    NAME       = \"dummy\",\n    EXECUTABLE = \"one_dummy\"\n]\n");
        assert!(
            document.as_str().contains(&format!("]\n{added}")),
            "{}",
            path.display()
        );
        assert_eq!(document.as_str().replace(&added, ""), text, "{}", path.display());
    }
}
