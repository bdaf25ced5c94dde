//! What `--dry-run`, the import's warnings and `--compare` say about a cloud of 6.10.

use std::collections::BTreeMap;

use super::*;
use crate::files::put;

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    sql: String,
    /// The files of the archive.
    #[serde(default)]
    files: BTreeMap<String, String>,
    /// A part of each finding.
    findings: Vec<String>,
}

const CLOUD: &str = "CREATE TABLE vm_import (deploy_id TEXT, vmid INTEGER);
    INSERT INTO db_versioning (oid, version) VALUES (0, '6.10.0');
    INSERT INTO local_db_versioning (oid, version) VALUES (0, '6.10.0');
    INSERT INTO user_pool (oid) VALUES (0); INSERT INTO group_pool (oid) VALUES (0);
    INSERT INTO cluster_pool (oid) VALUES (0); INSERT INTO zone_pool (oid, body) VALUES (0, '<ZONE/>');";

/// A front-end with the old cloud in its folder `old`.
fn front_beside(sql: &str) -> Front {
    let front = Front::new();
    let old = front.dir.path().join("old");
    put(&old.join("var/lib/one/.one/one_auth"), "oneadmin:old-password\n");
    put(&old.join("var/lib/one/.one/one_key"), &"0f".repeat(32));
    put(&old.join("addresses.txt"), "old\n192.0.2.5\n");
    let database = rusqlite::Connection::open(old.join("one.db")).unwrap();
    database.execute_batch("PRAGMA synchronous = OFF").unwrap();
    for part in ["shared", "local"] {
        put(
            &front
                .dir
                .path()
                .join(format!("usr/lib/one/ruby/onedb/{part}/6.10.0_to_7.0.0.rb")),
            "",
        );
        let schema = format!(
            "{}/../../tests/onesim/assets/schema/{part}.sql",
            env!("CARGO_MANIFEST_DIR")
        );
        database
            .execute_batch(&fs::read_to_string(schema).unwrap())
            .unwrap();
    }
    database.execute_batch(&[CLOUD, sql].concat()).unwrap();
    for driver in ["tm/ceph/mv", "tm/ssh/mv", "tm/shared/mv"] {
        put(&front.paths.pristine_data().join("remotes").join(driver), "");
    }
    put(
        &front.paths.pristine_data().join("remotes/etc/kvmrc"),
        "export A=1\nB=1\n# C=1\nD=1\n",
    );
    exits_with(0, &mut onepod(&front, &["layout"], &[]));
    front
}

fn import(front: &Front, option: &str) -> Command {
    let old = front.dir.path().join("old");
    onepod(front, &["import", old.to_str().unwrap(), option], &[])
}

#[test]
fn a_dry_run_changes_nothing_and_the_import_repeats_its_findings() {
    cases::check(include_str!("findings.yaml"), |case: Case| {
        let front = front_beside(&case.sql);
        for (path, content) in &case.files {
            put(&front.dir.path().join("old").join(path), content);
        }
        let before = front.snapshot();
        let report = exits_with(0, &mut import(&front, "--dry-run")).stderr;
        assert_eq!(front.snapshot(), before);
        let findings: Vec<_> = report.lines().filter(|line| line.starts_with("- ")).collect();
        assert_eq!(findings.len(), case.findings.len(), "{report}");
        let log = exits_with(0, &mut import(&front, "--overwrite=one.db")).stderr;
        for (finding, part) in findings.iter().zip(&case.findings) {
            assert_contains(finding, &[part]);
            // The import names the files that the copy has not brought.
            assert_contains(
                &log,
                &[if finding.starts_with("- The datastores") {
                    "The pod lacks the files of"
                } else {
                    part
                }],
            );
        }
    });
}

#[test]
fn going_back_is_refused_after_a_change_of_a_guest_or_an_image() {
    const VM: &str = "<VM><STATE>3</STATE><LCM_STATE>3</LCM_STATE>\
        <HISTORY_RECORDS><HISTORY><SEQ>0</SEQ></HISTORY></HISTORY_RECORDS></VM>";
    let front = front_beside(&format!(
        "INSERT INTO vm_pool (oid, state, body) VALUES (0, 3, '{VM}'), (1, 3, '{VM}');
         INSERT INTO vm_import VALUES ('wild', 1);
         INSERT INTO image_pool (oid, body) VALUES (0, '<IMAGE><REGTIME>5</REGTIME></IMAGE>')"
    ));
    let state = |state| {
        format!(
            "UPDATE vm_pool SET body = REPLACE(body, '3</STATE><LCM_STATE>3', '{state}</STATE><LCM_STATE>0')"
        )
    };
    let modified =
        |time| format!("UPDATE image_pool SET body = REPLACE(body, '<REG', '<MODTIME>{time}</MODTIME><REG')");
    for (change, code, expected) in [
        ("UPDATE vm_pool SET state = 6 WHERE oid = 1", 0, "No guest"),
        (&state(8), 0, "No guest"),
        (&modified(5), 0, "No guest"),
        (&state(9), 1, "VM 0 has changed"),
        (&modified(6), 1, "image 0 has changed"),
        (
            "UPDATE vm_pool SET body = REPLACE(body, '<SEQ>0', '<SEQ>1')",
            1,
            "VM 0 has changed",
        ),
        (
            "UPDATE vm_pool SET oid = 7 WHERE oid = 0",
            1,
            "VM 0 is gone\nVM 7 is new",
        ),
    ] {
        fs::copy(front.dir.path().join("old/one.db"), front.paths.sqlite()).unwrap();
        front.execute(change);
        assert_contains(
            &exits_with(code, &mut import(&front, "--compare")).stdout,
            &[expected],
        );
    }
}
