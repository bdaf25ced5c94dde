//! What the pod is doing, in one place: the stages and the supervisor write here, the health endpoint reads.
//!
//! It is a display: no decision about data depends on it. The lease reads it only to give way, which is always safe.
//! The status has no login, so each message that can have a program's output passes [`without_input`] on its way in.
//! The types of `/status` are in `view.rs`, the reasons of an unready pod in `reasons.rs`.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use onepod_os::quotations::without_input;
use tokio::sync::Notify;

pub mod checks;
pub mod declared;
mod errors;
pub mod growth;
pub mod guests;
pub mod hosts;
pub mod inventory;
pub mod ownership;
pub mod probes;
mod reasons;
pub mod report;
pub mod rollout;
pub mod routing;
mod stage;
pub mod storage;
pub mod strangers;
pub mod summary;
mod timeline;
pub mod view;
mod words;
pub mod zones;

pub use crate::view::{
    BackupView, Bar, BarKind, DatabaseLock, DatabaseView, DrillView, ErrorView, FileView, InstallationView,
    InterruptedView, LeaseView, ObjectKind, OperationView, Phase, PlanView, RemoteDifference, RemoteKind,
    RemotesReport, Role, ServiceState, ServiceView, StageState, StageView, TakeoverReason, TakeoverView,
    TimerView,
};

use probes::ProbeStats;
use routing::{Route, Routing};
pub use stage::Stage;
use stage::StageRecord;
use timeline::Timeline;
pub use view::Kind;
use view::{QuiescedView, Status, UnusableDatastore};

/// The state of the pod. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct StatusBoard {
    shared: Arc<Mutex<Shared>>,
    readiness_lost: Arc<Notify>,
    inventory_requested: Arc<Notify>,
    timer_started: Arc<Notify>,
    canary_began: Arc<Notify>,
    canary_asked: Arc<Notify>,
    position_changed: Arc<Notify>,
}

#[derive(Debug)]
struct Shared {
    started: Instant,
    status: Status,
    stages: Vec<StageRecord>,
    started_up: bool,
    has_start_hung: bool,
    rollout: rollout::Rollout,
    /// When this front-end ceased to be a standby, or continued as the active one in a new container.
    took_over: Option<Instant>,
    /// `None` while this front-end is ready.
    downtime: Option<Downtime>,
    /// Why the pod stops, unless that was requested.
    failure: Option<String>,
    timeline: Timeline,
    probes: Vec<ProbeStats>,
    routing: Routing,
    storage: storage::StorageView,
    inventory: inventory::InventoryView,
    /// No reading of the inventory starts before this time.
    next_inventory: Instant,
    failed_timers: BTreeSet<String>,
    guests: guests::GuestsView,
    hosts: hosts::HostsView,
    ownership: ownership::OwnershipView,
    strangers: Vec<strangers::StrangerView>,
    checks: checks::ChecksView,
}

impl Default for Shared {
    fn default() -> Self {
        Self {
            started: Instant::now(),
            status: Status::default(),
            stages: Vec::new(),
            started_up: false,
            has_start_hung: false,
            rollout: rollout::Rollout::default(),
            took_over: None,
            downtime: None,
            failure: None,
            timeline: Timeline::default(),
            probes: Vec::new(),
            routing: Routing::default(),
            storage: storage::StorageView::default(),
            inventory: inventory::InventoryView::default(),
            next_inventory: Instant::now(),
            failed_timers: BTreeSet::new(),
            guests: guests::GuestsView::default(),
            hosts: hosts::HostsView::default(),
            ownership: ownership::OwnershipView::default(),
            strangers: Vec::new(),
            checks: checks::ChecksView::default(),
        }
    }
}

/// A time in which no front-end is ready.
#[derive(Debug, Clone, Copy)]
struct Downtime {
    since: Instant,
    /// How long it had lasted before, while another front-end had the lease.
    before: Duration,
    /// Whether it ends with the takeover, and `before` is known.
    of_takeover: bool,
}

impl Downtime {
    fn total(self) -> Duration {
        self.before + self.since.elapsed()
    }
}

impl Shared {
    fn stages(&self) -> Vec<StageView> {
        let view = |stage: &StageRecord| {
            let mut view = stage.view.clone();
            if !view.state.is_over() {
                view.seconds = stage.started.elapsed().as_secs_f64();
            }
            view
        };
        self.stages.iter().map(view).collect()
    }

    /// Does nothing if there is only one front-end.
    fn change_role(&mut self, from: Role, to: Role) {
        if self.status.role == Some(from) {
            self.status.role = Some(to);
        }
    }

