//! Takes the folders of stopped and undeployed guests on Ceph into each backup. They are small, and have the guests' UEFI variables and TPMs.
//!
//! The backup has them among its notes, and not below `datastores`: a restore replaces that whole directory if the backup has it.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use onepod_database::local_files;
use onepod_os::error::BoxError;
use onepod_os::files::{self, FileError, failed};
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::BackupError;
use crate::restore::volume::remove_directory;

/// The driver makes the context's disk again, and saved memory would damage a disk that has changed since the backup.
const LEFT_OUT: [&str; 2] = ["disk.", "checkpoint"];

/// The folders among the notes of a backup. Dropping this value removes them there.
pub(crate) struct Collected(PathBuf);

impl Collected {
    pub(crate) async fn new(settings: &Settings, paths: &Paths) -> Result<Self, BackupError> {
        let collected = Self(among_notes(paths));
        remove_directory(&collected.0)?;
        for id in local_files::ceph_system_datastores(settings, paths).await? {
            let location = location(settings, paths)?;
            let [from, to] = [&location, &collected.0].map(|parent| parent.join(id.to_string()));
            tokio::task::spawn_blocking(move || collect(&from, &to))
                .await
                .map_err(BoxError::from)??;
        }
        Ok(collected)
    }
}

impl Drop for Collected {
    fn drop(&mut self) {
        if let Err(error) = remove_directory(&self.0) {
            tracing::warn!("backup: {error}");
        }
    }
}

/// Gives each guest of a restored backup its folder, unless it has one. Returns a warning if that fails.
pub(crate) fn put_back(settings: &Settings, paths: &Paths) -> Option<String> {
    let saved = among_notes(paths);
    if !saved.is_dir() {
        return None;
    }
    let result = location(settings, paths).and_then(|location| Ok(move_missing(&saved, &location)?));
    let error = result.err()?;
    Some(format!(
        "the folders of undeployed guests on Ceph stay in {} until the next backup: {error}",
        saved.display()
    ))
}

fn among_notes(paths: &Paths) -> PathBuf {
    paths.backup_notes().join("guests")
}

fn location(settings: &Settings, paths: &Paths) -> Result<PathBuf, BoxError> {
    let location = local_files::location(settings, paths)?;
    Ok(paths.root().join(location.strip_prefix("/").unwrap_or(&location)))
}

fn collect(datastore: &Path, to: &Path) -> Result<(), FileError> {
    for id in ids_in(datastore)? {
        let folder = datastore.join(&id);
        match duplicate(&folder, &to.join(&id)) {
            // The guest has just left for a host.
            Err(error) if error.kind() == ErrorKind::NotFound => remove_directory(&to.join(&id))?,
            result => result.map_err(failed("back up", &folder))?,
        }
    }
    Ok(())
}

fn move_missing(saved: &Path, location: &Path) -> Result<(), FileError> {
    for datastore in ids_in(saved)? {
        for id in ids_in(&saved.join(&datastore))? {
            let [from, to] = [saved, location].map(|parent| parent.join(&datastore).join(&id));
            if to.symlink_metadata().is_ok() {
                continue;
            }
            // An interrupted restore must not leave a part of a folder, which the next one would keep.
            let unfinished = to.with_extension("restored");
            remove_directory(&unfinished)?;
            duplicate(&from, &unfinished).map_err(failed("restore", &to))?;
            fs::rename(&unfinished, &to).map_err(failed("restore", &to))?;
        }
    }
    remove_directory(saved)
}

/// The names of the directories that are numbers.
fn ids_in(directory: &Path) -> Result<Vec<String>, FileError> {
    if !directory.is_dir() {
        return Ok(Vec::new());
    }
    let mut names = files::names(directory)?;
    names.retain(|name| name.parse::<u32>().is_ok() && directory.join(name).is_dir());
    Ok(names)
}

/// Uses hard links where both are on one file system, and follows no symbolic link.
fn duplicate(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (name, kind) = (entry.file_name(), entry.file_type()?);
        if LEFT_OUT
            .iter()
            .any(|start| name.to_string_lossy().starts_with(start))
        {
            continue;
        }
        let (source, target) = (entry.path(), to.join(name));
        if kind.is_dir() {
            duplicate(&source, &target)?;
        } else if kind.is_file() && fs::hard_link(&source, &target).is_err() {
            fs::copy(&source, &target)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use scratch::Scratch;

    use super::*;

    #[test]
    fn a_folder_comes_back_without_its_memory_and_replaces_no_newer_one() {
        let scratch = Scratch::new();
        let [old, saved, new] = ["old", "saved", "new"].map(|name| scratch.paths.root().join(name));
        let put = |path: PathBuf, text: &str| {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        };
        for name in ["7/vm.xml", "7/tpm/state", "7/checkpoint", "7/disk.1", "8/vm.xml"] {
            put(old.join("101").join(name), "old");
        }
        put(new.join("101/8/vm.xml"), "new");

        collect(&old.join("101"), &saved.join("101")).unwrap();
        move_missing(&saved, &new).unwrap();

        let mut names = files::names(&new.join("101/7")).unwrap();
        names.sort();
        assert_eq!(names, ["tpm", "vm.xml"]);
        assert_eq!(fs::read(new.join("101/7/tpm/state")).unwrap(), b"old");
        assert_eq!(fs::read(new.join("101/8/vm.xml")).unwrap(), b"new");
        assert!(!saved.exists());
    }
}
