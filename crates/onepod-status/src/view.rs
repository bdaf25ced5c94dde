//! The types of `/status`. Their fields are an interface: `onepod status` and scripts read them.

use std::fmt;

use jiff::Timestamp;
use onepod_os::format;
use serde::{Deserialize, Serialize};

use crate::declared::DeclaredView;
use crate::growth::GrowthView;
use crate::words::words;
use crate::zones::ZoneView;

mod backup;
mod database;

pub use backup::{BackupView, DrillView, InstallationView, RepositoryState};
pub use database::{DatabaseLock, DatabaseView, LeaseView, TakeoverReason, TakeoverView};

words! {
    /// What the pod as a whole is doing.
    #[derive(Default)]
    Phase {
        #[default]
        Preparing "preparing"
        /// Another front-end is active.
        Standby "standby"
        Running "running"
        Stopping "stopping"
    }
}

words! {
    /// The state of a stage.
    StageState {
        Running "running"
        /// Waits for something outside the pod; the cause says what.
        Waiting "waiting"
        Done "done"
        /// An error ended it, or the pod stops.
        Failed "failed"
    }
}

impl StageState {
    pub(super) fn is_over(self) -> bool {
        matches!(self, Self::Done | Self::Failed)
    }
}

words! {
    /// The state of a service, a task or a timer, as `onepod-supervisor/src/machine.rs` explains them.
    #[derive(Default)]
    ServiceState {
        #[default]
        Waiting "waiting"
        Starting "starting"
        Ready "ready"
        Unready "unready"
        Backoff "backoff"
        Stopping "stopping"
        Stopped "stopped"
        Standby "standby"
        Running "running"
        Done "done"
        Failed "failed"
        Off "off"
        Absent "absent"
    }
}

words! {
    /// What this front-end is among several with one database.
    Role {
        /// It has the lease, and runs or starts the services.
        Active "active"
        /// Another one is active, and this one can take over.
        Standby "standby"
        /// It is not active and cannot take over, for example because it cannot reach the database.
        Unavailable "unavailable"
    }
}

words! {
    /// How a file below `remotes/` differs from that of the release.
    RemoteKind {
        /// The user changed it and the release did not: the user's file is kept.
        Changed "changed"
        /// The user added it: it is kept.
        Added "added"
        /// Something is mounted there: it is not touched.
        Mounted "mounted"
        /// The user and the release both changed it.
        Conflict "conflict"
        /// The release's file replaced the user's.
        Replaced "replaced"
    }
}

/// The whole answer. Fields that an older pod does not send are empty.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Status {
    /// onepod's version.
    pub onepod: String,
    /// The OpenNebula release in the image.
    pub release: Option<String>,
    pub phase: Phase,
    /// All essential services are ready, and Kubernetes sends clients to the pod, as far as that is known.
    pub ready: bool,
    pub reasons: Vec<String>,
    pub started_at: Timestamp,
    pub orphans_reaped: u64,
    pub log_lines_dropped: u64,
    pub stages: Vec<StageView>,
    /// Services and tasks, in start order.
    pub services: Vec<ServiceView>,
    #[serde(default)]
    pub timers: Vec<TimerView>,
    #[serde(default)]
    pub database: Option<DatabaseView>,
    /// `None` unless there are several front-ends.
    #[serde(default)]
    pub role: Option<Role>,
    /// `None` until it was read.
    #[serde(default)]
    pub lease: Option<LeaseView>,
    /// The node of all front-ends, if there are several and they have the same.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub only_node: Option<String>,
    #[serde(default)]
    pub remotes: Option<RemotesReport>,
    /// The user's own files of `ONEPOD_FILES`.
    #[serde(default)]
    pub files: Vec<FileView>,
    /// `None` if no repository is configured.
    #[serde(default)]
    pub backup: Option<BackupView>,
    /// `None` until the database is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub installation: Option<InstallationView>,
    /// What the oned before this one left unfinished; `None` before oned is ready.
    #[serde(default)]
    pub interrupted: Option<InterruptedView>,
    /// Changes that are missing in the database of one of several servers with OpenNebula's Raft.
    #[serde(default)]
    pub raft_skipped_records: Option<u64>,
    #[serde(default)]
    pub unusable_datastores: Vec<UnusableDatastore>,
    /// `None` unless onepod has made OpenNebula refuse changes.
    #[serde(default)]
    pub quiesced: Option<QuiescedView>,
    /// `None` if no cloud is declared, and before the first pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub declared: Option<DeclaredView>,
    /// The first warnings about the declared cloud, such as of what is no longer declared.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub declared_warnings: Vec<String>,
    /// On the master of a federation, all slaves. On a slave, only its own zone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub zones: Vec<ZoneView>,
    /// `None` until it was measured, a minute after the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub growth: Option<GrowthView>,
    /// Oldest first.
    #[serde(default)]
    pub errors: Vec<ErrorView>,
    #[serde(default)]
    pub plan: Vec<PlanView>,
    #[serde(default)]
    pub timeline: Vec<Bar>,
}

