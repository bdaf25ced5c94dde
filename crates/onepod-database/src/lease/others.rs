//! Before a new lease holder writes, it ends the database sessions of the former holder. It also waits for
//! other clients that may be an oned which ignores the lease.

use std::collections::BTreeSet;
use std::time::Duration;

use mysql_async::Conn;
use onepod_os::format;
use onepod_settings::MySql;
use onepod_status::Stage;
use tokio::time::{self, Instant};

use super::machine::Verdict;
use super::named::NamedLock;
use super::renew::{HeldLease, RenewError};
use super::row::Row;
use super::sessions::{self, IDLE_TIMEOUT, Session};
use crate::connection::mysql::{self, MySqlError};

/// How often the new holder lists the sessions of other clients. Killed sessions usually end in milliseconds.
const SESSIONS_INTERVAL: Duration = Duration::from_millis(50);

/// If an expired lease's holder had no database proxy to stop its writes, the new holder waits until that
/// front-end has opened no session for this long. The time exceeds the renewal interval, so a former holder
/// that still runs has tried to renew by then, and has noticed its loss.
const QUIET_PERIOD: Duration = Duration::from_secs(5);

/// A wait for other sessions is logged only after this time, because they usually end within milliseconds.
const REPORT_DELAY: Duration = Duration::from_secs(2);

/// The former holder of the lease, and how to find the sessions that may still write to the database.
pub(super) struct Former<'a> {
    pub(super) row: &'a Row,
    pub(super) recognition: Recognition,
    pub(super) suspects: Suspects,
}

/// Which active sessions of other database clients a new lease holder waits for before it writes, because
/// they may belong to an oned that ignores the lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Suspects {
    /// The new lease holder waits until all other clients' sessions have ended or are idle. The database
    /// never had a lease, so an OpenNebula without onepod may still use it.
    All,
    /// The new lease holder waits until no other client is writing or has a connection pool like oned's. This
    /// applies if the former holder was not seen to renew recently: another oned may have started since.
    Pools,
    /// The new lease holder waits only for other clients' running writes. The former holder renewed the lease
    /// recently, so the clients that were connected beside it are assumed not to be a second oned.
    Writes,
}

/// How the new holder recognizes the database sessions of the former holder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Recognition {
    Mark,
    /// The server lacks `GET_LOCK`, by which onepod's database proxy marks its sessions. So the new lease
    /// holder kills all sessions in the database when it first lists them. Later sessions of the former
    /// holder cannot write, because its proxy forwards their statements only after another lease renewal.
    Database,
    /// The former lease holder's sessions are recognized by its client address, because it had no database
    /// proxy or ran an earlier release of onepod. The new holder kills those sessions, and waits until no new
    /// one has come from that address for the given time.
    Address(Duration),
}

impl Recognition {
    pub(super) fn of(former: &Row, verdict: Verdict, lock: NamedLock, server: &MySql) -> Self {
        // An earlier release of onepod, whose token has no duration, used a database proxy only for TLS.
        // Assume that the former holder had the same TLS settings as this front-end.
        let had_proxy = former.token.duration().is_none() && server.tls().is_some();
        if former.token.is_proxied() && lock == NamedLock::Unsupported {
            Self::Database
        } else if former.token.is_proxied() || former.token.is_empty() {
            Self::Mark
        } else if verdict == Verdict::Expired && !had_proxy {
            Self::Address(QUIET_PERIOD)
        } else {
            Self::Address(Duration::ZERO)
        }
    }
}

/// Ends the sessions of the former holder, and waits until no other client may be writing. The lease is
/// renewed during the wait.
pub(super) async fn wait_for_other_clients(
    connection: &mut Conn,
    held: &mut HeldLease,
    &Former {
        row: former,
        recognition,
        suspects,
    }: &Former<'_>,
    server: &MySql,
    stage: &Stage,
) -> Result<(), MySqlError> {
    let mut quiet_until = Instant::now();
    let mut killed = BTreeSet::new();
    let mut is_first_look = true;
    let began = Instant::now();
    loop {
        let is_of_former = |session: &Session| {
            let is_recognized = match recognition {
                Recognition::Mark => false,
                Recognition::Database => is_first_look && session.has_database,
                Recognition::Address(_) => session.address == former.holder.address,
            };
            is_recognized || session.is_marked || killed.contains(&session.id)
        };
        let all = sessions::others(connection, server, held.lock != NamedLock::Unsupported).await?;
        let (of_former, others): (Vec<_>, Vec<_>) = all.into_iter().partition(is_of_former);
        let mut is_disturbed = std::mem::take(&mut is_first_look);
        for session in &of_former {
            // Kill the session, so that a statement that is still on its way cannot reach the tables.
            if killed.insert(session.id) {
                is_disturbed = true;
                sessions::kill(connection, session.id).await?;
            }
        }
        if is_disturbed && let Recognition::Address(period) = recognition {
            quiet_until = Instant::now() + period;
        }
        let mut active: Vec<&Session> = others.iter().filter(|session| session.is_active()).collect();
        let is_suspicious = suspects == Suspects::All
            || suspects == Suspects::Pools && sessions::look_like_oned(&active, server.user())
            || active.iter().any(|session| session.writes());
        active.retain(|_| is_suspicious);
        let remaining = of_former.iter().find(|session| session.exists());
        match (active.first(), remaining) {
            (Some(_), _) if suspects == Suspects::Writes && began.elapsed() < REPORT_DELAY => {}
            (Some(first), _) => stage.waiting(&format!(
                "{} of other clients in {}, the first is {first}. Two front-ends on one database corrupt it: this one \
                 continues when these sessions have ended or been idle for {} s; give backups and other clients a database \
                 user of their own. A pooling proxy such as ProxySQL keeps its sessions active for ever: set DB_HOST to the server \
                 itself or to a plain TCP proxy, and close the pool's connections",
                format::count(active.len(), "active session", "active sessions"),
                mysql::describe(server),
                IDLE_TIMEOUT.as_secs()
            )),
            (None, Some(session)) if began.elapsed() >= REPORT_DELAY => stage.waiting(&format!(
                "session {session} of {} was killed, but the server has not ended it yet",
                former.holder
            )),
            (None, None) if Instant::now() >= quiet_until => return Ok(()),
            (None, _) => {}
        }
        time::sleep(SESSIONS_INTERVAL).await;
        if Instant::now() >= held.tenure.next_renewal() {
            held.renew(connection).await.map_err(|error| match error {
                RenewError::Blocked(error) | RenewError::ReadOnly(error) | RenewError::Failed(error) => error,
                RenewError::Taken(holder) => MySqlError::Other(format!("{holder} has claimed the lease")),
                RenewError::Gone => MySqlError::Other("the row of the lease was removed".to_owned()),
            })?;
        }
    }
}
