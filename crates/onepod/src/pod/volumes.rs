//! Measures the pod's volumes for the status, from the first stage on, and in a standby too.

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::thread;

use onepod_os::files::mounts;
use onepod_os::files::space::Space;
use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_status::StatusBoard;
use tokio::time::sleep_until;

const KERNEL_DIRECTORIES: [&str; 3] = ["/dev", "/proc", "/sys"];

/// Runs until it is dropped.
pub(crate) async fn watch(paths: Paths, board: StatusBoard) {
    let volumes: Arc<[_]> = directories(&paths).into_iter().map(Mutex::new).collect();
    loop {
        let volumes = Arc::clone(&volumes);
        let board = board.clone();
        // A file server that hangs keeps one thread and its volume's lock, and later rounds skip that volume. The thread is not
        // from tokio's pool, for which the exit would wait. If no thread can start, the last values stay for this round.
        let _ = thread::Builder::new().name("volumes".to_owned()).spawn(move || {
            for directory in volumes.iter().filter_map(|volume| volume.try_lock().ok()) {
                measure(&directory, &board);
            }
        });
        sleep_until(wakeups::next(BEAT)).await;
    }
}

/// All mounts, and the directories that matter even where they are part of the container's own file system, as with Docker.
fn directories(paths: &Paths) -> BTreeSet<PathBuf> {
    let mut mounts = mounts::below(paths.root());
    mounts.retain(|mount| !KERNEL_DIRECTORIES.iter().any(|kernel| mount.starts_with(kernel)));
    mounts
        .into_iter()
        .chain([paths.data(), paths.log(), paths.uploads()])
        .collect()
}

fn measure(directory: &Path, board: &StatusBoard) {
    if mounts::is_writable(directory)
        && let Ok(metadata) = directory.metadata()
        && metadata.is_dir()
        && let Ok(space) = Space::of(directory)
    {
        board.set_volume(&directory.to_string_lossy(), metadata.dev(), space);
    }
}
