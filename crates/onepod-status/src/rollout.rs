//! What a rolling update of the `StatefulSet` means for this pod's readiness, and for the lease.
//!
//! Kubernetes replaces the next pod as soon as a new one is ready, and Helm, Argo CD and Flux take ready pods for a success. But a
//! standby does not run oned. So the first pod of a new revision is a *canary*: it asks the active front-end for the lease, and is
//! ready only when it serves. If its start fails, the former front-end takes the lease back, and the canary does not ask again.
//!
//! ```text
//! canary   asks ─────────────► takes the lease, starts ─┬─► serves, is ready ─► Kubernetes replaces the former pod
//!                            ▲                          └─► fails, stays not ready
//! former   waits until idle ─┴─ stops, becomes a standby ───► takes the lease back
//! ```
//!
//! A later pod of the revision is ready when it has seen a front-end of that revision serve.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use onepod_os::quotations::without_input;
use serde::{Deserialize, Serialize};

use crate::view::split_line;
use crate::{Kind, Phase, Role, ServiceState, Shared, StatusBoard};

/// A pod that has had no report for this long after its start has no sidecar.
const SIDECAR_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a standby's message to the active front-end counts, such as a canary's request. The standby repeats it every second.
pub const MESSAGE_LIFETIME: Duration = Duration::from_secs(3);

/// An idle front-end stops within this time. A longer stop waits for operations, and only an unready pod gets no new ones.
const IDLE_STOP_TIME: Duration = Duration::from_secs(20);

/// The place of a pod in a rolling update.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Position {
    /// Kubernetes replaces no pod by itself, or this pod terminates.
    #[default]
    Settled,
    /// Kubernetes is going to replace this pod.
    Outdated,
    /// This pod has the new revision, and another pod is outdated.
    Updated,
}

/// What the sidecar has read about the update.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct UpdateReport {
    pub position: Position,
    /// Whether more than one container of this pod is not ready.
    pub waits_for_containers: bool,
    /// Whether a container of this pod has ended for lack of memory.
    pub ran_out_of_memory: bool,
}

/// What the former front-end has achieved, and a canary must therefore achieve too.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Baseline {
    pub ready_services: BTreeSet<String>,
    /// How long its services took to start.
    pub start_seconds: f64,
}

/// The failed start of a canary.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FailedStart {
    pub pod: String,
    #[serde(default)]
    pod_uid: Option<String>,
    pub time: Timestamp,
    pub cause: String,
    /// The last output of the service that has failed. Clients without a login do not get it.
    #[serde(default)]
    pub last_line: Option<String>,
}

impl FailedStart {
    /// A failure of this pod.
    pub fn new(cause: &str, last_line: Option<String>) -> Self {
        Self {
            pod: onepod_os::host::name(),
            pod_uid: None,
            time: Timestamp::now(),
            cause: without_input(cause),
            last_line,
        }
    }

    /// The failure with which this pod's process ends. A service's output can follow the first line of `reason`.
    pub fn of_exit(reason: &str) -> Self {
        let (cause, last_line) = split_line(reason.lines().next().unwrap_or_default());
        Self::new(cause, last_line.map(str::to_owned))
    }
}

/// This pod's one attempt to serve beside the former revision.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub enum Canary {
    #[default]
    No,
    Starting(Baseline),
    Serving,
    Failed(FailedStart),
}

#[derive(Debug, Default)]
pub(crate) struct Rollout {
    is_unproven: bool,
    /// `None` until the sidecar has read all pods.
    update: Option<UpdateReport>,
    canary: Canary,
    /// When a canary has last asked for the lease.
    asked_at: Option<Instant>,
    gives_way_since: Option<Instant>,
}

impl Shared {
    fn position(&self) -> Option<Position> {
        let has_no_sidecar = !self.routing.has_sidecar() && self.started.elapsed() > SIDECAR_TIMEOUT;
        let reported = self.rollout.update.map(|update| update.position);
        reported.or(has_no_sidecar.then_some(Position::Settled))
    }

    fn may_become_canary(&self) -> bool {
        self.rollout.is_unproven
            && self.rollout.canary == Canary::No
            && self.position() == Some(Position::Updated)
    }

    pub(crate) fn fail_starting_canary(&mut self, cause: &str) {
        if matches!(self.rollout.canary, Canary::Starting(_)) {
            self.rollout.canary = Canary::Failed(FailedStart::new(cause, None));
        }
    }

    /// Whether the pod of the last failed start still exists, and keeps the update from going on.
    pub(crate) fn is_update_stuck(&self) -> bool {
        let failure = self.checks.failed_start.as_ref();
        let uid = failure.and_then(|failure| failure.pod_uid.as_deref());
        self.position() != Some(Position::Settled) && uid.is_some_and(|uid| self.routing.has_pod(uid))
    }

    fn is_service(&self, name: &str) -> bool {
        let mut plan = self.status.plan.iter();
        plan.any(|unit| unit.name == name && unit.kind == Kind::Service)
    }

    pub(crate) fn awaits_rollout(&self) -> bool {
        self.rollout.is_unproven
    }
}

