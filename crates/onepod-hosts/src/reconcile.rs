//! The loop that compares each host with what it should be. This file keeps the list of hosts current, and runs one `worker` for each,
//! so that no host waits for another. `decide` says what a worker does.
//!
//! The loop stores nothing about a host. After a restart or a takeover it observes everything again, and counts silences from then.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use one_xmlrpc::{Client, Endpoint};
use onepod_database::rows::Rows;
use onepod_os::error::{BoxError, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::auth;
use onepod_status::{ServiceState, StatusBoard};
use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, sleep_until};

use crate::check::{self, FrontEnd};
use crate::fencing::Fencer;
use crate::fencing::policy::{Policy, Silence};
use crate::fencing::witnesses::Questions;
use crate::pool::{self, Member, Members};
use crate::{API_TIMEOUT, HostState, onegate, repair};

mod decide;
mod evacuees;
mod heartbeat;
mod observe;
pub(crate) mod pod;
mod report;
pub(crate) mod requests;
mod suspects;
mod worker;

pub(crate) use decide::rest_between_looks;
use pod::Pod;
use report::HostReport;
use requests::Requests;
use suspects::Suspects;

/// Between two looks at the hosts' states, unless one of them is about to change.
const POLL_INTERVAL: Duration = BEAT.saturating_mul(4);
/// Between two readings of everything else.
const REFRESH_INTERVAL: Duration = Duration::from_mins(5);

/// Each host logs in to the front-end in turn, whose sshd accepts ten unfinished logins.
const CONCURRENT_LOGINS: usize = 8;
/// With those that wait for a host that does not answer.
const OPEN_LOGINS: usize = 32;
/// Outside of the attempts to fence.
const CONCURRENT_BMC_QUERIES: usize = 16;

/// What the workers have in common.
pub(crate) struct Shared {
    oned: Endpoint,
    paths: Paths,
    tools: Tools,
    board: StatusBoard,
    pub(crate) requests: Requests,
    /// Since when the listing has been failing, and why.
    error: watch::Sender<Option<(Instant, String)>>,
    cloud: watch::Sender<Cloud>,
    reports: watch::Sender<BTreeMap<i32, HostReport>>,
    evacuees: watch::Sender<evacuees::Remarks>,
    logins: Semaphore,
    open_logins: Semaphore,
    bmc_queries: Semaphore,
    questions: Questions,
    /// Held while a host is offline for the restart of its agent.
    restart: Semaphore,
    running: Semaphore,
}

/// The last listing.
#[derive(Clone, Default)]
struct Cloud {
    members: Arc<Members>,
    /// `None` without hosts.
    front_end: Option<Arc<FrontEnd>>,
    policy: Policy,
    without_data: Arc<BTreeSet<i32>>,
    /// For each host that an operator has set offline, the guests that count as running.
    unmonitored: Arc<BTreeMap<i32, Vec<i32>>>,
    /// For each host, the number of the last request to look at it.
    requested: Arc<BTreeMap<i32, u64>>,
    /// A restart counts when oned is ready again.
    oned_restarts: u32,
}

impl Shared {
    pub(crate) fn new(oned: Endpoint, paths: Paths, tools: Tools, board: StatusBoard) -> Self {
        Self {
            oned,
            paths,
            tools,
            board,
            requests: Requests::default(),
            error: watch::Sender::default(),
            cloud: watch::Sender::default(),
            reports: watch::Sender::default(),
            evacuees: watch::Sender::default(),
            logins: Semaphore::new(CONCURRENT_LOGINS),
            open_logins: Semaphore::new(OPEN_LOGINS),
            bmc_queries: Semaphore::new(CONCURRENT_BMC_QUERIES),
            questions: Questions::default(),
            restart: Semaphore::new(1),
            running: Semaphore::new(1),
        }
    }

    /// Fails if the listing has been failing for this long.
    pub(crate) fn expect_listing(&self, tolerance: Duration) -> Result<(), BoxError> {
        match &*self.error.borrow() {
            Some((since, cause)) if since.elapsed() >= tolerance => {
                fail(format!("cannot list the hosts: {cause}"))
            }
            _ => Ok(()),
        }
    }

