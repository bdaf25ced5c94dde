//! Runs the units of services.toml: turns exits, probe results, timers and requests into events of the state machine, and
//! carries out its actions.
//!
//! Every decision is in `machine`. `runner` runs one unit, `handle` receives requests.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::time::Duration;

use onepod_os::error::BoxError;
use onepod_os::log::Log;
use onepod_os::log::follow::Follower;
use onepod_os::paths::Paths;
use onepod_os::process::identity::Identity;
use onepod_os::process::reaper::{Exit, Reaper};
use onepod_os::process::signals::StopRequests;
use onepod_os::process::tool::Tools;
use onepod_os::wakeups::until;
use onepod_status::{Phase, PlanView, ServiceView, Stage, StatusBoard};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use crate::services::builtin::Builtins;
use crate::services::environment::Inherited;
use crate::services::{Config, Kind};

mod compat;
pub mod handle;
pub mod hold;
pub mod machine;
mod probe;
mod requests;
mod runner;
pub mod services;
pub mod timers;

use handle::Commands;
use machine::{Action, Event, Index, Machine, Outcome, State};
use requests::Waiter;
use runner::Runner;
use timers::{Clock, Timers};

/// What the supervisor needs from the rest of the program.
#[derive(Clone)]
pub struct SupervisorContext {
    pub reaper: Reaper,
    pub log: Log,
    pub board: StatusBoard,
    pub paths: Paths,
    pub inherited: Inherited,
    pub identity: Identity,
    pub builtins: Builtins,
    pub clock: Clock,
    /// oned's first start on its database is not complete.
    pub bootstrapping: bool,
    pub readiness: watch::Sender<PodReadiness>,
}

/// What the supervisor's state machine says about the pod, for decisions that depend on it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum PodReadiness {
    #[default]
    Unready,
    /// Every essential unit is ready or done.
    Ready,
    Stopping,
}

