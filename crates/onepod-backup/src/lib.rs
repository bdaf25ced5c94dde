//! Backups with restic: making, listing, checking and restoring them.
//!
//! A backup consists of two restic snapshots. The first snapshot is a dump of the database (`dump`). The
//! second has the files of the front-end's persistent volume and a description (`manifest`), and
//! names the first snapshot in a tag. A backup is complete only when the second snapshot exists. restic does
//! the encryption, the deduplication and the transport.
//!
//! * [`create`] makes backups and removes expired backups.
//! * [`restore`] decides whether a starting front-end restores a backup, and carries the restore out.
//! * [`repository`] runs restic, and lists and selects backups.
//! * [`installation`] records which database each backup came from, and which restore requests are handled.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::auth;
use onepod_settings::{Backup, Secret, Settings};
use sha2::{Digest as _, Sha256};

mod compat;
pub mod create;
mod disks;
mod dump;
mod error;
mod guest_folders;
pub mod installation;
mod manifest;
pub mod password;
#[cfg(test)]
mod property_tests;
pub mod repository;
pub mod restore;

#[doc(hidden)]
pub use compat::{
    decision, list, memory, place, record, replacement, report, requests, results, secrets, select,
};
pub use error::BackupError;
pub use repository::restic::Restic;

/// The settings of the backup repository. Fails if no repository is configured.
pub fn configured(settings: &Settings) -> Result<&Backup, BackupError> {
    let backup = settings.backup();
    backup.ok_or_else(|| BackupError::new("ONEPOD_BACKUP_REPOSITORY is not set"))
}

/// This cloud's encryption key (`one_key`), from the settings or else from the volume. A new installation has
/// no key yet.
pub fn own_key(settings: &Settings, paths: &Paths) -> Result<Option<Secret>, BackupError> {
    match settings.one_key() {
        Some(key) => Ok(Some(key.clone())),
        None => Ok(auth::one_key(&paths.one_key())?),
    }
}

/// A short digest of a cloud's encryption key (`one_key`), which never changes. The digest tells apart clouds
/// that share a repository, and shows whether a key can decrypt a backup's database.
pub fn cloud_id(one_key: &str) -> String {
    let digest = Sha256::digest(format!("opennebula {}", one_key.trim()));
    format::hexadecimal(digest.get(..4).unwrap_or_default())
}
