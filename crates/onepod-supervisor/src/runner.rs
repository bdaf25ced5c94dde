//! Runs one unit: starts and stops its processes or calls, logs how they end, and keeps what `/status` shows of it.

use std::collections::VecDeque;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use jiff::Timestamp;
use onepod_os::error::BoxError;
use onepod_os::format::count;
use onepod_os::log::capture::{Capture, Tail};
use onepod_os::log::follow::Source;
use onepod_os::process::progress::STALL_TIME;
use onepod_os::process::reaper::{Exit, Reaper};
use onepod_status::ServiceView;
use onepod_status::view::with_line;
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::Instant;

use super::machine::{Index, Machine, Outcome, State};
use super::{ExitKind, SupervisorContext, UnitEvent};
use crate::services::builtin::Trigger;
use crate::services::{Kind, Unit};

mod hang;
mod reporter;
mod run;
mod stop;

use reporter::Reporter;
use run::Run;

/// How much of the last output the termination message has, in bytes. Kubernetes keeps 4096 bytes of the whole message, see
/// `terminationMessagePath` of a container.
const MAX_LAST_OUTPUT: usize = 2048;

/// Earlier runs whose output is still read because processes that they left behind hold the pipes.
const MAX_OPEN_RUNS: usize = 4;

#[derive(Debug)]
pub(super) struct Runner {
    pub(super) unit: Unit,
    run: Option<Run>,
    /// Number of the latest run.
    run_number: u32,
    /// Runs that have ended, failed starts included.
    pub(super) exits: u32,
    /// Of the run that ended last.
    pub(super) outcome: Outcome,
    tail: Tail,
    /// The last line of output, if the last run has failed.
    pub(super) last_line: Option<String>,
    /// What the current run did not do in time.
    pub(super) timeout: Option<String>,
    view: ServiceView,
    /// Pipes of earlier runs.
    open: VecDeque<Vec<Capture>>,
}

impl Runner {
    pub(super) fn new(unit: Unit) -> Self {
        let view = ServiceView {
            name: unit.name.to_string(),
            since: Timestamp::now(),
            essential: unit.essential,
            ..ServiceView::default()
        };
        Self {
            unit,
            run: None,
            run_number: 0,
            exits: 0,
            outcome: Outcome::Success,
            tail: Tail::default(),
            last_line: None,
            timeout: None,
            view,
            open: VecDeque::new(),
        }
    }

    pub(super) fn name(&self) -> &str {
        &self.unit.name
    }

    pub(super) fn log_files(&self) -> impl Iterator<Item = Source> {
        self.unit.logs.iter().map(|path| Source {
            name: Arc::clone(&self.unit.name),
            path: path.clone(),
            tail: self.tail.clone(),
        })
    }

    /// Whether the directory that a timer works on is empty or missing.
    pub(super) fn has_nothing_to_do(&self) -> bool {
        let is_empty = |directory: &PathBuf| {
            fs::read_dir(directory).map_or(true, |mut entries| entries.next().is_none())
        };
        self.unit.only_if_not_empty.as_ref().is_some_and(is_empty)
    }

    pub(super) fn start(
        &mut self,
        index: Index,
        trigger: Trigger,
        context: &SupervisorContext,
        reports: &UnboundedSender<UnitEvent>,
    ) -> Result<(), BoxError> {
        self.run_number += 1;
        self.view.cause = None;
        self.last_line = None;
        self.timeout = None;
        self.tail.clear();
        let reporter = Reporter {
            unit: index,
            run: self.run_number,
            reports: reports.clone(),
        };
        match Run::start(&self.unit, trigger, context, &self.tail, reporter) {
            Ok(run) => {
                self.run = Some(run);
                Ok(())
            }
            Err(error) => {
                self.exits += 1;
                self.outcome = Outcome::Failure;
                self.view.last_exit = Some(error.to_string());
                self.view.last_lines.clear();
                self.view.cause = Some(error.to_string());
                Err(error)
            }
        }
    }

    /// Stops the run when its work has finished, by `deadline` at the latest.
    pub(super) fn terminate(&mut self, deadline: Instant, context: &SupervisorContext) {
        if let Some(run) = &mut self.run {
            run.terminate(&self.unit, deadline, context);
        }
    }

    /// Notes that the current run took too long; it is terminated next.
    pub(super) fn time_out(&mut self) {
        let seconds = self.unit.timeout.as_secs();
        let text = match (self.unit.kind, &self.view.cause) {
            (Kind::Service, Some(cause)) => format!("not ready within {seconds} s: {cause}"),
            (Kind::Service, None) => format!("not ready within {seconds} s"),
            (Kind::Task | Kind::Timer, _) => format!("took longer than {seconds} s"),
        };
        tracing::warn!("{}: {text}; stopping it", self.name());
        self.timeout = Some(text);
    }

    /// Kills a run whose start hangs. oned handles no stop signal until its start is complete.
    pub(super) fn end_hung_start(&mut self, context: &SupervisorContext) {
        let text = format!(
            "hangs at its start, without progress for {} s",
            STALL_TIME.as_secs()
        );
        self.kill(&text, &context.reaper);
        self.timeout = Some(text);
        context.board.set_start_hung(true);
    }

