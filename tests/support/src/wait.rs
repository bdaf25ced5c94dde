//! Waiting for a condition, with a deadline. Tests that use this crate sleep only through this module.

use std::fmt;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Error, Result};

/// The shortest interval of [`until`], for waits that aim at a moment.
pub const INTERVAL: Duration = Duration::from_millis(20);
const LONGEST_INTERVAL: Duration = Duration::from_millis(250);

/// The factor on timeouts for tests that share the processors with others.
pub const LOAD_FACTOR: u32 = 3;

static TIMEOUT_FACTOR: OnceLock<u32> = OnceLock::new();
static BACKS_OFF: AtomicBool = AtomicBool::new(false);

/// Multiplies every timeout of this process. Only the first call has an effect.
pub fn scale_timeouts(factor: u32) {
    let _ = TIMEOUT_FACTOR.set(factor);
}

/// Lets the interval of [`until`] grow with the time that it has waited, in this process. Attempts take processor time from the tests
/// beside it; a program that measures time must not call this.
pub fn back_off() {
    BACKS_OFF.store(true, Ordering::Relaxed);
}

/// The error that ends a wait before its deadline: the condition cannot become true any more, or must not have been false.
#[derive(Debug)]
pub struct GiveUp(pub String);

impl fmt::Display for GiveUp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for GiveUp {}

/// Repeats `attempt` until it succeeds. Its errors mean "not yet", except [`GiveUp`]. After the timeout the error names what was
/// waited for and the last reason.
pub fn until<T>(what: &str, timeout: Duration, attempt: impl FnMut() -> Result<T>) -> Result<T> {
    let backs_off = BACKS_OFF.load(Ordering::Relaxed);
    repeat(
        |waited| interval(waited, backs_off),
        what,
        scaled(timeout),
        attempt,
    )
}

/// The same for a time that the docs promise, which no factor stretches.
pub fn within<T>(what: &str, promised: Duration, attempt: impl FnMut() -> Result<T>) -> Result<T> {
    repeat(|waited| interval(waited, true), what, promised, attempt)
}

fn scaled(timeout: Duration) -> Duration {
    timeout.saturating_mul(*TIMEOUT_FACTOR.get_or_init(|| 1))
}

fn interval(waited: Duration, backs_off: bool) -> Duration {
    let longest = if backs_off { LONGEST_INTERVAL } else { INTERVAL };
    (waited / 4).clamp(INTERVAL, longest)
}

/// The same with an interval between two attempts.
pub fn until_every<T>(
    interval: Duration,
    what: &str,
    timeout: Duration,
    attempt: impl FnMut() -> Result<T>,
) -> Result<T> {
    repeat(|_| interval, what, scaled(timeout), attempt)
}

fn repeat<T>(
    interval: impl Fn(Duration) -> Duration,
    what: &str,
    timeout: Duration,
    mut attempt: impl FnMut() -> Result<T>,
) -> Result<T> {
    let start = Instant::now();
    loop {
        match attempt() {
            Ok(value) => return Ok(value),
            Err(error) if error.is::<GiveUp>() => {
                return Err(error.context(format!("while waiting for {what}")));
            }
            Err(error) if start.elapsed() >= timeout => {
                return Err(
                    last_reason(&error).context(format!("{what}: not within {} s", timeout.as_secs()))
                );
            }
            Err(_) => pause(interval(start.elapsed())),
        }
    }
}

fn last_reason(error: &Error) -> Error {
    Error::msg(format!("last reason: {}", format!("{error:#}").trim()))
}

/// Sleeps, for tests in which the time itself matters: an outage of that length, or an idle process.
#[expect(
    clippy::disallowed_methods,
    reason = "the one place of this crate that lets time pass"
)]
pub fn pause(time: Duration) {
    std::thread::sleep(time);
}

#[cfg(test)]
mod tests {
    use super::*;
    use anyhow::{anyhow, ensure};

    #[test]
    fn repeats_until_success() {
        let mut attempts = 0;
        let found = until("the third attempt", Duration::from_secs(30), || {
            attempts += 1;
            ensure!(attempts == 3, "attempt {attempts}");
            Ok(attempts)
        });
        assert_eq!(found.unwrap(), 3);
    }

    #[test]
    fn the_interval_grows_only_with_back_off() {
        let intervals =
            |backs_off| [0, 400, 60_000].map(|ms| interval(Duration::from_millis(ms), backs_off).as_millis());
        assert_eq!(intervals(true), [20, 100, 250]);
        assert_eq!(intervals(false), [20, 20, 20]);
    }

    #[test]
    fn timeout_names_the_condition_and_the_last_reason() {
        let error = until::<()>("the pod", Duration::ZERO, || Err(anyhow!("no pod\n"))).unwrap_err();
        assert_eq!(
            format!("{error:#}"),
            "the pod: not within 0 s: last reason: no pod"
        );
    }

    #[test]
    fn give_up_ends_the_wait_early() {
        let attempt = || Err(GiveUp("it exited".to_owned()).into());
        let error = until::<()>("the pod", Duration::from_mins(10), attempt).unwrap_err();
        assert_eq!(format!("{error:#}"), "while waiting for the pod: it exited");
    }
}
