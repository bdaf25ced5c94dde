//! The part of `/status` about backups.

use jiff::Timestamp;
use onepod_os::files::versioned::Versioned;
use onepod_os::format::{bytes, span};
use onepod_os::paths::BACKUP_IN_CLUSTER;
use serde::{Deserialize, Serialize};

use crate::StatusBoard;
use crate::checks::{ChecksView, FilesView};

/// The backups of this front-end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupView {
    /// The repository, without a password.
    pub repository: String,
    /// Since when there is one.
    pub configured: Timestamp,
    /// Start of the last backup that succeeded. The fields below are about it.
    pub last_success: Option<Timestamp>,
    pub snapshot: Option<String>,
    pub seconds: u64,
    /// What it added to the repository.
    pub added_bytes: u64,
    pub total_bytes: u64,
    /// The repository has all images and disks of the front-end's own volumes that have not changed since this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disks_saved: Option<Timestamp>,
    /// When the next one should start.
    pub due: Option<Timestamp>,
    /// The last successful check of the repository.
    pub last_check: Option<Timestamp>,
    #[serde(default)]
    pub last_drill: Option<DrillView>,
    /// What a running backup does.
    #[serde(default)]
    pub running: Option<String>,
    /// How much data that step has read.
    #[serde(default)]
    pub read_bytes: u64,
}

/// What the front-end knows of the backup repository since its start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RepositoryState {
    /// The last backup is the repository's. Also the state without backups, and of releases that do not read the repository.
    #[default]
    Read,
    /// The last attempt to read the repository has failed.
    Unreadable,
    /// No attempt has ended yet.
    #[serde(other)]
    Unread,
}

impl RepositoryState {
    /// What follows the last backup in a text.
    pub(crate) fn remark(self) -> &'static str {
        match self {
            Self::Unreadable => " (the repository cannot be read)",
            Self::Read | Self::Unread => "",
        }
    }
}

impl StatusBoard {
    pub fn backup_repository(&self) -> RepositoryState {
        self.lock().checks.backup_repository
    }

    pub fn set_backup_repository(&self, state: RepositoryState) {
        self.update_checks(|checks| checks.backup_repository = state);
    }
}

/// The history of the database since its bootstrap, import or restore.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstallationView {
    /// As in `onepod backup list`.
    pub id: String,
    #[serde(rename = "clone")]
    pub is_clone: bool,
    /// The id of a backup.
    pub restored_from: Option<String>,
}

impl InstallationView {
    pub fn describe(&self) -> String {
        let id = &self.id;
        match (&self.restored_from, self.is_clone) {
            (Some(backup), true) => format!("installation {id}, a clone from backup {backup}"),
            (Some(backup), false) => {
                format!("installation {id}, restored from backup {backup} as the replacement of the original")
            }
            (None, _) => format!("installation {id}"),
        }
    }
}

/// The result of a drill, which restores a backup on trial.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrillView {
    /// The id of the backup.
    pub backup: String,
    pub time: Timestamp,
    pub seconds: u64,
    /// Errors that `onedb fsck` found in the restored database; `None` if it did not get that far.
    #[serde(default)]
    pub inconsistencies: Option<u32>,
    /// Why the backup could not be used.
    pub problem: Option<String>,
}

impl BackupView {
    /// Begins the step of a backup that has not started to save anything.
    pub const WAITING: &str = "waiting for the repository";

    /// Whether a backup runs, and does more than wait.
    pub fn is_working(&self) -> bool {
        self.running
            .as_ref()
            .is_some_and(|step| !step.starts_with(Self::WAITING))
    }

    /// Whether the repository would be lost together with the cluster.
    pub fn is_in_cluster(&self) -> bool {
        self.repository == BACKUP_IN_CLUSTER
    }

    /// The last backup, the next one and the last check, for people. It says that there is no backup only if the repository has
    /// confirmed it.
    pub fn describe(&self, checks: &ChecksView, now: Timestamp) -> String {
        let repository = checks.backup_repository;
        let ago = |time: Timestamp| span(now.duration_since(time));
        let last = match (self.last_success, &self.snapshot) {
            (Some(time), Some(snapshot)) => format!(
                "last backup {} ago ({snapshot}, {}, {} of it new, {} s)",
                ago(time),
                bytes(self.total_bytes),
                bytes(self.added_bytes),
                self.seconds
            ),
            _ if repository == RepositoryState::Read => "no backup yet".to_owned(),
            _ => "last backup unknown".to_owned(),
        };
        let next = match (&self.running, self.due) {
            (Some(step), _) => format!("{step}, {}", bytes(self.read_bytes)),
            (None, Some(due)) if due < now => format!("the next one is overdue for {}", ago(due)),
            (None, Some(due)) => format!("next one in {}", span(due.duration_since(now))),
            (None, None) => "no next one".to_owned(),
        };
        let check = match self.last_check {
            Some(time) => format!("repository checked {} ago", ago(time)),
            None => "repository not checked yet".to_owned(),
        };
        let drill = match &self.last_drill {
            Some(DrillView {
                problem: Some(problem),
                time,
                ..
            }) => {
                format!("; the drill {} ago has failed: {problem}", ago(*time))
            }
            Some(drill) => format!(
                "; last drill {} {} ago",
                checks.files.verdict_of_drill(),
                ago(drill.time)
            ),
            None => String::new(),
        };
        format!("{last}{}; {next}; {check}{drill}", repository.remark())
    }
}

impl FilesView {
    /// What a drill without a problem has shown. It has not passed while an image or a guest's disk could not be restored.
    pub fn verdict_of_drill(&self) -> &'static str {
        if self.bytes_without_backup == 0 {
            "passed"
        } else {
            "restored only the database"
        }
    }
}

impl Versioned for BackupView {
    const NAME: &'static str = "the report of the last backup";
    const VERSION: u32 = 1;
}

impl Versioned for DrillView {
    const NAME: &'static str = "the result of the drill";
    const VERSION: u32 = 1;
}
