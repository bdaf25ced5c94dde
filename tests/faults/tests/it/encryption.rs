//! The connection to the database is encrypted.

use support::certificates::Authority;
use support::traffic::Recording;

use crate::prelude::*;
use crate::{import, migration};

const HOST: &str = support::pod::DATABASE_HOST;
const PORT: u16 = 3306;

/// A part of many queries of oned and of onepod.
const SQL: &[u8] = b"user_pool";

fn is_readable(traffic: &[u8]) -> bool {
    traffic.windows(SQL.len()).any(|part| part == SQL)
}

/// Without encryption, SQL can be read on the network. With it, a server that accepts nothing else has everything that a front-end
/// needs: a migration, the start, the API, the tools, dumps.
#[fault]
fn sql_is_unreadable_on_the_network(bed: &mut TestBed) -> Result<()> {
    let recording = Recording::start(PORT)?;
    let version = migration::create_older(bed)?;
    ensure!(
        is_readable(&recording.finish()?),
        "the recording does not show the SQL of a plain connection"
    );

    // With blanks in its password, `onedb` cannot log in when a user calls it.
    let password = bed.rotate_database_password()?;
    bed.secrets.add("password without spaces", &password);

    bed.database
        .options
        .push("--require-secure-transport=ON".to_owned());
    bed.encrypt_database()?;
    bed.pod.replace_empty_dirs()?;
    let recording = Recording::start(PORT)?;
    let mut front_end = bed.start_again()?;
    bed.database.expect_schema(&version)?;
    front_end.run(&["onedb", "version", "-v"])?;
    front_end.run(&["onepod", "dump", "/var/lib/one/dump.sql"])?;
    front_end.stop()?;
    let front_end = import::start_maintenance(bed)?;
    front_end.run(&["onedb", "fsck", "--dry"])?;
    drop(front_end);
    let traffic = recording.finish()?;
    ensure!(
        traffic.len() > 10_000,
        "only {} bytes were recorded",
        traffic.len()
    );
    ensure!(!is_readable(&traffic), "SQL is readable on the network");
    Ok(())
}

/// Without any setting, a server that has a certificate gets no SQL in clear, neither from oned nor from the tools.
#[fault]
fn encryption_is_the_default_where_the_server_has_it(bed: &mut TestBed) -> Result<()> {
    bed.database
        .set_certificate(&Authority::new()?.issue("any-name")?)?;
    bed.database.restart()?;
    let recording = Recording::start(PORT)?;
    let mut front_end = bed.start()?;
    front_end.wait_started()?;
    front_end.run(&["onepod", "dump", "/var/lib/one/dump.sql"])?;
    let traffic = recording.finish()?;
    ensure!(
        traffic.len() > 10_000,
        "only {} bytes were recorded",
        traffic.len()
    );
    ensure!(!is_readable(&traffic), "SQL is readable on the network");
    Ok(())
}

/// A server whose TLS has nothing in common with onepod's stays usable without a setting.
#[fault]
fn a_server_with_outdated_tls_is_usable_by_default(bed: &mut TestBed) -> Result<()> {
    bed.database.set_certificate(&Authority::new()?.issue(HOST)?)?;
    let outdated = ["--tls-version=TLSv1.2", "--ssl-cipher=ECDHE-ECDSA-AES128-SHA"];
    bed.database.options.extend(outdated.map(str::to_owned));
    bed.database.restart()?;
    let mut front_end = bed.start()?;
    front_end.wait_started()?;
    expect(
        &front_end.output(),
        &["a connection is not encrypted (DB_TLS=prefer)"],
    )
}

/// A front-end that does not trust its server says why, waits, and starts when the certificate is right. A running one uses a new
/// authority and a new certificate without a restart.
#[fault]
fn certificates_are_checked_and_replaced(bed: &mut TestBed) -> Result<()> {
    let old = Authority::new()?;
    let new = Authority::new()?;
    bed.database.set_certificate(&old.issue(HOST)?)?;
    bed.database.restart()?;
    bed.pod.trust(&new.certificate)?;
    let mut front_end = bed.start()?;
    front_end.wait_unready(&[HOST, "not signed by an authority in DB_TLS_CA"])?;
    bed.database.set_certificate(&new.issue_expired(HOST)?)?;
    front_end.wait_unready(&[HOST, "expired on 2001-02-03"])?;
    bed.database.set_certificate(&new.issue("elsewhere")?)?;
    front_end.wait_unready(&[HOST, "its names are elsewhere", "DB_HOST"])?;
    bed.database.set_certificate(&new.issue(HOST)?)?;
    front_end.wait_started()?;
    bed.create_data()?;

    let oned = front_end.service("oned")?;
    let third = Authority::new()?;
    bed.pod.set_certificates(&[("ca.crt", &third.certificate)])?;
    bed.database.set_certificate(&third.issue(HOST)?)?;
    // All connections are new afterwards.
    bed.database.kill();
    front_end.wait_unready(&["oned", "database"])?;
    bed.database.start()?;
    front_end.wait_ready()?;
    front_end.expect_not_restarted(&oned)?;
    bed.check_data()
}
