//! Takes the lease: waits for its holder, claims the row, and waits until no other client is using the database.

use std::collections::BTreeSet;
use std::time::Duration;

use mysql_async::Conn;
use tokio::time::{self, Instant};

use super::Holder;
use super::drift::SettingsDrift;
use super::lease::{Lease, RenewError, Row, Timing};
use super::named::{self, NamedLock};
use super::renew::HeldLease;
use super::sessions::{self, IDLE_TIMEOUT, Session};
use crate::database::mysql::{self, MySqlError};
use crate::format;
use crate::settings::MySql;
use crate::status::Stage;

/// The time between two looks at a lease that another front-end holds. It delays a planned change of the active front-end.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The time between two looks at the sessions of others, which usually end within milliseconds.
const SESSIONS_INTERVAL: Duration = Duration::from_millis(50);

/// After an expired lease whose holder had no proxy, none of its sessions may come back for this long. It is more than the interval of
/// renewals, so that a holder that still runs has tried to renew.
const QUIET_PERIOD: Duration = Duration::from_secs(5);

/// One front-end's wait for the lease, which may take several connections.
#[derive(Debug)]
pub(crate) struct LeaseRequest {
    lease: Lease,
    /// The row as it was last read, and since when it has been like that.
    last_seen: Option<(Row, Instant)>,
    /// Whether there was a holder.
    knows_holder: bool,
    /// How long the sessions of a holder must stay away whose lease has expired.
    quiet_period: Duration,
    /// `None` for a single front-end.
    drift: Option<SettingsDrift>,
}

impl LeaseRequest {
    /// One of several front-ends has a `drift`.
    pub(crate) fn new(server: &MySql, claimant: Holder, drift: Option<SettingsDrift>) -> Self {
        let timing = if drift.is_some() {
            Timing::WITH_STANDBY
        } else {
            Timing::ALONE
        };
        Self {
            drift,
            lease: Lease::new(server, claimant, timing),
            last_seen: None,
            knows_holder: false,
            // The holder has the same settings: see the third reason in `lock`.
            quiet_period: if server.tls().is_some() {
                Duration::ZERO
            } else {
                QUIET_PERIOD
            },
        }
    }

    /// Takes the lease on a connection. After an error it can be called again, with a new connection.
    pub(crate) async fn acquire(
        &mut self,
        connection: &mut Conn,
        server: &MySql,
        stage: &Stage,
    ) -> Result<HeldLease, MySqlError> {
        self.lease.set_timeouts(connection).await?;
        let name = named::name(server);
        loop {
            let Some(row) = self.lease.read(connection).await? else {
                // A restore replaces the database: its holder claims the new one within a second.
                if self
                    .last_seen
                    .as_ref()
                    .is_some_and(|(_, since)| since.elapsed() < self.lease.timing.duration)
                {
                    time::sleep(RETRY_INTERVAL).await;
                } else {
                    self.lease.create(connection).await?;
                }
                continue;
            };
            let Some(quiet_period) = self.claimable(&row) else {
                let (holder, seconds) = (&row.holder, self.lease.timing.duration.as_secs());
                if let Some(drift) = &mut self.drift {
                    let cause = format!(
                        "{holder} is active; this front-end takes over when that one ends, or has not renewed its lease for \
                         {seconds} s"
                    );
                    stage.standby(&cause, row.view(drift.compare(connection, &row.token).await));
                } else {
                    stage.waiting(&format!(
                        "{holder} uses {}, and two front-ends on one database corrupt it. This one continues when that one has \
                         ended, or has not renewed its lease for {seconds} s; if there should be only one, look for another pod \
                         with the same DB_HOST and DB_NAME",
                        mysql::describe(server)
                    ));
                }
                let is_valid = !row.valid_for.is_zero();
                time::sleep(if is_valid {
                    RETRY_INTERVAL.min(row.valid_for)
                } else {
                    RETRY_INTERVAL
                })
                .await;
                continue;
            };
            let lock = named::take(connection, &name).await?;
            if let NamedLock::HeldBy(id) = lock {
                // The holder lives but cannot renew its lease, for example because a dump locks the tables.
                stage.waiting(&format!(
                    "connection {id} holds the lock of {}, although the lease of {} has expired; SELECT * FROM \
                     information_schema.processlist WHERE id = {id} shows whose connection it is",
                    mysql::describe(server),
                    row.holder
                ));
                time::sleep(RETRY_INTERVAL).await;
                continue;
            }
            let vacant = self.lease.vacant(connection, &row).await?;
            self.lease.claimant.since = Holder::now();
            let claimed_at = Instant::now();
            if !self.lease.claim(connection, &row).await? {
                named::release(connection, &name).await?;
                continue;
            }
            stage.take_over(row.claimed_by(&self.lease.claimant), vacant);
            let mut held = HeldLease {
                lease: self.lease.clone(),
                named_lock: (lock == NamedLock::Held).then_some(name),
                renewed_at: claimed_at,
            };
            wait_for_other_clients(connection, &mut held, &row.holder, quiet_period, server, stage).await?;
            if let Some(drift) = &self.drift
                && let Err(error) = drift.publish(connection, &self.lease.token).await
            {
                stage.note(&format!(
                    "cannot publish the settings for a comparison by standbys: {error}"
                ));
            }
            return Ok(held);
        }
    }

