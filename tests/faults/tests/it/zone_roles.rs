//! The roles of a single zone. These tests need no replication, so the simulator carries them too.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use support::certificates::Authority;
use support::opennebula::{login, new_user, session_status};
use support::pod::Pod;
use support::testbed::TestBed;
use support::tls_proxy;

use crate::{backup_steps, fault};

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

/// Mounts the Secret of a link, as the chart does for a slave.
pub(crate) fn mount_link(pod: &mut Pod, secret: &str) -> Result<()> {
    let (_, values) = secret
        .split_once("stringData:\n")
        .context("the Secret has no values")?;
    for (key, value) in values.lines().filter_map(|line| line.trim().split_once(": ")) {
        pod.set_secret(key, Some(&serde_json::from_str::<String>(value)?))?;
    }

    pod.set("ONEPOD_ZONE_ROLE", "slave");
    pod.set("ONEPOD_ZONE_LINK_FILE", "/run/secrets/opennebula/link");
    Ok(())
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
    backup_steps::configure(bed)?;
    backup_steps::create_backed_up(bed)?;
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let front_end = backup_steps::restore_after_loss(bed)?;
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

/// The master of the backup knows no slave, but one may have been linked later.
#[fault]
fn a_restored_master_gives_no_id_twice(bed: &mut TestBed) -> Result<()> {
    const AHEAD_OF_THE_CLOCK: i64 = 1_900_000_000;
    let add_user = |bed: &TestBed| -> Result<i64> {
        Ok(bed.call("one.user.allocate", &new_user("zoe", "zoe"))?.parse()?)
    };
    backup_steps::configure(bed)?;
    let mut front_end = bed.start_with_data()?;
    let snapshot = backup_steps::back_up(&front_end)?;
    let lost = add_user(bed)?;
    front_end.stop()?;
    for (name, value) in MASTER {
        bed.pod.set(name, value);
    }
    backup_steps::lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &snapshot);
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    let new = add_user(bed)?;
    // The master's own user takes one id.
    ensure!(new > lost + 1, "user {new} follows the lost user {lost}");

    bed.query(&format!(
        "UPDATE opennebula.pool_control SET last_oid = {AHEAD_OF_THE_CLOCK} WHERE tablename = 'user_pool'"
    ))?;
    front_end.stop()?;
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    bed.pod.set("ONEPOD_RESTORE_TOKEN", "again");
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    ensure!(
        add_user(bed)? > AHEAD_OF_THE_CLOCK,
        "the ids of the replaced database are given out again"
    );
    Ok(())
}

/// Development builds 1 to 3 refuse tables with different character sets, and build 4 ignores `onepod_handover`.
#[fault]
fn only_a_zone_locks_out_earlier_images(bed: &mut TestBed) -> Result<()> {
    const OTHER_CHARSET: &str = "SELECT table_name FROM information_schema.tables WHERE table_schema = 'opennebula' AND \
        table_collation NOT LIKE 'utf8mb4%'";
    bed.create_stopped()?;
    for (name, value) in MASTER {
        bed.pod.set(name, value);
    }
    for (change, expected) in [
        ("DO 0", ""),
        (SECOND_ZONE, "onepod_handover"),
        ("DELETE FROM zone_pool WHERE oid = 100", ""),
    ] {
        bed.query(&format!("USE opennebula; {change}"))?;
        let mut front_end = bed.start()?;
        front_end.wait_ready()?;
        let found = bed.query(OTHER_CHARSET)?;
        ensure!(found == expected, "after {change}: {found}");
        front_end.stop()?;
    }
    Ok(())
}

/// The proxy has no master behind it, so a slave that accepts the certificate gets no answer.
#[fault]
fn a_slave_verifies_its_masters_certificate(bed: &mut TestBed) -> Result<()> {
    let authority = Authority::new()?;
    let api = ([127, 0, 0, 1], 2633).into();
    tls_proxy::trust(&mut bed.pod, &authority.certificate)?;
    bed.pod.set("ONEPOD_ZONE_ROLE", "slave");
    bed.pod.set(
        "ONEPOD_ZONE_LINK",
        "100 edge https://edge/RPC2 https://main/RPC2 token-of-the-link",
    );
    let hosts = bed.pod.path("hosts");
    fs::write(&hosts, fs::read_to_string(&hosts)? + "127.0.0.1 main\n")?;
    for (issued, words, code_of_curl) in [
        (Authority::new()?.issue("main")?, "is not trusted", &[35, 60][..]),
        (authority.issue_expired("main")?, "has expired", &[60]),
        (authority.issue("other")?, "another host name", &[60]),
        (
            authority.issue("main")?,
            "the HTTP exchange failed",
            &[52, 55, 56],
        ),
    ] {
        let _proxy = tls_proxy::start(&bed.pod, api, &issued)?;
        let mut front_end = bed.start()?;
        front_end.wait_unready(&["nothing is changed", words])?;
        // Without variables, curl trusts what the libcurl in oned trusts. Its exit code names the step that has failed.
        let curl = front_end.exec(&[], &["env", "-i", "curl", "-sS", "https://main/RPC2"])?;
        ensure!(code_of_curl.contains(&curl.code), "{words}: {}", curl.text());
        front_end.stop()?;
    }
    Ok(())
}

#[fault]
fn a_slave_of_6114b33_starts(bed: &mut TestBed) -> Result<()> {
    a_recorded_slave_starts(bed, "6114b33")
}

#[fault]
fn a_slave_of_eb2bac68_starts(bed: &mut TestBed) -> Result<()> {
    a_recorded_slave_starts(bed, "eb2bac68")
}

#[fault]
fn a_slave_of_2931480f_starts(bed: &mut TestBed) -> Result<()> {
    a_recorded_slave_starts(bed, "2931480f")
}

#[fault]
fn a_slave_of_4469da95_starts(bed: &mut TestBed) -> Result<()> {
    a_recorded_slave_starts(bed, "4469da95")
}

#[fault]
fn a_slave_of_ec7167d7_starts(bed: &mut TestBed) -> Result<()> {
    a_recorded_slave_starts(bed, "ec7167d7")
}

/// The master is away, and the Secret's password is outdated, so only the records can give the slave its logins.
fn a_recorded_slave_starts(bed: &mut TestBed, release: &str) -> Result<()> {
    let stored = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../crates/onepod/tests/data/stored"
    );
    let read = |name: &str| fs::read_to_string(format!("{stored}/{release}/federation/{name}"));
    bed.start_services()?.stop()?;
    bed.query(&format!("USE opennebula; {}", read("slave.sql")?))?;
    bed.pod.replace_volume()?;
    mount_link(&mut bed.pod, &read("secret.yaml")?)?;
    let password = bed.pod.secret()["oneadmin-password"].clone();
    bed.pod
        .set_secret("oneadmin-password", Some("a-former-password"))?;
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    ensure!(
        front_end.run(&["cat", "/run/onepod/zone-id"])? == "100",
        "the zone has another id"
    );
    let login = fs::read_to_string(bed.pod.volume().join(".one/one_auth"))?;
    ensure!(
        login.trim() == format!("oneadmin:{password}"),
        "the slave has another password"
    );
    Ok(())
}
