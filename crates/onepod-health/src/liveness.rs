//! Whether the event loop of PID 1 responds. The health endpoint runs in its own thread, so its answer alone proves nothing.
//!
//! The event loop is checked on a request for `/livez`, at most once a second, so that an idle pod sleeps.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tokio::sync::Notify;

/// An event loop that has not answered a check for this long is stalled.
const STALL_TIMEOUT: Duration = Duration::from_secs(10);

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The event loop that is checked. Clones share it.
#[derive(Debug, Clone)]
pub struct EventLoop {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    start: Instant,
    /// Time of the last check, in milliseconds since `start`.
    asked: AtomicU64,
    /// The last check that was answered.
    answered: AtomicU64,
    check: Notify,
}

impl Default for EventLoop {
    fn default() -> Self {
        Self {
            shared: Arc::new(Shared {
                start: Instant::now(),
                asked: AtomicU64::new(0),
                answered: AtomicU64::new(0),
                check: Notify::new(),
            }),
        }
    }
}

impl EventLoop {
    /// Answers checks until it is dropped; spawn it on the event loop to check.
    pub async fn respond(self) {
        loop {
            self.shared.check.notified().await;
            let asked = self.shared.asked.load(Ordering::Acquire);
            self.shared.answered.store(asked, Ordering::Release);
        }
    }

    /// How long the event loop has not responded, if that is longer than allowed.
    pub(crate) fn stalled(&self) -> Option<Duration> {
        let since = self.stalled_at(self.shared.start.elapsed())?;
        (!waits_for_storage(Path::new("/proc/self/stat"))).then_some(since)
    }

    fn stalled_at(&self, now: Duration) -> Option<Duration> {
        let Shared { asked, answered, .. } = &*self.shared;
        let last = asked.load(Ordering::Acquire);
        let since = now.saturating_sub(Duration::from_millis(last));
        if answered.load(Ordering::Acquire) < last {
            return (since >= STALL_TIMEOUT).then_some(since);
        }
        if since >= CHECK_INTERVAL {
            asked.store(
                u64::try_from(now.as_millis()).unwrap_or(u64::MAX),
                Ordering::Release,
            );
            self.shared.check.notify_one();
        }
        None
    }
}

/// Whether the main thread, which runs the event loop, is in uninterruptible sleep (state D in `proc_pid_stat(5)`), as on NFS during
/// a failover. A restart would stop oned, which goes on meanwhile, and then wait for the same volume.
fn waits_for_storage(stat: &Path) -> bool {
    let stat = fs::read_to_string(stat).unwrap_or_default();
    stat.rsplit_once(") ")
        .is_some_and(|(_, fields)| fields.starts_with('D'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_wait_for_storage_excuses_a_stall() {
        let stat = tempfile::NamedTempFile::new().unwrap();
        for (line, waits) in [
            ("1 (onepod) D 0 1", true),
            ("1 (a) D (b) S 0 1", false),
            ("1 (onepod) R 0 1", false),
        ] {
            fs::write(&stat, line).unwrap();
            assert_eq!(waits_for_storage(stat.path()), waits, "{line}");
        }
    }

    #[tokio::test]
    async fn detects_a_stall_and_its_end() {
        let event_loop = EventLoop::default();
        let at = |seconds| event_loop.stalled_at(Duration::from_secs(seconds));
        assert_eq!([at(5), at(14)], [None, None]);
        assert_eq!(at(15), Some(STALL_TIMEOUT));
        let responder = tokio::spawn(event_loop.clone().respond());
        while at(16).is_some() {
            tokio::task::yield_now().await;
        }
        let Shared { asked, answered, .. } = &*event_loop.shared;
        while answered.load(Ordering::Acquire) < asked.load(Ordering::Acquire) {
            tokio::task::yield_now().await;
        }
        responder.abort();
        assert_eq!([at(40), at(45)], [None, None]);
        assert_eq!(at(50), Some(STALL_TIMEOUT));
    }
}