    fn fencer(&self) -> Fencer<'_> {
        let reports = self.reports.borrow();
        Fencer {
            paths: &self.paths,
            tools: &self.tools,
            contacts: reports.iter().map(|(id, report)| (*id, report.contact)).collect(),
            questions: &self.questions,
        }
    }

    async fn log_in(&self) -> Result<Client, BoxError> {
        Ok(auth::log_in(&self.oned, None, &self.paths)
            .await?
            .with_timeout(API_TIMEOUT))
    }

    fn restarts_of_ready_oned(&self) -> Option<u32> {
        let services = self.board.services();
        let oned = services.iter().find(|service| service.name == "oned")?;
        (oned.state == ServiceState::Ready).then_some(oned.restarts)
    }

    /// A follower of OpenNebula's Raft has services on standby.
    fn leads(&self, pod: &dyn Pod) -> bool {
        pod.is_in_charge()
            && self
                .board
                .services()
                .iter()
                .all(|service| service.state != ServiceState::Standby)
    }
}

/// Runs until it is dropped. A second call waits for that.
pub(crate) async fn run(shared: &Shared, pod: &dyn Pod) {
    let _running = shared.running.acquire().await;
    tokio::join!(
        list(shared, pod),
        run_workers(shared, pod),
        evacuees::run(shared, pod)
    );
}

async fn run_workers(shared: &Shared, pod: &dyn Pod) {
    let mut cloud = shared.cloud.subscribe();
    let mut workers = FuturesUnordered::new();
    let mut ids = BTreeSet::new();
    loop {
        for (id, member) in cloud.borrow_and_update().members.iter() {
            if member.is_managed() && ids.insert(*id) {
                workers.push(worker::run(*id, shared, pod));
            }
        }
        tokio::select! {
            _ = cloud.changed() => {}
            Some(id) = workers.next() => { ids.remove(&id); }
        }
    }
}

#[derive(Default)]
struct Listing {
    /// Differs when a host comes, goes, changes its state, or gets or loses a BMC.
    fingerprint: BTreeMap<i32, String>,
    polled: Option<Instant>,
    refreshed: Option<Instant>,
    requests: u64,
    suspects: Suspects,
    /// `None` until they have been counted.
    outdated_guests: Option<Vec<i32>>,
}

async fn list(shared: &Shared, pod: &dyn Pod) {
    let mut listing = Listing::default();
    let mut reports = shared.reports.subscribe();
    let mut passes = Vec::new();
    loop {
        let leads = shared.leads(pod);
        let new_passes = if leads {
            shared.requests.take_passes()
        } else {
            Vec::new()
        };
        let listed = if leads {
            Box::pin(listing.update(!new_passes.is_empty(), shared, pod)).await
        } else {
            Ok(())
        };
        shared.error.send_modify(|error| {
            let since = error.take().map_or_else(Instant::now, |(since, _)| since);
            *error = listed.err().map(|cause| (since, cause.to_string()));
        });
        passes.extend(new_passes);
        let cloud = shared.cloud.borrow().clone();
        {
            let reports = reports.borrow_and_update();
            shared.board.set_hosts(report::view(
                &cloud,
                &reports,
                &shared.evacuees.borrow(),
                listing.outdated_guests.as_deref().unwrap_or_default(),
            ));
            if leads && report::are_current(&cloud, &reports) {
                passes.clear();
            }
        }
        tokio::select! {
            () = sleep_until(wakeups::next(BEAT)) => {}
            () = shared.requests.arrival() => {}
            _ = reports.changed() => {}
        }
    }
}

