//! Carries out the steps of a plan on the volume.
//!
//! Written files keep the time of the image's file, so that any later change by the user is noticed. Directories of ours that
//! are not writable are made so.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::io::ErrorKind;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use onepod_os::files::{self, FileError, failed};
use onepod_settings::ExtraFile;

use super::part::Part;
use super::plan::Action;

pub(super) struct Directories<'a> {
    pub(super) part: &'a Part,
    /// The part in the image.
    pub(super) image: PathBuf,
    /// The part on the volume.
    pub(super) volume: PathBuf,
    /// For everything that this start moves aside; created when needed.
    pub(super) aside: PathBuf,
    /// Files of the user's that replace those of the image.
    pub(super) extra: BTreeMap<PathBuf, &'a ExtraFile>,
}

impl Directories<'_> {
    pub(super) fn apply(&self, action: Action, path: &Path) -> Result<(), FileError> {
        match self.try_to_apply(action, path) {
            Err(error) if error.kind() == ErrorKind::PermissionDenied && self.make_writable(path) => {
                self.try_to_apply(action, path)
            }
            result => result,
        }
    }

    fn try_to_apply(&self, action: Action, path: &Path) -> Result<(), FileError> {
        let target = self.volume.join(path);
        match action {
            Action::MoveAside => {
                let aside = self.aside.join(path);
                files::directory(aside.parent().unwrap_or(&self.aside), 0o700)?;
                fs::rename(&target, &aside).map_err(failed("move aside", &target))
            }
            Action::Remove => fs::remove_file(&target).map_err(failed("remove", &target)),
            Action::RemoveDirectory => match fs::remove_dir(&target) {
                Err(error) if error.kind() != ErrorKind::DirectoryNotEmpty => {
                    Err(failed("remove", &target)(error))
                }
                _ => Ok(()),
            },
            Action::CreateDirectory => {
                // One for the user's own files is not in the image.
                let mode = self.shipped(path).map_or(0o755, |(_, shipped)| shipped.mode());
                files::directory(&target, mode & 0o777 | 0o700)
            }
            Action::Write => {
                if let Some(file) = self.extra.get(path) {
                    return files::write(&target, &file.content, file.mode());
                }
                let (source, shipped) = self.shipped(path)?;
                if shipped.is_symlink() {
                    let link = fs::read_link(&source).map_err(failed("read", &source))?;
                    return files::link(&target, &link);
                }
                // A configuration file that a crash has damaged would be taken for a change by the user.
                let durable = if self.part.is_configuration(path) {
                    files::Durable::Synced
                } else {
                    files::Durable::Later
                };
                files::copy(&source, &target, shipped.mode() & 0o777 | 0o600, durable)
            }
        }
    }

    fn shipped(&self, path: &Path) -> Result<(PathBuf, fs::Metadata), FileError> {
        let source = self.image.join(path);
        let metadata = fs::symlink_metadata(&source).map_err(failed("look at", &source))?;
        Ok((source, metadata))
    }

    /// Makes the directory that contains a path writable, and the path itself if it is a directory. Returns whether that
    /// has changed anything.
    fn make_writable(&self, path: &Path) -> bool {
        let path = self.volume.join(path);
        let uid = rustix::process::geteuid().as_raw();
        let mut changed = false;
        for directory in path.parent().into_iter().chain([path.as_path()]) {
            if let Ok(found) = fs::symlink_metadata(directory)
                && found.is_dir()
                && found.uid() == uid
                && found.mode() & 0o300 != 0o300
            {
                let mode = Permissions::from_mode(found.mode() & 0o7777 | 0o700);
                changed |= fs::set_permissions(directory, mode).is_ok();
            }
        }
        changed
    }
}
