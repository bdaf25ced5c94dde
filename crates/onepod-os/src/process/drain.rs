//! Lets a service finish its work before it gets the stop signal. The work is a process with a given name in the service's
//! process group. This module sends no signals.
//!
//! `OneForm` starts Terraform and learns which machines Terraform created only when that exits (7.4.0,
//! `src/form/lib/tools/terraform.rb`). If it is stopped earlier, machines remain that cost money and are in no database.

use std::path::Path;
use std::time::Duration;

use rustix::process::Pid;
use tokio::time::{self, Instant};

use super::stat::Stat;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Within this time after a process of its work has exited, the service stores the result and starts the next step.
const SETTLE_TIME: Duration = Duration::from_secs(3);

/// What to wait for, and for how long.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Drain {
    /// The name of the process in `/proc/PID/comm`.
    pub process: String,
    pub timeout: Duration,
}

/// The result of the wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Drained {
    /// There was no such process.
    Idle,
    /// They have exited, and the service has had time to store their result.
    Finished,
    /// One is still running.
    TimedOut,
}

/// The processes with this name in the process group.
pub async fn members(group: Pid, process: &str) -> Vec<Pid> {
    let process = process.to_owned();
    // With thousands of processes this takes longer than the timeout of a health probe.
    tokio::task::spawn_blocking(move || members_in(Path::new("/proc"), group, &process))
        .await
        .unwrap_or_default()
}

/// Waits until the process group has had no process with this name for [`SETTLE_TIME`], or until `deadline`. Returns at once if
/// there is none now.
pub async fn wait(group: Pid, process: &str, deadline: Instant) -> Drained {
    if members(group, process).await.is_empty() {
        return Drained::Idle;
    }
    let mut last_busy = Instant::now();
    while Instant::now() < deadline {
        time::sleep_until(deadline.min(Instant::now() + POLL_INTERVAL)).await;
        if !members(group, process).await.is_empty() {
            last_busy = Instant::now();
        } else if last_busy.elapsed() >= SETTLE_TIME {
            return Drained::Finished;
        }
    }
    Drained::TimedOut
}

fn members_in(proc: &Path, group: Pid, process: &str) -> Vec<Pid> {
    let group = group.as_raw_nonzero().get();
    Stat::list(proc)
        .filter(|(.., stat)| stat.state != 'Z' && stat.name == process && stat.group == group)
        .filter_map(|(id, ..)| Pid::from_raw(id))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_processes_of_the_group_only() {
        let stat = Stat::read(Path::new("/proc/self")).unwrap();
        let name = stat.name.as_str();
        let group = Pid::from_raw(stat.group).unwrap();
        let proc = Path::new("/proc");
        assert!(members_in(proc, group, name).contains(&rustix::process::getpid()));
        for (proc, group, name) in [
            (proc, group, "terraform"),
            (proc, Pid::INIT, name),
            (Path::new("/nowhere"), group, name),
        ] {
            assert_eq!(members_in(proc, group, name), [], "{proc:?} {group:?} {name}");
        }
    }
}
