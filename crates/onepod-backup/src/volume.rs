//! Fetches the files of a backup next to where they belong, and moves them there when all have arrived.
//!
//! A volume that is mounted below the front-end's own, such as shared datastores, gets its part directly: the front-end's may be too
//! small for it.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use onepod_os::files::{self, FileError, failed, mounts};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::ssh_key::KEY_FILES;

use super::findings::Findings;
use super::{BackupError, Restic, place};

/// The directory for fetched files on a mounted volume.
pub(super) const STAGING: &str = ".onepod-restored";

/// What the database refers to.
const OBJECT_DIRECTORIES: [&str; 4] = ["datastores", "vms", "oneform", "oneks"];

/// They are about the front-end that made the backup. With its timers, the first start would make up for runs that it has not missed.
const NOT_RESTORED: [&str; 2] = ["/.onepod/timers", "/.onepod/installation.json"];

/// What the files are that a volume has already.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Existing {
    /// They belong to the database that is replaced.
    Replaced,
    /// They belong to the database, which stays.
    Newer,
    /// A clone can have the original's storage mounted, and must not have its ssh key.
    OfOriginal,
}

/// Fetched files. They are removed on drop.
pub(super) struct Staged {
    existing: Existing,
    own: PathBuf,
    mounts: Vec<PathBuf>,
    /// Mounts that a clone leaves alone.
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

    pub(super) fn place(&self, paths: &Paths) -> Result<Findings, FileError> {
        let mut asides = Vec::new();
        let mut kept = 0;
        let mut merge = |from: &Path, to: &Path| {
            let aside = to.join(format!("stale-{}", files::stamp()));
            let replaced = (self.existing == Existing::Replaced).then_some(aside.as_path());
            kept += place::merge_files(from, to, replaced)?;
            asides.extend(aside.exists().then_some(aside));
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
        let placed = place::place(&self.own, paths)?;
        asides.extend(placed.aside);
        let mut findings = Findings::default();
        let asides = asides
            .iter()
            .map(|aside| format!("files that were on the volume are in {}", aside.display()));
        findings.warnings.extend(asides);
        if kept > 0 {
            let files = format::count(kept, "file differs", "files differ");
            findings.warnings.push(format!(
                "{files} from the backup and were kept, because the database may need them"
            ));
        }
        let foreign = self.foreign.iter().map(|path| {
            format!("{} has files that may be the original's, and was not restored: give a clone storage of its own", path.display())
        });
        findings.warnings.extend(foreign);
        let mounted = placed
            .mounted
            .iter()
            .map(|path| format!("{} is mounted and was not restored", path.display()));
        findings.problems.extend(mounted);
        Ok(findings)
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

/// Whether there are files besides those of the image and of an interrupted restore.
fn has_files(mount: &Path, original: &Path) -> bool {
    let names = files::names(mount).unwrap_or_default();
    let mut names = names.iter().filter(|name| *name != STAGING);
    names.any(|name| place::has_other_files(&mount.join(name), &original.join(name)))
}

fn remove_directory(path: &Path) -> Result<(), FileError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(failed("remove", path)(error)),
        _ => Ok(()),
    }
}
