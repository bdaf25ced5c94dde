//! Whether statements pass the proxy, for a stop that must not cut one off, and for a holder of the lease that may have to give way.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// What oned itself does in the proxy.
#[derive(Debug, Default)]
pub(crate) struct Workload {
    pub(crate) statements: Activity,
    /// Of sessions for a new connection to the server.
    pub(crate) waits: Activity,
}

#[derive(Debug, Default)]
pub(crate) struct Activity(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    in_flight: usize,
    last_answer: Option<Instant>,
}

/// A statement that has no answer yet.
#[derive(Debug)]
pub(crate) struct InFlight<'a>(&'a Activity);

impl Activity {
    pub(crate) fn begin(&self) -> InFlight<'_> {
        self.lock().in_flight += 1;
        InFlight(self)
    }

    pub(crate) fn is_quiet_for(&self, time: Duration) -> bool {
        let state = self.lock();
        state.in_flight == 0 && state.last_answer.is_none_or(|last| last.elapsed() >= time)
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.lock().in_flight > 0
    }

    /// Whether it is quiet for this time, and has not always been.
    pub(crate) fn has_fallen_silent(&self, time: Duration) -> bool {
        self.is_quiet_for(time) && self.lock().last_answer.is_some()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        let mut state = self.0.lock();
        state.in_flight -= 1;
        state.last_answer = Some(Instant::now());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn quiet_begins_with_the_last_answer() {
        let activity = Activity::default();
        let second = Duration::from_secs(1);
        let slow = activity.begin();
        let fast = activity.begin();
        drop(fast);
        tokio::time::advance(second * 9).await;
        assert!(!activity.is_quiet_for(second));
        drop(slow);
        assert!(!activity.is_quiet_for(second));
        tokio::time::advance(second).await;
        assert!(activity.is_quiet_for(second));
    }
}
