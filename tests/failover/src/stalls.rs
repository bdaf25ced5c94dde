//! Faults of the database that end by themselves. A plain oned survives them, so they are compared with one.

use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use support::mariadb::Database;
use support::wait::pause;

use crate::dns::Dns;
use crate::faults::Fault;

/// For a stall of commits: semi-synchronous replication works on the binary log.
pub(crate) const SERVER_OPTION: &str = "--log-bin=binlog";

/// The least that `max_connections` can be.
const FEW_CONNECTIONS: usize = 10;

pub(crate) fn happen(fault: Fault, database: &mut Database, dns: &Dns) -> Result<()> {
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
            dns.lose_one();
            database.query("KILL USER oneadmin").map(drop)
        }
        Fault::ConnectionsExhausted => exhaust_connections(database),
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

/// Galera lets nobody commit during a change of any schema. The table doubles until the change takes 5 s.
fn alter_another_database(database: &Database) -> Result<()> {
    database.query(
        "CREATE OR REPLACE DATABASE other; CREATE TABLE other.t (id INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO other.t VALUES (), ()",
    )?;
    loop {
        let started = Instant::now();
        database.query("ALTER TABLE other.t ADD digest CHAR(32) AS (MD5(REPEAT(IF(1, 'x', ''), 16000000))) PERSISTENT, ALGORITHM = COPY")?;
        if started.elapsed() >= Duration::from_secs(5) {
            return Ok(());
        }
        database.query("ALTER TABLE other.t DROP digest; INSERT INTO other.t SELECT NULL FROM other.t")?;
    }
}
