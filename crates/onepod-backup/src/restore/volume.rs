//! Fetches the files of a backup into temporary directories, and moves them into place when all have arrived.
//!
//! Another volume may be mounted inside the front-end's volume, for example for shared datastores. Its files
//! are fetched directly onto that other volume, because the front-end's volume may be too small for them.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use onepod_os::files::{self, FileError, failed, mounts};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::ssh_key::KEY_FILES;

use super::install_files;
use super::restore_report::RestoreReport;
use crate::{BackupError, Restic};

/// The temporary directory for a backup's files on each volume that is mounted inside the front-end's volume.
pub(crate) const STAGING: &str = ".onepod-restored";

/// The directories of the volume whose files belong to objects in the database, such as disk images.
const OBJECT_DIRECTORIES: [&str; 4] = ["datastores", "vms", "oneform", "oneks"];

/// These files describe the front-end that made the backup, and are not restored. `timers` says when each
/// scheduled task last ran, so the next start would catch up on runs that were never missed.
const NOT_RESTORED: [&str; 4] = [
    "/.onepod/timers",
    "/.onepod/installation.json",
    "/.onepod/highest-ids.json",
    "/.onepod/replaced-vms.json",
];

/// What the files that already exist on the volume belong to. This decides whether a restore replaces them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Existing {
    /// The database is restored too, and the files that are already on the volume belong to the old database.
    /// A file that is in the way of a restored file is moved to a directory named `stale-*`.
    Replaced,
    /// Only the volume is restored. The database stays, and may need the disk images and similar files that
    /// are already on the volume, so the backup's versions do not replace them.
    Newer,
    /// The restored cloud is a clone: a copy of a cloud that still runs. A mounted volume that already has
    /// files may be shared with the original, so it is not restored. The front-end's private ssh keys are
    /// moved away, so that the clone cannot log in to the original's hypervisors.
    OfOriginal,
}

/// The fetched files of a backup in their temporary directories. Dropping this value removes the directories.
pub(super) struct Staged {
    existing: Existing,
    own: PathBuf,
    mounts: Vec<PathBuf>,
    /// Mounted volumes that a restore of a copy of a running cloud skips, as their files may be the
    /// original's.
    foreign: Vec<PathBuf>,
}

impl Staged {
    pub(super) async fn fetch(
        restic: &Restic<'_>,
        snapshot: &str,
        existing: Existing,
        paths: &Paths,
    ) -> Result<Self, BackupError> {
        let data = paths.data();
        let in_snapshot = |path: &Path| format!("/{}", path.strip_prefix(&data).unwrap_or(path).display());
        let mut mounts = mounts::below(&data);
        mounts.retain(|mount| mount.is_dir() && mounts::is_writable(mount));
        let names: Vec<String> = mounts.iter().map(|mount| in_snapshot(mount)).collect();
        let saved = restic.existing(snapshot, &names).await?;
        mounts.retain(|mount| saved.contains(&in_snapshot(mount)));
        let all = mounts.clone();
        let is_foreign = |mount: &PathBuf| {
            existing == Existing::OfOriginal
                && has_files(
                    mount,
                    &paths
                        .pristine_data()
                        .join(mount.strip_prefix(&data).unwrap_or(mount)),
                )
        };
        let (foreign, mounts) = mounts.into_iter().partition(is_foreign);
        let staged = Self {
            existing,
            own: paths.restored_files(),
            mounts,
            foreign,
        };
        staged.remove()?;
        let below = |parent: &Path| -> Vec<String> {
            let inner = all.iter().filter(|mount| *mount != parent);
            let inner = inner.filter_map(|mount| mount.strip_prefix(parent).ok());
            inner.map(|path| format!("/{}", path.display())).collect()
        };
        let mut excluded = below(&data);
        excluded.extend(NOT_RESTORED.map(str::to_owned));
        if existing == Existing::OfOriginal {
            excluded.push("/.ssh".to_owned());
        }
        restic
            .restore(snapshot, &staged.own, "--exclude", &excluded)
            .await?;
        for mount in &staged.mounts {
            let part = format!("{snapshot}:{}", in_snapshot(mount));
            restic
                .restore(&part, &mount.join(STAGING), "--exclude", &below(mount))
                .await?;
        }
        Ok(staged)
    }

    pub(super) fn place(&self, paths: &Paths) -> Result<RestoreReport, FileError> {
        let mut asides = Vec::new();
        let mut kept = 0;
        let mut merge = |from: &Path, to: &Path| {
            let aside = to.join(format!("stale-{}", files::stamp()));
            let replaced = (self.existing == Existing::Replaced).then_some(aside.as_path());
            kept += install_files::merge_files(from, to, replaced)?;
            if aside.exists() {
                asides.push(aside);
            }
            Ok::<_, FileError>(())
        };
        for mount in &self.mounts {
            merge(&mount.join(STAGING), mount)?;
        }
        for name in OBJECT_DIRECTORIES
            .iter()
            .filter(|_| self.existing == Existing::Newer)
        {
            let from = self.own.join(name);
            if from.is_dir() {
                merge(&from, &paths.data().join(name))?;
                remove_directory(&from)?;
            }
        }
        if self.existing == Existing::OfOriginal {
            let mut keys = KEY_FILES.map(str::to_owned).to_vec();
            keys.retain(|name| paths.ssh_dir().join(name).exists());
            if !keys.is_empty() {
                asides.push(files::set_aside(&paths.ssh_dir(), &keys)?);
            }
        }
        let placed = install_files::place(&self.own, paths)?;
        asides.extend(placed.aside);
        let mut report = RestoreReport::default();
        let asides = asides
            .iter()
            .map(|aside| format!("files that were on the volume are in {}", aside.display()));
        report.warnings.extend(asides);
        if kept > 0 {
            let files = format::count(kept, "file differs", "files differ");
            report.warnings.push(format!(
                "{files} from the backup and were kept, because the database may need them"
            ));
        }
        let foreign = self.foreign.iter().map(|path| {
            format!("{} has files that may be the original's, and was not restored: give a clone storage of its own", path.display())
        });
        report.warnings.extend(foreign);
        let mounted = placed
            .mounted
            .iter()
            .map(|path| format!("{} is mounted and was not restored", path.display()));
        report.problems.extend(mounted);
        Ok(report)
    }

    fn remove(&self) -> Result<(), FileError> {
        remove_directory(&self.own)?;
        self.mounts
            .iter()
            .try_for_each(|mount| remove_directory(&mount.join(STAGING)))
    }
}

impl Drop for Staged {
    fn drop(&mut self) {
        if let Err(error) = self.remove() {
            tracing::warn!("restore: {error}");
        }
    }
}

/// Whether a mounted volume has files that come neither from the container image nor from an unfinished
/// restore.
fn has_files(mount: &Path, original: &Path) -> bool {
    let names = files::names(mount).unwrap_or_default();
    let mut names = names.iter().filter(|name| *name != STAGING);
    names.any(|name| install_files::has_other_files(&mount.join(name), &original.join(name)))
}

pub(crate) fn remove_directory(path: &Path) -> Result<(), FileError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(failed("remove", path)(error)),
        _ => Ok(()),
    }
}
