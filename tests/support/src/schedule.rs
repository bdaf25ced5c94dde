//! A cron schedule that is not due during a test.

use std::sync::LazyLock;
use std::time::UNIX_EPOCH;

/// A daily schedule whose moment is half a day away, and the same throughout a test. With the default schedules, a purge
/// could come before the requested one, and a backup could disturb a measurement.
#[must_use]
pub fn distant() -> &'static str {
    static SCHEDULE: LazyLock<String> = LazyLock::new(|| {
        let hours = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() / 3600;
        format!("0 {} * * *", (hours + 12) % 24)
    });
    &SCHEDULE
}
