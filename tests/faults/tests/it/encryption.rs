//! The connection to the database is encrypted.

use anyhow::{Result, ensure};
use support::certificates::Authority;
use support::container::Container;
use support::random::word;
use support::testbed::TestBed;
use support::traffic::Recording;

use crate::{fault, import, migration};

const HOST: &str = support::pod::DATABASE_HOST;
const PORT: u16 = 3306;

/// A part of many queries of oned and of onepod.
const SQL: &[u8] = b"user_pool";

fn is_readable(traffic: &[u8]) -> bool {
    traffic.windows(SQL.len()).any(|part| part == SQL)
}

/// Runs a command of the vendor's as documented, which must work.
fn run(front_end: &Container, arguments: &[&str]) -> Result<String> {
    front_end.exec(&[], arguments)?.success()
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
    let password = word(24);
    bed.secrets.add("password without blanks", &password);
    bed.database.grant(&password)?;
    bed.pod.set_database_password(&password)?;

    let authority = Authority::new()?;
    bed.database.set_certificate(&authority.issue(HOST)?)?;
    bed.database
        .options
        .push("--require-secure-transport=ON".to_owned());
    bed.database.kill();
    bed.database.start()?;
    bed.pod.trust(&authority.certificate)?;
    bed.pod.replace_empty_dirs()?;
    let recording = Recording::start(PORT)?;
    let mut front_end = bed.start_again()?;
    ensure!(bed.database.schema()? == version, "the schema was not migrated");
    run(&front_end, &["onedb", "version", "-v"])?;
    run(&front_end, &["onepod", "dump", "/var/lib/one/dump.sql"])?;
    front_end.stop()?;
    let front_end = import::start_maintenance(bed)?;
    run(&front_end, &["onedb", "fsck", "--dry"])?;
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

/// A front-end that does not trust its server says why, waits, and starts when the certificate is right. A running one uses a new
/// authority and a new certificate without a restart.
#[fault]
fn certificates_are_checked_and_replaced(bed: &mut TestBed) -> Result<()> {
    let (old, new) = (Authority::new()?, Authority::new()?);
    bed.database.set_certificate(&old.issue(HOST)?)?;
    bed.database.kill();
    bed.database.start()?;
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

    let (oned, third) = (front_end.service("oned")?, Authority::new()?);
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
