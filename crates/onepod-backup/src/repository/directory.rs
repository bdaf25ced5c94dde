//! Checks a backup repository that is a local directory, without running restic.

use std::io::ErrorKind;
use std::path::Path;

use onepod_os::error::explained;
use onepod_os::files::{self, mounts};

use crate::BackupError;

/// Where a volume for backups is mounted. The container image has this directory, owned by oneadmin, because
/// Docker gives a new volume the owner of its mount point. Otherwise root would own the volume.
const MOUNT_POINT: &str = "/backup";

/// The directories of a restic repository in which each backup creates files.
const WRITTEN_DIRECTORIES: [&str; 4] = ["data", "index", "locks", "snapshots"];

/// Fails if the repository's volume is not mounted. Backups in the container's own files would be deleted
/// with the container.
pub(crate) fn check_mounted(directory: &Path) -> Result<(), BackupError> {
    let problem = if !directory.is_dir() {
        "does not exist"
    } else if directory == MOUNT_POINT && !mounts::below(Path::new("/")).contains(&directory.to_owned()) {
        "belongs to the container, and would be deleted with it"
    } else {
        return Ok(());
    };
    Err(BackupError::new(format!(
        "the directory {} {problem}: mount a volume there (ONEPOD_BACKUP_REPOSITORY)",
        directory.display()
    )))
}

/// Fails if no backup can be written to the directory. The call blocks while the file system does not answer.
pub fn check_writable(directory: &Path) -> Result<(), BackupError> {
    check_mounted(directory)?;
    let inner = WRITTEN_DIRECTORIES.map(|name| directory.join(name));
    let inner = inner
        .iter()
        .map(AsRef::as_ref)
        .filter(|path: &&Path| path.exists());
    let checked = [directory].into_iter().chain(inner).try_for_each(files::writable);
    checked.map_err(|error| match error.kind() {
        // `explained` would advise to mount an `emptyDir` or tmpfs here, which would lose the backups.
        ErrorKind::ReadOnlyFilesystem => BackupError::new(format!(
            "{} is mounted read-only: mount it writable (ONEPOD_BACKUP_REPOSITORY)",
            directory.display()
        )),
        _ => explained(format!("{error} (ONEPOD_BACKUP_REPOSITORY)"), error).into(),
    })
}
