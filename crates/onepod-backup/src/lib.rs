//! Backups with restic: making, listing, checking and restoring them.
//!
//! A backup consists of two snapshots. The first one is a dump of the database, which is streamed into the repository. The
//! second one has the files of the volume with a manifest, and names the first one in a tag: without it, a backup is not
//! complete. Encryption, deduplication and transport are restic's. What is restored and what is removed is decided by pure functions:
//! `decision.rs`, `select.rs` and `retention.rs`.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::fmt;

use onepod_database::mysql::MySqlError;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::auth;
use onepod_settings::{Backup, MySql, Secret, Settings};
use sha2::{Digest as _, Sha256};

pub mod create;
pub mod decision;
pub mod directory;
mod dump;
mod findings;
pub mod installation;
#[cfg(test)]
mod journeys;
pub mod list;
mod manifest;
pub mod memory;
pub mod place;
pub(crate) mod preflight;
pub mod record;
pub mod replacement;
pub mod report;
pub mod requests;
mod restic;
pub mod restore;
pub mod results;
mod retention;
pub mod secrets;
pub mod select;
mod volume;

pub use restic::Restic;

/// Why a backup or a restore failed, for people. It implements no `Error`, so that every error converts to it.
#[derive(Debug)]
pub struct BackupError {
    text: String,
    is_of_server: bool,
}

impl BackupError {
    pub fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            is_of_server: false,
        }
    }

    pub(crate) fn of_server(error: &MySqlError, server: &MySql) -> Self {
        Self {
            text: error.describe(server),
            is_of_server: true,
        }
    }

    /// Whether a request to the database server has failed, which may succeed later.
    pub fn is_of_server(&self) -> bool {
        self.is_of_server
    }
}

impl fmt::Display for BackupError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl<E: std::error::Error> From<E> for BackupError {
    fn from(error: E) -> Self {
        Self::new(error.to_string())
    }
}

/// The settings of the repository, which everything here needs.
pub fn configured(settings: &Settings) -> Result<&Backup, BackupError> {
    let backup = settings.backup();
    backup.ok_or_else(|| BackupError::new("ONEPOD_BACKUP_REPOSITORY is not set"))
}

/// The `one_key` of this cloud: of the settings, or else the one on the volume. A new installation has none.
pub fn own_key(settings: &Settings, paths: &Paths) -> Result<Option<Secret>, BackupError> {
    match settings.one_key() {
        Some(key) => Ok(Some(key.clone())),
        None => Ok(auth::one_key(&paths.one_key())?),
    }
}

/// Tells clouds apart that use the same repository, and keys that cannot read the same database: a part of the digest of
/// `one_key`, which a cloud never changes.
pub fn cloud_id(one_key: &str) -> String {
    let digest = Sha256::digest(format!("opennebula {}", one_key.trim()));
    format::hexadecimal(digest.get(..4).unwrap_or_default())
}
