//! Timers that are aligned with each other, so that an idle pod sleeps.
//!
//! tokio keeps its timers in a wheel with slots of 64 ms and of 4,096 ms, counted from the start of the runtime, and wakes up
//! at the start of a slot to see when something in it is due. A timer at the start of a slot costs one wake-up, any other
//! timer two or three. If a later tokio works differently, the only effect is more wake-ups.

use std::sync::LazyLock;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

/// Width of the wheel's fine slots.
const SLOT: Duration = Duration::from_millis(64);

/// Width of the wheel's coarse slots. Periodic work uses a multiple of it.
pub const BEAT: Duration = Duration::from_millis(4_096);

static START: LazyLock<Instant> = LazyLock::new(Instant::now);

/// Sets the start of the wheel. Call it right before the runtime is built.
pub fn begin() {
    LazyLock::force(&START);
}

/// The next moment that is a multiple of `period`, the same one for every caller.
pub fn next(period: Duration) -> Instant {
    multiple_after(Instant::now(), period)
}

/// The first start of a slot after `time` has passed.
pub(crate) fn after(time: Duration) -> Instant {
    multiple_after(Instant::now() + time, SLOT)
}

/// Waits for `moment`, or forever without one.
pub async fn until(moment: Option<Instant>) {
    match moment {
        Some(moment) => sleep_until(moment).await,
        None => std::future::pending().await,
    }
}

fn multiple_after(moment: Instant, period: Duration) -> Instant {
    let number = moment.saturating_duration_since(*START).as_millis() / period.as_millis().max(1) + 1;
    *START + period.saturating_mul(u32::try_from(number).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_start_with_a_slot_and_never_early() {
        let before = Instant::now();
        for (moment, wait, slot) in [
            (next(BEAT * 2), Duration::ZERO, BEAT * 2),
            (
                after(Duration::from_millis(150)),
                Duration::from_millis(150),
                SLOT,
            ),
        ] {
            assert!(moment >= before + wait, "{wait:?}");
            assert!(moment <= Instant::now() + wait + slot, "{wait:?}");
            assert_eq!(
                moment.duration_since(*START).as_millis() % slot.as_millis(),
                0,
                "{wait:?}"
            );
        }
    }
}
