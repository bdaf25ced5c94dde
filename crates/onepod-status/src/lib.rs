//! What the pod is doing, in one place: the stages and the supervisor write here, the health endpoint reads.
//!
//! The types of `/status` are in `status/view.rs`, the reasons of an unready pod in `status/reasons.rs`.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use tokio::sync::Notify;

pub mod probes;
mod reasons;
mod timeline;
pub mod view;

pub use crate::view::{
    BackupView, Bar, BarKind, DatabaseLock, DatabaseView, DrillView, ErrorView, FileView, InstallationView,
    InterruptedView, LeaseView, ObjectKind, OperationView, Phase, PlanView, RemoteDifference, RemoteKind,
    RemotesReport, Role, ServiceState, ServiceView, StageState, StageView, TakeoverReason, TakeoverView,
    TimerView,
};

use probes::ProbeStats;
use timeline::Timeline;
pub use view::Kind;
use view::{QuiescedView, Status, UnusableDatastore};

/// How many of the last errors `/status` has.
const MAX_ERRORS: usize = 50;

/// Longer texts of errors are truncated, in bytes.
const MAX_ERROR_LENGTH: usize = 2048;

/// The state of the pod. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct StatusBoard {
    shared: Arc<Mutex<Shared>>,
    readiness_lost: Arc<Notify>,
    services_changed: Arc<Notify>,
}

#[derive(Debug)]
struct Shared {
    started: Instant,
    status: Status,
    stages: Vec<StageRecord>,
    started_up: bool,
    /// When this front-end ceased to be a standby, or continued as the active one in a new container.
    took_over: Option<Instant>,
    /// `None` while this front-end is ready.
    downtime: Option<Downtime>,
    /// Why the pod stops, unless that was requested.
    failure: Option<String>,
    timeline: Timeline,
    probes: Vec<ProbeStats>,
    /// Units that somebody waits for.
    requested: Vec<String>,
}

