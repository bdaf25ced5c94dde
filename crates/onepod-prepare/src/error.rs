//! Why a start has failed.

use onepod_backup::BackupError;
use onepod_os::files::FileError;
use onepod_render::RenderError;

use crate::credentials::CredentialsError;
use crate::database::DatabaseError;
use crate::migrate::MigrateError;
use crate::ssh::SshError;

/// The stage that failed, and why.
#[derive(Debug, thiserror::Error)]
pub enum PrepareError {
    /// Directories or configuration files could not be created.
    #[error("layout: {0}")]
    Layout(#[source] FileError),
    /// The backup could not be restored.
    #[error("restore: {0}")]
    Restore(BackupError),
    /// A new cloud could never be backed up.
    #[error("backup: {0}")]
    Backup(BackupError),
    /// The release's drivers could not be brought to the volume.
    #[error("remotes: {0}")]
    Remotes(#[source] FileError),
    /// This image cannot work with the database.
    #[error("database: {0}")]
    Database(#[from] DatabaseError),
    /// Nothing would keep a second pod from a database in a file.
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
    /// oned's credentials are incomplete.
    #[error("credentials: {0}")]
    Credentials(#[from] CredentialsError),
    /// oneadmin's SSH files could not be written.
    #[error("ssh: {0}")]
    Ssh(#[from] SshError),
    /// The configuration files could not be edited.
    #[error("render: {0}")]
    Render(#[from] RenderError),
}
