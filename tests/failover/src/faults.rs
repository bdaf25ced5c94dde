//! The faults, and the goals for the pauses that they cause.

use std::time::Duration;

/// How long a fault lasts that ends by itself. It is longer than the lease.
pub(crate) const OUTAGE: Duration = Duration::from_secs(20);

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

    /// Whether the database only goes away and returns, which a plain oned survives.
    pub(crate) fn is_of_database(self) -> bool {
        matches!(
            self,
            Self::SessionsKilled | Self::DatabaseKilled | Self::DatabaseReadOnly
        ) || self.outlasts_the_lease()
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
}
