//! Exchanges the messages by which a lease holder that cannot serve clients finds a standby that can. The
//! module `machine::handover` makes the decisions.
//!
//! A front-end writes its message only while something is wrong. The holder's message says why it cannot serve
//! clients. A standby's says that the standby does not have that problem, and offers to take over.

use std::time::Duration;

use mysql_async::Conn;
use onepod_os::process::family;
use onepod_settings::MySql;
use onepod_status::{Phase, ServiceState, StatusBoard};
use tokio::task::JoinHandle;
use tokio::time::{self, Instant};

use super::canary::{self, Notes};
use super::machine::handover::{EXCHANGE_INTERVAL, Health, Incumbent, Obstacle, Step, Successor};
use super::mailbox::{Mailbox, Message};
use super::row::Row;
use super::sql::Lease;
use crate::connection::mysql::{self, MySqlError};
use crate::connection::wire::activity::Workload;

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
    notes: Notes,
    board: StatusBoard,
    pub(super) next_exchange: Instant,
    trial: Option<Trial>,
    has_trial_failed: bool,
}

impl Holding {
    pub(super) fn new(server: &MySql, board: StatusBoard) -> Self {
        Self {
            incumbent: Incumbent::default(),
            notes: Notes::new(server, board.clone()),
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
        canary::answer(connection, &mut self.notes, lease, &messages).await?;
        let offers: Vec<Obstacle> = messages.iter().filter_map(obstacle_in).collect();
        let route = self.board.route_as_active();
        match self.incumbent.observe(health, route, &offers, Instant::now()) {
            Step::Stay => Ok(Decision::Keep),
            Step::Ask(obstacle) => mailbox
                .write(connection, stored_name(obstacle))
                .await
                .map(|()| Decision::Keep),
            Step::GiveWay(obstacle) => {
                let offer = messages
                    .iter()
                    .find(|message| obstacle_in(message) == Some(obstacle));
                let standby = offer.map_or_default(|offer| offer.pod.as_str());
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

    pub(super) fn is_offering(&self) -> bool {
        self.offered.is_some()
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
        let asked = messages.iter().find_map(obstacle_in);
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
            mailbox.write(connection, stored_name(obstacle)).await?;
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

fn obstacle_in(message: &Message) -> Option<Obstacle> {
    let mut all = Obstacle::ALL.into_iter();
    all.find(|obstacle| stored_name(*obstacle) == message.word)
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