impl Listing {
    async fn update(&mut self, is_pass: bool, shared: &Shared, pod: &dyn Pod) -> Result<(), BoxError> {
        let paths = &shared.paths;
        let mut cloud = shared.cloud.borrow().clone();
        let mut requested = requests::take_hosts(paths)?;
        let is_older =
            |time: Option<Instant>, age: Duration| time.is_none_or(|time| time.elapsed() + BEAT / 2 >= age);
        let is_stale = is_pass || requested.is_some() || is_older(self.refreshed, REFRESH_INTERVAL);
        let is_changing = cloud
            .members
            .values()
            .any(|member| member.host.state == HostState::Init)
            || shared
                .reports
                .borrow()
                .values()
                .any(|report| report.changes_state);
        if !is_stale && !is_older(self.polled, if is_changing { BEAT } else { POLL_INTERVAL }) {
            return Ok(());
        }
        let settings = pod.settings();
        let restart = shared.restart.acquire().await;
        if paths.restarted_host().exists() {
            repair::finish_restart(&shared.log_in().await?, paths).await?;
        }
        let column = "CAST(state * 2 + (INSTR(body, '<FENCE_IP>') > 0) AS CHAR)";
        let fingerprint = Rows::new(&settings, paths)
            .select(["oid", column], "host_pool", "TRUE")
            .await?;
        let mut has_changed = fingerprint != self.fingerprint;
        if has_changed || (is_stale && !fingerprint.is_empty()) {
            let client = shared.log_in().await?;
            cloud.members = Arc::new(pool::members(&client).await?);
            cloud.policy = Policy::read(&client, &settings, paths, &shared.board.services()).await?;
        }
        drop(restart);
        if let Some(restarts) = shared.restarts_of_ready_oned() {
            has_changed |= restarts != std::mem::replace(&mut cloud.oned_restarts, restarts);
        }
        if has_changed || is_stale || !cloud.unmonitored.is_empty() {
            let guests = suspects::unmonitored(&cloud.members, &settings, paths).await?;
            has_changed |= guests != *cloud.unmonitored;
            cloud.unmonitored = Arc::new(guests);
        }
        if (is_stale || cloud.front_end.is_none()) && cloud.members.values().any(Member::is_managed) {
            // After a rollback, development builds up to 6 would trust this record of their own last copy.
            files::remove(&paths.synced_remotes())?;
            cloud.front_end = Some(Arc::new(
                FrontEnd::for_loop(&settings, paths, &shared.tools).await?,
            ));
        }
        if cloud.front_end.is_some() && (is_stale || has_changed || !cloud.without_data.is_empty()) {
            let mut ids = check::hosts_without_data(&settings, paths).await?;
            ids.retain(|id| cloud.expects_agent(*id));
            has_changed |= ids != *cloud.without_data;
            cloud.without_data = Arc::new(ids);
        }
        if is_pass {
            requested = Some(cloud.members.keys().copied().collect());
        }
        // This query reads all guests. New ones have the right address, and an adoption ends with a request.
        let must_count = requested.is_some() || (is_stale && self.outdated_guests != Some(Vec::new()));
        let suspects = self.suspects.find_new(&cloud, &settings, shared).await;
        has_changed |= !suspects.is_empty();
        self.requests += 1;
        let ids = requested.into_iter().flatten().chain(suspects);
        Arc::make_mut(&mut cloud.requested).extend(ids.map(|id| (id, self.requests)));
        if is_stale || has_changed {
            shared.cloud.send_replace(cloud);
        }
        if must_count {
            let counted = onegate::outdated(&settings, paths).await;
            self.outdated_guests = counted
                .inspect_err(|error| {
                    tracing::warn!("hosts: cannot read the guests' addresses for OneGate: {error}");
                })
                .ok();
        }
        self.fingerprint = fingerprint;
        self.polled = Some(Instant::now());
        self.refreshed = if is_stale { self.polled } else { self.refreshed };
        Ok(())
    }
}

impl Cloud {
    /// `None` if this host cannot be fenced.
    fn silence_of(&self, member: &Member) -> Option<Silence> {
        self.policy
            .silence
            .filter(|_| member.bmc.is_some() && member.host.state.is_enabled())
    }

    fn expects_agent(&self, id: i32) -> bool {
        self.front_end
            .as_ref()
            .zip(self.members.get(&id))
            .is_some_and(|(front_end, member)| front_end.expects_agent(member))
    }
}
