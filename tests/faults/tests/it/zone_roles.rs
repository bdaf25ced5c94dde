//! The roles of a single zone. These tests need no replication, so the simulator carries them too.

use anyhow::{Result, ensure};
use support::opennebula::{login, session_status};
use support::testbed::TestBed;

use crate::{backup, fault};

const MASTER: [(&str, &str); 3] = [
    ("ONEPOD_ZONE_ROLE", "master"),
    ("ONEPOD_ZONE_NAME", "main"),
    ("ONEPOD_ZONE_ADDRESS", "http://main.invalid:2633/RPC2"),
];

/// Adds a copy of zone 0 under the id 100.
const SECOND_ZONE: &str = "INSERT INTO zone_pool SELECT 100, 'edge', REPLACE(body, '<ID>0<', '<ID>100<'), uid, gid, \
    owner_u, group_u, other_u FROM zone_pool";

fn membership(role: &str) -> String {
    format!(
        "REPLACE INTO system_attributes VALUES ('ONEPOD_ZONE', '<ZONE><ID>100</ID><ROLE>{role}</ROLE></ZONE>')"
    )
}

/// The database has a tenant's user with the link user's name, or looks like a slave that was set up by hand.
#[fault]
fn an_unfit_cloud_does_not_become_a_master(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    for (name, value) in MASTER {
        bed.pod.set(name, value);
    }
    for (change, words) in [
        (
            "INSERT INTO user_pool VALUES (7, 'onepod-zones', '', 7, 1, 1, 0, 0)".to_owned(),
            "has a user onepod-zones",
        ),
        (
            format!("DELETE FROM user_pool WHERE oid = 7; {SECOND_ZONE}"),
            "whose master has the address http://localhost:2633/RPC2",
        ),
        (
            "INSERT INTO logdb (log_index, fed_index) VALUES (9, 4), (10, 10)".to_owned(),
            "is a slave of the master",
        ),
    ] {
        bed.query(&format!("USE opennebula; {change}"))?;
        bed.expect_refusal(1, &[words])?;
    }
    Ok(())
}

/// Only a restore that is still to come keeps the preflight from checking the role.
#[fault]
fn the_preflight_checks_the_role_after_a_restore(bed: &mut TestBed) -> Result<()> {
    const SCRIPT: &str = r#"mkdir -p /tmp/installed && touch /tmp/installed/DB_HOST &&
        echo '{"frontEnd": null, "database": null, "deadlineSeconds": 60}' >/tmp/release.json &&
        onepod preflight /tmp/release.json --installed /tmp/installed"#;
    backup::configure(bed)?;
    backup::create_backed_up(bed)?;
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let front_end = backup::restore_after_loss(bed)?;
    bed.query(&format!("USE opennebula; {}", membership("slave")))?;
    let left_over = front_end.exec(&MASTER, &["sh", "-c", SCRIPT])?;
    ensure!(left_over.code != 0, "{}", left_over.text());
    support::text::expect(&left_over.stderr, &["cannot have a second master"])?;
    let new = [&MASTER[..], &[("ONEPOD_RESTORE_TOKEN", "again")]].concat();
    front_end.exec(&new, &["sh", "-c", SCRIPT])?.success().map(drop)
}

/// Sunstone begins with zone 0, which a former slave does not have.
#[fault]
fn sunstone_works_in_a_former_slave(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    bed.query(&format!(
        "USE opennebula; {SECOND_ZONE}; DELETE FROM zone_pool WHERE oid = 0; {}",
        membership("master")
    ))?;
    let _front_end = bed.start_services()?;
    let session = login("oneadmin", &bed.pod.secret()["oneadmin-password"])?;
    ensure!(session_status(&session)? == 200, "Sunstone cannot list the VMs");
    Ok(())
}