impl Status {
    /// The warnings for [`Status::interrupted`].
    pub fn recovery_warnings(&self) -> Vec<String> {
        self.interrupted
            .iter()
            .flat_map(InterruptedView::warnings)
            .collect()
    }

    /// The warning for [`Status::only_node`].
    pub fn node_warning(&self) -> Option<String> {
        let node = self.only_node.as_ref()?;
        Some(format!(
            "all front-ends are on node {node}, and would be lost together. If another node is available, delete the standby's pod"
        ))
    }
}

impl Status {
    /// Removes what services wrote, for clients without authentication.
    #[must_use]
    pub fn without_lines(mut self) -> Self {
        for service in &mut self.services {
            service.last_lines.clear();
        }
        for error in &mut self.errors {
            error.last_line = None;
        }
        self.declared_warnings.clear();
        if let Some(declared) = &mut self.declared {
            for object in &mut declared.objects {
                object.reason = None;
            }
        }
        self
    }
}

/// Why OpenNebula refuses changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuiescedView {
    /// A time in RFC 3339, or an event in words.
    pub until: String,
    /// The cause, and how to end it.
    pub message: String,
}

/// One stage.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StageView {
    /// The name, as in ARCHITECTURE.md.
    pub name: String,
    /// The state.
    pub state: StageState,
    /// Duration, until now if it runs.
    pub seconds: f64,
    /// What it waits for, or why it failed.
    pub cause: Option<String>,
    /// Warnings for the operator.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// One service or task.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ServiceView {
    pub name: String,
    pub state: ServiceState,
    /// Also the number of its process group.
    pub pid: Option<u32>,
    /// Start of this state.
    pub since: Timestamp,
    pub restarts: u32,
    /// Resident memory of all its processes. The health endpoint adds this and the next two.
    pub memory_kib: Option<u64>,
    /// Processor time of all its processes in all its runs.
    #[serde(default)]
    pub cpu_seconds: Option<f64>,
    #[serde(default)]
    pub processes: Option<u32>,
    pub essential: bool,
    /// Nothing has to wait for it: a service is ready, a task has succeeded once, or this pod does not run it.
    #[serde(skip)]
    pub satisfied: bool,
    /// How its last run ended.
    pub last_exit: Option<String>,
    /// Last output of the run that ended last, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub last_lines: Vec<String>,
    /// Why it is not ready.
    pub cause: Option<String>,
}

impl ServiceView {
    /// The cause, with the last line of output while no new run has begun.
    pub fn cause_with_line(&self) -> Option<String> {
        let has_ended = matches!(
            self.state,
            ServiceState::Backoff | ServiceState::Failed | ServiceState::Stopped
        );
        let mut lines = self.last_lines.iter().rev();
        let line = lines.find(|line| has_ended && !line.trim().is_empty());
        Some(with_line(self.cause.as_deref()?, line.map(String::as_str)))
    }
}

const LINE_MARK: &str = "; its last line: ";

/// A cause with the last line of output that belongs to it.
pub fn with_line(cause: &str, line: Option<&str>) -> String {
    match line {
        Some(line) => format!("{cause}{LINE_MARK}{line}"),
        None => cause.to_owned(),
    }
}

/// Undoes [`with_line`].
pub(crate) fn split_line(text: &str) -> (&str, Option<&str>) {
    text.split_once(LINE_MARK)
        .map_or((text, None), |(cause, line)| (cause, Some(line)))
}

/// One timer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimerView {
    pub name: String,
    pub state: ServiceState,
    /// Such as `0 0 * * *`.
    pub schedule: String,
    /// The next run.
    pub next: Option<Timestamp>,
    /// Start of the last run.
    pub last: Option<Timestamp>,
    pub last_result: Option<String>,
    /// Runs since the start of the pod.
    pub runs: u32,
    pub failures: u32,
}

