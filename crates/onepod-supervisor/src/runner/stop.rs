//! Stops a service when its work has finished.

use std::fs;
use std::time::Duration;

use onepod_os::process::drain::{self, Drained};
use onepod_os::process::idle;
use onepod_os::process::reaper::Reaper;
use rustix::process::{Pid, Signal};
use tokio::time::{self, Instant};

use crate::SupervisorContext;
use crate::services::builtin::{EXPECT_NO_STATEMENTS, Trigger, WAIT_FOR_OPERATIONS};
use crate::services::{Ending, Unit};

const IDLE_INTERVAL: Duration = Duration::from_millis(50);

pub(super) async fn after_operations(unit: Unit, pid: Pid, deadline: Instant, context: SupervisorContext) {
    let name = &unit.name;
    let has_none = time::timeout_at(deadline, succeeds(WAIT_FOR_OPERATIONS, &context)).await;
    if has_none.is_err() {
        tracing::warn!(
            "{name}: cannot wait longer for operations (terminationGracePeriodSeconds, ONEPOD_STOP_TIMEOUT): after the next \
             start, `onepod recover` lists those that were interrupted"
        );
    }
    context.reaper.signal(pid, unit.stop_signal);
    let may_end_early = unit.after_operations == Some(Ending::KilledWhenIdle) && has_none == Ok(true);
    // The state machine would also grant it the time that the operations have not used.
    tokio::select! {
        () = time::sleep(unit.stop_timeout) => tracing::warn!("{name}: did not stop in time, killed"),
        () = until_idle(pid, &context), if may_end_early => {
            tracing::info!("{name}: no operation and no statement is in flight, so the rest of its stop is skipped");
            // As it would itself: the next start would take them for the signs of a crash.
            for path in &unit.remove_before_start {
                let _ = fs::remove_file(path);
            }
        }
    }
    context.reaper.signal(pid, Signal::KILL);
}

/// oned closes its API at once, and then waits a second for each of its managers (`Driver::stop_driver`, 7.0.2 to 7.4.0).
async fn until_idle(pid: Pid, context: &SupervisorContext) {
    let has_no_statements = || succeeds(EXPECT_NO_STATEMENTS, context);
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

async fn succeeds(builtin: &str, context: &SupervisorContext) -> bool {
    match context.builtins.call(builtin, Trigger::Automatic) {
        Some(call) => call.await.is_ok(),
        None => false,
    }
}

pub(super) async fn after_process(process: String, unit: Unit, pid: Pid, deadline: Instant, reaper: Reaper) {
    if wait_for_work(&unit.name, pid, &process, deadline).await == Drained::TimedOut {
        // The work has to end before the service: what a service leaves in its process group is killed.
        for member in drain::members(pid, &process).await {
            reaper.signal_member(pid, member, Signal::INT);
        }
        drain::wait(pid, &process, deadline + unit.stop_timeout / 2).await;
    }
    reaper.signal(pid, unit.stop_signal);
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
