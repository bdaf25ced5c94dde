//! Starts again in the same container: after a failed start, when hosts were taken over, and after giving way to a new revision.
//!
//! Helm 4 gives up when it finds a pod of a `StatefulSet` in `CrashLoopBackOff`. That would fail the rollback of a broken upgrade, which
//! replaces one pod after the other. So only the pod that is replaced first leaves its restarts to the kubelet.

use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use std::{env, fs, io};

use onepod_os::paths::Paths;
use onepod_os::process::signals::StopRequests;
use onepod_settings::Settings;
use rustix::process::{Pid, Signal, getpid, kill_process_group};
use tokio::time;

use super::own_revision::{self, Environment};

/// The kubelet's backoff, which begins again after twice the longest delay.
const MIN_DELAY: Duration = Duration::from_secs(10);
const MAX_DELAY: Duration = Duration::from_mins(5);

pub(crate) struct Restart {
    /// Also has the requests that the supervisor has seen.
    stop: StopRequests,
    /// Otherwise this pod exits. Only process 1 can end everything that a failed start has left.
    pub(super) repeats_failed_start: bool,
}

impl Restart {
    pub(crate) fn new(settings: &Settings, paths: &Paths, stop: StopRequests) -> Self {
        if settings.pod_revision().is_some()
            && let Err(error) = own_revision::keep(settings, paths)
        {
            tracing::warn!(
                "rollout: after a failed upgrade, this front-end may get the new settings too: {error}"
            );
        }
        let is_later = settings
            .pod_updated_first()
            .is_some_and(|first| first != onepod_os::host::name());
        Self {
            stop,
            repeats_failed_start: settings.has_standby() && is_later && getpid().is_init(),
        }
    }

    pub(super) async fn after_failure(self, paths: &Paths) -> io::Result<()> {
        // This is kill(-1), which fails if the container has no other process.
        let _ = kill_process_group(Pid::INIT, Signal::KILL);
        self.after(next_delay(&paths.restart_delay())?, None).await
    }

    /// Starts again at once, with the settings that have worked.
    pub(super) async fn with_own_revision(self, paths: &Paths) -> io::Result<()> {
        self.after(Duration::ZERO, own_revision::kept_environment(paths))
            .await
    }

    /// Replaces this process. Returns only if the pod is stopped meanwhile, or with an error.
    async fn after(mut self, delay: Duration, environment: Option<Environment>) -> io::Result<()> {
        if time::timeout(delay, self.stop.next()).await.is_ok() {
            return Ok(());
        }
        replace_process(environment)
    }
}

/// Gives a new container of an outdated pod the settings of that pod's revision. Call this before the settings are read.
pub(crate) fn return_to_own_revision(paths: &Paths) -> io::Result<()> {
    if own_revision::is_displaced(paths) {
        return replace_process(own_revision::kept_environment(paths));
    }
    Ok(())
}

/// Runs the same command again, by default with the same environment. Returns only with an error.
fn replace_process(environment: Option<Environment>) -> io::Result<()> {
    let mut command = Command::new(env::current_exe()?);
    if let Some(environment) = environment {
        command.env_clear().envs(environment);
    }
    Err(command.args(env::args_os().skip(1)).exec())
}

/// Doubles the delay, which `file` keeps for the next process.
fn next_delay(file: &Path) -> io::Result<Duration> {
    let last = || {
        let age = fs::metadata(file).ok()?.modified().ok()?.elapsed().ok()?;
        let seconds = fs::read_to_string(file).ok()?.parse().ok()?;
        (age < MAX_DELAY * 2).then(|| Duration::from_secs(seconds))
    };
    let delay = last()
        .unwrap_or_default()
        .saturating_mul(2)
        .clamp(MIN_DELAY, MAX_DELAY);
    fs::write(file, delay.as_secs().to_string())?;
    Ok(delay)
}

#[test]
fn the_delay_doubles_up_to_a_limit_and_is_forgotten() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let next = || next_delay(file.path()).unwrap().as_secs();
    assert_eq!([(); 7].map(|()| next()), [10, 20, 40, 80, 160, 300, 300]);
    file.as_file().set_modified(std::time::UNIX_EPOCH).unwrap();
    assert_eq!(next(), 10);
}
