//! Signals to onepod itself, and its role as the parent of orphans. Signals to other processes go through the reaper.

use std::io;

use rustix::process::{getpid, set_child_subreaper};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

/// Makes this process the parent of all orphans below it. PID 1 of a PID namespace already is.
pub(crate) fn become_subreaper() -> io::Result<()> {
    if !getpid().is_init() {
        set_child_subreaper(Some(getpid()))?;
    }
    Ok(())
}

/// Requests to stop the pod: SIGTERM, and SIGINT from a terminal.
#[derive(Debug)]
pub struct StopRequests {
    requests: mpsc::UnboundedReceiver<()>,
}

impl StopRequests {
    /// Handles SIGTERM and SIGINT, which the kernel does not deliver to PID 1 without a handler, and ignores SIGHUP, which
    /// would kill a process that is not PID 1.
    pub fn listen() -> io::Result<Self> {
        drop(signal(SignalKind::hangup())?);
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        let (sender, requests) = Self::channel();
        tokio::spawn(async move {
            loop {
                tokio::select! {
                    _ = terminate.recv() => {}
                    _ = interrupt.recv() => {}
                }
                if sender.send(()).is_err() {
                    return;
                }
            }
        });
        Ok(requests)
    }

    /// Requests from another source than signals.
    pub fn channel() -> (mpsc::UnboundedSender<()>, Self) {
        let (sender, requests) = mpsc::unbounded_channel();
        (sender, Self { requests })
    }

    /// Waits for the next request, forever if the sender is closed.
    pub async fn next(&mut self) {
        if self.requests.recv().await.is_none() {
            std::future::pending::<()>().await;
        }
    }
}