    pub(super) fn kill(&self, reason: &str, reaper: &Reaper) {
        if let Some(run) = &self.run {
            tracing::warn!("{}: {reason}, killed", self.name());
            run.kill(reaper);
        }
    }

    /// Whether a report is about the current run. Others are out of date.
    pub(super) fn is_current(&self, run: u32) -> bool {
        self.run_number == run && self.run.is_some()
    }

    /// Handles a change of the probe's result.
    pub(super) fn probed(&mut self, result: Result<(), String>, state: State, context: &SupervisorContext) {
        match (&result, state) {
            (Ok(()), State::Starting) => {
                let seconds = self.run.as_ref().map_or(0.0, Run::seconds);
                tracing::info!("{}: ready after {seconds:.3} s", self.name());
            }
            (Ok(()), State::Unready) => tracing::info!("{}: ready again", self.name()),
            (Err(cause), State::Ready | State::Unready) => {
                tracing::warn!("{}: not ready: {cause}", self.name());
                context.board.error(self.name(), &format!("not ready: {cause}"));
            }
            _ => {}
        }
        self.view.cause = result.err();
    }

    /// Handles the end of the current run.
    pub(super) fn exited(&mut self, exit: &ExitKind) {
        let mut seconds = 0.0;
        if let Some(run) = self.run.take() {
            seconds = run.seconds();
            self.keep_open(run.close());
        }
        let is_success = match exit {
            ExitKind::Process(Exit::Code(code)) => self.unit.success_exit.contains(code),
            ExitKind::Process(Exit::Signal(_)) => false,
            ExitKind::Builtin(result) => result.is_ok(),
        };
        let mut text = match exit {
            ExitKind::Process(exit) => format!("{exit} after {seconds:.3} s"),
            ExitKind::Builtin(Ok(())) => format!("done after {seconds:.3} s"),
            ExitKind::Builtin(Err(error)) => error.to_string(),
        };
        self.exits += 1;
        self.outcome = if is_success && self.timeout.is_none() {
            Outcome::Success
        } else {
            Outcome::Failure
        };
        if let Some(timeout) = self.timeout.take() {
            text = format!("{timeout}; {text}");
        }
        let has_failed = self.outcome == Outcome::Failure;
        self.last_line = self.tail.last().filter(|_| has_failed);
        self.view.last_lines = self.tail.lines();
        self.view.cause = (has_failed || self.unit.kind == Kind::Service).then(|| text.clone());
        self.view.last_exit = Some(text);
    }

    /// Continues to read what the remaining processes of a few runs write; each run costs descriptors.
    fn keep_open(&mut self, captures: Vec<Capture>) {
        self.open.retain(|captures| captures.iter().any(Capture::is_open));
        self.open.push_back(captures);
        if self.open.len() > MAX_OPEN_RUNS
            && let Some(oldest) = self.open.pop_front()
        {
            tracing::warn!(
                "{}: {MAX_OPEN_RUNS} earlier runs have left processes behind; the output of the oldest is closed",
                self.name()
            );
            oldest.into_iter().for_each(Capture::close);
        }
    }

    pub(super) fn last_exit(&self) -> &str {
        self.view.last_exit.as_deref().unwrap_or_default()
    }

    pub(super) fn cause(&self) -> &str {
        self.view.cause.as_deref().unwrap_or_default()
    }

    pub(super) fn cause_with_line(&self) -> String {
        with_line(self.cause(), self.last_line.as_deref())
    }

    /// Why the unit ends the pod.
    pub(super) fn give_up_reason(&self, failures: u32) -> String {
        let missing = match self.unit.kind {
            Kind::Service => "being ready for 30 s",
            Kind::Task | Kind::Timer => "success",
        };
        let times = count(
            usize::try_from(failures).unwrap_or(usize::MAX),
            "time",
            "times in a row",
        );
        format!(
            "{}: failed {times} without {missing}; last failure: {}",
            self.name(),
            self.last_exit()
        )
    }

    /// The last output, which follows that reason in the termination message.
    pub(super) fn last_output(&self) -> String {
        let mut text = with_line("", self.last_line.as_deref());
        let mut length = 0;
        let lines = self.view.last_lines.iter().rev().take_while(|line| {
            length += line.len() + 1;
            length <= MAX_LAST_OUTPUT
        });
        let mut lines: Vec<&str> = lines.map(String::as_str).collect();
        if !lines.is_empty() {
            lines.push("; its last lines:");
        }
        lines.reverse();
        text += &lines.join("\n");
        text
    }

    /// What `/status` shows.
    pub(super) fn view(&mut self, index: Index, machine: &Machine) -> ServiceView {
        let state = machine.state(index).into();
        if self.view.state != state {
            self.view.state = state;
            self.view.since = Timestamp::now();
        }
        self.view.pid = self.run.as_ref().and_then(Run::pid);
        self.view.restarts = machine.starts(index).saturating_sub(1);
        self.view.satisfied = machine.satisfied(index);
        self.view.clone()
    }
}
