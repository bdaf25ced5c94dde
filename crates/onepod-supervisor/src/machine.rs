//! The state machine of the units. Pure: an event and the time decide which actions follow.
//!
//! ```text
//! service   waiting ──► starting ──► ready ◄──► unready
//!                         ▲  │         │           │
//!                         │  ▼         ▼           ▼
//!                        backoff ◄─────┴───────────┘        the process exited
//!                         ▲
//!           stopping ─────┘   restart requested, or not ready in time (a failure)
//!
//! task      waiting ──► running ──► done                    done ──► running: requested, or a service that it comes
//!                        ▲    │                             after was restarted and is ready
//!                        ▼    ▼
//!                        backoff                            failed, or took too long
//!
//! timer     scheduled ◄──► running                          due, and its dependencies were ready
//!
//! all       role leader, but not leading: standby           any other state ──► stopping ──► stopped
//!           uses the database without its lease: fenced
//!           disabled: off; not installed: absent            essential and failed too often: failed, ends the pod
//! ```
//!
//! * A unit starts when everything in its `after` was ready once, and everything in its `wants` was ready once or has
//!   failed to start. An inactive unit counts as ready when its own dependencies do.
//! * A service or task that failed restarts at once if it was ready for 30 s, otherwise after 0.5 s, doubling to 30 s. Five
//!   such failures in a row end the pod if the unit is essential; a task that has succeeded once never ends it.
//! * A unit gets its stop signal when all units that depend on it have stopped. It is killed at the end of its own timeout,
//!   which counts from the signal, or of the timeout for all.
//! * A unit that writes to the database is killed at once when this front-end cannot renew the lease, and starts again with
//!   the lease.
//! * A unit with the role leader only runs while this front-end leads. Without the lead these units stop in order, and all
//!   others continue.
//!
//! The types are in `machine/model.rs`, starts in `machine/start.rs`, stops in `machine/stop.rs`. There are no processes,
//! clocks or random numbers here, and no schedules.

use std::time::Duration;

use crate::services::{Kind, Presence, Unit};

mod model;
mod start;
mod stop;

pub use model::{Action, Event, Index, Now, Outcome, State};

/// A service that was ready for this long is healthy: its next failure is the first of a new series.
const HEALTHY_AFTER: Duration = Duration::from_secs(30);

const INITIAL_BACKOFF: Duration = Duration::from_millis(500);
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// After this many failures without having been ready, a unit that is not essential no longer delays the start.
const MAX_START_FAILURES: u32 = 3;

/// The same after this time.
const MAX_START_TIME: Duration = Duration::from_secs(30);

/// An essential unit ends the pod after this many failures in a row without health.
const MAX_CONSECUTIVE_FAILURES: u32 = 5;

/// The supervisor finishes this long after it has killed everything, even if a process is still there.
const KILL_TIMEOUT: Duration = Duration::from_secs(2);

/// All units with their states.
#[derive(Debug, Clone)]
pub(crate) struct Machine {
    /// In start order, so that the dependencies of a unit have smaller indexes.
    nodes: Vec<Node>,
    stop_timeout: Duration,
    leads: bool,
    /// The lease of the database cannot be renewed.
    fenced: bool,
    /// oned's first start on its database is not complete.
    bootstrapping: bool,
    phase: Phase,
    /// Time of the last event.
    now: Now,
}

#[derive(Debug, Clone)]
struct Node {
    unit: Unit,
    after: Vec<Index>,
    wants: Vec<Index>,
    /// Units that depend on this one, directly or not.
    dependents: Vec<Index>,
    state: State,
    first_start: Option<Now>,
    /// A service was ready, or a task has succeeded.
    was_ready: bool,
    /// It has to run as soon as its state allows that.
    due: bool,
    /// Failures in a row without health.
    failures: u32,
    starts: u32,
    run: Run,
}

/// The latest run of a unit.
#[derive(Debug, Clone, Default)]
struct Run {
    started: Now,
    ready_since: Option<Now>,
    was_healthy: bool,
    timed_out: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Idle,
    Running,
    Stopping { deadline: Now },
    Killed { deadline: Now },
    Finished,
}

/// What the dependents of a unit see of it.
#[derive(Debug, Clone, Copy)]
struct Progress {
    was_ready: bool,
    /// It was never ready, and nothing waits for it any longer.
    start_failed: bool,
}

