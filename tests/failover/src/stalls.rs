//! Faults of the database and the volume that end by themselves. A plain oned survives them, so they are compared with one.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context as _, Result, bail, ensure};
use rustix::process::Signal;
use support::mariadb::Database;
use support::process::{self, Running};
use support::wait::{pause, until};

use crate::dns::Dns;
use crate::faults::Fault;

/// For a stall of commits: semi-synchronous replication works on the binary log.
pub(crate) const SERVER_OPTION: &str = "--log-bin=binlog";

/// The least that `max_connections` can be.
const FEW_CONNECTIONS: usize = 10;

/// What the front-ends use beside the database.
#[derive(Debug)]
pub(crate) struct Surroundings {
    dns: Dns,
    volume: Option<Volume>,
}

impl Surroundings {
    /// FUSE slows the start of oned, so the `volume` is only given for its own fault.
    pub(crate) fn new(volume: Option<&Path>) -> Result<Self> {
        Ok(Self {
            dns: Dns::start()?,
            volume: volume.map(Volume::mount).transpose()?,
        })
    }
}

pub(crate) fn happen(fault: Fault, database: &mut Database, surroundings: &Surroundings) -> Result<()> {
    let seconds = Duration::from_secs;
    match fault {
        Fault::CommitsStall5 => stall_commits(database, seconds(5)),
        Fault::CommitsStall15 => stall_commits(database, seconds(15)),
        Fault::DatabaseFrozen => {
            database.freeze()?;
            pause(seconds(60));
            database.thaw()
        }
        Fault::DatabaseDown => {
            database.kill();
            pause(seconds(15));
            database.start()
        }
        Fault::DnsPacketLost => {
            surroundings.dns.lose_one();
            database.query("KILL USER oneadmin").map(drop)
        }
        Fault::ConnectionsExhausted => exhaust_connections(database),
        Fault::VolumeStalls => {
            let Volume(server) = surroundings
                .volume
                .as_ref()
                .context("the volume is not behind FUSE")?;
            process::signal(server.pid(), Signal::STOP)?;
            pause(seconds(20));
            process::signal(server.pid(), Signal::CONT)
        }
        Fault::DiskFull => database.with_full_disk(|| {
            pause(seconds(15));
            Ok(())
        }),
        Fault::ClusterAlters => alter_another_database(database),
        other => bail!("\"{}\" needs two front-ends", other.title()),
    }
}

/// As with a stalled fsync, a commit keeps its locks and cannot be interrupted, while reads work: it waits for a replica that is missing.
fn stall_commits(database: &Database, time: Duration) -> Result<()> {
    database.query(&format!(
        "SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC, rpl_semi_sync_master_timeout = {}, rpl_semi_sync_master_enabled = ON",
        time.as_millis()
    ))?;
    pause(time);
    database
        .query("SET GLOBAL rpl_semi_sync_master_enabled = OFF")
        .map(drop)
}

/// Other clients have all connections for 5 s, while those of the front-ends are killed.
fn exhaust_connections(database: &Database) -> Result<()> {
    thread::scope(|scope| {
        for _ in 0..FEW_CONNECTIONS {
            scope.spawn(|| database.query("DO SLEEP(7)"));
        }
        database.query(&format!(
            "DO SLEEP(1); SET GLOBAL max_connections = {FEW_CONNECTIONS}; KILL USER oneadmin; DO SLEEP(5); SET GLOBAL max_connections = \
             DEFAULT"
        ))
    })
    .map(drop)
}

/// Galera lets nobody commit during a change of any schema. The table has as many rows as take 5 s.
fn alter_another_database(database: &Database) -> Result<()> {
    const DIGEST: &str = "MD5(REPEAT(id, 500000))";
    let started = Instant::now();
    database.query(&format!(
        "SELECT {DIGEST} FROM (SELECT seq AS id FROM mysql.seq_1001_to_1100) AS sample"
    ))?;
    let last = 1000 + 100 * 5000 / started.elapsed().as_millis().max(1);
    database
        .query(&format!(
            "CREATE OR REPLACE DATABASE other; CREATE TABLE other.t (id INT PRIMARY KEY); INSERT INTO other.t SELECT seq FROM \
             mysql.seq_1001_to_{last}; ALTER TABLE other.t ADD digest CHAR(32) AS ({DIGEST}) PERSISTENT"
        ))
        .map(drop)
}

/// A volume behind FUSE, whose server can stand still as that of NFS does.
#[derive(Debug)]
struct Volume(Running);

impl Volume {
    /// Call it before a container has the volume.
    fn mount(folder: &Path) -> Result<Self> {
        let mut bindfs = Command::new("bindfs");
        bindfs
            .args(["-f", "-o", "allow_other,attr_timeout=0,entry_timeout=0"])
            .arg(folder)
            .arg(folder);
        let before = fs::metadata(folder)?.dev();
        let server = Running::start(&mut bindfs)?;
        until("the volume", Duration::from_secs(10), || {
            ensure!(fs::metadata(folder)?.dev() != before, "it is not mounted");
            Ok(())
        })?;
        Ok(Self(server))
    }
}
