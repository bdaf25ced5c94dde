//! Waits for changes in directories, through inotify or by polling.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::time::Duration;

use rustix::fs::inotify::{self, CreateFlags, WatchFlags};
use tokio::net::unix::pipe::Receiver;
use tokio::time::sleep_until;

use crate::wakeups;

/// Time between two reads without inotify.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Time between the first change and the next read, so that several lines cause one wake-up.
const DEBOUNCE: Duration = Duration::from_millis(150);

#[derive(Debug)]
pub(super) struct Watch {
    events: Receiver,
    directories: BTreeSet<PathBuf>,
}

impl Watch {
    pub(super) fn new(directories: BTreeSet<PathBuf>) -> io::Result<Self> {
        let inotify = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC)?;
        Ok(Self {
            // It is not a pipe but reads like one. tokio's general type needs unsafe code.
            events: Receiver::from_owned_fd_unchecked(inotify)?,
            directories,
        })
    }

    /// Requests one event for the next change in each directory: a service that writes a hundred lines causes one wake-up.
    pub(super) fn arm(&self) -> io::Result<()> {
        let changes = WatchFlags::MODIFY | WatchFlags::CREATE | WatchFlags::MOVED_TO | WatchFlags::ONESHOT;
        for directory in &self.directories {
            inotify::add_watch(&self.events, directory, changes)?;
        }
        Ok(())
    }

    /// Waits for an event and discards all that have arrived: which file changed does not matter.
    async fn changed(&self) -> io::Result<()> {
        self.events.readable().await?;
        let mut events = [0; 4096];
        loop {
            match self.events.try_read(&mut events) {
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) => return Err(error),
            }
        }
    }
}

/// Waits for a change, or for the poll interval without a working watch.
pub(super) async fn changed(watch: Option<&Watch>) {
    let has_changed = match watch {
        Some(watch) => watch.changed().await.is_ok(),
        None => false,
    };
    sleep_until(wakeups::after(if has_changed { DEBOUNCE } else { POLL_INTERVAL })).await;
}
