//! The errors with which the start of a front-end can fail.

use onepod_backup::BackupError;
use onepod_os::error::BoxError;
use onepod_os::files::FileError;
use onepod_render::RenderError;

use crate::credentials::CredentialsError;
use crate::database::DatabaseError;
use crate::migrate::MigrateError;
use crate::ssh::SshError;

/// The stage of the start that has failed, with the cause.
#[derive(Debug, thiserror::Error)]
pub enum PrepareError {
    /// Directories or configuration files could not be created.
    #[error("layout: {0}")]
    Layout(#[source] FileError),
    /// The backup could not be restored.
    #[error("restore: {0}")]
    Restore(#[source] BackupError),
    /// The start refuses to create a new cloud, because backups of that cloud could not be written.
    #[error("backup: {0}")]
    Backup(#[source] BackupError),
    /// The driver scripts of this OpenNebula release could not be installed on the volume.
    #[error("remotes: {0}")]
    Remotes(#[source] FileError),
    /// This image cannot work with the database.
    #[error("database: {0}")]
    Database(#[from] DatabaseError),
    /// The volume cannot be locked, so a second pod could open and corrupt the sqlite database on the volume.
    #[error(
        "database: {reason}, and OpenNebula's database is a file on it, so a second pod could corrupt it. Use a volume whose \
         file system supports locks, or a database server (DB_BACKEND=mysql)"
    )]
    NoVolumeLock {
        /// Why the volume cannot be locked.
        reason: String,
    },
    /// The database could not be migrated.
    #[error("migrate: {0}")]
    Migrate(#[from] MigrateError),
    /// The role in a federation does not fit the database, or the master cannot be used.
    #[error("zone: {0}")]
    Zone(#[source] BoxError),
    /// oned's credentials are incomplete.
    #[error("credentials: {0}")]
    Credentials(#[from] CredentialsError),
    /// The SSH files of OpenNebula's user oneadmin could not be written.
    #[error("ssh: {0}")]
    Ssh(#[from] SshError),
    /// The configuration files could not be edited.
    #[error("render: {0}")]
    Render(#[from] RenderError),
}

/// Lets a test restore and an import, which run stages of a start, return a stage's error as their own.
impl From<PrepareError> for BackupError {
    fn from(error: PrepareError) -> Self {
        Self::Other(error.into())
    }
}
