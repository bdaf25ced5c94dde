//! Files with secrets, for programs that read a password from a file.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use super::{FileError, directory, failed, names, write};
use crate::paths::Paths;

/// Prefix of the directories, below `/run/onepod`.
const PREFIX: &str = "secrets-";

/// A directory that only this user can read. It is removed on drop.
#[derive(Debug)]
pub struct SecretFiles(TempDir);

impl SecretFiles {
    pub fn new(paths: &Paths) -> Result<Self, FileError> {
        let parent = paths.run_onepod();
        directory(&parent, 0o755)?;
        let created = tempfile::Builder::new().prefix(PREFIX).tempdir_in(&parent);
        created.map(Self).map_err(failed("make a directory in", &parent))
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }

    pub fn write(&self, name: &str, content: &str) -> Result<PathBuf, FileError> {
        let path = self.path().join(name);
        write(&path, content.as_bytes(), 0o600)?;
        Ok(path)
    }

    /// Removes what a killed pod has left behind. Call it only while no program needs them.
    pub fn remove_leftovers(paths: &Paths) -> Result<(), FileError> {
        let directory = paths.run_onepod();
        for name in names(&directory)?.iter().filter(|name| name.starts_with(PREFIX)) {
            let path = directory.join(name);
            fs::remove_dir_all(&path).map_err(failed("remove", &path))?;
        }
        Ok(())
    }
}
