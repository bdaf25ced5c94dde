//! `onepod layout`: creates directories and configuration files on the pod's volumes, in an init container that has the volumes
//! but not the mounts inside them. Otherwise the container runtime creates the parent directories of those mounts as root.

use std::os::unix::net::UnixStream;
use std::process::ExitCode;
use std::time::Duration;

use onepod_database::lease;
use onepod_os::error::Explain as _;
use onepod_os::paths::Paths;
use onepod_prepare::layout;
use onepod_status::StatusBoard;
use tokio::time::timeout;

use super::{CommandResult, print};

/// Long enough for another pod's init container to create the directories.
const LOCK_TIMEOUT: Duration = Duration::from_secs(10);

/// Creates directories and files, and prints which ones were moved aside. Refuses while a front-end runs in this container,
/// because it reads these files.
pub(crate) async fn run(paths: &Paths) -> CommandResult {
    if UnixStream::connect(paths.control()).is_ok() {
        return Err("onepod is running in this container and uses /etc/one: nothing was changed".into());
    }
    let board = StatusBoard::new();
    let stage = board.stage("layout");
    // A file system without locks is accepted: nothing runs here.
    let created = match timeout(LOCK_TIMEOUT, lease::volume::take(paths, &stage)).await {
        Ok(_lock) => layout::create_on_volumes(paths, &stage).await,
        // The active front-end has prepared the volume, and its mount points look like leftovers from here.
        Err(_) => layout::fill_configuration(paths, &stage).await,
    };
    created.explain(|error| format!("layout: {error}"))?;
    for note in board.stages().into_iter().flat_map(|stage| stage.notes) {
        print(&format!("{note}\n"));
    }
    Ok(ExitCode::SUCCESS)
}
