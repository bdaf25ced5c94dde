//! Renews the lease for the whole life of the pod, and reports when this front-end may no longer write.

use std::pin::pin;
use std::time::Duration;

use mysql_async::Conn;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{self, Instant};

use super::Holder;
use super::lease::{Lease, RenewError};
use super::named::{self, NamedLock};
use crate::database::mysql::{self, MySqlError};
use crate::settings::MySql;
use crate::status::{DatabaseLock, StatusBoard};

/// The state of the lease.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LeaseState {
    /// This front-end may write to the database.
    Held,
    /// The last renewal is so long ago that another front-end may soon claim the lease: nothing may write any more. With
    /// the reason.
    Fenced(String),
    /// Another front-end has claimed the lease. With a description of it.
    Taken(String),
}

/// A lease that was claimed or renewed.
#[derive(Debug)]
pub(crate) struct HeldLease {
    pub(super) lease: Lease,
    /// The named lock that the connection holds, if it proves that nobody else uses the database.
    pub(super) named_lock: Option<String>,
    /// Taken before the last successful renewal was sent.
    pub(super) renewed_at: Instant,
}

impl HeldLease {
    /// From this time on, nothing may write without another renewal.
    fn deadline(&self) -> Instant {
        self.renewed_at + self.lease.timing.deadline
    }

    pub(super) async fn renew(&mut self, connection: &mut Conn) -> Result<(), RenewError> {
        let sent_at = Instant::now();
        self.lease.renew(connection, self.named_lock.as_deref()).await?;
        self.renewed_at = sent_at;
        Ok(())
    }
}

/// Proves that this front-end still has the lease.
#[derive(Debug, Clone)]
pub(crate) struct Proof {
    wanted: mpsc::UnboundedSender<oneshot::Sender<()>>,
    deadline: watch::Receiver<Instant>,
}

impl Proof {
    /// `deadline` is that of the last renewal. The other end gets everybody who waits for a renewal.
    pub(crate) fn new(
        deadline: watch::Receiver<Instant>,
    ) -> (Self, mpsc::UnboundedReceiver<oneshot::Sender<()>>) {
        let (wanted, receiver) = mpsc::unbounded_channel();
        (Self { wanted, deadline }, receiver)
    }

    /// True at once before the deadline of the last renewal; after it, the same as [`Self::renewed`].
    pub(crate) async fn held(&self) -> bool {
        let deadline = *self.deadline.borrow();
        Instant::now() < deadline || self.renewed().await
    }

    /// Waits until a renewal succeeds that is sent after this call. Returns false when there will be no more renewals.
    pub(crate) async fn renewed(&self) -> bool {
        loop {
            let (sender, answer) = oneshot::channel();
            if self.wanted.send(sender).is_err() {
                return false;
            }
            if answer.await.is_ok() {
                return true;
            }
        }
    }
}

/// Renews the lease in the background until it is dropped.
#[derive(Debug)]
pub(crate) struct LeaseKeeper {
    task: JoinHandle<()>,
    proof: Proof,
    state: watch::Receiver<LeaseState>,
    lease: Lease,
    server: MySql,
    board: StatusBoard,
}

impl Drop for LeaseKeeper {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl LeaseKeeper {
    /// Starts to renew the lease on the connection that has claimed it.
    pub(crate) fn start(connection: Conn, held: HeldLease, server: MySql, board: StatusBoard) -> Self {
        let (sender, state) = watch::channel(LeaseState::Held);
        let lease = held.lease.clone();
        let deadline = watch::Sender::new(held.deadline());
        let (proof, wanted) = Proof::new(deadline.subscribe());
        let renewer = Renewer {
            wanted,
            deadline,
            held,
            server: server.clone(),
            board: board.clone(),
            state: sender,
        };
        Self {
            task: tokio::spawn(renewer.run(connection)),
            proof,
            state,
            lease,
            server,
            board,
        }
    }

    pub(super) fn proof(&self) -> Proof {
        self.proof.clone()
    }

    pub(super) fn state(&self) -> watch::Receiver<LeaseState> {
        self.state.clone()
    }

