//! The fixed waits of the real daemons, scaled by the simulator's setting `time-scale`: 1 by default, 0 removes them.

use std::time::Duration;

use crate::place::simulator_setting;

/// `seconds` of the real daemon, scaled.
pub(crate) fn scaled(seconds: f64) -> Duration {
    let scale = simulator_setting("time-scale")
        .and_then(|text| text.parse::<f64>().ok())
        .filter(|factor| factor.is_finite() && *factor >= 0.0)
        .unwrap_or(1.0);
    Duration::from_secs_f64(seconds * scale)
}

#[expect(
    clippy::disallowed_methods,
    reason = "the real daemons have fixed waits, and tests measure them"
)]
pub(crate) fn pause(duration: Duration) {
    std::thread::sleep(duration);
}

/// Seconds since 1970.
pub(crate) fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}
