//! Runs a script that writes a new image, ends it before it takes the last space of oned's volume, and removes what a failed one leaves.
//!
//! On a full volume, oned cannot write its transfer scripts, so no virtual machine starts or moves. oned's own
//! check of a datastore's capacity does not prevent that: it knows neither concurrent imports nor the size of a compressed file.
//! The guard therefore watches the free space instead of calculating it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::files::failed;
use onepod_os::files::space::{self, Space};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::process::reaper::{Exit, Reaper};
use onepod_os::process::signals::StopRequests;
use rustix::process::{Pid, Signal, test_kill_process_group};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use super::marker::{HEARTBEAT_INTERVAL, Marker};

/// Rates that all imports together stay far below. The guard measures again before such a writer could fill the volume.
const MAX_BYTES_PER_MILLISECOND: u64 = 16 << 20;
const MAX_INODES_PER_MILLISECOND: u64 = 500;

const MIN_POLL_INTERVAL: Duration = Duration::from_millis(1);
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// How long killed processes may take to close their files.
const KILL_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs `script IMAGE` with the standard streams of this process, and returns its exit code. `directory` is that of the datastore.
pub async fn run(script: &Path, image: u32, directory: &Path, paths: &Paths) -> Result<u8, BoxError> {
    let mut stop = StopRequests::listen()?;
    let reaper = Reaper::start()?;
    fs::create_dir_all(directory).map_err(failed("create", directory))?;
    let has_reserve = space::has_reserve(directory, paths);
    if has_reserve && let Some(message) = shortage(directory) {
        return fail(message);
    }
    let marker = Marker::create(directory, image)?;
    tokio::spawn(keep_alive(marker.clone()));
    let started = reaper
        .spawn_with_input(Command::new(script).arg(image.to_string()), Stdio::inherit())
        .explain(|error| format!("cannot run {}: {error}", script.display()))?;
    let (outcome, _turn) = tokio::select! {
        biased;
        exit = started.exit => match exit? {
            Exit::Code(code) => (Ok(u8::try_from(code).unwrap_or(u8::MAX)), None),
            exit @ Exit::Signal(_) => (fail(format!("{} was {exit}", script.display())), None),
        },
        (message, turn) = wait_for_shortage(directory, &reaper, started.pid, paths), if has_reserve => (fail(message), turn),
        () = stop.next() => (fail("the import was cancelled"), None),
    };
    if matches!(outcome, Ok(0)) {
        marker.remove()?;
    } else {
        kill(&reaper, started.pid).await;
        marker.beat();
        // The user needs the cause of the failure. The timer check-image-files names a file that stays.
        let _ = marker.remove_with_files(&BTreeSet::new());
    }
    outcome
}

/// The message for the image's owner, if less than the reserve is free.
fn shortage(directory: &Path) -> Option<String> {
    let Space { bytes, inodes, .. } = Space::of(directory).ok()?;
    let reserve = if bytes.is_below(bytes.reserve) {
        format::bytes(bytes.reserve)
    } else if inodes.is_below(inodes.reserve) {
        format!("{} inodes", inodes.reserve)
    } else {
        return None;
    };
    Some(format!(
        "not enough space in the datastore: the last {reserve} of its volume are reserved for starting virtual machines. Delete \
         unused images or enlarge the volume, then create the image again."
    ))
}

/// Returns with the script paused, and with a lock that the caller holds until it has removed the script's files. Concurrent imports
/// wait for that lock and measure again, so only as many of them fail as necessary.
async fn wait_for_shortage(
    directory: &Path,
    reaper: &Reaper,
    script: Pid,
    paths: &Paths,
) -> (String, Option<File>) {
    loop {
        sleep(Space::of(directory).map_or(MAX_POLL_INTERVAL, poll_interval)).await;
        if shortage(directory).is_none() {
            continue;
        }
        reaper.signal(script, Signal::STOP);
        // A directory can be locked on a full disk too.
        let lock = paths.run_onepod();
        let turn = spawn_blocking(move || File::open(lock).ok().filter(|file| file.lock().is_ok())).await;
        if let Some(message) = shortage(directory) {
            return (message, turn.ok().flatten());
        }
        reaper.signal(script, Signal::CONT);
    }
}

fn poll_interval(space: Space) -> Duration {
    [
        (space.bytes, MAX_BYTES_PER_MILLISECOND),
        (space.inodes, MAX_INODES_PER_MILLISECOND),
    ]
    .into_iter()
    .filter(|(capacity, _)| capacity.total > 0)
    .map(|(capacity, rate)| Duration::from_millis(capacity.free / rate))
    .fold(MAX_POLL_INTERVAL, Duration::min)
    .max(MIN_POLL_INTERVAL)
}

async fn keep_alive(marker: Marker) {
    loop {
        sleep(HEARTBEAT_INTERVAL).await;
        // On a busy disk a heartbeat can take seconds, in which the measurements must go on.
        let marker = marker.clone();
        let _ = spawn_blocking(move || marker.beat()).await;
    }
}

/// Waits for all processes of the script, because a removed file keeps its space while it is open.
async fn kill(reaper: &Reaper, script: Pid) {
    reaper.signal(script, Signal::KILL);
    let ended = async {
        while test_kill_process_group(script).is_ok() {
            sleep(MIN_POLL_INTERVAL).await;
        }
    };
    let _ = timeout(KILL_TIMEOUT, ended).await;
}
