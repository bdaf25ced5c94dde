//! Other clients' sessions in `OpenNebula`'s database: those of the former holder, and those of an oned that knows no lease.

use std::fmt;
use std::time::Duration;

use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use onepod_settings::MySql;

use crate::server::{self, MySqlError, REQUEST_TIMEOUT};

/// A session without a statement for this long was left by a dead machine or forgotten by a person. An idle oned queries its
/// database every 15 s or more often (`MANAGER_TIMER`).
pub(super) const IDLE_TIMEOUT: Duration = Duration::from_mins(1);

/// As many active sessions of oned's own user are taken for an oned, which opens 40 with its monitord by default. Monitoring has one or two.
const OWN_POOL: usize = 4;

/// The same for another user at one address. Dashboards and reports keep pools of up to ten.
const OTHER_POOL: usize = 20;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Session {
    pub(super) id: u64,
    user: String,
    /// The client's address as the server sees it, without its port.
    pub(super) address: String,
    /// Whether it has selected `OpenNebula`'s database. One of oned's sessions has none.
    pub(super) has_database: bool,
    /// A proxy of onepod has opened it for this database.
    pub(super) is_marked: bool,
    activity: Activity,
    /// How long it has been in this state.
    seconds: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Activity {
    Sleeps,
    Reads,
    Writes,
    /// It may still finish a statement.
    Killed,
}

impl Session {
    /// Whether its client seems to be alive and to use the database.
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

    /// Whether it may still write, whatever its client does.
    pub(super) fn exists(&self) -> bool {
        self.activity != Activity::Killed || self.seconds < IDLE_TIMEOUT.as_secs()
    }
}

impl fmt::Display for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "number {} of {}@{}", self.id, self.user, self.address)
    }
}

/// Whether these active sessions look like the pool of an oned. `user` is that of this front-end.
pub(super) fn look_like_oned(active: &[&Session], user: &str) -> bool {
    let count =
        |is_wanted: &dyn Fn(&Session) -> bool| active.iter().filter(|session| is_wanted(session)).count();
    let is_in_pool = |one: &&Session| {
        count(&|other| (&other.user, &other.address) == (&one.user, &one.address)) >= OTHER_POOL
    };
    count(&|session| session.user == user) >= OWN_POOL || active.iter().any(is_in_pool)
}

/// Sessions of other connections that use this database, and those of the same user that use none. A user without the privilege
/// PROCESS sees those of its own name, and oned's are among them.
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

/// Ends a session. If that fails because it has ended already or belongs to another user, the next look shows it.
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
