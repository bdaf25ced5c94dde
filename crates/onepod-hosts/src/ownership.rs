//! Establishes which installation manages each host. A restored or copied cloud has the ssh key of its original, so a login proves
//! nothing. docs/host-ownership.md has the rules for operators.
//!
//! - Each start or takeover is a *run* with a random id. An installation remembers its earlier runs, so two copies of one database
//!   differ from their next start on.
//! - A host has a `record` of the run that manages it. [`guard`](crate::guard) lets a command run there only if that is this run.
//! - A run that finds another record has the host ask that front-end whether it lives (`survey`), and `decide` says what follows.
//! - With its record, a host gets one of the `keys` with which it signs its `reports`.
//! - A front-end that stands back keeps the hosts offline in its own database (`yielded`), so that oned leaves them alone, and changes
//!   no `storage` that both may have.
//!
//! `watch` does this beside oned, and `admit` for a host that a driver needs first. Only the start of a database that was set back
//! waits for it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use one_xmlrpc::Endpoint;
use onepod_database::lease::LeaseState;
use onepod_os::error::BoxError;
use onepod_os::files::{self, FileError};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Settings, federation};
use onepod_status::StatusBoard;
use tokio::sync::{Mutex, MutexGuard, Notify, OnceCell, watch as channel};
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::monitord;

mod admit;
mod collisions;
mod contest;
mod decide;
mod keys;
mod listing;
mod question;
mod record;
mod relay;
mod reports;
pub(crate) mod requests;
mod storage;
mod survey;
pub mod take_over;
mod view;
mod watch;
mod yielded;

use decide::Me;
use listing::Listed;
use record::FrontEndId;
use yielded::Yielded;
pub use yielded::offline_to_stand_back;

/// What changes while the pod runs, and what only the pod can do.
pub trait Pod: Sync {
    /// With the database's current password.
    fn settings(&self) -> Settings;

    fn oned(&self) -> &Endpoint;

    /// Makes the next start of this installation compare the database with the guests.
    fn request_recovery(&self) -> impl Future<Output = Result<(), BoxError>> + Send;

    /// Undoes [`Self::request_recovery`].
    fn withdraw_recovery(&self) -> impl Future<Output = Result<(), BoxError>> + Send;

    /// Stops the services, and starts again with the first stage.
    fn restart(&self, reason: &str);
}

/// Who this front-end is.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Identity {
    installation: String,
    run: String,
    earlier_runs: Vec<String>,
    is_clone: bool,
}

impl Identity {
    /// The identity of a new run.
    pub fn new(installation: &str, earlier_runs: &[String], is_clone: bool) -> Self {
        Self {
            installation: installation.to_owned(),
            run: format::hexadecimal(&rand::random::<[u8; 8]>()),
            earlier_runs: earlier_runs.to_vec(),
            is_clone,
        }
    }
}

/// It listens on monitord's port until it is dropped.
pub struct Ownership {
    shared: Arc<Shared>,
    _relay: JoinSet<()>,
}

struct Shared {
    me: Me,
    /// A clone touches no host, and the servers of OpenNebula's Raft share their hosts.
    claims_hosts: bool,
    /// The name by which hosts reach this front-end's ssh server.
    hostname: String,
    /// Where the hosts' agents keep their configuration, from the first survey on.
    agent_config: OnceCell<String>,
    paths: Paths,
    tools: Tools,
    board: StatusBoard,
    lease: Option<channel::Receiver<LeaseState>>,
    state: channel::Sender<State>,
    /// Changes with each report, so it notifies nobody.
    heard: channel::Sender<relay::Heard>,
    wants_listing: Notify,
    wants_checks: Notify,
    wants_contest: Notify,
    /// Held during a contest or a take-over.
    contest: Mutex<()>,
}

#[derive(Default)]
struct State {
    hosts: BTreeMap<i32, Listed>,
    /// The start of the last attempt to list the hosts.
    listed_at: Option<Instant>,
    /// `None` until it has been read from the database.
    yielded: Option<Yielded>,
    /// The keys as they were last read from the database or written there.
    stored_keys: Option<keys::Keys>,
    standings: BTreeMap<i32, Standing>,
    /// The hosts that a survey is visiting on its own.
    busy: BTreeSet<i32>,
    /// The hosts whose standing must be checked again.
    doubted: BTreeSet<i32>,
    /// The hosts that this run has tried to take over. They may serve it only after a recovery.
    outdated: BTreeSet<i32>,
    /// From a take-over until the restart that follows it.
    is_restarting: bool,
}

