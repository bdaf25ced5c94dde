//! The named lock of the database server (`GET_LOCK`), beside the lease. It belongs to a connection, and `LOCK TABLES` does
//! not block it. In a cluster it exists on one server only, so it never replaces the lease.

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Error};
use onepod_settings::MySql;

use crate::server::{MySqlError, digest};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NamedLock {
    /// This connection holds it, and the server is the only one that accepts writes.
    Held,
    /// The connection with this id holds it.
    HeldBy(u64),
    /// It is held on one server of a cluster, and proves nothing.
    Local,
    /// The server or a balancer has no named locks.
    Unsupported,
}

/// The lock's name: at most 64 characters, not case-sensitive in `MySQL`, and shared by all databases of the server.
pub(super) fn name(server: &MySql) -> String {
    let shortened: String = server.name().chars().take(40).collect();
    format!("onepod.{shortened}.{}", digest(server))
}

/// Takes the lock if it is free.
pub(super) async fn take(connection: &mut Conn, name: &str) -> Result<NamedLock, MySqlError> {
    let taken: Option<Option<i64>> = match connection
        .query_first(format!("SELECT GET_LOCK('{name}', 0)"))
        .await
    {
        // The server rejected the statement; the session is still usable.
        Err(Error::Server(_)) => return Ok(NamedLock::Unsupported),
        taken => taken?,
    };
    if taken.flatten() == Some(1) {
        let cluster: Vec<(String, String)> = connection
            .query(
                "SHOW GLOBAL VARIABLES WHERE variable_name IN ('wsrep_on', 'group_replication_group_name')",
            )
            .await?;
        let is_cluster = cluster
            .iter()
            .any(|(_, value)| !value.is_empty() && !value.eq_ignore_ascii_case("off"));
        return Ok(if is_cluster {
            NamedLock::Local
        } else {
            NamedLock::Held
        });
    }
    let holder: Option<Option<u64>> = connection
        .query_first(format!("SELECT IS_USED_LOCK('{name}')"))
        .await?;
    // Its holder may have ended in between.
    let unknown = taken
        .flatten()
        .map_or(NamedLock::Unsupported, |_| NamedLock::HeldBy(0));
    Ok(holder.flatten().map_or(unknown, NamedLock::HeldBy))
}

pub(super) async fn release(connection: &mut Conn, name: &str) -> Result<(), MySqlError> {
    Ok(connection
        .query_drop(format!("DO RELEASE_LOCK('{name}')"))
        .await?)
}

/// Whether this connection holds the lock.
pub(super) async fn is_ours(connection: &mut Conn, name: &str) -> Result<bool, MySqlError> {
    let ours: Option<Option<bool>> = connection
        .query_first(format!("SELECT IS_USED_LOCK('{name}') = CONNECTION_ID()"))
        .await?;
    Ok(ours.flatten() == Some(true))
}
