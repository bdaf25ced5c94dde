//! Takes the lease: waits for its holder, claims the row, and waits until no other client is writing to the database.

use std::collections::BTreeSet;
use std::time::Duration;

use mysql_async::Conn;
use onepod_os::format;
use onepod_settings::MySql;
use onepod_status::Stage;
use tokio::time::{self, Instant};

use super::drift::SettingsDrift;
use super::holder::Holder;
use super::lease::Lease;
use super::machine::{Candidate, Tenure, Timing, Verdict};
use super::named::{self, NamedLock};
use super::renew::{HeldLease, RenewError};
use super::row::Row;
use super::sessions::{self, IDLE_TIMEOUT, Session};
use crate::mysql::{self, MySqlError, REQUEST_TIMEOUT};

/// The time between two looks at a lease that another front-end holds. It delays a planned change of the active front-end.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The time between two looks at the sessions of others, which usually end within milliseconds.
const SESSIONS_INTERVAL: Duration = Duration::from_millis(50);

/// After an expired lease whose holder had no proxy, none of its sessions may come back for this long. It is more than the interval of
/// renewals, so that a holder that still runs has tried to renew.
const QUIET_PERIOD: Duration = Duration::from_secs(5);

/// One front-end's wait for the lease, which may take several connections.
#[derive(Debug)]
pub struct LeaseRequest {
    lease: Lease,
    candidate: Candidate,
    /// The row before this front-end's first claim. An attempt that fails after it must still end that holder's sessions.
    former: Option<(Row, Verdict)>,
    /// `None` for a single front-end.
    drift: Option<SettingsDrift>,
}

impl LeaseRequest {
    /// One of several front-ends has a `drift`.
    pub fn new(server: &MySql, claimant: Holder, duration: Duration, drift: Option<SettingsDrift>) -> Self {
        let timing = Timing::new(duration);
        Self {
            drift,
            lease: Lease::new(server, claimant, timing),
            candidate: Candidate::new(timing),
            former: None,
        }
    }

    /// Takes the lease on a connection. After an error it can be called again, with a new connection.
    pub async fn acquire(
        &mut self,
        connection: &mut Conn,
        server: &MySql,
        stage: &Stage,
    ) -> Result<HeldLease, MySqlError> {
        self.candidate.interrupted();
        mysql::within(REQUEST_TIMEOUT, self.lease.set_timeouts(connection)).await?;
        // A standby is ready only as long as its reads are answered.
        let mut held = loop {
            match mysql::within(REQUEST_TIMEOUT, self.try_to_claim(connection, server, stage)).await? {
                Ok(held) => break held,
                Err(delay) => time::sleep(delay).await,
            }
        };
        if let Some((former, verdict)) = &self.former {
            let recognition = Recognition::of(former, *verdict, held.lock, server);
            wait_for_other_clients(connection, &mut held, former, recognition, server, stage).await?;
        }
        if let Some(drift) = &self.drift {
            let publish = time::timeout(REQUEST_TIMEOUT, drift.publish(connection, &self.lease.token.0));
            if let Err(error) = publish.await.map_err(|_| MySqlError::TimedOut(REQUEST_TIMEOUT))? {
                stage.note(&format!(
                    "cannot publish the settings for a comparison by standbys: {error}"
                ));
            }
        }
        Ok(held)
    }

    /// The inner error is the time until the next attempt.
    async fn try_to_claim(
        &mut self,
        connection: &mut Conn,
        server: &MySql,
        stage: &Stage,
    ) -> Result<Result<HeldLease, Duration>, MySqlError> {
        let Some(row) = self.lease.read(connection).await? else {
            if !self.candidate.may_create(Instant::now()) {
                return Ok(Err(RETRY_INTERVAL));
            }
            self.lease.create(connection).await?;
            return Ok(Err(Duration::ZERO));
        };
        let verdict = self.candidate.observe(&row, &self.lease.claimant, Instant::now());
        if verdict == Verdict::Wait {
            self.report_holder(&row, connection, server, stage).await;
            let until_end = Some(row.valid_for).filter(|time| !time.is_zero());
            return Ok(Err(RETRY_INTERVAL.min(until_end.unwrap_or(RETRY_INTERVAL))));
        }
        let name = named::name(server);
        let lock = named::take(connection, &name).await?;
        if let NamedLock::HeldBy(id) = lock {
            // The holder lives but cannot renew its lease, for example because a dump locks the tables.
            stage.waiting(&format!(
                "connection {id} holds the lock of {}, although the lease of {} has expired. That front-end still runs but cannot write: \
                 SHOW PROCESSLIST shows what it waits for, such as the table locks of a dump",
                mysql::describe(server),
                row.holder
            ));
            return Ok(Err(RETRY_INTERVAL));
        }
        let vacant = self.lease.vacant(connection, &row).await?;
        self.lease.claimant.since = Holder::now();
        if row.token != self.lease.token {
            self.former = Some((row.clone(), verdict));
        }
        let claimed_at = Instant::now();
        if !self.lease.claim(connection, &row).await? {
            named::release(connection, &name).await?;
            return Ok(Err(Duration::ZERO));
        }
        stage.take_over(row.claimed_by(&self.lease.claimant), vacant);
        Ok(Ok(HeldLease {
            lease: self.lease.clone(),
            lock_name: name,
            lock,
            tenure: Tenure::new(self.lease.timing, claimed_at),
        }))
    }

