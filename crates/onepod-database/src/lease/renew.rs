//! Renews the lease for the whole life of the pod, and reports when this front-end may not write.

use std::time::Duration;

use mysql_async::{Conn, Error};
use onepod_os::wakeups::until;
use onepod_settings::MySql;
use onepod_status::{Phase, StatusBoard};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{self, Instant};

use super::handover::{Decision, Holding};
use super::holder::Holder;
use super::machine::Tenure;
use super::named::{self, NamedLock};
use super::notifier::LeaseNotifier;
pub use super::notifier::LeaseState;
use super::row::STOPPING;
use super::sql::{Lease, Renewal};
use crate::connection::mysql::{self, MySqlError, REQUEST_TIMEOUT, code};
use crate::connection::thread;
use crate::lease::handle::LeaseHandle;

/// Server errors which mean that the lease's row cannot be written now, although the connection still leads
/// to the writable server: a dump has locked the tables, a restore has dropped the database, or the disk is
/// full.
const BLOCKING_ERRORS: [u16; 5] = [
    code::LOCK_WAIT_TIMEOUT,
    code::STATEMENT_TIMEOUT,
    code::NO_SUCH_DATABASE,
    code::DISK_FULL,
    code::TABLE_FULL,
];

/// Why the lease was not renewed.
#[derive(Debug)]
pub(super) enum RenewError {
    /// The server is reachable, but cannot write the lease's row now. See [`BLOCKING_ERRORS`].
    Blocked(MySqlError),
    /// The server accepts no writes, but the lease's row still names this front-end as the holder.
    ReadOnly(MySqlError),
    Failed(MySqlError),
    /// Another front-end, which is named here, has claimed the lease.
    Taken(Holder),
    /// The lease's row has disappeared while this front-end could not reach the database.
    Gone,
}

impl<E: Into<MySqlError>> From<E> for RenewError {
    fn from(error: E) -> Self {
        Self::Failed(error.into())
    }
}

/// A lease that this front-end has claimed, with the state that its renewals need.
#[derive(Debug)]
pub struct HeldLease {
    pub(super) lease: Lease,
    pub(super) lock_name: String,
    pub(super) lock: NamedLock,
    pub(super) has_standby: bool,
    pub(super) tenure: Tenure,
}

impl HeldLease {
    pub(super) async fn renew(&mut self, connection: &mut Conn) -> Result<(), RenewError> {
        in_time(self.try_to_renew(connection)).await
    }

    async fn try_to_renew(&mut self, connection: &mut Conn) -> Result<(), RenewError> {
        // Try the named lock again: its owner may be this front-end's previous connection, which may have
        // ended.
        if matches!(self.lock, NamedLock::HeldBy(_)) {
            self.take_lock(connection).await?;
        }
        let sent_at = Instant::now();
        match self.lease.renew(connection).await {
            Ok(Renewal::Extended) => {}
            Ok(Renewal::TokenGone) => self.claim_again(connection).await?,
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
            Err(Error::Server(error)) if code::READ_ONLY.contains(&error.code) => {
                let row = self.lease.read(connection).await?;
                let error = Error::Server(error).into();
                let is_ours = row.is_some_and(|row| row.token == self.lease.token);
                return Err(if is_ours {
                    RenewError::ReadOnly(error)
                } else {
                    RenewError::Failed(error)
                });
            }
            Err(error) => return Err(error.into()),
        }
        self.tenure.renewed(sent_at);
        Ok(())
    }

    /// Claims the lease again after somebody has removed its row, or has restored a dump with an old row.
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
        // Read the row to check that the lease is still ours. Reading works even while a dump blocks writes.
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

/// Renews the lease in a background task, until this value is dropped.
#[derive(Debug)]
pub struct LeaseKeeper {
    /// The task that renews the lease. If it gives the lease up for a healthier standby, it returns its
    /// database connection, on which the lease is then released.
    task: JoinHandle<Option<Conn>>,
    /// Since when this front-end has had a problem that keeps it from serving clients. `None` if it has none.
    unserved_since: watch::Receiver<Option<Instant>>,
    handle: LeaseHandle,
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
    /// Starts to renew the lease on the connection that has claimed the lease. That connection must come from
    /// [`mysql::connect_for_lease`].
    pub fn start(connection: Conn, held: HeldLease, server: MySql, board: StatusBoard) -> Self {
        let lease = held.lease.clone();
        let notifier = LeaseNotifier::new(&held.tenure, mysql::describe(&server), board.clone());
        let state = notifier.state.subscribe();
        let handle = LeaseHandle::new(notifier.permit.subscribe());
        let (unserved, unserved_since) = watch::channel(None);
        let renewer = Renewer {
            holding: held.has_standby.then(|| Holding::new(&server, board.clone())),
            handle: handle.clone(),
            unserved,
            notifier,
            held,
            server: server.clone(),
        };
        Self {
            task: thread::runtime().spawn(renewer.run(connection)),
            unserved_since,
            handle,
            state,
            lease,
            server,
            board,
        }
    }

    pub(super) fn handle(&self) -> LeaseHandle {
        self.handle.clone()
    }

    pub(super) fn state(&self) -> watch::Receiver<LeaseState> {
        self.state.clone()
    }

