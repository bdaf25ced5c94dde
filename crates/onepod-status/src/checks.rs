//! The field `checks` of `/status`: what only repeated looks can show, such as the age of an operation.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::rollout::FailedStart;
use crate::{ObjectKind, StatusBoard};

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent findings, and fields of the JSON"
)]
pub struct ChecksView {
    /// Whether the repository has confirmed the last backup in the field `backup`.
    pub backup_repository: crate::view::RepositoryState,
    pub progress: ProgressView,
    pub trends: TrendsView,
    pub files: FilesView,
    pub accounts: AccountsView,
    /// Whether the password of the backups fails to open their repository.
    pub is_backup_password_wrong: bool,
    /// Whether it has the form of oned's generator, and comes from no setting.
    pub is_serveradmin_secret_weak: bool,
    /// Whether users' names, or most text beyond ASCII, are stored as `Ã¼` for `ü`.
    pub is_text_encoded_twice: bool,
    /// The notes of the start that a successful restore has left.
    pub restore_remarks: BTreeSet<String>,
    /// The notes that tell of something that the start has done once. The other notes hold until the next start.
    pub start_events: BTreeSet<String>,
    /// The notes of the start that need no attention.
    pub start_remarks: BTreeSet<String>,
    /// The last new revision that could not start, in this pod or in another one.
    pub failed_start: Option<FailedStart>,
    /// Whether that revision has not been rolled back or corrected yet.
    pub is_update_stuck: bool,
}

/// Ages count from oned's start at the earliest. The lists have the ids of virtual machines or hosts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ProgressView {
    /// Whether the database could not be read.
    pub has_failed: bool,
    pub longest_pending_seconds: u64,
    pub longest_busy_seconds: u64,
    /// In an operation for which their driver does nothing.
    pub stalled: Vec<i32>,
    /// In an operation that takes far longer than usual.
    pub overdue: Vec<i32>,
    /// Pending for minutes in which no other machine was deployed.
    pub unplaced: Vec<i32>,
    pub long_pending: Vec<i32>,
    pub is_datastore_driver_idle: bool,
    /// Hosts that count as monitored, and have no new monitoring data.
    pub stale_hosts: Vec<i32>,
    /// Guests that a host keeps reporting although oned does not have them there.
    pub zombies: Vec<i32>,
    /// Of the database server's limit.
    pub connections_percent: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct TrendsView {
    pub restarting_services: Vec<String>,
    pub is_api_slow: bool,
    pub drops_log_lines: bool,
    pub lacks_standby: bool,
}

/// The lists have the ids of users. A weak token has the form of oned's generator.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AccountsView {
    pub weak_login_tokens: Vec<i32>,
    /// Those that could not be replaced, usually because guests depend on them.
    pub weak_token_passwords: Vec<i32>,
    pub is_link_token_weak: bool,
    /// Outside the group oneadmin.
    pub tenants_with_server_driver: Vec<i32>,
    /// Whether tenants could once read `one_key`, and no operator has settled that.
    pub is_key_exposed: bool,
}

/// The images and the disks of guests that the database expects on this front-end.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct FilesView {
    /// Since when the check has been failing or running.
    pub unchecked_since: Option<Timestamp>,
    pub missing: Vec<MissingFile>,
    pub bytes_without_backup: u64,
    /// The directories of datastores in which no file can be made.
    pub read_only: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MissingFile {
    pub object: ObjectKind,
    pub id: i32,
    /// The name and the path are empty for clients without a login.
    #[serde(default)]
    pub name: String,
    #[serde(default)]
    pub path: String,
}

impl MissingFile {
    pub fn new(object: ObjectKind, id: i32, name: String, path: String) -> Self {
        Self {
            object,
            id,
            name,
            path,
        }
    }
}

impl FilesView {
    pub fn remove_names(&mut self) {
        for file in &mut self.missing {
            file.name.clear();
            file.path.clear();
        }
    }
}

impl StatusBoard {
    pub fn update_checks(&self, update: impl FnOnce(&mut ChecksView)) {
        update(&mut self.lock().checks);
    }
}
