//! Fills a directory from a shipped tree: missing files are copied, existing ones stay.
//!
//! It never sets an owner and never changes an existing directory, which may be a mount point that belongs to root.

use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use tokio::task::yield_now;

use super::{Durable, FileError, directory, failed, link, mounts};

/// Copies everything below `from` that is missing below `to`, and returns the number of new files and links. The paths in
/// `skip` and everything below them are left out.
pub async fn tree(from: &Path, to: &Path, skip: &BTreeSet<PathBuf>) -> Result<usize, FileError> {
    let mut written = 0;
    for Missing {
        source,
        place,
        shipped,
    } in missing(from, to, skip).await?
    {
        yield_now().await;
        if shipped.is_dir() {
            directory(&place, directory_mode(&shipped))?;
            continue;
        }
        if shipped.is_symlink() {
            let target = fs::read_link(&source).map_err(failed("read", &source))?;
            link(&place, &target)?;
        } else {
            super::copy(&source, &place, shipped.mode() & 0o777 | 0o600, Durable::Later)?;
        }
        written += 1;
    }
    Ok(written)
}

/// Creates the directories below `from` that are missing below `to`. A container runtime that needs one for a mount would
/// create it as root.
pub async fn directories(from: &Path, to: &Path) -> Result<(), FileError> {
    for entry in missing(from, to, &BTreeSet::new()).await? {
        if entry.shipped.is_dir() {
            directory(&entry.place, directory_mode(&entry.shipped))?;
        }
    }
    Ok(())
}

fn directory_mode(shipped: &Metadata) -> u32 {
    shipped.mode() & 0o777 | 0o700
}

/// A shipped file, link or directory that does not exist at its place.
struct Missing {
    source: PathBuf,
    place: PathBuf,
    shipped: Metadata,
}

async fn missing(from: &Path, to: &Path, skip: &BTreeSet<PathBuf>) -> Result<Vec<Missing>, FileError> {
    let mut missing = Vec::new();
    let mut kept: Option<PathBuf> = None;
    for relative in walk(from, |path| skip.contains(&to.join(path)))? {
        yield_now().await;
        if kept.as_ref().is_some_and(|kept| relative.starts_with(kept)) {
            continue;
        }
        let source = from.join(&relative);
        let place = to.join(&relative);
        let shipped = fs::symlink_metadata(&source).map_err(failed("look at", &source))?;
        if !exists(&place)? {
            missing.push(Missing {
                source,
                place,
                shipped,
            });
        } else if !(shipped.is_dir() && place.is_dir()) {
            // An existing directory, or the user's link to one, is filled; anything else replaces the shipped tree.
            kept = Some(relative);
        }
    }
    Ok(missing)
}

/// Whether something exists at the place, other than an empty file that a container runtime left there.
fn exists(place: &Path) -> Result<bool, FileError> {
    match fs::symlink_metadata(place) {
        Ok(found) => Ok(!mounts::is_placeholder(&found) || mounts::is_mount_point(place)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(failed("look at", place)(error)),
    }
}

/// The relative paths of everything below `root`, parents first. It does not follow links, nor enter what `skip` names.
fn walk(root: &Path, skip: impl Fn(&Path) -> bool) -> Result<Vec<PathBuf>, FileError> {
    let mut found = Vec::new();
    let mut pending = vec![PathBuf::new()];
    while let Some(directory) = pending.pop() {
        let path = root.join(&directory);
        for entry in fs::read_dir(&path).map_err(failed("list", &path))? {
            let entry = entry.map_err(failed("list", &path))?;
            let kind = entry.file_type().map_err(failed("look at", &path))?;
            let relative = directory.join(entry.file_name());
            if skip(&relative) {
                continue;
            }
            if kind.is_dir() {
                pending.push(relative.clone());
            }
            found.push(relative);
        }
    }
    found.sort_unstable();
    Ok(found)
}

/// Removes everything in a directory except mount points, whose content the user wants there. Returns the mount points.
pub fn empty(directory: &Path) -> Result<BTreeSet<PathBuf>, FileError> {
    let mut mounts = BTreeSet::new();
    for entry in fs::read_dir(directory).map_err(failed("list", directory))? {
        let entry = entry.map_err(failed("list", directory))?;
        let path = entry.path();
        if mounts::is_mount_point(&path) {
            mounts.insert(path);
        } else if entry.file_type().map_err(failed("look at", &path))?.is_dir() {
            let below = empty(&path)?;
            if below.is_empty() {
                fs::remove_dir(&path).map_err(failed("remove", &path))?;
            }
            mounts.extend(below);
        } else {
            fs::remove_file(&path).map_err(failed("remove", &path))?;
        }
    }
    Ok(mounts)
}

#[cfg(test)]
mod tests;