    /// Stops the renewals and releases the lease. See [`super::Guard::release`].
    pub(super) async fn release(mut self) {
        self.task.abort();
        let kept = (&mut self.task).await.ok().flatten();
        let unserved = self.unserved_since.borrow().map(|since| since.elapsed());
        let downtime = self.board.downtime().max(unserved.unwrap_or_default());
        let release = async |connection: &mut Conn| {
            mysql::within(REQUEST_TIMEOUT, self.lease.release(connection, downtime)).await
        };
        // Prefer the existing connection: the lease may have been given up because new connections fail.
        if let Some(mut connection) = kept
            && release(&mut connection).await.is_ok()
        {
            return;
        }
        // If the release fails, the next front-end only has to wait until the lease has expired.
        let _ = mysql::with_connection(&self.server.clone().with_reloaded_password(), release).await;
    }
}

struct Renewer {
    handle: LeaseHandle,
    held: HeldLease,
    /// The state for handing the lease over to a standby. `None` for a single front-end.
    holding: Option<Holding>,
    unserved: watch::Sender<Option<Instant>>,
    server: MySql,
    notifier: LeaseNotifier,
}

impl Renewer {
    /// Renews the lease until it is lost, or given up for a standby. In the second case, returns the
    /// connection on which to release the lease. If the release never comes, the connection's `GET_LOCK` lock
    /// cannot delay the standby, because the server closes the idle connection before the lease expires.
    async fn run(mut self, connection: Conn) -> Option<Conn> {
        let mut connection = Some(connection);
        let mut account = self.server.clone();
        let mut failures = 0;
        let reason = loop {
            let sent_at = Instant::now();
            let mut is_read_only = false;
            let error = match self.renew(&mut connection, &account).await {
                Ok(Decision::Keep) => {
                    failures = 0;
                    self.wait_for_next().await;
                    continue;
                }
                Ok(Decision::GiveUp { reason }) => {
                    tracing::error!("database: {reason}");
                    self.notifier.lost(reason);
                    return connection;
                }
                Err(RenewError::Blocked(error)) => error,
                Err(RenewError::ReadOnly(error)) => {
                    self.notifier.confirmed(sent_at);
                    is_read_only = true;
                    error
                }
                Err(RenewError::Failed(error)) => {
                    connection = None;
                    error
                }
                Err(RenewError::Taken(holder)) => {
                    break format!(
                        "{holder} has claimed {} while this front-end could not renew its lease, so this one stops",
                        self.notifier.database
                    );
                }
                Err(RenewError::Gone) => {
                    break format!(
                        "{} was emptied or replaced while this front-end could not reach it, so this one stops; its next start looks at \
                         what the database has now",
                        self.notifier.database
                    );
                }
            };
            self.notifier.failed(error.describe(&account));
            if error == MySqlError::LoginRejected {
                account = self
                    .notifier
                    .during(mysql::other_password(&self.server, &account))
                    .await;
            }
            // Retry a rejected login slowly, because the server may lock the account after many failures.
            let delay = if error == MySqlError::LoginRejected {
                Duration::from_secs(1)
            } else {
                mysql::reconnect_delay(failures)
            };
            self.notifier.during(time::sleep(delay)).await;
            // Disconnect from a read-only server, because a new connection may reach the new primary. Do so
            // only after the sleep above: if the server becomes writable during the sleep, the old
            // connection's named lock keeps standbys from claiming the lease.
            if let Some(former) = connection.take_if(|_| is_read_only) {
                let _ = self
                    .notifier
                    .during(time::timeout(REQUEST_TIMEOUT, former.disconnect()))
                    .await;
            }
            failures = failures.saturating_add(1);
        };
        self.notifier.lost(reason);
        None
    }

    /// Renews the lease once, and reads the standbys' offers to take over.
    async fn renew(
        &mut self,
        connection: &mut Option<Conn>,
        account: &MySql,
    ) -> Result<Decision, RenewError> {
        let connection = match connection {
            Some(connection) => connection,
            none => none.insert(self.notifier.during(self.held.reconnect(account)).await?),
        };
        let board = &self.notifier.board;
        if self.held.has_standby && board.phase() == Phase::Stopping {
            self.held.lease.phase = STOPPING;
        } else if board.started_up() && board.reasons().is_empty() {
            self.held.lease.phase = 0;
        }
        self.notifier.during(self.held.renew(connection)).await?;
        self.notifier.renewed(&self.held.tenure);
        let Some(holding) = &mut self.holding else {
            return Ok(Decision::Keep);
        };
        let exchange = holding.exchange(connection, &self.held.lease, account, &self.handle.workload);
        let decision = self
            .notifier
            .during(mysql::within(REQUEST_TIMEOUT, exchange))
            .await?;
        self.unserved.send_replace(holding.unserved_since());
        Ok(decision)
    }

    async fn wait_for_next(&mut self) {
        tokio::select! {
            // Renew early when a service becomes unready: the renewal shows whether the database is the
            // cause.
            () = self.notifier.board.readiness_lost() => {}
            () = time::sleep_until(self.held.tenure.next_renewal()) => {}
            () = until(self.holding.as_ref().map(|holding| holding.next_exchange)) => {}
            () = self.handle.wanted.notified() => {}
        }
    }
}