    async fn report_holder(&mut self, row: &Row, connection: &mut Conn, server: &MySql, stage: &Stage) {
        let holder = &row.holder;
        let seconds = row
            .token
            .duration()
            .unwrap_or(self.lease.timing.duration)
            .as_secs();
        if let Some(drift) = &mut self.drift {
            let cause = format!(
                "{holder} is active; this front-end takes over when that one ends, or has not renewed its lease for {seconds} s"
            );
            stage.standby(&cause, row.view(drift.compare(connection, &row.token.0).await));
        } else {
            stage.waiting(&format!(
                "{holder} uses {}, and two front-ends on one database corrupt it. This one continues when that one has \
                 ended, or has not renewed its lease for {seconds} s; if there should be only one, look for another pod \
                 with the same DB_HOST and DB_NAME",
                mysql::describe(server)
            ));
        }
    }
}

/// How the sessions of the former holder are found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Recognition {
    Mark,
    /// The server has no named locks: all that use the database at the first look. Later ones of the holder cannot write.
    Database,
    /// The holder had no proxy, or is of an earlier release. None of its sessions may come back for this long.
    Address(Duration),
}

impl Recognition {
    fn of(former: &Row, verdict: Verdict, lock: NamedLock, server: &MySql) -> Self {
        // An earlier release has the same settings, and a proxy if they ask for encryption.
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

/// Ends the sessions of the former holder, and waits until no other client may be writing. It renews the lease meanwhile.
async fn wait_for_other_clients(
    connection: &mut Conn,
    held: &mut HeldLease,
    former: &Row,
    recognition: Recognition,
    server: &MySql,
    stage: &Stage,
) -> Result<(), MySqlError> {
    let (mut quiet_until, mut killed, mut is_first_look) = (Instant::now(), BTreeSet::new(), true);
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
            // A statement that is still on its way must not reach the tables any more.
            if killed.insert(session.id) {
                is_disturbed = true;
                sessions::kill(connection, session.id).await?;
            }
        }
        if is_disturbed && let Recognition::Address(period) = recognition {
            quiet_until = Instant::now() + period;
        }
        let mut active: Vec<&Session> = others.iter().filter(|session| session.is_active()).collect();
        // A database that has never had a lease may be that of a machine with the packages, whatever its sessions look like.
        if former.generation > 0 && !sessions::may_be_a_writer(&active) {
            active.clear();
        }
        active.extend(of_former.iter().filter(|session| session.exists()));
        match active.first() {
            Some(first) => stage.waiting(&format!(
                "{} of other clients in {}, the first is {first}. Two front-ends on one database corrupt it: this one \
                 continues when these sessions have ended or been idle for {} s; give backups and other clients a database \
                 user of their own",
                format::count(active.len(), "active session", "active sessions"),
                mysql::describe(server),
                IDLE_TIMEOUT.as_secs()
            )),
            None if Instant::now() >= quiet_until => return Ok(()),
            None => {}
        }
        time::sleep(SESSIONS_INTERVAL).await;
        if Instant::now() >= held.tenure.next_renewal() {
            held.renew(connection).await.map_err(|error| match error {
                RenewError::Blocked(error) | RenewError::Failed(error) => error,
                RenewError::Taken(holder) => MySqlError::Other(format!("{holder} has claimed the lease")),
                RenewError::Gone => MySqlError::Other("the row of the lease was removed".to_owned()),
            })?;
        }
    }
}
