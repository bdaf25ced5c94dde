//! Takes the lease: waits until the current holder is gone, claims the lease's row in the database, and waits
//! until no other client is writing to the database.

use std::time::Duration;

use mysql_async::Conn;
use onepod_settings::MySql;
use onepod_status::Stage;
use tokio::time::{self, Instant};

use super::canary::{self, Turn};
use super::drift::SettingsDrift;
use super::handover::Offering;
use super::holder::Holder;
use super::machine::{Candidate, Tenure, Timing, Verdict};
use super::mailbox::Mailbox;
use super::named::{self, NamedLock};
use super::others::{Former, Recognition, Suspects, wait_for_other_clients};
use super::renew::HeldLease;
use super::row::{Row, STARTING};
use super::sql::Lease;
use crate::connection::mysql::{self, MySqlError, REQUEST_TIMEOUT};

/// How often a waiting front-end reads a lease that another front-end holds. A planned change of the active
/// front-end is delayed by up to this time.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The state of one front-end's wait for the lease. The state is kept when the connection is replaced.
#[derive(Debug)]
pub struct LeaseRequest {
    lease: Lease,
    candidate: Candidate,
    /// The lease's row from before this front-end claimed it. If the attempt fails after the claim, the next
    /// attempt still needs this row to end the sessions of the former holder.
    former: Option<(Row, Verdict)>,
    /// Compares this front-end's settings with the active front-end's. `None` for a single front-end.
    drift: Option<SettingsDrift>,
    /// The state with which this standby offers to replace a lease holder that cannot serve clients. `None`
    /// until the standby has seen another front-end hold the lease.
    offering: Option<Offering>,
    /// `None` for a single front-end, and before the first attempt.
    canary: Option<canary::Waiting>,
    /// The id of the other connection whose `GET_LOCK` lock last kept this front-end from claiming the lease.
    lock_holder: Option<u64>,
}

/// The result of one attempt to claim the lease.
enum Claim {
    Held(Box<HeldLease>),
    RetryAfter(Duration),
}

impl LeaseRequest {
    /// `drift` compares this front-end's settings with the active one's. It is `None` for a single front-end.
    pub fn new(server: &MySql, claimant: Holder, duration: Duration, drift: Option<SettingsDrift>) -> Self {
        let timing = Timing::new(duration);
        let mut lease = Lease::new(server, claimant, timing);
        if drift.is_some() {
            lease.phase = STARTING;
            lease.accepts_canary = true;
        }
        Self {
            drift,
            lease,
            candidate: Candidate::new(timing),
            former: None,
            offering: None,
            canary: None,
            lock_holder: None,
        }
    }

    /// Waits for the lease and takes it. After an error, call this function again with a new connection.
    pub async fn acquire(
        &mut self,
        connection: &mut Conn,
        server: &MySql,
        stage: &Stage,
    ) -> Result<HeldLease, MySqlError> {
        self.candidate.interrupted();
        if self.drift.is_some() && self.canary.is_none() {
            self.canary = Some(canary::Waiting::new(server, stage.board().clone()));
        }
        mysql::within(REQUEST_TIMEOUT, self.lease.set_timeouts(connection)).await?;
        // Limit the time of each attempt to claim the lease, so that a hanging database server causes an
        // error. Otherwise a standby would never notice the hang, and its pod would stay ready.
        let mut held = loop {
            match mysql::within(REQUEST_TIMEOUT, self.try_to_claim(connection, server, stage)).await? {
                Claim::Held(held) => break *held,
                Claim::RetryAfter(delay) => time::sleep(delay).await,
            }
        };
        if let Some((former, verdict)) = &self.former {
            let recognition = Recognition::of(former, *verdict, held.lock, server);
            let suspects = if former.generation == 0 {
                Suspects::All
            } else if self.candidate.follows_live_holder(Instant::now()) {
                Suspects::Writes
            } else {
                Suspects::Pools
            };
            let former = Former {
                row: former,
                recognition,
                suspects,
            };
            wait_for_other_clients(connection, &mut held, &former, server, stage).await?;
        }
        if let Some(drift) = &self.drift {
            let publish = time::timeout(REQUEST_TIMEOUT, drift.publish(connection, &self.lease.token.0));
            if let Err(error) = publish.await.map_err(|_| MySqlError::TimedOut(REQUEST_TIMEOUT))? {
                stage.note(&format!(
                    "cannot publish the settings for a comparison by standbys: {error}"
                ));
            }
        }
        if let Some(canary) = &mut self.canary {
            mysql::within(REQUEST_TIMEOUT, canary.begin(connection)).await?;
        }
        Ok(held)
    }