impl TimerView {
    pub fn outcome(&self) -> &str {
        match (self.state, &self.last_result) {
            (ServiceState::Running, _) => "running",
            (_, Some(result)) => result,
            (_, None) => "in an earlier container",
        }
    }
}

words! {
    /// What OpenNebula's drivers and OneFlow work on.
    ObjectKind {
        Vm "VM"
        Image "image"
        Service "service"
    }
}

/// An operation of OpenNebula's drivers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationView {
    pub object: ObjectKind,
    pub id: i32,
    /// Such as `PROLOG`.
    pub state: String,
}

impl OperationView {
    /// The state of a virtual machine that waits for no driver, but for a hook to move it from its failed host.
    pub const STRANDED: &str = "UNKNOWN";

    pub fn new(object: ObjectKind, id: i32, state: &str) -> Self {
        let state = state.to_owned();
        Self { object, id, state }
    }
}

impl fmt::Display for OperationView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} ({})", self.object.name(), self.id, self.state)
    }
}

/// Operations whose drivers ended with an earlier oned. Nothing continues them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InterruptedView {
    /// When the present oned became ready.
    pub since: Timestamp,
    pub operations: Vec<OperationView>,
}

impl InterruptedView {
    /// A sentence about the operations of drivers, and one about the machines on failed hosts, each only if there are any.
    pub fn warnings(&self) -> Vec<String> {
        let (stranded, others): (Vec<_>, Vec<_>) = self
            .operations
            .iter()
            .partition(|operation| operation.state == OperationView::STRANDED);
        let warning = |found: Vec<&OperationView>, one, several, what| {
            let names: Vec<String> = found.iter().map(ToString::to_string).collect();
            let subject = format::count(names.len(), one, several);
            let list = format::list(&names);
            (!names.is_empty())
                .then(|| format!("{subject} {what}: {list}. `onepod recover` shows how to continue"))
        };
        let not_moved =
            "not moved from a failed host, and OpenNebula does not run the hook for that failure again";
        let warnings = [
            warning(
                others,
                "operation was",
                "operations were",
                "interrupted when OpenNebula ended",
            ),
            warning(
                stranded,
                "virtual machine was",
                "virtual machines were",
                not_moved,
            ),
        ];
        warnings.into_iter().flatten().collect()
    }
}

/// A datastore that cannot work in the pod.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnusableDatastore {
    pub id: i32,
    pub name: String,
    /// With its remedy.
    pub problem: String,
}

/// One of the user's own files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileView {
    /// Where the pod has it.
    pub path: String,
    /// Its permissions in octal digits, such as `640`.
    pub mode: String,
    /// Where it came from.
    pub origin: String,
}

/// How the remotes on the volume differ from those of the release.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemotesReport {
    /// The release whose files are on the volume.
    pub release: Option<String>,
    /// The release whose files were there before this start.
    pub before: Option<String>,
    /// Sorted by path.
    pub differences: Vec<RemoteDifference>,
}

/// One file that differs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteDifference {
    /// Relative to `remotes/`.
    pub path: String,
    pub kind: RemoteKind,
    /// What was done, or what the operator may want to do.
    #[serde(default)]
    pub note: Option<String>,
}

/// An error of a stage, a service or a timer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorView {
    /// When it happened last.
    pub time: Timestamp,
    pub source: String,
    /// The message.
    pub text: String,
    /// The last line of output before.
    #[serde(default)]
    pub last_line: Option<String>,
    /// How often it happened in a row.
    pub times: u32,
}

/// A service or task with its dependencies.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanView {
    pub name: String,
    pub kind: Kind,
    pub after: Vec<String>,
    pub wants: Vec<String>,
}

/// One bar of the start's timeline. All times are seconds since onepod started.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Bar {
    pub name: String,
    pub kind: BarKind,
    pub begins: f64,
    /// When it was ready or done.
    pub ready: Option<f64>,
    /// When it ended without success.
    pub failed: Option<f64>,
}

words! {
    /// What a bar stands for.
    BarKind {
        Stage "stage"
        /// One run of a service or task.
        Service "service"
    }
}

/// The kind of a unit: its section in services.toml without the "s", and its word in `/status`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// Runs as long as the pod.
    #[default]
    Service,
    /// Runs once and has to succeed.
    Task,
    /// Runs on a schedule.
    Timer,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Service => "service",
            Self::Task => "task",
            Self::Timer => "timer",
        })
    }
}
