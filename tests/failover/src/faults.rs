//! What happens to the active front-end, and what Kubernetes does then.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use rustix::process::Signal;
use support::wait::pause;

use crate::front_ends::FrontEnds;
use crate::stalls;

/// How long a fault lasts that ends by itself. It is longer than the lease.
pub(crate) const OUTAGE: Duration = Duration::from_secs(20);

const FROZEN_TIME: Duration = Duration::from_mins(1);

/// As while an operator changes the primary server. It is shorter than the deadline of the lease.
const READ_ONLY_TIME: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub(crate) enum Fault {
    /// PID 1 is killed, and the kubelet starts the container again.
    Killed,
    /// The pod is deleted, as by a drain or an upgrade.
    Deleted,
    /// The node loses its power; its pod stays in the API.
    NodeLost,
    /// The node loses its network, and its front-end runs on.
    NetworkLost,
    /// All processes stand still for a minute, and continue.
    Frozen,
    /// The database ends all sessions.
    SessionsKilled,
    /// The Kubernetes API does not answer for a while.
    ApiServerAway,
    /// The server of the database is killed and starts again.
    DatabaseKilled,
    /// The database refuses writes for a second.
    DatabaseReadOnly,
    /// One of two servers of the database is killed, and the other one serves.
    DatabaseFailsOver,
    /// Commits wait for 5 s.
    CommitsStall5,
    /// Commits wait for 15 s.
    CommitsStall15,
    /// The server of the database stands still for a minute.
    DatabaseFrozen,
    /// The server of the database is killed, and starts again after 15 s.
    DatabaseDown,
    /// The database ends all sessions, and the first query for its name is lost.
    DnsPacketLost,
    /// The database ends all sessions, and has no free connection for 5 s.
    ConnectionsExhausted,
    /// A table of another database in the cluster is changed for 5 s.
    ClusterAlters,
    /// The disk of the database is full for 15 s.
    DiskFull,
    /// The front-ends' volume does not answer for 20 s.
    VolumeStalls,
}

impl Fault {
    /// Those that need no cluster of databases.
    pub(crate) const ALL: [Self; 9] = [
        Self::Killed,
        Self::Deleted,
        Self::NodeLost,
        Self::NetworkLost,
        Self::Frozen,
        Self::SessionsKilled,
        Self::ApiServerAway,
        Self::DatabaseKilled,
        Self::DatabaseReadOnly,
    ];

    /// Those of `stalls` that need no cluster and no FUSE.
    pub(crate) const STALLS: [Self; 7] = [
        Self::CommitsStall5,
        Self::CommitsStall15,
        Self::DatabaseFrozen,
        Self::DatabaseDown,
        Self::DnsPacketLost,
        Self::ConnectionsExhausted,
        Self::DiskFull,
    ];

    /// Whether the same oned has no database for longer than the lease.
    pub(crate) fn outlasts_the_lease(self) -> bool {
        matches!(
            self,
            Self::CommitsStall15 | Self::DatabaseFrozen | Self::DatabaseDown
        )
    }

    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::Killed => "PID 1 killed",
            Self::Deleted => "pod deleted",
            Self::NodeLost => "node lost",
            Self::NetworkLost => "network of the node lost",
            Self::Frozen => "front-end stands still",
            Self::SessionsKilled => "sessions of the database killed",
            Self::ApiServerAway => "Kubernetes API away",
            Self::DatabaseKilled => "database killed and started again",
            Self::DatabaseReadOnly => "database read-only for 1 s",
            Self::DatabaseFailsOver => "one of two databases killed",
            Self::CommitsStall5 => "commits stall for 5 s",
            Self::CommitsStall15 => "commits stall for 15 s",
            Self::DatabaseFrozen => "database frozen for 60 s",
            Self::DatabaseDown => "database down for 15 s",
            Self::DnsPacketLost => "DNS packet lost during a reconnection",
            Self::ConnectionsExhausted => "max_connections reached for 5 s during a reconnection",
            Self::DiskFull => "disk of the database full for 15 s",
            Self::VolumeStalls => "volume stalls for 20 s",
            Self::ClusterAlters => "ALTER TABLE in another database of a Galera cluster",
        }
    }

    /// The limit for the 95th percentile of the seconds without writes.
    pub(crate) fn goal(self) -> Option<u32> {
        match self {
            Self::Killed => Some(7),
            Self::Deleted => Some(11),
            Self::NodeLost | Self::NetworkLost | Self::Frozen => Some(13),
            _ => None,
        }
    }

    /// Lets it happen to the active front-end, and waits until both front-ends are good again. `answers` waits until a write that is
    /// sent from now on is acknowledged.
    pub(crate) fn happen(self, all: &mut FrontEnds, answers: &dyn Fn() -> Result<()>) -> Result<()> {
        let active = all.active()?;
        let started = Instant::now();
        let rest = |of: Duration| pause(of.saturating_sub(started.elapsed()));
        match self {
            Self::Killed => {
                all.all[active].end(Signal::KILL)?;
                all.start_container(active)?;
            }
            Self::Deleted => {
                all.all[active].end(Signal::TERM)?;
                all.create_pod(active)?;
            }
            Self::NodeLost => {
                all.set_connected(active, false)?;
                all.all[active].end(Signal::KILL)?;
                answers()?;
                all.set_connected(active, true)?;
                all.create_pod(active)?;
            }
            Self::NetworkLost => {
                all.set_connected(active, false)?;
                answers()?;
                rest(OUTAGE);
                all.set_connected(active, true)?;
            }
            Self::Frozen => {
                all.all[active].container()?.freeze(true)?;
                answers()?;
                rest(FROZEN_TIME);
                all.all[active].container()?.freeze(false)?;
            }
            Self::SessionsKilled => {
                all.bed.database.query("KILL USER oneadmin").map(drop)?;
            }
            Self::ApiServerAway => {
                all.kubernetes.set_available(false);
                rest(OUTAGE);
                all.kubernetes.set_available(true);
            }
            Self::DatabaseKilled => {
                all.bed.database.kill();
                all.bed.database.start()?;
            }
            Self::DatabaseReadOnly => {
                all.bed.database.query("SET GLOBAL read_only = ON")?;
                rest(READ_ONLY_TIME);
                all.bed.database.query("SET GLOBAL read_only = OFF")?;
            }
            Self::DatabaseFailsOver => {
                let galera = all.galera.as_mut().context("it needs --galera")?;
                galera.fail_over(&mut all.bed.database)?;
                answers()?;
                let galera = all.galera.as_mut().context("it needs --galera")?;
                galera.repair(&all.bed.database)?;
            }
            stall => stalls::happen(stall, &mut all.bed.database, &all.surroundings)?,
        }
        answers()?;
        all.wait_complete()
    }
}