    /// Tries once to claim the lease.
    async fn try_to_claim(
        &mut self,
        connection: &mut Conn,
        server: &MySql,
        stage: &Stage,
    ) -> Result<Claim, MySqlError> {
        let Some(row) = self.lease.read(connection).await? else {
            if !self.candidate.may_create(Instant::now()) {
                return Ok(Claim::RetryAfter(RETRY_INTERVAL));
            }
            self.lease.create(connection).await?;
            return Ok(Claim::RetryAfter(Duration::ZERO));
        };
        let is_renewed = self.candidate.is_renewed(&row);
        let verdict = self.candidate.observe(&row, &self.lease.claimant, Instant::now());
        if verdict == Verdict::Wait {
            self.report_holder(&row, is_renewed, connection, server, stage)
                .await;
            self.exchange(&row, connection, server, stage).await?;
            let until_end = Some(row.valid_for).filter(|time| !time.is_zero());
            return Ok(Claim::RetryAfter(
                RETRY_INTERVAL.min(until_end.unwrap_or(RETRY_INTERVAL)),
            ));
        }
        let mailbox = Mailbox::new(server, &self.lease, &row.token);
        let turn = match &mut self.canary {
            Some(canary) => canary.turn(connection, &mailbox, &self.lease, &row).await?,
            None => Turn::Take,
        };
        if turn == Turn::Leave {
            return Ok(Claim::RetryAfter(RETRY_INTERVAL));
        }
        let name = named::name(server);
        let lock = named::take(connection, &name).await?;
        if let NamedLock::HeldBy(id) = lock {
            // Another connection has the `GET_LOCK` lock that goes with the lease. Report that only if it
            // still does at the next attempt: another front-end may have just taken it to claim the lease.
            if self.lock_holder.replace(id) != Some(id) {
                return Ok(Claim::RetryAfter(RETRY_INTERVAL));
            }
            // The holder is alive but cannot renew its lease, for example because a dump locks the tables.
            stage.waiting(&format!(
                "connection {id} holds the lock of {}, although the lease of {} has expired. That front-end still runs but cannot write: \
                 SHOW PROCESSLIST shows what it waits for, such as the table locks of a dump",
                mysql::describe(server),
                row.holder
            ));
            return Ok(Claim::RetryAfter(RETRY_INTERVAL));
        }
        let vacant = self.lease.vacant(connection, &row).await?;
        self.lease.claimant.since = Holder::now();
        if row.token != self.lease.token {
            self.former = Some((row.clone(), verdict));
        }
        let claimed_at = Instant::now();
        let is_claimed = self.lease.claim(connection, &row).await?;
        if is_claimed && turn == Turn::Release {
            self.lease.release(connection, vacant.unwrap_or_default()).await?;
        }
        if !is_claimed || turn == Turn::Release {
            named::release(connection, &name).await?;
            return Ok(Claim::RetryAfter(Duration::ZERO));
        }
        stage.take_over(row.claimed_by(&self.lease.claimant), vacant);
        Ok(Claim::Held(Box::new(HeldLease {
            lease: self.lease.clone(),
            lock_name: name,
            lock,
            has_standby: self.drift.is_some(),
            tenure: Tenure::new(self.lease.timing, claimed_at),
        })))
    }

    /// A standby's messages to the holder of the lease.
    async fn exchange(
        &mut self,
        row: &Row,
        connection: &mut Conn,
        server: &MySql,
        stage: &Stage,
    ) -> Result<(), MySqlError> {
        let Some(canary) = &mut self.canary else {
            return Ok(());
        };
        let offering = self
            .offering
            .get_or_insert_with(|| Offering::new(stage.board().clone()));
        // A failed canary is no better than a holder with a problem.
        if !canary.has_failed() {
            offering.exchange(connection, &self.lease, server, row).await?;
        }
        let mailbox = Mailbox::new(server, &self.lease, &row.token);
        canary
            .exchange(connection, &mailbox, row, offering.is_offering())
            .await
    }

    async fn report_holder(
        &mut self,
        row: &Row,
        is_renewed: bool,
        connection: &mut Conn,
        server: &MySql,
        stage: &Stage,
    ) {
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
            let differences = drift.compare(connection, &row.token.0).await;
            let has_other_revision = differences.iter().any(|name| name == "STATEFULSET_REVISION");
            // A lease that is not renewed can be that of the killed pod which this one replaces.
            if let Some(canary) = self.canary.as_mut().filter(|_| is_renewed) {
                canary.judge_holder(row, has_other_revision);
            }
            stage.standby(&cause, row.view(differences));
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
