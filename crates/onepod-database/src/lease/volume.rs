//! Locks the volume `/var/lib/one`: two pods on it would overwrite each other's files and a sqlite database.
//!
//! The lock is a `flock(2)`, which the kernel releases when the process ends. The locked file names its
//! owner, for the messages of waiting pods. Somebody could delete that file, so the volume's directory is
//! locked too, although on NFS a directory lock only works within one node. The caller decides whether a file
//! system without locks is acceptable.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::time::Duration;

use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use onepod_status::Stage;
use rustix::fs::{FlockOperation, flock};
use rustix::io::Errno;
use tokio::time;

use super::holder::Holder;

/// A file with a random id that changes at each boot (Linux, `Documentation/admin-guide/sysctl/kernel.rst`).
const BOOT_ID: &str = "/proc/sys/kernel/random/boot_id";

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The lock on the volume. Dropping this value releases the lock.
#[derive(Debug)]
pub struct VolumeLock {
    file: File,
    _directory: Option<File>,
}

impl Drop for VolumeLock {
    fn drop(&mut self) {
        let _ = self.file.set_len(0);
    }
}

impl VolumeLock {
    /// An id of this lock that is unique across machines and reboots. Only one process at a time can have the
    /// lock with this id.
    pub fn id(&self) -> Option<String> {
        let boot = fs::read_to_string(BOOT_ID).ok()?;
        let file = self.file.metadata().ok()?;
        let boot: String = boot
            .chars()
            .filter(|c| c.is_ascii_hexdigit() || *c == '-')
            .collect();
        (!boot.is_empty()).then(|| format!("{boot}:{:x}:{:x}", file.dev(), file.ino()))
    }
}

/// Why the front-end's data volume (`/var/lib/one`) cannot be locked against other pods.
#[derive(Debug, thiserror::Error)]
pub enum VolumeLockError {
    #[error(transparent)]
    Directory(#[from] FileError),
    #[error("cannot open {}: {source}", path.display())]
    Open { path: PathBuf, source: io::Error },
    #[error("the file system of {} does not support file locks: {source}", path.display())]
    Unsupported { path: PathBuf, source: io::Error },
}

/// Takes the lock on the volume, and waits while another front-end has that lock.
pub async fn take(paths: &Paths, stage: &Stage) -> Result<VolumeLock, VolumeLockError> {
    let path = paths.volume_lock();
    for directory in [paths.data(), paths.own_data()] {
        files::directory(&directory, 0o750)?;
    }
    let mut file = OpenOptions::new()
        .read(true)
        .write(true)
        .create(true)
        .truncate(false)
        .open(&path)
        .map_err(|source| VolumeLockError::Open {
            path: path.clone(),
            source,
        })?;
    let directory = File::open(paths.data()).ok();
    let lock_directory = || match directory
        .as_ref()
        .map(|directory| flock(directory, FlockOperation::NonBlockingLockExclusive))
    {
        Some(Err(Errno::WOULDBLOCK)) => Err(Errno::WOULDBLOCK),
        _ => Ok(()),
    };
    loop {
        match lock_directory().and_then(|()| flock(&file, FlockOperation::NonBlockingLockExclusive)) {
            Ok(()) => break,
            Err(Errno::WOULDBLOCK) => {
                let text = files::read_text(&path).ok().flatten().unwrap_or_default();
                let mut words = text.split_whitespace().map(str::to_owned);
                let holder = Holder {
                    pod: words.next().unwrap_or_default(),
                    since: words.next().unwrap_or_default(),
                    ..Holder::default()
                };
                stage.waiting(&format!(
                    "{holder} uses the volume {}. This front-end continues when that one has ended; if there should be \
                     only one, look for another release or StatefulSet with the same PVC",
                    paths.data().display()
                ));
                time::sleep(RETRY_INTERVAL).await;
            }
            Err(Errno::INTR) => {}
            Err(error) => {
                return Err(VolumeLockError::Unsupported {
                    path: paths.data(),
                    source: error.into(),
                });
            }
        }
    }
    let holder = Holder::this_pod(None, None);
    // Ignore errors: the name in the file only informs waiting pods, and the lock works without the name.
    let _ = file.set_len(0);
    let _ = file.write_all(format!("{} {}\n", holder.pod, holder.since).as_bytes());
    Ok(VolumeLock {
        file,
        _directory: directory,
    })
}