impl Machine {
    /// The units in start order. Nothing runs yet, and this front-end leads.
    pub(crate) fn new(units: Vec<Unit>, stop_timeout: Duration) -> Self {
        let names: Vec<_> = units.iter().map(|unit| unit.name.clone()).collect();
        let indexes = |dependencies: &[String]| {
            let index = |name: &String| names.iter().position(|other| **other == **name);
            dependencies.iter().filter_map(index).collect()
        };
        let mut nodes: Vec<Node> = units
            .into_iter()
            .map(|unit| Node {
                after: indexes(&unit.after),
                wants: indexes(&unit.wants),
                dependents: Vec::new(),
                state: match unit.presence {
                    Presence::Enabled => State::initial(unit.kind),
                    Presence::OffByDefault | Presence::Disabled | Presence::Without(_) => State::Off,
                    Presence::Absent => State::Absent,
                },
                unit,
                first_start: None,
                was_ready: false,
                due: false,
                failures: 0,
                starts: 0,
                run: Run::default(),
            })
            .collect();
        let dependents: Vec<_> = (0..nodes.len())
            .map(|index| stop::dependents(&nodes, index))
            .collect();
        for (node, dependents) in nodes.iter_mut().zip(dependents) {
            node.dependents = dependents;
        }
        Self {
            nodes,
            stop_timeout,
            leads: true,
            fenced: false,
            bootstrapping: false,
            phase: Phase::Idle,
            now: Now::ZERO,
        }
    }

    /// Takes an event and returns the actions that follow from it, in order.
    #[must_use]
    pub(crate) fn step(&mut self, event: Event, now: Now) -> Vec<Action> {
        self.now = now;
        let mut actions = Vec::new();
        match event {
            Event::Begin if self.phase == Phase::Idle => self.phase = Phase::Running,
            Event::Ready(index) => self.ready(index),
            Event::Unready(index) => self.unready(index),
            Event::Exited {
                unit,
                outcome,
                jitter,
            } => actions.extend(self.exited(unit, outcome, jitter)),
            Event::Signalled(index) => self.signalled(index),
            Event::Due(index) => self.due(index),
            Event::Restart(index) if self.phase == Phase::Running => actions.extend(self.restart(index)),
            Event::Lead(leads) => self.lead(leads),
            Event::Fence(fenced) => self.fence(fenced),
            Event::Bootstrap(bootstrapping) => self.bootstrapping = bootstrapping,
            Event::Stop => self.stop(now.saturating_add(self.stop_timeout)),
            Event::StopNow => self.stop(now),
            Event::Begin | Event::Restart(_) | Event::Tick => {}
        }
        if self.fenced {
            actions.extend(self.kill_fenced());
        }
        match self.phase {
            Phase::Idle | Phase::Finished => {}
            Phase::Running => {
                actions.extend(self.stop_timed_out());
                actions.extend(self.stop_without_lead());
                actions.extend(self.kill_overdue());
                actions.extend(self.start_due());
            }
            Phase::Stopping { .. } | Phase::Killed { .. } => actions.extend(self.continue_stop()),
        }
        actions
    }

    /// When [`Event::Tick`] is needed next, if nothing else happens.
    pub(crate) fn next_tick(&self) -> Option<Now> {
        let is_running = self.phase == Phase::Running;
        let deadline = match self.phase {
            Phase::Stopping { deadline } | Phase::Killed { deadline } => Some(deadline),
            Phase::Idle | Phase::Running | Phase::Finished => None,
        };
        let start_timeouts = self
            .nodes
            .iter()
            .filter(|node| is_running && !node.was_ready)
            .filter_map(|node| Some(node.first_start? + MAX_START_TIME))
            .filter(|timeout| *timeout > self.now);
        let of_units = self.nodes.iter().filter_map(|node| match node.state {
            State::Backoff { until } => Some(until),
            State::Stopping { kill_at } => kill_at,
            State::Starting | State::Running if is_running => Some(node.run_deadline()),
            _ => None,
        });
        of_units.chain(start_timeouts).chain(deadline).min()
    }

    pub(crate) fn state(&self, index: Index) -> State {
        self.nodes.get(index).map_or(State::Absent, |node| node.state)
    }

    pub(crate) fn starts(&self, index: Index) -> u32 {
        self.nodes.get(index).map_or(0, |node| node.starts)
    }

    /// Failures in a row without health.
    pub(crate) fn failures(&self, index: Index) -> u32 {
        self.nodes.get(index).map_or(0, |node| node.failures)
    }

    /// Whether nothing has to wait for a unit now.
    pub(crate) fn satisfied(&self, index: Index) -> bool {
        self.nodes.get(index).is_none_or(|node| {
            node.state.inactive()
                || match node.unit.kind {
                    Kind::Service => node.state == State::Ready,
                    Kind::Task => node.was_ready,
                    Kind::Timer => true,
                }
        })
    }

    /// Whether the start is over: every essential unit was ready once, and every other one was or has failed to start.
    pub(crate) fn started_up(&self) -> bool {
        let is_started = |(node, progress): (&Node, Progress)| {
            node.unit.kind == Kind::Timer
                || node.was_ready
                || node.state.inactive()
                || (!node.unit.essential && progress.start_failed)
        };
        self.phase != Phase::Idle && self.nodes.iter().zip(self.progress()).all(is_started)
    }

