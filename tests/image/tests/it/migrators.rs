//! The migrators of `onedb upgrade`: without them the image cannot upgrade an older database.

use std::fs;
use std::path::Path;

use anyhow::Result;
use attributes::contract;

use crate::findings::{Findings, text};
use crate::unpacked::{Line, Unpacked};

const ONEDB: &str = "usr/lib/one/ruby/onedb";

/// `onedb` has the migrator to this release's schema, for the shared and for the local tables.
#[contract]
fn migrators_reach_this_release() -> Result<()> {
    let image = Unpacked::from_environment()?;
    check(&image.rootfs, image.line()?).expect_none()
}

/// The schema of a line is that of its first release.
fn check(rootfs: &Path, (major, minor): Line) -> Findings {
    let mut findings = Findings::default();
    for folder in ["shared", "local"].map(|part| format!("{ONEDB}/{part}")) {
        let name = format!("_to_{major}.{minor}.0.rb");
        let mut files = fs::read_dir(rootfs.join(&folder)).into_iter().flatten().flatten();
        // The vendor compiles some to `.rbm`.
        let found = files.any(|file| {
            file.file_name()
                .to_string_lossy()
                .trim_end_matches('m')
                .ends_with(&name)
        });
        findings.add_unless(
            found,
            "missing, they are in the package opennebula-migration",
            format!("{folder}/*{name}"),
        );
    }
    findings
}

#[test]
fn both_parts_need_the_migrator_of_the_line() {
    let dir = tempfile::tempdir().unwrap();
    let onedb = dir.path().join(ONEDB);
    for (part, file) in [("shared", "6.10.0_to_7.0.0.rb"), ("local", "6.10.0_to_7.0.0.rbm")] {
        let missing = text(check(dir.path(), (7, 0)));
        assert!(missing.contains(&format!("{part}/*_to_7.0.0.rb")), "{missing}");
        fs::create_dir_all(onedb.join(part)).unwrap();
        fs::write(onedb.join(part).join(file), "").unwrap();
    }
    assert_eq!(text(check(dir.path(), (7, 0))), "");
    assert!(text(check(dir.path(), (7, 2))).contains("shared/*_to_7.2.0.rb"));
}