    /// See [`super::Guard::release`].
    pub(super) async fn release(self) {
        self.task.abort();
        let server = self.server.clone().with_reloaded_password();
        // If this fails, the next front-end waits until the lease has expired.
        let _ = mysql::with_connection(&server, async |connection| {
            self.lease.release(connection, self.board.downtime()).await
        })
        .await;
    }
}

struct Renewer {
    /// Those who wait for the next renewal.
    wanted: mpsc::UnboundedReceiver<oneshot::Sender<()>>,
    deadline: watch::Sender<Instant>,
    held: HeldLease,
    server: MySql,
    board: StatusBoard,
    state: watch::Sender<LeaseState>,
}

impl Renewer {
    /// Renews the lease until another front-end has claimed it.
    async fn run(mut self, mut connection: Conn) {
        let database = mysql::describe(&self.server);
        let holder = loop {
            let error = match self.renew_regularly(&mut connection).await {
                RenewError::Taken(holder) => break holder,
                RenewError::Failed(error) => error.describe(&self.server),
            };
            drop(connection);
            let text = format!("cannot renew the lease of {database}: {error}");
            tracing::warn!("database: {text}; trying again");
            self.board.error("database", &text);
            self.board.lose_database(&text);
            connection = match self.reconnect(error).await {
                Ok(connection) => connection,
                Err(holder) => break holder,
            };
            tracing::info!("database: the lease of {database} is renewed again");
            self.board.set_database_lock(DatabaseLock::Held);
        };
        let text = format!(
            "{holder} has claimed {database} while this front-end could not renew its lease; two front-ends on one database \
             corrupt it, so this one stops"
        );
        self.board.error("database", &text);
        self.state.send_replace(LeaseState::Taken(text));
    }

    async fn renew_regularly(&mut self, connection: &mut Conn) -> RenewError {
        loop {
            let interval = self.held.lease.timing.interval;
            let mut waiting = Vec::new();
            tokio::select! {
                // A service that has become unready may have lost the database: an early renewal finds the reason.
                () = self.board.readiness_lost() => {}
                () = time::sleep(interval) => {}
                Some(first) = self.wanted.recv() => waiting.push(first),
            }
            while let Ok(next) = self.wanted.try_recv() {
                waiting.push(next);
            }
            // The whole process may have stood still in between.
            self.fence_if_due("this process did not run");
            if let Err(error) = self.renew(connection).await {
                return error;
            }
            for asked in waiting {
                let _ = asked.send(());
            }
        }
    }

    /// Renews the lease once, before the deadline.
    async fn renew(&mut self, connection: &mut Conn) -> Result<(), RenewError> {
        time::timeout_at(self.response_deadline(), self.held.renew(connection))
            .await
            .unwrap_or_else(|_| Err(no_answer()))?;
        self.deadline.send_replace(self.held.deadline());
        self.state
            .send_if_modified(|state| std::mem::replace(state, LeaseState::Held) != LeaseState::Held);
        Ok(())
    }

    /// When the server must have answered, so that the fence is in time; at least a second from now.
    fn response_deadline(&self) -> Instant {
        self.held.deadline().max(Instant::now() + Duration::from_secs(1))
    }

    /// Reports that nothing may write any more if the last renewal is too long ago.
    fn fence_if_due(&self, cause: &str) {
        if Instant::now() < self.held.deadline() {
            return;
        }
        self.state.send_if_modified(|state| {
            let was_held = *state == LeaseState::Held;
            if was_held {
                *state = LeaseState::Fenced(format!(
                    "the lease of {} could not be renewed for {} s ({cause})",
                    mysql::describe(&self.server),
                    self.held.lease.timing.deadline.as_secs()
                ));
            }
            was_held
        });
    }

    /// Renews the lease on a new connection, or returns its new holder. `reported` is the error that the operator knows.
    async fn reconnect(&mut self, mut reported: String) -> Result<Conn, Holder> {
        let mut attempt = 0;
        loop {
            let error = match self.try_to_reconnect(&reported).await {
                Ok(connection) => return Ok(connection),
                Err(RenewError::Taken(holder)) => return Err(holder),
                Err(RenewError::Failed(error)) => error.describe(&self.server),
            };
            if reported != error {
                tracing::warn!("database: {error}");
                self.board.lose_database(&error);
                reported = error;
            }
            self.fence_if_due(&reported);
            time::sleep(mysql::retry_delay(attempt).min(Duration::from_secs(1))).await;
            self.fence_if_due(&reported);
            attempt = attempt.saturating_add(1);
            self.server = self.server.clone().with_reloaded_password();
        }
    }

    async fn try_to_reconnect(&mut self, reported: &str) -> Result<Conn, RenewError> {
        let mut connection = {
            let mut login = pin!(mysql::connect(&self.server));
            if let Ok(connection) = time::timeout_at(self.held.deadline(), &mut login).await {
                connection?
            } else {
                // The fence does not wait for a login that hangs.
                self.fence_if_due(reported);
                login.await?
            }
        };
        // The network may fail between the login and any later statement.
        time::timeout_at(self.response_deadline(), self.resume(&mut connection))
            .await
            .unwrap_or_else(|_| Err(no_answer()))?;
        Ok(connection)
    }

    async fn resume(&mut self, connection: &mut Conn) -> Result<(), RenewError> {
        self.held.lease.set_timeouts(connection).await?;
        let name = named::name(&self.server);
        // The old connection may still hold the lock.
        let lock = named::take(connection, &name).await?;
        self.held.named_lock = (lock == NamedLock::Held).then_some(name);
        self.renew(connection).await
    }
}

fn no_answer() -> RenewError {
    MySqlError::Other("the server does not answer".to_owned()).into()
}
