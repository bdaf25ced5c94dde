//! Keeps oned from acknowledging a write that the database has not got, and from acting on a read that has failed.
//!
//! oned ignores the result of nearly every update of an object, and reports success to its client (7.4.0, `SharedAPI::update` and some
//! 360 other calls). After a lost connection it tries once more, and then does the same (`MySqlDB::exec_ext`). So a session of oned
//! outlives the proxy's connections to the server:
//!
//! | failure | what oned sees |
//! |---|---|
//! | the server is away, is full, or accepts no writes; the lease is suspended | a slow statement |
//! | the statement itself is wrong, or is one of oneadmin (`author`, `announced`) | its error |
//! | a write or a lookup keeps failing for another reason, or the outcome of a write cannot be known | nothing: it is killed, and its clients get no answer |
//! | onepod is killed | its new connection waits until the kernel has killed it too |
//!
//! `serve` reads oned's requests, `statement` decides which failure is which, and `link` carries that out.

use std::io;
use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use onepod_os::process::reaper::Reaper;
use onepod_status::StatusBoard;
use rustix::io::{FdFlags, fcntl_setfd};
use rustix::process::{Pid, Signal};
use tokio::net::UnixListener;

use super::Supervision;
use super::pool::Pool;
use super::relay::Relay;
use crate::connection::mysql::{self, MySqlError};
use crate::lease::LeaseHandle;
use crate::proxy::cache::Tables;

/// The service whose sessions these are.
pub(super) const SERVICE: &str = "oned";

/// What all sessions of oned share.
pub(super) struct FailStop {
    pub(super) relay: Arc<Relay>,
    pub(super) lease_handle: LeaseHandle,
    pub(super) pool: Pool,
    pub(super) reaper: Reaper,
    board: StatusBoard,
    /// Why statements wait, so that 25 sessions log it once.
    obstacle: Mutex<Option<String>>,
    /// The process that was killed last, for the same reason.
    killed: AtomicI32,
}

/// Lets the services inherit the socket. The kernel closes the files of a killed PID 1 before it kills the other processes, which is
/// enough time for oned to fail and to answer. A socket that oned holds itself does not refuse its new connection.
pub(super) fn share_with_children(listener: &UnixListener) -> io::Result<()> {
    Ok(fcntl_setfd(listener, FdFlags::empty())?)
}

/// Why a session ends.
#[derive(Debug)]
pub(super) enum End {
    /// oned has closed it, or may see that it is closed.
    Closed,
    Kill(String),
}

impl End {
    pub(super) fn unless_lease(has_lease: bool) -> Result<(), Self> {
        let lost = || Self::Kill("this front-end has lost the lease".to_owned());
        has_lease.then_some(()).ok_or_else(lost)
    }
}

impl From<io::Error> for End {
    fn from(_: io::Error) -> Self {
        Self::Closed
    }
}

impl FailStop {
    pub(super) fn new(
        relay: Arc<Relay>,
        Supervision {
            proof, board, reaper, ..
        }: Supervision,
    ) -> Self {
        Self {
            relay,
            lease_handle: proof,
            pool: Pool::default(),
            reaper,
            board,
            obstacle: Mutex::default(),
            killed: AtomicI32::default(),
        }
    }

    /// Kills oned, and reports the reason once for all of its sessions.
    pub(super) fn kill(&self, pid: Pid, reason: &str) {
        self.reaper.signal(pid, Signal::KILL);
        let text = format!("killed, so that it acknowledges no write that has failed: {reason}");
        if self.killed.swap(pid.as_raw_nonzero().get(), Ordering::Relaxed) != pid.as_raw_nonzero().get() {
            tracing::error!("{SERVICE}: {text}");
            self.board.error(SERVICE, &text);
        }
    }

    /// Reports an obstacle, and returns the delay before the next attempt.
    pub(super) fn report(&self, obstacle: &MySqlError, attempt: &mut u32) -> Duration {
        // The server that answers next may be another one, with other data.
        self.relay.cache.clear(Tables::ALL);
        let text = obstacle.describe(&self.relay.upstream.server);
        if self.replace_obstacle(Some(text.clone())).as_ref() != Some(&text) {
            tracing::warn!("{SERVICE}: statements wait: {text}");
            self.board
                .error("database", &format!("statements of {SERVICE} wait: {text}"));
        }
        mysql::reconnect_delay(std::mem::replace(attempt, attempt.saturating_add(1)))
    }

    /// Reports that a statement has succeeded after it had to wait.
    pub(super) fn report_success(&self) {
        if self.replace_obstacle(None).is_some() {
            tracing::info!("{SERVICE}: statements continue");
        }
    }

    fn replace_obstacle(&self, next: Option<String>) -> Option<String> {
        let mut obstacle = self.obstacle.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut obstacle, next)
    }
}
