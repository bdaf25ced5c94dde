//! Renews the lease for the whole life of the pod, and reports when this front-end may not write.

use std::time::Duration;

use mysql_async::{Conn, Error};
use onepod_settings::MySql;
use onepod_status::{DatabaseLock, StatusBoard};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{self, Instant};

use super::holder::Holder;
use super::lease::Lease;
use super::machine::Tenure;
use super::named::{self, NamedLock};
use crate::mysql::{self, MySqlError, REQUEST_TIMEOUT, code};
use crate::proof::Proof;
use crate::thread;

/// The row cannot be written now, but the connection is still that to the server that accepts writes: a dump has locked the tables, a
/// restore has dropped the database, or the disk is full.
const BLOCKING_ERRORS: [u16; 5] = [
    code::LOCK_WAIT_TIMEOUT,
    code::STATEMENT_TIMEOUT,
    code::NO_SUCH_DATABASE,
    code::DISK_FULL,
    code::TABLE_FULL,
];

/// The state of the lease.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LeaseState {
    /// This front-end may write to the database.
    Held,
    /// The lease is suspended, for this reason: its last renewal is so long ago that another front-end may soon claim it. Nothing may
    /// write until it is renewed.
    Fenced(String),
    /// The lease is lost for good, for this reason.
    Taken(String),
}

/// Why the lease was not renewed.
#[derive(Debug)]
pub(super) enum RenewError {
    /// See [`BLOCKING_ERRORS`].
    Blocked(MySqlError),
    Failed(MySqlError),
    /// This other front-end has claimed it.
    Taken(Holder),
    /// The row has disappeared while this front-end could not see it.
    Gone,
}

impl<E: Into<MySqlError>> From<E> for RenewError {
    fn from(error: E) -> Self {
        Self::Failed(error.into())
    }
}

/// A lease that was claimed or renewed.
#[derive(Debug)]
pub struct HeldLease {
    pub(super) lease: Lease,
    pub(super) lock_name: String,
    pub(super) lock: NamedLock,
    pub(super) tenure: Tenure,
}

impl HeldLease {
    pub(super) async fn renew(&mut self, connection: &mut Conn) -> Result<(), RenewError> {
        in_time(self.try_to_renew(connection)).await
    }

    async fn try_to_renew(&mut self, connection: &mut Conn) -> Result<(), RenewError> {
        // The last connection may have ended by now.
        if matches!(self.lock, NamedLock::HeldBy(_)) {
            self.take_lock(connection).await?;
        }
        let sent_at = Instant::now();
        match self.lease.renew(connection).await {
            Ok(true) => {}
            Ok(false) => self.claim_again(connection).await?,
            Err(Error::Server(error)) if error.code == code::NO_SUCH_TABLE => {
                self.claim_again(connection).await?;
            }
            Err(Error::Server(error)) if BLOCKING_ERRORS.contains(&error.code) => {
                let has_lock =
                    self.lock == NamedLock::Held && named::is_ours(connection, &self.lock_name).await?;
                return if has_lock && self.tenure.kept_lock(sent_at) {
                    Ok(())
                } else if error.code == code::NO_SUCH_DATABASE && !self.tenure.may_claim_again(Instant::now())
                {
                    Err(RenewError::Gone)
                } else {
                    Err(RenewError::Blocked(Error::Server(error).into()))
                };
            }
            Err(error) => return Err(error.into()),
        }
        self.tenure.renewed(sent_at);
        Ok(())
    }

    /// After somebody has removed the row, or restored a dump with an old one.
    async fn claim_again(&self, connection: &mut Conn) -> Result<(), RenewError> {
        let may_claim = self.tenure.may_claim_again(Instant::now());
        if may_claim {
            self.lease.create(connection).await?;
        }
        match self.lease.read(connection).await? {
            Some(row) if !row.is_abandoned(&self.lease.claimant) => Err(RenewError::Taken(row.holder)),
            _ if !may_claim => Err(RenewError::Gone),
            Some(row) if self.lease.claim(connection, &row).await? => Ok(()),
            _ => Err(RenewError::Blocked(MySqlError::Other(
                "the row of the lease was removed".to_owned(),
            ))),
        }
    }

    async fn take_lock(&mut self, connection: &mut Conn) -> Result<(), RenewError> {
        self.tenure.set_confirmed(false);
        self.lock = named::take(connection, &self.lock_name).await?;
        // If a dump has locked the table, it can still be read.
        let row = self.lease.read(connection).await.unwrap_or_default();
        self.tenure
            .set_confirmed(row.is_some_and(|row| row.token == self.lease.token));
        Ok(())
    }

    async fn reconnect(&mut self, server: &MySql) -> Result<Conn, RenewError> {
        let mut connection = mysql::connect(server).await?;
        in_time(async {
            self.lease.set_timeouts(&mut connection).await?;
            self.take_lock(&mut connection).await
        })
        .await?;
        Ok(connection)
    }
}

async fn in_time(work: impl Future<Output = Result<(), RenewError>>) -> Result<(), RenewError> {
    let no_answer = |_| Err(MySqlError::Other("the server does not answer".to_owned()).into());
    time::timeout(REQUEST_TIMEOUT, work)
        .await
        .unwrap_or_else(no_answer)
}

