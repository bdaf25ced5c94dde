//! Exchanges the messages by which a lease holder that cannot serve clients finds a standby that can. The
//! module `machine::handover` makes the decisions.
//!
//! A front-end writes its message, a row in `onepod_handover`, only while something is wrong. Each message
//! names a lease and expires after some seconds, so a leftover or restored row has no effect.

use std::time::Duration;

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Error};
use onepod_os::format;
use onepod_os::process::family;
use onepod_settings::MySql;
use onepod_status::{Phase, ServiceState, StatusBoard};
use tokio::task::JoinHandle;
use tokio::time::{self, Instant};

use super::machine::handover::{
    EXCHANGE_INTERVAL, Health, Incumbent, MESSAGE_LIFETIME, Obstacle, Step, Successor,
};
use super::row::Row;
use super::sql::Lease;
use super::token::Token;
use crate::connection::mysql::{self, MySqlError, code};
use crate::connection::wire::activity::Workload;
use crate::tables::{HANDOVER, create_handover};

/// The time limits for a test connection to the database. The standby's limit is shorter than the holder's:
/// with equal limits, a server that is slow for both could make the standby look healthier.
const STANDBY_CONNECT_LIMIT: Duration = Duration::from_secs(1);
const HOLDER_CONNECT_LIMIT: Duration = Duration::from_secs(2);

/// oned may be hung if it has sent no SQL statement for this long. An idle oned queries its database at least
/// every 15 s (`MANAGER_TIMER`), and an overloaded oned does so all the time.
const HUNG_SILENCE: Duration = Duration::from_secs(20);

/// What the holder does with its lease after a renewal.
pub(super) enum Decision {
    Keep,
    GiveUp { reason: String },
}

/// A running test of a new database connection.
#[derive(Debug)]
struct Trial {
    login: JoinHandle<Result<(), MySqlError>>,
    began: Instant,
}

/// Checks whether the lease holder can serve clients, and reads standbys' offers to take the lease over.
#[derive(Debug)]
pub(super) struct Holding {
    incumbent: Incumbent,
    board: StatusBoard,
    pub(super) next_exchange: Instant,
    trial: Option<Trial>,
    has_trial_failed: bool,
}

impl Holding {
    pub(super) fn new(board: StatusBoard) -> Self {
        Self {
            incumbent: Incumbent::default(),
            board,
            next_exchange: Instant::now(),
            trial: None,
            has_trial_failed: false,
        }
    }

    pub(super) fn unserved_since(&self) -> Option<Instant> {
        self.incumbent.unserved_since
    }

    /// After a renewal, reads the standbys' offers to take over, and asks for such an offer if this lease
    /// holder cannot serve clients.
    pub(super) async fn exchange(
        &mut self,
        connection: &mut Conn,
        lease: &Lease,
        server: &MySql,
        workload: &Workload,
    ) -> Result<Decision, MySqlError> {
        // This function runs after each lease renewal. Accept a call that comes slightly early, or the
        // standbys' offers to take over would be read only after the following renewal.
        if Instant::now() + EXCHANGE_INTERVAL / 4 < self.next_exchange {
            return Ok(Decision::Keep);
        }
        self.next_exchange = Instant::now() + EXCHANGE_INTERVAL;
        let health = self.health(server, workload).await;
        let mailbox = Mailbox::new(server, lease, &lease.token);
        let messages = mailbox.read(connection).await?;
        // Create the table `onepod_handover` only when this front-end is ready, because oned's tables exist
        // by then. An earlier release of onepod does not know this table, and would mistake a database that
        // has it but lacks oned's tables for the database of another program.
        if messages.is_none() && health == Health::Ready {
            mailbox.create(connection).await?;
        }
        let messages = messages.unwrap_or_default();
        let offers: Vec<Obstacle> = messages.iter().map(|message| message.obstacle).collect();
        let route = self.board.route_as_active();
        match self.incumbent.observe(health, route, &offers, Instant::now()) {
            Step::Stay => Ok(Decision::Keep),
            Step::Ask(obstacle) => mailbox.write(connection, obstacle).await.map(|()| Decision::Keep),
            Step::GiveWay(obstacle) => {
                let offer = messages.iter().find(|message| message.obstacle == obstacle);
                let standby = offer.map(|offer| offer.pod.as_str()).unwrap_or_default();
                Ok(Decision::GiveUp {
                    reason: format!(
                        "this front-end gives way to pod {standby}, because {}",
                        description(obstacle)
                    ),
                })
            }
        }
    }

