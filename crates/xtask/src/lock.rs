//! Locks between runs of xtask: only one at a time uses a cluster of a checkout or builds images in the shared cache.

use std::fs::{self, File, TryLockError};
use std::path::Path;

use anyhow::{Context as _, Result};

use crate::progress;
use crate::repo::Repo;

/// Released when it is dropped and when the program ends.
#[derive(Debug)]
pub(crate) struct Lock {
    _file: File,
}

impl Lock {
    /// Waits for the lock on `what` of this checkout.
    pub(crate) fn take(repo: &Repo, what: &str) -> Result<Self> {
        // `down` removes the state while it holds a lock.
        Self::take_in(
            &repo.root.join("target"),
            &format!("{what} of this checkout"),
            what,
        )
    }

    /// Waits for the lock on `what` in the cache.
    pub(crate) fn take_in_cache(repo: &Repo, what: &str) -> Result<Self> {
        Self::take_in(&repo.cache, &format!("{what} in {}", repo.cache.display()), what)
    }

    fn take_in(dir: &Path, named: &str, what: &str) -> Result<Self> {
        fs::create_dir_all(dir).with_context(|| dir.display().to_string())?;
        let path = dir.join(format!("xtask-{what}.lock"));
        let file = File::create(&path).with_context(|| path.display().to_string())?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                progress::aside(&format!(
                    "        waiting for another `cargo xtask` that uses the {named}"
                ));
                file.lock().with_context(|| path.display().to_string())?;
            }
            Err(TryLockError::Error(error)) => return Err(error).with_context(|| path.display().to_string()),
        }
        Ok(Self { _file: file })
    }
}
