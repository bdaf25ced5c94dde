//! Lists and kills other clients' sessions in `OpenNebula`'s database. A new lease holder kills the sessions
//! of the former holder, and waits for those of an oned that ignores the lease.

use std::fmt;
use std::time::Duration;

use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use onepod_settings::MySql;

use crate::connection::server::{self, MySqlError, REQUEST_TIMEOUT};

/// A session that has been idle for this long is not a running oned's, but was left by a dead machine or a
/// person. Even an idle oned queries its database at least every 15 s (`MANAGER_TIMER`).
pub(super) const IDLE_TIMEOUT: Duration = Duration::from_mins(1);

/// This many active sessions of oned's database user are taken as a sign of a running oned. oned and monitord
/// open 40 sessions by default, while a monitoring tool opens one or two.
const OWN_POOL: usize = 4;

/// This many active sessions from one address, of a database user other than oned's, are taken as a sign of a
/// running oned. This limit is above [`OWN_POOL`] because dashboards and reporting tools keep up to ten
/// connections.
const OTHER_POOL: usize = 20;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Session {
    pub(super) id: u64,
    user: String,
    /// The client's address as the server sees it, without its port.
    pub(super) address: String,
    /// Whether `OpenNebula`'s database is the session's default database. If false, the session has no
    /// default database, but may still be oned's: oned keeps one such session open.
    pub(super) has_database: bool,
    /// Whether the session has the named lock by which onepod's database proxy marks each of its sessions.
    pub(super) is_marked: bool,
    activity: Activity,
    /// For how many seconds the session has been in its current `activity`.
    seconds: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Activity {
    Sleeps,
    Reads,
    Writes,
    /// The session was killed, but may still finish a running statement.
    Killed,
}

impl Session {
    /// Whether the session's client seems to be alive and to be using `OpenNebula`'s database.
    pub(super) fn is_active(&self) -> bool {
        self.has_database
            && match self.activity {
                Activity::Sleeps => self.seconds < IDLE_TIMEOUT.as_secs(),
                Activity::Reads | Activity::Writes => true,
                Activity::Killed => false,
            }
    }

    pub(super) fn writes(&self) -> bool {
        self.activity == Activity::Writes
    }

    /// Whether the session may still write. A session that was killed long ago no longer counts.
    pub(super) fn exists(&self) -> bool {
        self.activity != Activity::Killed || self.seconds < IDLE_TIMEOUT.as_secs()
    }
}

impl fmt::Display for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "number {} of {}@{}", self.id, self.user, self.address)
    }
}

/// Whether these active sessions look like the connection pool of an oned. `user` is this front-end's
/// database user.
pub(super) fn look_like_oned(active: &[&Session], user: &str) -> bool {
    let count =
        |is_wanted: &dyn Fn(&Session) -> bool| active.iter().filter(|session| is_wanted(session)).count();
    let is_in_pool = |one: &&Session| {
        count(&|other| (&other.user, &other.address) == (&one.user, &one.address)) >= OTHER_POOL
    };
    count(&|session| session.user == user) >= OWN_POOL || active.iter().any(is_in_pool)
}

/// Lists the other sessions that use this database, and sessions of the same user that use no database.
/// Without the privilege PROCESS the server shows only this user's sessions, but those include oned's.
pub(super) async fn others(
    connection: &mut Conn,
    server: &MySql,
    has_locks: bool,
) -> Result<Vec<Session>, MySqlError> {
    type Columns = (u64, String, String, String, i64, bool, bool, bool);
    let is_marked = if has_locks {
        format!("IS_USED_LOCK({}) IS NOT NULL", server::session_mark(server, "id"))
    } else {
        "FALSE".to_owned()
    };
    let query = format!(
        "SELECT id, user, host, command, CAST(COALESCE(time, 0) AS SIGNED), db IS NOT NULL, {is_marked}, UPPER(LEFT(TRIM(COALESCE(info, \
         '')), 4)) IN ('INSE', 'UPDA', 'REPL', 'DELE', 'CREA', 'ALTE', 'DROP') FROM information_schema.processlist WHERE (db = '{}' OR db \
         IS NULL AND user = SUBSTRING_INDEX(USER(), '@', 1)) AND id <> CONNECTION_ID() AND command NOT IN ('Daemon', 'Binlog Dump') ORDER \
         BY id",
        server.name()
    );
    let rows: Vec<Columns> =
        server::within(REQUEST_TIMEOUT, async { Ok(connection.query(query).await?) }).await?;
    let session = |(id, user, host, command, seconds, has_database, is_marked, writes): Columns| Session {
        id,
        user,
        address: host
            .rsplit_once(':')
            .map_or(&*host, |(address, _)| address)
            .to_owned(),
        has_database,
        is_marked,
        activity: match command.as_str() {
            "Sleep" => Activity::Sleeps,
            "Killed" => Activity::Killed,
            _ if writes => Activity::Writes,
            _ => Activity::Reads,
        },
        seconds: seconds.try_into().unwrap_or_default(),
    };
    Ok(rows.into_iter().map(session).collect())
}

/// Kills a session. An error is ignored, because the caller's next listing shows whether the session remains.
pub(super) async fn kill(connection: &mut Conn, id: u64) -> Result<(), MySqlError> {
    server::within(REQUEST_TIMEOUT, async {
        let _ = connection.query_drop(format!("KILL {id}")).await;
        Ok(())
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_is_active_until_it_was_silent_for_a_minute() {
        for (activity, seconds, active) in [
            (Activity::Sleeps, 14, true),
            (Activity::Sleeps, 60, false),
            (Activity::Reads, 3600, true),
        ] {
            let session = Session {
                id: 7,
                user: "one".to_owned(),
                address: "10.0.0.7".to_owned(),
                has_database: true,
                is_marked: false,
                activity,
                seconds,
            };
            assert_eq!(session.is_active(), active, "{session:?}");
        }
    }
}