impl SupervisorContext {
    /// What runs the vendor's programs.
    pub fn tools(&self) -> Tools {
        Tools {
            reaper: self.reaper.clone(),
            log: self.log.clone(),
            identity: self.identity.clone(),
            inherited: self.inherited.passed.clone(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ShutdownReason {
    Requested,
    /// With the last output of the unit that caused it.
    Failed(String),
}

/// An event of one run of a unit.
#[derive(Debug)]
struct UnitEvent {
    unit: Index,
    /// Number of the run.
    run: u32,
    event: RunEvent,
}

#[derive(Debug)]
enum RunEvent {
    /// The result of the probe has changed.
    Probe(Result<(), String>),
    /// The stop signal that waited for its work was sent.
    Signalled,
    /// The start makes no progress.
    Hung,
    Exited(ExitKind),
}

#[derive(Debug)]
enum ExitKind {
    Process(Exit),
    Builtin(Result<(), BoxError>),
}

/// Runs all units until a stop is requested or an essential unit has failed too often, and then until they have stopped. A
/// second request kills them.
pub async fn supervise(
    config: Config,
    context: SupervisorContext,
    Commands {
        mut commands,
        services,
    }: Commands,
    stop: &mut StopRequests,
) -> ShutdownReason {
    let mut stage = Some(context.board.stage("supervise"));
    context.board.set_plan(plan(&config));
    let (sender, mut reports) = mpsc::unbounded_channel();
    let mut supervisor = Supervisor::new(config, context, sender, services);
    let follow = tokio::spawn(supervisor.follower.clone().follow());
    // Before the phase: a running pod without services would be ready.
    supervisor.publish();
    supervisor.context.board.set_phase(Phase::Running);
    while let Ok(command) = commands.try_recv() {
        supervisor.handle(command);
    }
    supervisor.step(Event::Begin);
    while !supervisor.finished {
        let is_stopping = supervisor.shutdown.is_some();
        if supervisor.machine.started_up() && !is_stopping {
            stage.take().into_iter().for_each(Stage::done);
        }
        let tick = supervisor.machine.next_tick();
        let tick = tick.and_then(|at| supervisor.started.checked_add(at));
        let timers = supervisor.timers.next_check.filter(|_| !is_stopping);
        tokio::select! {
            Some(report) = reports.recv() => supervisor.handle_report(report),
            () = stop.next() => supervisor.handle_stop_request(),
            Some(command) = commands.recv() => supervisor.handle(command),
            () = until(tick) => supervisor.step(Event::Tick),
            () = until(timers) => supervisor.run_due_timers(),
        }
    }
    follow.abort();
    supervisor.follower.catch_up_all();
    supervisor.shutdown.unwrap_or(ShutdownReason::Requested)
}

fn plan(config: &Config) -> Vec<PlanView> {
    let units = config.units.iter().filter(|unit| unit.kind != Kind::Timer);
    units
        .map(|unit| PlanView {
            name: unit.name.to_string(),
            kind: unit.kind,
            after: unit.after.clone(),
            wants: unit.wants.clone(),
        })
        .collect()
}

struct Supervisor {
    machine: Machine,
    runners: Vec<Runner>,
    timers: Timers,
    follower: Follower,
    context: SupervisorContext,
    reports: mpsc::UnboundedSender<UnitEvent>,
    services: watch::Sender<Vec<ServiceView>>,
    waiters: Vec<Waiter>,
    started: Instant,
    stop_timeout: Duration,
    stop_requested: bool,
    /// Set while the pod stops.
    shutdown: Option<ShutdownReason>,
    finished: bool,
}

impl Supervisor {
    fn new(
        config: Config,
        context: SupervisorContext,
        reports: mpsc::UnboundedSender<UnitEvent>,
        services: watch::Sender<Vec<ServiceView>>,
    ) -> Self {
        for unit in &config.units {
            if let Some(reason) = unit.inactive_reason() {
                tracing::info!("{}: {reason}", unit.name);
            }
        }
        let stop_timeout = config.stop_timeout;
        let mut machine = Machine::new(config.units.clone(), stop_timeout);
        // Nothing runs yet, so no action can follow.
        let _ = machine.step(Event::Bootstrap(context.bootstrapping), Duration::ZERO);
        let runners: Vec<Runner> = config.units.into_iter().map(Runner::new).collect();
        let log_files = runners
            .iter()
            .filter(|runner| runner.unit.inactive_reason().is_none())
            .flat_map(Runner::log_files)
            .collect();
        Self {
            timers: Timers::new(&runners, &machine, &context),
            follower: Follower::new(log_files, &context.log),
            machine,
            runners,
            context,
            reports,
            services,
            waiters: Vec::new(),
            started: Instant::now(),
            stop_timeout,
            stop_requested: false,
            shutdown: None,
            finished: false,
        }
    }

    /// Passes an event to the state machine and carries out its actions.
    fn step(&mut self, event: Event) {
        let actions = self.machine.step(event, self.started.elapsed());
        self.carry_out(actions);
    }

    fn carry_out(&mut self, mut actions: Vec<Action>) {
        while !actions.is_empty() {
            let events: Vec<Event> = actions
                .into_iter()
                .filter_map(|action| self.act(action))
                .collect();
            let now = self.started.elapsed();
            actions = events
                .into_iter()
                .flat_map(|event| self.machine.step(event, now))
                .collect();
        }
        self.publish();
        self.reply_to_waiters();
        self.run_queued();
    }

    /// Returns the event that the action causes at once.
    fn act(&mut self, action: Action) -> Option<Event> {
        let reaper = self.context.reaper.clone();
        match action {
            Action::Start(index) => return self.start(index),
            Action::Terminate(index) | Action::ShortenDrain(index) => {
                let deadline = self.signal_deadline(index);
                let runner = self.runners.get_mut(index)?;
                if matches!(action, Action::Terminate(_)) && runner.timeout.is_none() {
                    tracing::info!("{}: stopping", runner.name());
                }
                runner.terminate(deadline, &self.context);
            }
            Action::TimeOut(index) => self.runners.get_mut(index)?.time_out(),
            Action::Kill(index) => self.runners.get(index)?.kill("did not stop in time", &reaper),
            Action::Fence(index) => {
                let reason = "this front-end no longer has the lease of the database";
                self.runners.get(index)?.kill(reason, &reaper);
            }
            Action::GiveUp(index) => {
                let runner = self.runners.get(index)?;
                let reason = runner.give_up_reason(self.machine.failures(index));
                let output = runner.last_output();
                self.fail(&reason, &output);
            }
            Action::Finish => self.finished = true,
        }
        None
    }

    /// The latest time for the stop signal of a stopping unit.
    fn signal_deadline(&self, index: Index) -> Instant {
        match (self.machine.state(index), self.runners.get(index)) {
            (
                State::Stopping {
                    kill_at: Some(kill_at),
                },
                Some(runner),
            ) => self.started + kill_at.saturating_sub(runner.unit.stop_timeout),
            _ => Instant::now(),
        }
    }

    fn start(&mut self, index: Index) -> Option<Event> {
        let trigger = self.trigger(index);
        let runner = self.runners.get_mut(index)?;
        let outcome = if runner.has_nothing_to_do() {
            self.timers.skipped(index);
            Outcome::Success
        } else {
            self.timers.started(index);
            let Err(error) = runner.start(index, trigger, &self.context, &self.reports) else {
                return None;
            };
            let error = error.to_string();
            tracing::error!("{}: {error}", runner.name());
            self.context.board.error(runner.name(), &error);
            self.timers.exited(index, Outcome::Failure, &error);
            Outcome::Failure
        };
        Some(exited(index, outcome))
    }

    fn handle_report(&mut self, report: UnitEvent) {
        let index = report.unit;
        let state = self.machine.state(report.unit);
        let Some(runner) = self.runners.get_mut(index) else {
            return;
        };
        if !runner.is_current(report.run) {
            return;
        }
        match report.event {
            RunEvent::Probe(result) => {
                let event = if result.is_ok() {
                    Event::Ready(index)
                } else {
                    Event::Unready(index)
                };
                runner.probed(result, state, &self.context);
                self.step(event);
            }
            RunEvent::Signalled => self.step(Event::Signalled(index)),
            RunEvent::Hung if state == State::Starting => runner.end_hung_start(&self.context),
            RunEvent::Hung => {}
            RunEvent::Exited(exit) => {
                let was_requested = matches!(state, State::Stopping { .. }) && runner.timeout.is_none();
                self.follower.catch_up(runner.name());
                runner.exited(&exit);
                let outcome = runner.outcome;
                self.timers.exited(index, outcome, runner.last_exit());
                let now = self.started.elapsed();
                let actions = self.machine.step(exited(index, outcome), now);
                self.log_exit(index, was_requested, now);
                self.carry_out(actions);
            }
        }
    }

    fn log_exit(&self, index: Index, was_requested: bool, now: Duration) {
        let Some(runner) = self.runners.get(index) else {
            return;
        };
        let name = runner.name();
        let exit = runner.last_exit();
        let next = match self.machine.state(index) {
            State::Starting | State::Running => "; starts again at once".to_owned(),
            State::Backoff { until } => {
                let wait = until.saturating_sub(now).as_secs_f64();
                format!("; starts again in {wait:.1} s")
            }
            _ => String::new(),
        };
        let is_timer = runner.unit.kind == Kind::Timer;
        if was_requested {
            tracing::info!("{name}: {exit}{next}");
        } else if runner.outcome == Outcome::Failure {
            let cause = runner.cause_with_line();
            if is_timer {
                tracing::warn!("{name}: {cause}");
            } else {
                tracing::error!("{name}: {cause}{next}");
            }
            let last_line = runner.last_line.as_deref();
            let board = &self.context.board;
            board.error_with_line(name, runner.cause(), last_line);
        } else if is_timer {
            // Some run twice a minute.
            tracing::debug!("{name}: {exit}");
        } else {
            tracing::info!("{name}: {exit}{next}");
        }
    }

    fn handle_stop_request(&mut self) {
        if std::mem::replace(&mut self.stop_requested, true) {
            tracing::warn!("stop requested again: killing the remaining services");
            self.step(Event::StopNow);
            return;
        }
        self.stop();
    }

    fn stop(&mut self) {
        self.context.board.set_phase(Phase::Stopping);
        let seconds = self.stop_timeout.as_secs();
        tracing::info!("stop requested: stopping the services within {seconds} s");
        self.shutdown.get_or_insert(ShutdownReason::Requested);
        self.step(Event::Stop);
    }

    /// Records why the pod stops, before the first unit does. `output` of the unit that caused it is not for `/readyz`.
    fn fail(&mut self, reason: &str, output: &str) {
        let seconds = self.stop_timeout.as_secs();
        tracing::error!("stopping the pod within {seconds} s: {reason}{output}");
        self.context.board.fail(reason);
        self.shutdown = Some(ShutdownReason::Failed(format!("{reason}{output}")));
    }

    fn run_due_timers(&mut self) {
        for index in self.timers.due() {
            if self.machine.state(index) == State::Running
                && let Some(runner) = self.runners.get(index)
            {
                tracing::warn!(
                    "{}: due, but skipped: its last run has not finished",
                    runner.name()
                );
            }
            self.step(Event::Due(index));
        }
    }

    fn readiness(&self) -> PodReadiness {
        let mut units = self.runners.iter().enumerate();
        if self.shutdown.is_some() {
            PodReadiness::Stopping
        } else if units.all(|(index, runner)| !runner.unit.essential || self.machine.satisfied(index)) {
            PodReadiness::Ready
        } else {
            PodReadiness::Unready
        }
    }

    fn publish(&mut self) {
        let readiness = self.readiness();
        self.context
            .readiness
            .send_if_modified(|old| std::mem::replace(old, readiness) != readiness);
        let machine = &self.machine;
        let board = &self.context.board;
        let views: Vec<_> = self
            .runners
            .iter_mut()
            .enumerate()
            .filter(|(_, runner)| runner.unit.kind != Kind::Timer)
            .map(|(index, runner)| runner.view(index, machine))
            .collect();
        self.services.send_replace(views.clone());
        board.set_services(views, machine.started_up());
        self.timers.publish(machine, board);
    }
}

fn exited(unit: Index, outcome: Outcome) -> Event {
    Event::Exited {
        unit,
        outcome,
        jitter: rand::random(),
    }
}

#[cfg(test)]
mod tests;