    /// Begins or ends the downtime, after services or phase have changed.
    fn follow_readiness(&mut self) {
        if !self.reasons().is_empty() {
            self.downtime.get_or_insert_with(|| Downtime {
                since: Instant::now(),
                before: Duration::ZERO,
                of_takeover: false,
            });
        } else if let Some(downtime) = self.downtime.take()
            && downtime.of_takeover
            && let Some(takeover) = self
                .status
                .lease
                .as_mut()
                .and_then(|lease| lease.takeover.as_mut())
        {
            takeover.downtime_seconds = Some(downtime.total().as_secs() + 1);
        }
    }

    /// The stages, then the runs of the services until the start was over.
    fn bars(&self) -> Vec<Bar> {
        let stages = self.stages.iter().map(|stage| {
            let begins = stage
                .started
                .saturating_duration_since(self.started)
                .as_secs_f64();
            let end = |state| (stage.view.state == state).then_some(begins + stage.view.seconds);
            Bar {
                name: stage.view.name.clone(),
                kind: BarKind::Stage,
                begins,
                ready: end(StageState::Done),
                failed: end(StageState::Failed),
            }
        });
        stages.chain(self.timeline.bars()).collect()
    }
}

impl StatusBoard {
    /// The board of a pod that starts now.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    fn lock(&self) -> MutexGuard<'_, Shared> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Everything that is recorded here. The health endpoint adds what it knows itself.
    pub fn status(&self) -> Status {
        let shared = self.lock();
        let mut reasons = shared.reasons();
        let now = Instant::now();
        if reasons.is_empty() {
            reasons.extend(shared.routing.obstacle(now));
        }
        let is_lost = matches!(
            shared.routing.own_route(false, now),
            Some(Route::NodeLost | Route::Deleted)
        );
        Status {
            role: shared
                .status
                .role
                .map(|role| if is_lost { Role::Unavailable } else { role }),
            only_node: shared.routing.only_node(now),
            ready: reasons.is_empty(),
            reasons,
            stages: shared.stages(),
            timeline: shared.bars(),
            ..shared.status.clone()
        }
    }

    /// The stages so far, in start order.
    #[must_use]
    pub fn stages(&self) -> Vec<StageView> {
        self.lock().stages()
    }

    pub fn phase(&self) -> Phase {
        self.lock().status.phase
    }

    pub fn set_phase(&self, phase: Phase) {
        let mut shared = self.lock();
        shared.status.phase = phase;
        shared.follow_readiness();
    }

    /// Records that there are several front-ends, and that this one may not yet be active.
    pub fn expect_others(&self) {
        self.lock().status.role = Some(Role::Unavailable);
    }

    /// How long no front-end has been ready.
    pub fn downtime(&self) -> Duration {
        self.lock().downtime.map_or(Duration::ZERO, Downtime::total)
    }

    /// Records that the pod stops because of a failure. The first reason stays.
    pub fn fail(&self, reason: &str) {
        let mut shared = self.lock();
        shared.failure.get_or_insert_with(|| without_input(reason));
        shared.status.phase = Phase::Stopping;
        shared.follow_readiness();
    }

    /// Records the services and tasks in start order, before the first starts.
    pub fn set_plan(&self, plan: Vec<PlanView>) {
        self.lock().status.plan = plan;
    }

    /// Records the state of all services and tasks. Once `started_up` was true, it stays so.
    pub fn set_services(&self, mut services: Vec<ServiceView>, started_up: bool) {
        for service in &mut services {
            remove_input(&mut service.cause);
            remove_input(&mut service.last_exit);
        }
        let mut shared = self.lock();
        let is_unready = |service: &ServiceView| service.essential && service.state == ServiceState::Unready;
        if services.iter().any(is_unready) && !shared.status.services.iter().any(is_unready) {
            self.readiness_lost.notify_one();
        }
        let now = shared.started.elapsed().as_secs_f64();
        let is_start = !shared.started_up;
        shared.timeline.record(&services, now, is_start);
        shared.status.services = services;
        shared.started_up |= started_up;
        shared.follow_readiness();
    }

    /// Waits until the probe of an essential service fails. The database may be the cause.
    pub async fn readiness_lost(&self) {
        self.readiness_lost.notified().await;
    }

    /// Whether a start of oned has hung, and no later start has succeeded yet.
    pub fn has_start_hung(&self) -> bool {
        self.lock().has_start_hung
    }

    pub fn set_start_hung(&self, has_hung: bool) {
        self.lock().has_start_hung = has_hung;
    }

    pub fn services(&self) -> Vec<ServiceView> {
        self.lock().status.services.clone()
    }