impl Default for Shared {
    fn default() -> Self {
        Self {
            started: Instant::now(),
            status: Status::default(),
            stages: Vec::new(),
            started_up: false,
            took_over: None,
            downtime: None,
            failure: None,
            timeline: Timeline::default(),
            probes: Vec::new(),
            requested: Vec::new(),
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

#[derive(Debug)]
struct StageRecord {
    started: Instant,
    /// Its `seconds` are valid once the stage is over.
    view: StageView,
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
        let reasons = shared.reasons();
        Status {
            ready: reasons.is_empty(),
            reasons,
            stages: shared.stages(),
            timeline: shared.bars(),
            ..shared.status.clone()
        }
    }

    /// Starts a stage.
    #[must_use]
    pub fn stage(&self, name: &str) -> Stage {
        let mut shared = self.lock();
        shared.stages.push(StageRecord {
            started: Instant::now(),
            view: StageView {
                name: name.to_owned(),
                state: StageState::Running,
                seconds: 0.0,
                cause: None,
                notes: Vec::new(),
            },
        });
        Stage {
            board: self.clone(),
            index: shared.stages.len() - 1,
        }
    }

    /// The stages so far, in start order.
    #[must_use]
    pub fn stages(&self) -> Vec<StageView> {
        self.lock().stages()
    }

    pub fn set_phase(&self, phase: Phase) {
        let mut shared = self.lock();
        shared.status.phase = phase;
        shared.follow_readiness();
    }

    pub fn phase(&self) -> Phase {
        self.lock().status.phase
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
        shared.failure.get_or_insert_with(|| reason.to_owned());
        shared.status.phase = Phase::Stopping;
        shared.follow_readiness();
    }

    /// Records the services and tasks in start order, before the first starts.
    pub fn set_plan(&self, plan: Vec<PlanView>) {
        self.lock().status.plan = plan;
    }

    /// Records the state of all services and tasks. Once `started_up` was true, it stays so.
    pub fn set_services(&self, services: Vec<ServiceView>, started_up: bool) {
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
        drop(shared);
        self.services_changed.notify_one();
    }

    /// Waits until the state of a service changes. One change is remembered while nobody waits.
    pub async fn services_changed(&self) {
        self.services_changed.notified().await;
    }

    /// Waits until the probe of an essential service fails. The database may be the cause.
    pub async fn readiness_lost(&self) {
        self.readiness_lost.notified().await;
    }

    pub fn services(&self) -> Vec<ServiceView> {
        self.lock().status.services.clone()
    }

    pub fn set_timers(&self, timers: Vec<TimerView>) {
        self.lock().status.timers = timers;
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
            (database.lock, database.cause) = (lock, None);
        }
    }

    /// Records that the connection to the database is lost, and with it the lock.
    pub fn lose_database(&self, cause: &str) {
        let mut shared = self.lock();
        shared.change_role(Role::Active, Role::Unavailable);
        if let Some(database) = &mut shared.status.database {
            (database.lock, database.cause) = (DatabaseLock::Lost, Some(cause.to_owned()));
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

    /// Records that somebody has asked for a run of this unit, until the result is dropped.
    pub fn request(&self, unit: &str) -> Requested {
        self.lock().requested.push(unit.to_owned());
        Requested {
            board: self.clone(),
            unit: unit.to_owned(),
        }
    }

    pub fn is_requested(&self, unit: &str) -> bool {
        self.lock().requested.iter().any(|requested| requested == unit)
    }

    pub fn backup(&self) -> Option<BackupView> {
        self.lock().status.backup.clone()
    }

    pub fn set_backup(&self, backup: BackupView) {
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

    /// `None` until they are known.
    pub fn interrupted(&self) -> Option<Vec<OperationView>> {
        Some(self.lock().status.interrupted.as_ref()?.operations.clone())
    }

    /// Returns the previous ones.
    pub fn replace_unusable_datastores(&self, found: Vec<UnusableDatastore>) -> Vec<UnusableDatastore> {
        std::mem::replace(&mut self.lock().status.unusable_datastores, found)
    }

    /// Returns the previous value.
    pub fn replace_quiesced(&self, quiesced: Option<QuiescedView>) -> Option<QuiescedView> {
        std::mem::replace(&mut self.lock().status.quiesced, quiesced)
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

    /// Keeps an error for `/status`; it is not logged. A repeated error is counted.
    pub fn error(&self, source: &str, text: &str) {
        self.error_with_line(source, text, None);
    }

    /// `last_line` is what the unit wrote last. It is kept apart, because not everybody may read it.
    pub fn error_with_line(&self, source: &str, text: &str, last_line: Option<&str>) {
        let (text, last_line) = (truncated(text), last_line.map(truncated));
        let errors = &mut self.lock().status.errors;
        let times = match errors.pop_if(|last| last.source == source && last.text == text) {
            Some(same) => same.times.saturating_add(1),
            None => 1,
        };
        if errors.len() == MAX_ERRORS {
            errors.remove(0);
        }
        errors.push(ErrorView {
            time: Timestamp::now(),
            source: source.to_owned(),
            text,
            last_line,
            times,
        });
    }

    /// The last errors, oldest first.
    #[must_use]
    pub fn errors(&self) -> Vec<ErrorView> {
        self.lock().status.errors.clone()
    }
}

fn truncated(text: &str) -> String {
    let end = text.floor_char_boundary(MAX_ERROR_LENGTH);
    text.get(..end).unwrap_or(text).to_owned()
}

/// See [`StatusBoard::request`].
pub struct Requested {
    board: StatusBoard,
    unit: String,
}

impl Drop for Requested {
    fn drop(&mut self) {
        let requested = &mut self.board.lock().requested;
        if let Some(index) = requested.iter().position(|unit| *unit == self.unit) {
            requested.remove(index);
        }
    }
}

/// A stage that runs. If it is dropped before [`Stage::done`], it has failed or was cancelled.
#[derive(Debug)]
pub struct Stage {
    board: StatusBoard,
    index: usize,
}

impl Stage {
    /// Records and logs what the stage waits for, once for each cause.
    pub fn waiting(&self, cause: &str) {
        self.update(|stage| {
            let stage = &mut stage.view;
            if stage.cause.as_deref() != Some(cause) || stage.state != StageState::Waiting {
                tracing::warn!("{}: waiting: {cause}", stage.name);
            }
            stage.state = StageState::Waiting;
            stage.cause = Some(cause.to_owned());
        });
        let mut shared = self.board.lock();
        if shared.status.role == Some(Role::Standby) {
            // Who is active now is unknown.
            (shared.status.role, shared.status.lease) = (Some(Role::Unavailable), None);
        }
    }

    /// Records and logs that another front-end is active, which has this lease.
    pub fn standby(&self, cause: &str, lease: LeaseView) {
        self.update(|stage| {
            if stage.view.cause.as_deref() != Some(cause) {
                tracing::info!("standby: {cause}");
            }
            stage.view.state = StageState::Waiting;
            stage.view.cause = Some(cause.to_owned());
        });
        let mut shared = self.board.lock();
        shared.status.phase = Phase::Standby;
        shared.status.lease = Some(lease);
        shared.change_role(Role::Unavailable, Role::Standby);
    }

    /// Records that this front-end has taken the lease. `vacant` is how long no front-end had been ready, if that is known.
    pub fn take_over(&self, lease: LeaseView, vacant: Option<Duration>) {
        let mut shared = self.board.lock();
        let reason = lease.takeover.as_ref().map(|takeover| takeover.reason);
        shared.status.lease = Some(lease);
        shared.downtime = Some(Downtime {
            since: Instant::now(),
            before: vacant.unwrap_or_default(),
            of_takeover: vacant.is_some(),
        });
        if shared.status.role.is_some() {
            shared.status.role = Some(Role::Active);
            if reason == Some(TakeoverReason::Restart) {
                shared.took_over = Some(Instant::now());
            }
        }
        if shared.status.phase == Phase::Standby {
            shared.status.phase = Phase::Preparing;
            shared.took_over = Some(Instant::now());
            tracing::info!("standby: this front-end takes over");
        }
    }

    /// Records and logs that this front-end could not be active, and waits until it can. Kubernetes sees it as not ready, so that no
    /// update goes on to the next pod.
    pub fn cannot_take_over(&self, cause: &str) {
        {
            let mut shared = self.board.lock();
            shared.status.phase = Phase::Preparing;
            shared.took_over = None;
        }
        self.waiting(cause);
    }

    /// Records and logs a warning that does not delay the start.
    pub fn note(&self, text: &str) {
        self.update(|stage| {
            tracing::warn!("{}: {text}", stage.view.name);
            stage.view.notes.push(text.to_owned());
        });
    }

    /// Records and logs that the stage has succeeded, with its duration.
    pub fn done(self) {
        self.update(|stage| {
            stage.finish(StageState::Done);
            stage.view.cause = None;
            tracing::info!("{}: done in {:.3} s", stage.view.name, stage.view.seconds);
        });
    }

    fn update(&self, change: impl FnOnce(&mut StageRecord)) {
        if let Some(stage) = self.board.lock().stages.get_mut(self.index) {
            change(stage);
        }
    }
}

impl StageRecord {
    fn finish(&mut self, state: StageState) {
        self.view.state = state;
        self.view.seconds = self.started.elapsed().as_secs_f64();
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        self.update(|stage| {
            if stage.view.state != StageState::Done {
                stage.finish(StageState::Failed);
            }
        });
    }
}

#[cfg(test)]
mod tests;
