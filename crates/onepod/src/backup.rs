//! Backups with restic: making, listing, checking and restoring them.
//!
//! A backup consists of two snapshots. The first one is a dump of the database, which is streamed into the repository. The
//! second one has the files of the volume with a manifest, and names the first one in a tag: without it, a backup is not
//! complete. Encryption, deduplication and transport are restic's. What is restored and what is removed is decided by pure functions:
//! `decision.rs`, `select.rs` and `retention.rs`.

use std::fmt;

use sha2::{Digest as _, Sha256};

use crate::auth;
use crate::format;
use crate::paths::Paths;
use crate::settings::{Backup, Secret, Settings};

pub(crate) mod create;
pub(crate) mod decision;
mod dump;
pub(crate) mod installation;
#[cfg(test)]
mod journeys;
pub(crate) mod list;
mod manifest;
pub(crate) mod memory;
pub(crate) mod place;
pub(crate) mod preflight;
pub(crate) mod record;
pub(crate) mod report;
pub(crate) mod requests;
mod restic;
pub(crate) mod restore;
pub(crate) mod results;
mod retention;
pub(crate) mod secrets;
pub(crate) mod select;
mod volume;

pub(crate) use restic::Restic;

/// Why a backup or a restore failed, for people. It implements no `Error`, so that every error converts to it.
#[derive(Debug)]
pub struct BackupError(String);

impl BackupError {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }
}

impl fmt::Display for BackupError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl<E: std::error::Error> From<E> for BackupError {
    fn from(error: E) -> Self {
        Self(error.to_string())
    }
}

/// The settings of the repository, which everything here needs.
pub(crate) fn configured(settings: &Settings) -> Result<&Backup, BackupError> {
    let backup = settings.backup();
    backup.ok_or_else(|| BackupError::new("ONEPOD_BACKUP_REPOSITORY is not set"))
}

/// The `one_key` of this cloud: of the settings, or else the one on the volume. A new installation has none.
pub(crate) fn own_key(settings: &Settings, paths: &Paths) -> Result<Option<Secret>, BackupError> {
    match settings.one_key() {
        Some(key) => Ok(Some(key.clone())),
        None => Ok(auth::one_key(&paths.one_key())?),
    }
}

/// Tells clouds apart that use the same repository, and keys that cannot read the same database: a part of the digest of
/// `one_key`, which a cloud never changes.
pub(crate) fn cloud_id(one_key: &str) -> String {
    let digest = Sha256::digest(format!("opennebula {}", one_key.trim()));
    format::hexadecimal(digest.get(..4).unwrap_or_default())
}