impl StatusBoard {
    /// Records that this pod has a revision, of which no front-end is known to have served.
    pub fn begin_rollout(&self) {
        self.lock().rollout.is_unproven = true;
    }

    /// Records that this revision has served, or that no working pod depends on it. This lasts, so a takeover leaves the pod ready.
    pub fn end_rollout(&self) {
        self.lock().rollout.is_unproven = false;
    }

    /// Whether the pod is ready only if it serves clients itself.
    pub fn awaits_rollout(&self) -> bool {
        self.lock().awaits_rollout()
    }

    pub fn report_update(&self, update: UpdateReport) {
        let before = self.lock().rollout.update.replace(update);
        if before.is_none_or(|before| before.position != update.position) {
            self.position_changed.notify_one();
        }
    }

    /// Waits until the sidecar reports its first position, or another one. Only one task may wait.
    pub async fn position_changed(&self) -> Position {
        self.position_changed.notified().await;
        self.position().unwrap_or_default()
    }

    /// `None` while it is unknown.
    pub fn position(&self) -> Option<Position> {
        self.lock().position()
    }

    /// Whether the kubelet must see this pod as ready, whatever its state.
    ///
    /// Kubernetes 1.37 at once deletes an outdated pod that is not ready, which may be the last one that works. 1.35.0 to 1.35.3 replace
    /// no pod while one is not ready, so a failed canary would block its own rollback. No tool waits for an outdated pod.
    pub fn waits_for_replacement(&self) -> bool {
        let shared = self.lock();
        let is_stop_short = |since: Instant| since.elapsed() < IDLE_STOP_TIME;
        shared.position() == Some(Position::Outdated)
            && (shared.status.phase != Phase::Stopping
                || shared.rollout.gives_way_since.is_some_and(is_stop_short))
    }

    /// Whether this standby asks for the lease. It first waits until nothing else keeps its pod from being ready.
    pub fn wants_lease_as_canary(&self) -> bool {
        let shared = self.lock();
        let waits_for_containers = shared
            .rollout
            .update
            .is_some_and(|update| update.waits_for_containers);
        shared.may_become_canary() && shared.routing.is_probed() && !waits_for_containers
    }

    /// Records that this pod has taken the lease, which makes it the canary if an outdated pod could take the lease back.
    pub fn begin_canary(&self, baseline: Baseline) -> bool {
        let mut shared = self.lock();
        let begins = shared.may_become_canary();
        if begins {
            shared.rollout.canary = Canary::Starting(baseline);
            self.canary_began.notify_one();
        }
        begins
    }

    /// Waits until [`Self::begin_canary`] has succeeded. Only one task may wait.
    pub async fn canary_began(&self) {
        self.canary_began.notified().await;
    }

    pub fn set_canary(&self, canary: Canary) {
        self.lock().rollout.canary = canary;
    }

    pub fn canary(&self) -> Canary {
        let shared = self.lock();
        let mut canary = shared.rollout.canary.clone();
        if let Canary::Failed(failure) = &mut canary {
            failure.pod_uid.clone_from(&shared.routing.own_uid);
            // A killed process cannot say why it has ended.
            if shared
                .rollout
                .update
                .is_some_and(|update| update.ran_out_of_memory)
            {
                "its container ran out of memory (resources.limits.memory)".clone_into(&mut failure.cause);
                failure.last_line = None;
            }
        }
        canary
    }

    /// Tells the active front-end that a canary asks for the lease.
    pub fn record_request_of_canary(&self) {
        self.lock().rollout.asked_at = Some(Instant::now());
        self.canary_asked.notify_one();
    }

    /// Waits for the next request of a canary. Only one task may wait.
    pub async fn canary_asked(&self) {
        self.canary_asked.notified().await;
    }

    /// Records that the services stop for a canary. Returns false if the canary no longer asks, or if they stop anyway.
    pub fn give_way_to_canary(&self) -> bool {
        let mut shared = self.lock();
        let is_recent = |time: Instant| time.elapsed() < MESSAGE_LIFETIME;
        let gives_way = shared.status.phase == Phase::Running
            && shared.status.role == Some(Role::Active)
            && shared.rollout.asked_at.is_some_and(is_recent);
        shared.rollout.gives_way_since = gives_way.then(Instant::now);
        gives_way
    }

    /// Whether this unit keeps running, unlike a task or a timer.
    pub fn is_service(&self, name: &str) -> bool {
        self.lock().is_service(name)
    }

    /// What this front-end has achieved.
    pub fn baseline(&self) -> Baseline {
        let shared = self.lock();
        let services = shared.status.services.iter();
        let ready = services.filter(|service| service.state == ServiceState::Ready);
        let supervise = shared
            .stages()
            .into_iter()
            .find(|stage| stage.name == "supervise");
        Baseline {
            ready_services: ready
                .map(|service| service.name.clone())
                .filter(|name| shared.is_service(name))
                .collect(),
            start_seconds: supervise.map_or(0.0, |stage| stage.seconds),
        }
    }
}