    async fn health(&mut self, server: &MySql, workload: &Workload) -> Health {
        let is_ready = self.board.reasons().is_empty();
        if self.board.phase() == Phase::Stopping {
            Health::Stopping
        } else if is_ready && !workload.waits.is_busy() {
            self.trial = None;
            self.has_trial_failed = false;
            Health::Ready
        } else if self.cannot_connect(server).await {
            Health::NoConnection
        } else if self.board.has_start_hung()
            || workload.statements.has_fallen_silent(HUNG_SILENCE) && self.has_unready_service()
        {
            Health::Hung
        } else {
            Health::Busy
        }
    }

    /// Whether new database connections fail. The tests run in the background, so that they delay no renewal.
    async fn cannot_connect(&mut self, server: &MySql) -> bool {
        if let Some(trial) = self.trial.take_if(|trial| trial.login.is_finished()) {
            self.has_trial_failed = trial.login.await.is_ok_and(|login| login.is_err());
        }
        let trial = self.trial.get_or_insert_with(|| Trial {
            login: try_to_connect(server),
            began: Instant::now(),
        });
        self.has_trial_failed || trial.began.elapsed() >= HOLDER_CONNECT_LIMIT
    }

    /// Whether an essential service is unready. A service that waits for storage does not count, because a
    /// standby may use the same storage and would be no better.
    fn has_unready_service(&self) -> bool {
        self.board.services().iter().any(|service| {
            let waits_for_storage = || service.pid.is_some_and(family::waits_for_storage);
            service.essential && service.state == ServiceState::Unready && !waits_for_storage()
        })
    }
}

/// A standby's side of a handover: offers to take over when the lease holder cannot serve clients.
#[derive(Debug)]
pub(super) struct Offering {
    successor: Successor,
    board: StatusBoard,
    offered: Option<Obstacle>,
    next_offer: Instant,
}

impl Offering {
    pub(super) fn new(board: StatusBoard) -> Self {
        Self {
            successor: Successor::default(),
            board,
            offered: None,
            next_offer: Instant::now(),
        }
    }

    /// Reads whether the lease holder asks to be replaced, and offers to take over if this standby is
    /// healthier. The standby calls this function each time it has read the lease's `row`.
    pub(super) async fn exchange(
        &mut self,
        connection: &mut Conn,
        lease: &Lease,
        server: &MySql,
        row: &Row,
    ) -> Result<(), MySqlError> {
        let mailbox = Mailbox::new(server, lease, &row.token);
        let messages = mailbox.read(connection).await?.unwrap_or_default();
        let holder = row
            .holder
            .pod_uid()
            .and_then(|uid| self.board.route_of_active(uid));
        let asked = messages.first().map(|message| message.obstacle);
        let own = self.board.route_as_standby();
        let Some(obstacle) = self.successor.observe(asked, own, holder, Instant::now()) else {
            self.offered = None;
            return Ok(());
        };
        // Log each new reason why the lease holder does not serve, except that Kubernetes sends it no
        // clients: that is normal while a holder starts.
        if self.offered.replace(obstacle) != Some(obstacle) && obstacle != Obstacle::Unrouted {
            tracing::info!(
                "standby: {} does not serve, because {}",
                row.holder,
                description(obstacle)
            );
        }
        if Instant::now() < self.next_offer {
            return Ok(());
        }
        self.next_offer = Instant::now() + EXCHANGE_INTERVAL;
        let in_time = time::timeout(STANDBY_CONNECT_LIMIT, try_to_connect(server)).await;
        if let Ok(Ok(login)) = in_time
            && login.is_ok()
        {
            mailbox.write(connection, obstacle).await?;
        }
        Ok(())
    }
}

/// Tests whether a new database connection works. If the password is rejected, reads it again from its file.
/// The login is a task that is never cancelled, because the server blocks a host after many aborted logins.
fn try_to_connect(server: &MySql) -> JoinHandle<Result<(), MySqlError>> {
    let server = server.clone();
    let log_in = async |account: &MySql| mysql::with_connection(account, async |_| Ok(())).await;
    tokio::spawn(async move {
        match log_in(&server).await {
            Err(MySqlError::LoginRejected) => log_in(&mysql::other_password(&server, &server).await).await,
            result => result,
        }
    })
}