/// Renews the lease in the background until it is dropped.
#[derive(Debug)]
pub struct LeaseKeeper {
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
    /// Starts to renew the lease on the connection that has claimed it, which is one of [`mysql::connect_for_lease`].
    pub fn start(connection: Conn, held: HeldLease, server: MySql, board: StatusBoard) -> Self {
        let (sender, state) = watch::channel(LeaseState::Held);
        let lease = held.lease.clone();
        let deadline = watch::Sender::new(held.tenure.deadline());
        let (proof, wanted) = Proof::new(deadline.subscribe());
        let renewer = Renewer {
            wanted,
            report: Report {
                state: sender,
                deadline,
                cause: None,
                limit: lease.timing.deadline,
                database: mysql::describe(&server),
                board: board.clone(),
            },
            held,
            server: server.clone(),
        };
        Self {
            task: thread::runtime().spawn(renewer.run(connection)),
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
    pub(super) async fn release(mut self) {
        self.task.abort();
        let _ = (&mut self.task).await;
        let server = self.server.clone().with_reloaded_password();
        // If this fails, the next front-end waits until the lease has expired.
        let _ = mysql::with_connection(&server, async |connection| {
            mysql::within(
                REQUEST_TIMEOUT,
                self.lease.release(connection, self.board.downtime()),
            )
            .await
        })
        .await;
    }
}

struct Renewer {
    /// Those who wait for the next renewal.
    wanted: mpsc::UnboundedReceiver<oneshot::Sender<()>>,
    held: HeldLease,
    server: MySql,
    report: Report,
}

impl Renewer {
    /// Renews the lease until it is lost.
    async fn run(mut self, connection: Conn) {
        let (mut connection, mut account) = (Some(connection), self.server.clone());
        let (mut waiting, mut failures) = (Vec::new(), 0);
        let reason = loop {
            while let Ok(next) = self.wanted.try_recv() {
                waiting.push(next);
            }
            let renewal = async {
                let connection = match &mut connection {
                    Some(connection) => connection,
                    none => none.insert(self.held.reconnect(&account).await?),
                };
                self.held.renew(connection).await
            };
            let error = match self.report.during(renewal).await {
                Ok(()) => {
                    failures = 0;
                    self.report.renewed(self.held.tenure.deadline());
                    for asked in waiting.drain(..) {
                        let _ = asked.send(());
                    }
                    waiting.extend(self.wait_for_next().await);
                    continue;
                }
                Err(RenewError::Blocked(error)) => error,
                Err(RenewError::Failed(error)) => {
                    connection = None;
                    error
                }
                Err(RenewError::Taken(holder)) => {
                    break format!(
                        "{holder} has claimed {} while this front-end could not renew its lease; two front-ends on one database \
                         corrupt it, so this one stops",
                        self.report.database
                    );
                }
                Err(RenewError::Gone) => {
                    break format!(
                        "{} was emptied or replaced while this front-end could not reach it, so this one stops; its next start looks at \
                         what the database has now",
                        self.report.database
                    );
                }
            };
            self.report.failed(error.describe(&account));
            if error == MySqlError::LoginRejected {
                account = self
                    .report
                    .during(mysql::other_password(&self.server, &account))
                    .await;
            }
            // A rejected login counts against the account.
            let delay = if error == MySqlError::LoginRejected {
                Duration::from_secs(1)
            } else {
                mysql::reconnect_delay(failures)
            };
            self.report.during(time::sleep(delay)).await;
            failures = failures.saturating_add(1);
        };
        self.report.lost(reason);
    }

    /// Returns who has asked for the renewal.
    async fn wait_for_next(&mut self) -> Option<oneshot::Sender<()>> {
        tokio::select! {
            // A service that has become unready may have lost the database: an early renewal finds the reason.
            () = self.report.board.readiness_lost() => None,
            () = time::sleep_until(self.held.tenure.next_renewal()) => None,
            Some(first) = self.wanted.recv() => Some(first),
        }
    }
}

/// Tells the proxy, the supervisor and the operator about the lease.
struct Report {
    state: watch::Sender<LeaseState>,
    deadline: watch::Sender<Instant>,
    /// Why the last renewal has failed.
    cause: Option<String>,
    /// The time from a renewal to its deadline.
    limit: Duration,
    database: String,
    board: StatusBoard,
}

impl Report {
    /// Waits for `work`, and suspends the lease if its deadline comes first.
    async fn during<T>(&mut self, work: impl Future<Output = T>) -> T {
        let deadline = *self.deadline.borrow();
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

    fn renewed(&mut self, deadline: Instant) {
        // The answer may have taken too long.
        if Instant::now() >= deadline {
            return;
        }
        self.deadline.send_replace(deadline);
        self.state
            .send_if_modified(|state| std::mem::replace(state, LeaseState::Held) != LeaseState::Held);
        if self.cause.take().is_some() {
            tracing::info!("database: the lease of {} is renewed again", self.database);
            self.board.set_database_lock(DatabaseLock::Held);
        }
    }

    fn failed(&mut self, cause: String) {
        if self.cause.as_ref() == Some(&cause) {
            return;
        }
        let text = format!("cannot renew the lease of {}: {cause}", self.database);
        tracing::warn!("database: {text}; trying again");
        if self.cause.replace(cause).is_none() {
            self.board.error("database", &text);
        }
        self.board.lose_database(&text);
    }

    fn lost(self, reason: String) {
        self.deadline.send_replace(Instant::now());
        self.board.error("database", &reason);
        self.state.send_replace(LeaseState::Taken(reason));
    }
}
