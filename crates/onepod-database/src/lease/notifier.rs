//! Tells the database proxy, the supervisor and the status page when the lease is renewed, lost, or
//! suspended. While the lease is suspended, its renewal is overdue and nothing may write to the database.

use std::time::Duration;

use onepod_status::{DatabaseLock, StatusBoard};
use tokio::sync::watch;
use tokio::time::{self, Instant};

use super::machine::Tenure;
use crate::lease::handle::Permit;

/// Whether the lease allows this front-end to write to the database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LeaseState {
    /// This front-end may write to the database.
    Held,
    /// The lease is suspended, for this reason. The last renewal is so old that another front-end may soon
    /// claim the lease, so nothing may write until a renewal succeeds.
    Fenced(String),
    /// The lease is lost for good, or was given up, for this reason.
    Taken(String),
}

pub(super) struct LeaseNotifier {
    pub(super) state: watch::Sender<LeaseState>,
    pub(super) permit: watch::Sender<Permit>,
    /// Why the last renewal of the lease has failed. `None` while renewals succeed.
    cause: Option<String>,
    /// How long after a renewal this front-end may continue to write.
    limit: Duration,
    pub(super) database: String,
    pub(super) board: StatusBoard,
}

impl LeaseNotifier {
    pub(super) fn new(tenure: &Tenure, database: String, board: StatusBoard) -> Self {
        Self {
            state: watch::Sender::new(LeaseState::Held),
            permit: watch::Sender::new(permit(tenure)),
            cause: None,
            limit: tenure.deadline() - tenure.renewed_at(),
            database,
            board,
        }
    }

    /// Waits for `work` to finish. If the permission to write runs out meanwhile because no renewal has
    /// succeeded, announces that the lease is suspended, so that all writers stop.
    pub(super) async fn during<T>(&mut self, work: impl Future<Output = T>) -> T {
        let deadline = self.permit.borrow().write_until;
        let mut work = std::pin::pin!(work);
        if Instant::now() < deadline
            && let Ok(result) = time::timeout_at(deadline, &mut work).await
        {
            return result;
        }
        if *self.state.borrow() == LeaseState::Held {
            let cause = self
                .cause
                .as_deref()
                .unwrap_or("the server or this process has stalled");
            let text = format!(
                "the lease of {} could not be renewed for {} s ({cause})",
                self.database,
                self.limit.as_secs()
            );
            self.state.send_replace(LeaseState::Fenced(text.clone()));
            if self.cause.is_none() {
                self.board.lose_database(&text);
                self.cause = Some(text);
            }
        }
        work.await
    }

    pub(super) fn renewed(&mut self, tenure: &Tenure) {
        // Ignore a renewal whose answer came so late that the new deadline has already passed.
        if Instant::now() >= tenure.deadline() {
            return;
        }
        self.permit.send_replace(permit(tenure));
        self.state
            .send_if_modified(|state| std::mem::replace(state, LeaseState::Held) != LeaseState::Held);
        if self.cause.take().is_some() {
            tracing::info!("database: the lease of {} is renewed again", self.database);
            self.board.set_database_lock(DatabaseLock::Held);
        }
    }

    /// Extends the permission to read. A read-only server has confirmed, in its answer to a request sent at
    /// `sent_at`, that this front-end still holds the lease.
    pub(super) fn confirmed(&self, sent_at: Instant) {
        self.permit
            .send_modify(|permit| permit.read_until = sent_at + self.limit);
    }

    pub(super) fn failed(&mut self, cause: String) {
        if self.cause.as_ref() == Some(&cause) {
            return;
        }
        let text = format!("cannot renew the lease of {}: {cause}", self.database);
        // The summary of the status has room for one clause.
        let cause_first = format!("{cause}; cannot renew the lease of {}", self.database);
        tracing::warn!("database: {text}; trying again");
        if self.cause.replace(cause).is_none() {
            self.board.error("database", &text);
        }
        self.board.lose_database(&cause_first);
    }

    pub(super) fn lost(self, reason: String) {
        let now = Instant::now();
        self.permit.send_modify(|permit| {
            permit.write_until = now;
            permit.read_until = now;
        });
        self.board.error("database", &reason);
        self.state.send_replace(LeaseState::Taken(reason));
    }
}

fn permit(tenure: &Tenure) -> Permit {
    Permit {
        renewed_at: tenure.renewed_at(),
        write_until: tenure.deadline(),
        read_until: tenure.deadline(),
    }
}
