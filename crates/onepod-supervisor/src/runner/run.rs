//! One run of a unit: its process with pipes and probe, or its call of a built-in function.

use std::fs;
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;

use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::log::capture::{Capture, Lines, Tail};
use onepod_os::process::ENVIRONMENT;
use onepod_os::process::reaper::{Reaper, Started};
use rustix::process::{Pid, Signal};
use tokio::sync::Notify;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use super::hang;
use super::reporter::Reporter;
use super::stop::Stop;
use crate::probe::{Probe, notify_socket};
use crate::services::builtin::Trigger;
use crate::services::{Exec, Readiness, Unit};
use crate::{ExitKind, RunEvent, SupervisorContext, hold};

#[derive(Debug)]
pub(super) struct Run {
    started: Instant,
    work: Work,
    reporter: Reporter,
}

#[derive(Debug)]
enum Work {
    Process {
        pid: Pid,
        captures: Vec<Capture>,
        probe: Option<AbortHandle>,
        /// Waits for the work of the service, then sends the stop signal.
        drain: Option<AbortHandle>,
    },
    Builtin(AbortHandle),
}

impl Run {
    pub(super) fn start(
        unit: &Unit,
        trigger: Trigger,
        context: &SupervisorContext,
        tail: &Tail,
        reporter: Reporter,
    ) -> Result<Self, BoxError> {
        let work = match &unit.exec {
            Exec::Program { path, arguments } => {
                remove_leftovers(unit);
                let mut command = hold::command(&unit.name, path, &context.paths);
                command.args(arguments);
                spawn(unit, command, context, tail, reporter.clone())?
            }
            Exec::Builtin(name) => call(name, trigger, context, reporter.clone())?,
        };
        Ok(Self {
            started: Instant::now(),
            work,
            reporter,
        })
    }

    pub(super) fn seconds(&self) -> f64 {
        self.started.elapsed().as_secs_f64()
    }

    pub(super) fn pid(&self) -> Option<u32> {
        match &self.work {
            Work::Process { pid, .. } => u32::try_from(pid.as_raw_nonzero().get()).ok(),
            Work::Builtin(_) => None,
        }
    }

    /// Stops the run when its work has finished, by `deadline` at the latest, and ends its probe.
    pub(super) fn terminate(&mut self, unit: &Unit, deadline: Instant, context: &SupervisorContext) {
        let (pid, probe, drain) = match &mut self.work {
            Work::Process {
                pid, probe, drain, ..
            } => (*pid, probe, drain),
            // Built-in functions can be cancelled at any point.
            Work::Builtin(call) => return call.abort(),
        };
        probe.iter().for_each(AbortHandle::abort);
        let stop = Stop {
            unit: unit.clone(),
            pid,
            deadline,
            context: context.clone(),
            reporter: self.reporter.clone(),
        };
        let waiting = if let Some(work) = &unit.drain {
            tokio::spawn(stop.after_process(work.process.clone()))
        } else if unit.after_operations.is_some() && deadline > Instant::now() {
            tokio::spawn(stop.after_operations())
        } else {
            return context.reaper.signal(pid, unit.stop_signal);
        };
        if let Some(earlier) = drain.replace(waiting.abort_handle()) {
            earlier.abort();
        }
    }

    /// Kills the whole process group.
    pub(super) fn kill(&self, reaper: &Reaper) {
        match &self.work {
            Work::Process { pid, .. } => reaper.signal(*pid, Signal::KILL),
            Work::Builtin(call) => call.abort(),
        }
    }

    /// Reads the remaining output of an ended run. Processes that it left behind may still hold the returned pipes.
    pub(super) fn close(self) -> Vec<Capture> {
        let Work::Process {
            captures,
            probe,
            drain,
            ..
        } = self.work
        else {
            return Vec::new();
        };
        captures.iter().for_each(Capture::drain);
        probe.iter().chain(&drain).for_each(AbortHandle::abort);
        captures
    }
}