    fn progress(&self) -> Vec<Progress> {
        let mut all: Vec<Progress> = Vec::with_capacity(self.nodes.len());
        for node in &self.nodes {
            let dependencies: Vec<Progress> = node
                .after
                .iter()
                .filter_map(|index| all.get(*index).copied())
                .collect();
            let inactive = node.state.inactive();
            let waits = inactive || matches!(node.state, State::Waiting | State::Fenced);
            all.push(Progress {
                was_ready: if inactive {
                    dependencies.iter().all(|dependency| dependency.was_ready)
                } else {
                    node.was_ready
                },
                start_failed: node.failures >= MAX_START_FAILURES
                    || node.first_start.is_some_and(|at| self.now >= at + MAX_START_TIME)
                    || (waits
                        && dependencies
                            .iter()
                            .any(|dependency| !dependency.was_ready && dependency.start_failed)),
            });
        }
        all
    }

    fn ready(&mut self, index: Index) {
        if let Some(node) = self.nodes.get_mut(index)
            && matches!(node.state, State::Starting | State::Unready)
        {
            let was_restarted = node.state == State::Starting && node.was_ready;
            node.state = State::Ready;
            node.was_ready = true;
            node.run.ready_since = Some(self.now);
            if was_restarted {
                self.repeat_tasks_after(index);
            }
        }
    }

    fn unready(&mut self, index: Index) {
        if let Some(node) = self.nodes.get_mut(index)
            && node.state == State::Ready
        {
            node.state = State::Unready;
            node.end_ready_time(self.now);
        }
    }

    /// Handles the end of a run. An essential unit that has failed too often begins the stop.
    fn exited(&mut self, index: Index, outcome: Outcome, jitter: u8) -> Option<Action> {
        let now = self.now;
        let may_run_here = self.may_run_here(index);
        let is_fenced = self.is_fenced(index);
        let node = self.nodes.get_mut(index).filter(|node| node.state.runs())?;
        node.end_ready_time(now);
        let timed_out = node.run.timed_out;
        let was_requested = matches!(node.state, State::Stopping { .. }) && !timed_out;
        if self.phase != Phase::Running {
            node.state = State::Stopped;
        } else if !may_run_here {
            node.stand_by();
        } else if is_fenced {
            node.state = State::Fenced;
        } else if node.unit.kind == Kind::Timer {
            node.state = State::Scheduled;
        } else if was_requested {
            node.state = State::Backoff { until: now };
        } else if node.unit.kind == Kind::Task && outcome == Outcome::Success && !timed_out {
            node.state = State::Done;
            node.was_ready = true;
            node.failures = 0;
        } else {
            let is_first_start = self.bootstrapping && node.unit.uses_database;
            let max_failures = if is_first_start {
                1
            } else {
                MAX_CONSECUTIVE_FAILURES
            };
            node.failed(jitter, now, max_failures);
            if node.state == State::Failed {
                self.stop(now.saturating_add(self.stop_timeout));
                return Some(Action::GiveUp(index));
            }
        }
        None
    }
}

impl Node {
    fn dependencies(&self) -> impl Iterator<Item = Index> {
        self.after.iter().chain(&self.wants).copied()
    }

    fn end_ready_time(&mut self, now: Now) {
        if let Some(since) = self.run.ready_since.take() {
            self.run.was_healthy |= now.saturating_sub(since) >= HEALTHY_AFTER;
        }
    }

    /// Restarts the unit later, or gives it up.
    fn failed(&mut self, jitter: u8, now: Now, max_failures: u32) {
        let mut wait = Duration::ZERO;
        if self.run.was_healthy {
            self.failures = 0;
        } else {
            wait = backoff(self.failures, jitter);
            self.failures = self.failures.saturating_add(1);
        }
        // A task that has succeeded once was requested again in a working pod, which must not end because of it.
        let has_succeeded = self.unit.kind == Kind::Task && self.was_ready;
        self.state = if self.unit.essential && self.failures >= max_failures && !has_succeeded {
            State::Failed
        } else {
            State::Backoff { until: now + wait }
        };
    }

    /// With the lead, the unit starts as if for the first time.
    fn stand_by(&mut self) {
        self.state = State::Standby;
        self.first_start = None;
        self.was_ready = false;
        self.due = false;
        self.failures = 0;
    }

    fn run_deadline(&self) -> Now {
        self.run.started.saturating_add(self.unit.timeout)
    }
}

/// The delay after this number of earlier failures in a row. Jitter shortens it by up to a fifth.
fn backoff(failures: u32, jitter: u8) -> Duration {
    let delay = INITIAL_BACKOFF
        .saturating_mul(1 << failures.min(16))
        .min(MAX_BACKOFF);
    delay.mul_f64(1.0 - f64::from(jitter) / 255.0 / 5.0)
}

#[cfg(test)]
mod tests;
