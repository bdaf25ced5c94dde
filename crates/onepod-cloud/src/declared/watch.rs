//! Applies the declared cloud at the start and when its files change, and reports drift in between.
//!
//! Each pass is a process of its own: its memory returns to the system, and no file can stall or end the supervisor.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::time::Duration;

use clap::ValueEnum;
use one_xmlrpc::Endpoint;
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use onepod_os::process::tool::{self, Ended, Tool, Tools};
use onepod_os::wakeups;
use onepod_status::StatusBoard;
use onepod_status::declared::DeclaredState;
use onepod_supervisor::PodReadiness;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::report::{self, Report};
use super::{DeclaredError, Source, probe};

const DRIFT_INTERVAL: Duration = Duration::from_mins(5);
const PENDING_INTERVALS: (Duration, Duration) = (Duration::from_secs(1), Duration::from_mins(1));
const RETRY_INTERVALS: (Duration, Duration) = (Duration::from_secs(10), Duration::from_mins(15));
const PASS_TIMEOUT: Duration = Duration::from_hours(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Pass {
    /// Changes nothing.
    Check,
    /// Applies, and leaves failed downloads to be reported.
    Continue,
    /// Applies, and begins failed downloads again.
    Apply,
}

pub struct Watch {
    pub source: Source,
    pub oned: Endpoint,
    pub paths: Paths,
    pub tools: Tools,
    pub board: StatusBoard,
    pub readiness: watch::Receiver<PodReadiness>,
}

/// Inode, size and time of change of each file.
type Fingerprint = Vec<Option<(u64, u64, i64, i64)>>;

impl Watch {
    /// Runs until it is dropped.
    pub async fn run(mut self) {
        let mut fingerprint = None;
        let mut schedule = Schedule::new(Instant::now());
        let mut last: Option<Report> = None;
        let mut monitored = 0;
        self.tools
            .inherited
            .extend(probe::variables_of_oned().map(|(name, _, value)| (name, value)));
        while self
            .readiness
            .wait_for(|now| *now == PodReadiness::Ready)
            .await
            .is_ok()
        {
            let now = self.fingerprint();
            if fingerprint.as_ref() != Some(&now) {
                // A result that is left over is one of other files.
                report::take(&self.paths);
                // oned logs the URL of an image, and the start of each call.
                self.tools.log.hide(self.source.secret_values());
                fingerprint = Some(now.clone());
                schedule = Schedule::new(Instant::now());
            }
            // The warning about a host without monitoring data may be out of date.
            let before = std::mem::replace(&mut monitored, self.board.hosts().monitored);
            let has_warning = last
                .as_ref()
                .is_some_and(|last| !last.unmonitored_hosts.is_empty());
            if has_warning && before != monitored && schedule.pass == Pass::Check {
                schedule.due = Instant::now();
            }
            if self.source.is_empty() {
                self.board.set_declared(None);
                self.board.set_declared_warnings(Vec::new());
            } else if let Some(report) = self.result(&schedule, &now).await {
                schedule.follow(report.view.state, Instant::now());
                log(&report, last.as_ref());
                self.board.set_declared(Some(report.view.clone()));
                self.board.set_declared_warnings(report.warnings.clone());
                if !report.unmonitored_hosts.is_empty() {
                    onepod_hosts::sync::look_again(&[], &self.paths);
                }
                last = Some(report);
            }
            sleep_until(wakeups::next(wakeups::BEAT)).await;
        }
    }

    /// That of a pass that is due, or that which `onepod cloud apply` has left.
    async fn result(&self, schedule: &Schedule, fingerprint: &Fingerprint) -> Option<Report> {
        if Instant::now() < schedule.due {
            return report::take(&self.paths);
        }
        let is_outdated = async {
            while self.fingerprint() == *fingerprint {
                sleep_until(wakeups::next(wakeups::BEAT)).await;
            }
        };
        let mut readiness = self.readiness.clone();
        let ended = tokio::select! {
            ended = tool::run(&self.tools, self.tool(schedule.pass)) => ended.and_then(Ended::success),
            () = is_outdated => return None,
            _ = readiness.wait_for(|now| *now == PodReadiness::Stopping) => return None,
        };
        match ended {
            Ok(()) => report::take(&self.paths),
            Err(error) => Some(Report::of(&Err(DeclaredError::Other(error.to_string())))),
        }
    }

    fn tool(&self, pass: Pass) -> Tool {
        let mut tool = Tool::new("cloud", "/proc/self/exe", PASS_TIMEOUT);
        let pass = pass.to_possible_value().map(|value| value.get_name().to_owned());
        tool.arguments = [
            "cloud".to_owned(),
            "pass".to_owned(),
            pass.unwrap_or_default(),
            format!("--api={}", self.oned),
        ]
        .map(OsString::from)
        .into();
        for (option, path) in [
            ("--root", self.paths.root()),
            ("--file", &self.source.file),
            ("--secrets", &self.source.secrets),
        ] {
            tool.arguments.extend([option.into(), path.into()]);
        }
        tool
    }

    fn fingerprint(&self) -> Fingerprint {
        let mut files = self.source.secret_files();
        files.extend([self.source.file.clone(), self.paths.declared_request()]);
        let facts = |file: fs::Metadata| (file.ino(), file.size(), file.ctime(), file.ctime_nsec());
        files
            .iter()
            .map(|path| fs::metadata(path).ok().map(facts))
            .collect()
    }
}

/// Makes the running front-end apply its file again. After a slave has copied the master's tables, a group can have another id, and
/// so no quota.
pub fn request_apply(paths: &Paths) -> Result<(), FileError> {
    files::write(
        &paths.declared_request(),
        jiff::Timestamp::now().to_string().as_bytes(),
        0o600,
    )
}

/// Logs what is new.
fn log(Report { view, warnings, .. }: &Report, last: Option<&Report>) {
    if view.state == DeclaredState::InSync && last.is_none_or(|last| last.view.state != view.state) {
        tracing::info!("cloud: all objects are as declared");
    }
    let is_new = |warning: &&String| last.is_none_or(|last| !last.warnings.contains(warning));
    for warning in warnings.iter().filter(is_new) {
        tracing::warn!("{warning}");
    }
    for object in view
        .objects
        .iter()
        .filter(|object| last.is_none_or(|last| !last.view.objects.contains(object)))
    {
        let line = format!(
            "{}: {}: {}",
            object.path,
            object.state.name(),
            object.reason.as_deref().unwrap_or_default()
        );
        match object.state {
            DeclaredState::Invalid | DeclaredState::Failed | DeclaredState::Drifted => {
                tracing::warn!("{line}");
            }
            _ => tracing::info!("{line}"),
        }
    }
}

/// The next pass for one version of the files.
#[derive(Debug)]
struct Schedule {
    pass: Pass,
    due: Instant,
    since: Instant,
}

impl Schedule {
    fn new(now: Instant) -> Self {
        Self {
            pass: Pass::Apply,
            due: now,
            since: now,
        }
    }

    /// Once the files are applied, later passes only report: an operator's change stays until the next apply. Until then the waits
    /// grow with the time since the first attempt.
    fn follow(&mut self, state: DeclaredState, now: Instant) {
        let age = now - self.since;
        let soon = (age / 8).clamp(PENDING_INTERVALS.0, PENDING_INTERVALS.1);
        let (pass, wait) = match state {
            _ if self.pass == Pass::Check => (Pass::Check, DRIFT_INTERVAL),
            DeclaredState::InSync | DeclaredState::Drifted | DeclaredState::Blocked => {
                (Pass::Check, DRIFT_INTERVAL)
            }
            DeclaredState::Pending => (Pass::Continue, soon),
            DeclaredState::Paused => (self.pass, soon),
            DeclaredState::Failed | DeclaredState::Invalid => {
                (Pass::Apply, age.clamp(RETRY_INTERVALS.0, RETRY_INTERVALS.1))
            }
        };
        self.pass = pass;
        self.due = now + wait;
    }
}

#[cfg(test)]
mod tests {
    use super::DeclaredState::{Drifted, Failed, InSync, Paused, Pending};
    use super::Pass::{Apply, Check, Continue};
    use super::*;

    /// The pass that follows each state, and the seconds until that pass.
    fn passes(states: &[DeclaredState]) -> (Vec<Pass>, Vec<u64>) {
        let mut schedule = Schedule::new(Instant::now());
        let next = |state: &DeclaredState| {
            let now = schedule.due;
            schedule.follow(*state, now);
            (schedule.pass, (schedule.due - now).as_secs())
        };
        states.iter().map(next).collect()
    }

    #[test]
    fn failures_are_retried_with_backoff() {
        let (_, waits) = passes(&[Failed; 10]);
        assert_eq!(waits, [10, 10, 20, 40, 80, 160, 320, 640, 900, 900]);
    }

    #[test]
    fn a_download_is_reported_before_it_is_repeated_and_drift_is_only_reported() {
        let (passes, _) = passes(&[Paused, Pending, Failed, InSync, Drifted, Failed]);
        assert_eq!(passes, [Apply, Continue, Apply, Check, Check, Check]);
    }
}
