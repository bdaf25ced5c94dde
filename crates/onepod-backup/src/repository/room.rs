//! Keeps a backup from filling a repository that is a directory. Its volume can share a disk with the cloud's, as those of a node's
//! local storage do.

use std::path::Path;
use std::time::Duration;

use onepod_os::files::space::{self, Capacity, Space};
use onepod_os::paths::Paths;
use onepod_settings::Backup;
use tokio::task::spawn_blocking;

/// restic writes less than the smallest reserve in this time.
const INTERVAL: Duration = Duration::from_millis(50);

/// What must stay free.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Floor {
    /// The reserve of the cloud's volume, if the repository shares its disk.
    CloudsReserve,
    /// So much that the volume does not count as nearly full. That leaves room for the backups of the database, and for a prune.
    Ample,
}

/// Runs `work`, or cancels it and returns `None` when the free space falls below the floor.
pub(crate) async fn above<T>(
    floor: Floor,
    backup: &Backup,
    paths: &Paths,
    work: impl Future<Output = T>,
) -> Option<T> {
    let is_reached = async {
        let Some(directory) = backup.repository.directory() else {
            return std::future::pending().await;
        };
        loop {
            let (directory, paths) = (directory.to_owned(), paths.clone());
            // restic reports a volume that cannot be measured.
            if matches!(
                spawn_blocking(move || floor.is_reached(&directory, &paths)).await,
                Ok(true)
            ) {
                return;
            }
            tokio::time::sleep(INTERVAL).await;
        }
    };
    tokio::select! {
        () = is_reached => None,
        result = work => Some(result),
    }
}

impl Floor {
    fn is_reached(self, directory: &Path, paths: &Paths) -> bool {
        let amount = |capacity: Capacity| match self {
            Self::CloudsReserve if space::has_reserve(directory, paths) => capacity.reserve,
            Self::CloudsReserve => 0,
            Self::Ample => capacity.nearly_full_below() + capacity.reserve,
        };
        Space::of(directory).is_ok_and(|space| space.bytes.is_below(amount(space.bytes)))
    }
}