    pub fn set_timers(&self, mut timers: Vec<TimerView>) {
        for timer in &mut timers {
            remove_input(&mut timer.last_result);
        }
        let shared = &mut *self.lock();
        for timer in &timers {
            let before = shared
                .status
                .timers
                .iter()
                .find(|before| before.name == timer.name);
            if before.is_none_or(|before| before.last != timer.last) {
                self.timer_started.notify_one();
            }
            // A view has its result only as text. A new result without a new failure is a success.
            if timer.failures > before.map_or(0, |before| before.failures) {
                shared.failed_timers.insert(timer.name.clone());
            } else if before.is_some_and(|before| before.last_result != timer.last_result) {
                shared.failed_timers.remove(&timer.name);
            }
        }
        shared.status.timers = timers;
    }

    /// Waits until the timers are first known, or one has started a run. Only one task may wait.
    pub async fn timer_started(&self) {
        self.timer_started.notified().await;
    }

    /// All services, tasks and timers of services.toml.
    pub fn units(&self) -> Vec<(String, Kind)> {
        let status = &self.lock().status;
        let planned = status.plan.iter().map(|unit| (unit.name.clone(), unit.kind));
        let timers = status
            .timers
            .iter()
            .map(|timer| (timer.name.clone(), Kind::Timer));
        planned.chain(timers).collect()
    }

    /// Seconds that the latest start of each service took until it was ready.
    pub fn start_seconds(&self) -> Vec<(String, f64)> {
        self.lock().timeline.start_seconds()
    }

    pub fn record_probe(&self, service: &str, duration: Duration, ready: bool) {
        probes::record(&mut self.lock().probes, service, duration, ready);
    }

    pub fn probes(&self) -> Vec<ProbeStats> {
        self.lock().probes.clone()
    }

    pub fn set_database(&self, database: DatabaseView) {
        self.lock().status.database = Some(database);
    }

    pub fn set_database_lock(&self, lock: DatabaseLock) {
        let mut shared = self.lock();
        shared.change_role(Role::Unavailable, Role::Active);
        if let Some(database) = &mut shared.status.database {
            database.lock = lock;
            database.cause = None;
        }
    }

    /// Records that the connection to the database is lost, and with it the lock.
    pub fn lose_database(&self, cause: &str) {
        let mut shared = self.lock();
        shared.change_role(Role::Active, Role::Unavailable);
        if let Some(database) = &mut shared.status.database {
            database.lock = DatabaseLock::Lost;
            database.cause = Some(cause.to_owned());
        }
    }

    /// The database, once it is known.
    #[must_use]
    pub fn database(&self) -> Option<DatabaseView> {
        self.lock().status.database.clone()
    }

    pub fn set_installation(&self, installation: InstallationView) {
        self.lock().status.installation = Some(installation);
    }

    pub fn backup(&self) -> Option<BackupView> {
        self.lock().status.backup.clone()
    }

    pub fn set_backup(&self, mut backup: BackupView) {
        if let Some(drill) = &mut backup.last_drill {
            remove_input(&mut drill.problem);
        }
        self.lock().status.backup = Some(backup);
    }

    /// Records what a running backup does, or that none runs.
    pub fn set_backup_step(&self, step: Option<&str>) {
        if let Some(backup) = &mut self.lock().status.backup {
            backup.running = step.map(str::to_owned);
            backup.read_bytes = 0;
        }
    }

    /// Records how much data the step of a running backup has read.
    pub fn set_backup_progress(&self, bytes: u64) {
        if let Some(backup) = &mut self.lock().status.backup {
            backup.read_bytes = bytes;
        }
    }

    pub fn set_interrupted(&self, interrupted: InterruptedView) {
        self.lock().status.interrupted = Some(interrupted);
    }

    /// Returns the previous ones.
    pub fn replace_unusable_datastores(&self, found: Vec<UnusableDatastore>) -> Vec<UnusableDatastore> {
        std::mem::replace(&mut self.lock().status.unusable_datastores, found)
    }

    /// Returns the previous value.
    pub fn replace_quiesced(&self, quiesced: Option<QuiescedView>) -> Option<QuiescedView> {
        std::mem::replace(&mut self.lock().status.quiesced, quiesced)
    }

    pub fn set_declared(&self, declared: Option<declared::DeclaredView>) {
        self.lock().status.declared = declared;
    }

    pub fn set_declared_warnings(&self, warnings: Vec<String>) {
        self.lock().status.declared_warnings = warnings;
    }

    pub fn set_raft_skipped_records(&self, count: u64) {
        self.lock().status.raft_skipped_records = Some(count);
    }

    pub fn set_remotes(&self, remotes: RemotesReport) {
        self.lock().status.remotes = Some(remotes);
    }

    pub fn set_files(&self, files: Vec<FileView>) {
        self.lock().status.files = files;
    }
}

fn remove_input(message: &mut Option<String>) {
    *message = message.as_deref().map(without_input);
}

#[cfg(test)]
mod tests;