fn spawn(
    unit: &Unit,
    mut command: Command,
    context: &SupervisorContext,
    tail: &Tail,
    reporter: Reporter,
) -> Result<Work, BoxError> {
    command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .env_clear()
        .envs(ENVIRONMENT)
        .envs(&context.inherited.passed)
        .envs(context.identity.environment().iter().cloned())
        .envs(&unit.environment);
    let mut notify = None;
    if let Some(Readiness::Notify) = unit.readiness {
        let path = context
            .paths
            .run_onepod()
            .join(format!("notify-{}.sock", unit.name));
        notify =
            Some(notify_socket(&path).explain(|error| format!("cannot bind {}: {error}", path.display()))?);
        command.env("NOTIFY_SOCKET", path);
    }
    let Started {
        pid,
        exit,
        stdout,
        stderr,
    } = context
        .reaper
        .spawn_named(Arc::clone(&unit.name), &mut command)
        .explain(|error| {
            let program = Path::new(command.get_program());
            format!("cannot start {}: {error}", program.display())
        })?;
    let output = Lines::new(Arc::clone(&unit.name), context.log.clone(), tail.clone());
    let captures = Capture::start_all([stdout, stderr], &output);
    let probe = unit.readiness.clone().map(|readiness| {
        let probe = Probe::new(readiness, pid, notify, context.paths.one_auth(), unit.essential);
        tokio::spawn(observe(
            probe,
            pid,
            unit.clone(),
            context.clone(),
            reporter.clone(),
        ))
        .abort_handle()
    });
    tokio::spawn(async move {
        if let Ok(exit) = exit.await {
            reporter.report(RunEvent::Exited(ExitKind::Process(exit)));
        }
    });
    Ok(Work::Process {
        pid,
        captures,
        probe,
        drain: None,
    })
}

/// Reports the results of a service's probe, and a start of oned that hangs.
async fn observe(probe: Probe, pid: Pid, unit: Unit, context: SupervisorContext, reporter: Reporter) {
    let ready = Notify::new();
    let report = |result: Result<(), String>| {
        if result.is_ok() {
            ready.notify_one();
        }
        reporter.report(RunEvent::Probe(result));
    };
    let record = |duration, is_ready| context.board.record_probe(&unit.name, duration, is_ready);
    let is_held = || hold::is_held(&unit.name, &context.paths);
    let watch_start = async {
        if let Some(Readiness::XmlRpc(api)) = &unit.readiness {
            tokio::select! {
                () = ready.notified() => context.board.set_start_hung(false),
                () = Box::pin(hang::until_hung(pid, api, &context.builtins, is_held)) => reporter.report(RunEvent::Hung),
            }
        }
    };
    tokio::join!(probe.run(report, record), watch_start);
}

fn call(
    name: &str,
    trigger: Trigger,
    context: &SupervisorContext,
    reporter: Reporter,
) -> Result<Work, BoxError> {
    let call = context
        .builtins
        .call(name, trigger)
        .ok_or_else(|| format!("this program has no built-in function {name:?}"))?;
    let call = tokio::spawn(call);
    let abort = call.abort_handle();
    tokio::spawn(async move {
        let result = call.await.unwrap_or_else(|error| {
            fail(if error.is_cancelled() {
                "stopped"
            } else {
                "internal error: a task panicked"
            })
        });
        reporter.report(RunEvent::Exited(ExitKind::Builtin(result)));
    });
    Ok(Work::Builtin(abort))
}

/// A service that was killed could not remove its own files. None of its processes is left at this time.
fn remove_leftovers(unit: &Unit) {
    let name = &unit.name;
    for path in &unit.remove_before_start {
        match fs::remove_file(path) {
            Ok(()) => tracing::info!("{name}: removed {}, left by an earlier run", path.display()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            // The service reports what it cannot do because of the file.
            Err(error) => tracing::warn!("{name}: cannot remove {}: {error}", path.display()),
        }
    }
}