    /// Whether the lease may be claimed, and how long the former holder's sessions must then stay away: not at all after a
    /// holder that has certainly ended.
    fn claimable(&mut self, row: &Row) -> Option<Duration> {
        let since = match &self.last_seen {
            Some((seen, since)) if seen.is_unchanged(row) => *since,
            _ => Instant::now(),
        };
        self.last_seen = Some((row.clone(), since));
        let is_new = row.generation == 0 && self.knows_holder && since.elapsed() < self.lease.timing.duration;
        self.knows_holder |= row.generation > 0;
        if is_new {
            // The database was replaced under its holder, which claims it again.
            None
        } else if row.token.is_empty() || row.is_abandoned(&self.lease.claimant) {
            Some(Duration::ZERO)
        } else if row.valid_for.is_zero() || since.elapsed() >= self.lease.timing.duration * 2 {
            Some(self.quiet_period)
        } else {
            None
        }
    }
}

/// Waits until no other client is using the database, and renews the lease meanwhile.
async fn wait_for_other_clients(
    connection: &mut Conn,
    held: &mut HeldLease,
    former: &Holder,
    quiet_period: Duration,
    server: &MySql,
    stage: &Stage,
) -> Result<(), MySqlError> {
    let mut quiet_since = Instant::now();
    let mut killed = BTreeSet::new();
    loop {
        let (of_former, others): (Vec<_>, Vec<_>) = sessions::others(connection, server)
            .await?
            .into_iter()
            .partition(|session| !former.address.is_empty() && session.address == former.address);
        for session in &of_former {
            // A statement that is still on its way must not reach the tables any more.
            if killed.insert(session.id) {
                quiet_since = Instant::now();
                sessions::kill(connection, session.id).await;
            }
        }
        let active: Vec<&Session> = of_former
            .iter()
            .filter(|session| session.exists())
            .chain(others.iter().filter(|session| session.is_active()))
            .collect();
        match active.first() {
            Some(first) => stage.waiting(&format!(
                "{} of other clients in {}, the first is {first}. Two front-ends on one database corrupt it: this one \
                 continues when these sessions have ended or been idle for {} s; give backups and other clients a database \
                 user of their own",
                format::count(active.len(), "active session", "active sessions"),
                mysql::describe(server),
                IDLE_TIMEOUT.as_secs()
            )),
            None if quiet_since.elapsed() >= quiet_period => return Ok(()),
            None => {}
        }
        time::sleep(SESSIONS_INTERVAL).await;
        if held.renewed_at.elapsed() >= held.lease.timing.interval {
            held.renew(connection).await.map_err(|error| match error {
                RenewError::Failed(error) => error,
                RenewError::Taken(holder) => MySqlError::Other(format!("{holder} has claimed the lease")),
            })?;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scratch;
    use crate::settings::Database;

    fn row(generation: u64, renewals: u64, token: &str, place: &str, expired: bool) -> Row {
        Row {
            generation,
            renewals,
            token: token.to_owned(),
            valid_for: if expired { Duration::ZERO } else { RETRY_INTERVAL },
            holder: Holder {
                place: place.to_owned(),
                ..Holder::default()
            },
        }
    }

    fn request(place: &str) -> LeaseRequest {
        let database = [("DB_BACKEND", "mysql"), ("DB_HOST", "db"), ("DB_PASSWORD", "pw")];
        let settings = scratch::settings(&database);
        let Database::MySql(server) = settings.database() else {
            panic!("the backend is mysql")
        };
        let claimant = Holder {
            place: place.to_owned(),
            ..Holder::default()
        };
        LeaseRequest::new(server, claimant, None)
    }

    #[tokio::test(start_paused = true)]
    async fn a_lease_is_claimable_when_it_has_expired_or_its_holder_has_ended() {
        for (place, row, claimable) in [
            ("", row(7, 1, "aa", "boot:1:2", false), None),
            ("boot:1:3", row(7, 1, "aa", "boot:1:2", false), None),
            ("", row(7, 1, "aa", "", false), None),
            ("", row(7, 1, "aa", "boot:1:2", true), Some(QUIET_PERIOD)),
            (
                "boot:1:2",
                row(7, 1, "aa", "boot:1:2", false),
                Some(Duration::ZERO),
            ),
            ("", row(0, 0, "", "", true), Some(Duration::ZERO)),
            ("", row(7, 3, "", "boot:9:9", true), Some(Duration::ZERO)),
        ] {
            assert_eq!(request(place).claimable(&row), claimable, "{place} {row:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_unchanged_row_expires_even_if_the_servers_clock_was_set_back() {
        let mut request = request("");
        let row = |renewals| row(7, renewals, "aa", "boot:1:2", false);
        assert_eq!(request.claimable(&row(1)), None);
        time::advance(Timing::ALONE.duration).await;
        assert_eq!(request.claimable(&row(1)), None);
        assert_eq!(request.claimable(&row(2)), None, "it was renewed");
        time::advance(Timing::ALONE.duration * 2).await;
        assert_eq!(request.claimable(&row(2)), Some(QUIET_PERIOD));
    }
}