#[derive(Debug, Clone)]
enum Standing {
    /// `recorded_run` is another run only on a host that cannot write its record.
    Own {
        recorded_run: String,
        at: Instant,
    },
    Unreachable {
        at: Instant,
    },
    /// The next contest decides.
    Contested,
    Waiting {
        other: FrontEndId,
        since: Instant,
    },
    Foreign {
        is_answering: bool,
    },
}

impl Ownership {
    /// Needs the rendered configuration.
    pub fn start(
        identity: Identity,
        lease: Option<channel::Receiver<LeaseState>>,
        settings: &Settings,
        paths: &Paths,
        tools: &Tools,
        board: &StatusBoard,
    ) -> Result<Self, FileError> {
        let Identity {
            run, earlier_runs, ..
        } = identity;
        files::write(&paths.run_id(), format!("{run}\n").as_bytes(), 0o644)?;
        // monitord cannot start with a configuration that cannot be read, and says why.
        let monitord = monitord::address(paths).unwrap_or(monitord::DEFAULT_ADDRESS);
        let has_relay = relay::is_in_front_of(monitord, paths);
        let id = FrontEndId::new(
            settings.monitor_address(),
            monitord.port(),
            &identity.installation,
            settings.installation_name(),
        );
        let shared = Arc::new(Shared {
            me: Me {
                id,
                run,
                earlier_runs,
                has_relay,
            },
            claims_hosts: !identity.is_clone && federation::is_single(paths),
            hostname: settings.hostname().to_owned(),
            agent_config: OnceCell::new(),
            paths: paths.clone(),
            tools: tools.clone(),
            board: board.clone(),
            lease,
            state: channel::Sender::default(),
            heard: channel::Sender::default(),
            wants_listing: Notify::new(),
            wants_checks: Notify::new(),
            wants_contest: Notify::new(),
            contest: Mutex::new(()),
        });
        let mut relay = JoinSet::new();
        if has_relay {
            relay.spawn(relay::run(Arc::clone(&shared), monitord));
        }
        Ok(Self {
            shared,
            _relay: relay,
        })
    }

    /// The installation must remember this id before a host is claimed.
    pub fn run(&self) -> &str {
        &self.shared.me.run
    }

    /// Takes the hosts of a database that was set back, or stands back. oned must not run. `waiting` gets the reason of each wait.
    pub async fn settle_before_oned(
        &self,
        settings: &Settings,
        waiting: impl Fn(&str) + Sync,
    ) -> Result<(), BoxError> {
        contest::before_oned(&self.shared, settings, waiting).await
    }

    /// Fails while another installation manages a host of this cloud, because it may then write to the same repository.
    pub async fn expect_own_backups(&self) -> Result<(), BoxError> {
        Ok(storage::expect_own_backups(&self.shared).await?)
    }

    /// Follows the hosts and serves the guard, until it is dropped.
    pub async fn watch(&self, pod: &impl Pod) {
        watch::run(&self.shared, pod).await;
    }
}

impl fmt::Debug for Ownership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Ownership of run {}", self.shared.me.run)
    }
}

impl Shared {
    /// Changes the state, and shows the result in the status.
    fn update(&self, change: impl FnOnce(&mut State)) {
        self.state.send_modify(change);
        view::publish(self);
    }

    /// The right to decide about hosts. `None` if the next start decides.
    async fn turn(&self) -> Option<MutexGuard<'_, ()>> {
        let turn = self.contest.lock().await;
        (!self.state.borrow().is_restarting).then_some(turn)
    }

    /// `None` before the first listing. A change notifies nobody.
    fn with_filter<T>(&self, visit: impl FnOnce(&mut reports::Filter) -> T) -> Option<T> {
        let mut result = None;
        self.heard.send_if_modified(|heard| {
            result = heard.filter.as_mut().map(visit);
            false
        });
        result
    }

    /// Has the hosts listed again, and waits for that.
    async fn list_again(&self, timeout: Duration) {
        let asked = Instant::now();
        let mut state = self.state.subscribe();
        self.wants_listing.notify_one();
        // Without an answer of the database, the last listing is the best there is.
        let _ = tokio::time::timeout(timeout, state.wait_for(|state| state.listed_at >= Some(asked))).await;
    }
}

impl State {
    fn has_yielded(&self, host: i32) -> bool {
        self.yielded
            .as_ref()
            .is_some_and(|yielded| yielded.hosts.contains_key(&host))
    }

    fn is_own(&self, host: i32) -> bool {
        matches!(self.standings.get(&host), Some(Standing::Own { .. }))
    }

    fn is_undecided(&self, host: i32) -> bool {
        matches!(
            self.standings.get(&host),
            Some(Standing::Contested | Standing::Waiting { .. })
        )
    }
}
