//! Stops a service when its work has finished.

use std::fs;
use std::time::Duration;

use onepod_os::process::drain::{self, Drained};
use onepod_os::process::idle;
use rustix::process::{Pid, Signal};
use tokio::time::{self, Instant};

use super::reporter::Reporter;
use crate::services::builtin::{EXPECT_NO_STATEMENTS, WAIT_FOR_OPERATIONS};
use crate::services::{Ending, Unit};
use crate::{RunEvent, SupervisorContext};

const IDLE_INTERVAL: Duration = Duration::from_millis(50);

/// The stop of one run. The state machine kills a run that outlasts it.
pub(super) struct Stop {
    pub(super) unit: Unit,
    pub(super) pid: Pid,
    /// The end of the wait for its work.
    pub(super) deadline: Instant,
    pub(super) context: SupervisorContext,
    pub(super) reporter: Reporter,
}

impl Stop {
    pub(super) async fn after_operations(self) {
        let name = &self.unit.name;
        let has_none =
            time::timeout_at(self.deadline, self.context.builtins.succeeds(WAIT_FOR_OPERATIONS)).await;
        if has_none.is_err() {
            tracing::warn!(
                "{name}: cannot wait longer for operations (terminationGracePeriodSeconds, ONEPOD_STOP_TIMEOUT): after the \
                 next start, `onepod recover` lists those that were interrupted"
            );
        }
        self.signal();
        if self.unit.after_operations == Some(Ending::KilledWhenIdle) && has_none == Ok(true) {
            until_idle(self.pid, &self.context).await;
            tracing::info!(
                "{name}: no operation and no statement is in flight, so the rest of its stop is skipped"
            );
            // As it would itself: the next start would take them for the signs of a crash.
            for path in &self.unit.remove_before_start {
                let _ = fs::remove_file(path);
            }
            self.context.reaper.signal(self.pid, Signal::KILL);
        }
    }

    pub(super) async fn after_process(self, process: String) {
        let pid = self.pid;
        let deadline = self.deadline;
        if wait_for_work(&self.unit.name, pid, &process, deadline).await == Drained::TimedOut {
            // The work has to end before the service: what a service leaves in its process group is killed.
            for member in drain::members(pid, &process).await {
                self.context.reaper.signal_member(pid, member, Signal::INT);
            }
            drain::wait(pid, &process, deadline + self.unit.stop_timeout / 2).await;
        }
        self.signal();
    }

    fn signal(&self) {
        self.context.reaper.signal(self.pid, self.unit.stop_signal);
        self.reporter.report(RunEvent::Signalled);
    }
}

/// oned closes its API at once, and then waits a second for each of its managers (`Driver::stop_driver`, 7.0.2 to 7.4.0).
async fn until_idle(pid: Pid, context: &SupervisorContext) {
    let has_no_statements = || context.builtins.succeeds(EXPECT_NO_STATEMENTS);
    loop {
        time::sleep(IDLE_INTERVAL).await;
        // Twice, because reading the processes takes time.
        if has_no_statements().await
            && idle::is_idle(pid, context.paths.drivers()).await
            && has_no_statements().await
        {
            return;
        }
    }
}

async fn wait_for_work(name: &str, pid: Pid, process: &str, deadline: Instant) -> Drained {
    if drain::members(pid, process).await.is_empty() {
        return Drained::Idle;
    }
    let seconds = deadline.saturating_duration_since(Instant::now()).as_secs();
    tracing::info!("{name}: waiting for {process} to finish, {seconds} s at most");
    let drained = drain::wait(pid, process, deadline).await;
    match drained {
        Drained::Idle | Drained::Finished => tracing::info!("{name}: {process} has finished"),
        Drained::TimedOut => tracing::error!(
            "{name}: {process} was still running after {seconds} s and is interrupted: OpenNebula may not know all \
             machines that it has made. See docs/oneform.md"
        ),
    }
    drained
}
