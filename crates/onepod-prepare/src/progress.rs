//! Logs that a long step still runs.

use std::time::Duration;

use tokio::time::{self, Instant};

/// The time between two log lines of a long step.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(15);

/// Waits for a long step, and logs regularly that it is still running.
pub(crate) async fn with_progress<T>(
    step: &str,
    work: impl Future<Output = T>,
    progress: impl Fn() -> Option<String>,
) -> T {
    let started = Instant::now();
    let mut work = std::pin::pin!(work);
    loop {
        if let Ok(result) = time::timeout(PROGRESS_INTERVAL, &mut work).await {
            return result;
        }
        tracing::info!(
            "{step} after {} s{}",
            started.elapsed().as_secs(),
            progress().map_or_default(|text| format!(", {text}"))
        );
    }
}