/// The word for an obstacle in the table `onepod_handover`.
fn stored_name(obstacle: Obstacle) -> &'static str {
    match obstacle {
        Obstacle::PodDeleted => "pod-deleted",
        Obstacle::NodeLost => "node-lost",
        Obstacle::NoConnection => "no-connection",
        Obstacle::Hung => "hung",
        Obstacle::Unrouted => "unrouted",
    }
}

/// Says in the log why a lease holder cannot serve.
fn description(obstacle: Obstacle) -> &'static str {
    match obstacle {
        Obstacle::PodDeleted => "its pod was deleted while it kept running",
        Obstacle::NodeLost => "Kubernetes has lost its node",
        Obstacle::NoConnection => "it cannot open new connections to the database",
        Obstacle::Hung => "its oned neither answers nor uses the database",
        Obstacle::Unrouted => "Kubernetes sends it no clients",
    }
}

/// A row of the table `onepod_handover`. The lease holder's row says why it cannot serve clients
/// (`obstacle`). A standby's row says that the standby does not have that problem, and offers to take over.
struct Message {
    pod: String,
    obstacle: Obstacle,
}

/// Reads and writes the rows by which a lease holder asks to be replaced, and standbys offer to take over.
/// Only a broken connection is an error: the lease must keep working if the server refuses these statements.
struct Mailbox<'a> {
    /// The table's name for SQL statements: `onepod_handover`, after the quoted name of its database.
    table: String,
    pod: &'a str,
    /// Whether this front-end holds the lease.
    holds: bool,
    /// The lease holder's token as a hexadecimal SQL literal. The token comes from the lease's row, where
    /// somebody may have put any text, such as quotes that would break the statement.
    lease: String,
}

impl<'a> Mailbox<'a> {
    fn new(server: &MySql, own: &'a Lease, holder: &Token) -> Self {
        Self {
            table: format!("`{}`.{HANDOVER}", server.name()),
            pod: &own.claimant.pod,
            holds: own.token == *holder,
            lease: format!("x'{}'", format::hexadecimal(holder.0.as_bytes())),
        }
    }

    /// Reads the recent messages of the other side: standbys' offers to take over, or the lease holder's
    /// request to be replaced. Returns `None` if their table is missing. Skips a message whose reason
    /// (`obstacle`) only a later release of onepod knows.
    async fn read(&self, connection: &mut Conn) -> Result<Option<Vec<Message>>, MySqlError> {
        let Self {
            table, holds, lease, ..
        } = self;
        let select = format!(
            "SELECT pod, obstacle FROM {table} WHERE holds <> {holds} AND lease = {lease} AND written BETWEEN UTC_TIMESTAMP(6) - \
             INTERVAL {} SECOND AND UTC_TIMESTAMP(6) ORDER BY pod",
            MESSAGE_LIFETIME.as_secs()
        );
        let message = |row: mysql_async::Row| {
            let (pod, word): (String, String) = mysql_async::from_row_opt(row).ok()?;
            let obstacle = Obstacle::ALL
                .into_iter()
                .find(|obstacle| stored_name(*obstacle) == word)?;
            Some(Message { pod, obstacle })
        };
        match connection.query(select).await {
            Ok(rows) => Ok(Some(rows.into_iter().filter_map(message).collect())),
            Err(Error::Server(error)) => Ok((error.code != code::NO_SUCH_TABLE).then(Vec::new)),
            Err(error) => Err(error.into()),
        }
    }

    async fn write(&self, connection: &mut Conn, obstacle: Obstacle) -> Result<(), MySqlError> {
        let Self {
            table,
            pod,
            holds,
            lease,
        } = self;
        let word = stored_name(obstacle);
        let replace =
            format!("REPLACE INTO {table} VALUES ('{pod}', {holds}, {lease}, '{word}', UTC_TIMESTAMP(6))");
        match connection.query_drop(replace).await {
            Err(Error::Server(error)) if error.code == code::NO_SUCH_TABLE => self.create(connection).await,
            result => unless_refused(result),
        }
    }

    async fn create(&self, connection: &mut Conn) -> Result<(), MySqlError> {
        unless_refused(connection.query_drop(create_handover(&self.table)).await)
    }
}

fn unless_refused(result: Result<(), Error>) -> Result<(), MySqlError> {
    match result {
        Err(Error::Server(_)) => Ok(()),
        result => Ok(result?),
    }
}
