//! The named lock of the database server (`GET_LOCK`), which the holder takes in addition to the lease. The
//! lock belongs to a connection, and still works while `LOCK TABLES` blocks renewals of the lease. In a
//! database cluster the lock exists on one server only, so the lock can never replace the lease.

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Error};
use onepod_settings::MySql;

use crate::connection::server::{MySqlError, digest};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NamedLock {
    /// This connection has the lock, and the server is the only server that accepts writes.
    Held,
    /// Another connection, which has this id, has the lock.
    HeldBy(u64),
    /// This connection has the lock on one server of a cluster, which does not exclude clients of other
    /// servers.
    Local,
    /// The database server, or a load balancer in front of the server, does not support named locks.
    Unsupported,
}

/// The name of the lock for this database. Lock names are shared by all databases of a server, have at most
/// 64 characters, and are not case-sensitive in `MySQL`, so the name ends with a digest.
pub(super) fn name(server: &MySql) -> String {
    let shortened: String = server.name().chars().take(40).collect();
    format!("onepod.{shortened}.{}", digest(server))
}

/// Takes the named lock if it is free, without waiting.
pub(super) async fn take(connection: &mut Conn, name: &str) -> Result<NamedLock, MySqlError> {
    let taken: Option<Option<i64>> = match connection
        .query_first(format!("SELECT GET_LOCK('{name}', 0)"))
        .await
    {
        // Take any refusal of `GET_LOCK` to mean that the server lacks it. The connection remains usable.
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
    // The lock may have no owner by now, if the owner's connection ended between the two queries.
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

/// Whether this connection has the named lock.
pub(super) async fn is_ours(connection: &mut Conn, name: &str) -> Result<bool, MySqlError> {
    let ours: Option<Option<bool>> = connection
        .query_first(format!("SELECT IS_USED_LOCK('{name}') = CONNECTION_ID()"))
        .await?;
    Ok(ours.flatten() == Some(true))
}
