//! When a timer runs: the next moment of its schedule on the wall clock. Pure: times in, times out.
//!
//! The wall clock can be set at any time, so nobody waits longer than [`MAX_WAIT`] before looking at it again.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::{Timestamp, ZonedDateTime};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_settings::CronSchedule;
use serde::Deserialize;

/// The longest wait between two looks at the wall clock.
pub(crate) const MAX_WAIT: Duration = Duration::from_mins(1);

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "RawSchedule")]
pub(crate) enum Schedule {
    Cron(Box<CronSchedule>),
    /// At these seconds of each minute.
    AtSeconds(BTreeSet<i8>),
    EverySeconds(u32),
}

/// The `schedule` of services.toml.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum RawSchedule {
    Cron(String),
    /// `HH:MM`
    Daily(String),
    AtSeconds(BTreeSet<i8>),
    EverySeconds(u32),
}

impl TryFrom<RawSchedule> for Schedule {
    type Error = BoxError;

    fn try_from(raw: RawSchedule) -> Result<Self, BoxError> {
        match raw {
            RawSchedule::Cron(text) => CronSchedule::parse(&text)
                .map(|schedule| Self::Cron(Box::new(schedule)))
                .explain(|problem| format!("cron: {text:?} is not valid: {problem}")),
            RawSchedule::Daily(time) => {
                let (hour, minute) = time.split_once(':').unwrap_or_default();
                Self::try_from(RawSchedule::Cron(format!("{minute} {hour} * * *")))
                    .explain(|_| format!("daily: {time:?} is not HH:MM"))
            }
            RawSchedule::AtSeconds(seconds) => {
                if seconds.is_empty() || seconds.iter().any(|second| !(0..60).contains(second)) {
                    return fail("at_seconds: must be one or more numbers from 0 to 59");
                }
                Ok(Self::AtSeconds(seconds))
            }
            RawSchedule::EverySeconds(0) => fail("every_seconds: must be at least 1"),
            RawSchedule::EverySeconds(seconds) => Ok(Self::EverySeconds(seconds)),
        }
    }
}

impl Schedule {
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::Cron(schedule) => schedule.to_string(),
            Self::AtSeconds(seconds) => {
                let seconds: Vec<String> = seconds.iter().map(|second| format!(":{second:02}")).collect();
                format!("each minute at {}", seconds.join(", "))
            }
            Self::EverySeconds(seconds) => format!("every {seconds} s"),
        }
    }

    /// The first moment of the schedule after `now`; `None` when the calendar ends.
    fn next(&self, now: &ZonedDateTime) -> Option<Timestamp> {
        match self {
            Self::Cron(schedule) => schedule.next(now),
            Self::AtSeconds(seconds) => {
                let now_second = i64::from(now.second());
                let in_this_minute = seconds.iter().map(|second| i64::from(*second));
                let in_the_next = in_this_minute.clone().map(|second| second + 60);
                let next = in_this_minute
                    .chain(in_the_next)
                    .find(|second| *second > now_second)?;
                Timestamp::from_second(now.timestamp().as_second() + next - now_second).ok()
            }
            Self::EverySeconds(seconds) => now
                .timestamp()
                .checked_add(Duration::from_secs(u64::from(*seconds)))
                .ok(),
        }
    }
}

/// The delay after the first failure. It doubles with each further one.
const FIRST_RETRY: Duration = Duration::from_mins(15);

/// The longest delay is 16 hours.
const MAX_DOUBLINGS: u32 = 6;

/// The next run of one timer.
#[derive(Debug)]
pub(crate) struct Timetable {
    schedule: Schedule,
    pub(crate) next: Option<Timestamp>,
    last_check: Timestamp,
}

impl Timetable {
    /// A run of a cron schedule that was missed since `last_run` is due at once. Other schedules run again soon anyway.
    pub(crate) fn new(schedule: Schedule, last_run: Option<Timestamp>, now: &ZonedDateTime) -> Self {
        let since = last_run
            .filter(|last| matches!(schedule, Schedule::Cron(_)) && *last <= now.timestamp())
            .map_or_else(
                || now.clone(),
                |last| last.to_zoned_datetime(now.time_zone().clone()),
            );
        Self {
            next: schedule.next(&since),
            schedule,
            last_check: now.timestamp(),
        }
    }

    /// Whether the timer is due. However many runs were missed, the next one is after `now`. When the clock was set back,
    /// the schedule restarts from the new time, or the next run could be a year away.
    pub(crate) fn is_due(&mut self, now: &ZonedDateTime) -> bool {
        let set_back = now.timestamp() < self.last_check;
        let due = !set_back && self.next.is_some_and(|next| next <= now.timestamp());
        self.last_check = now.timestamp();
        if set_back || due {
            self.next = self.schedule.next(now);
        }
        due
    }

    /// Repeats a failed run of a cron schedule before its next moment. `failures` counts those in a row.
    pub(crate) fn retry(&mut self, failures: u32, now: Timestamp) {
        let delay = FIRST_RETRY.saturating_mul(1 << failures.saturating_sub(1).min(MAX_DOUBLINGS));
        if matches!(self.schedule, Schedule::Cron(_))
            && let Ok(retry) = now.checked_add(delay)
            && self.next.is_none_or(|next| retry < next)
        {
            self.next = Some(retry);
        }
    }

    /// How long to wait until the next check, [`MAX_WAIT`] at most.
    pub(crate) fn wait(&self, now: Timestamp) -> Duration {
        let until = |next: Timestamp| Duration::try_from(next.duration_since(now)).unwrap_or_default();
        self.next.map_or(MAX_WAIT, until).min(MAX_WAIT)
    }
}

#[cfg(test)]
mod tests;
