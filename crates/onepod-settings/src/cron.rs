//! Schedules in the syntax of cron, with an optional time zone.

use std::fmt;

use croner::Cron;
use croner::parser::{CronParser, Seconds, Year};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

use crate::time_zone;

/// `MINUTE HOUR DAY MONTH WEEKDAY`, or a name such as `@daily`. `CRON_TZ=ZONE` in front replaces the time zone of the pod.
///
/// A fixed time that the clock skips in spring is moved to the end of the gap. One that autumn has twice counts once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CronSchedule {
    text: String,
    fields: Cron,
    zone: Option<TimeZone>,
}

impl CronSchedule {
    /// The error is a clause.
    pub fn parse(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let (zone, fields) = match text.strip_prefix("CRON_TZ=") {
            Some(rest) => {
                let (name, fields) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
                let zone = TimeZone::get(name).map_err(|_| match time_zone::nearest(name) {
                    Some(meant) => {
                        format!("the time zone {name:?} is unknown (the most similar one is {meant})")
                    }
                    None => format!("the time zone {name:?} is unknown"),
                })?;
                (Some(zone), fields)
            }
            None => (None, text),
        };
        let parser = CronParser::builder()
            .seconds(Seconds::Disallowed)
            .year(Year::Disallowed)
            .build();
        let schedule = Self {
            text: text.to_owned(),
            fields: parser
                .parse(fields.trim())
                .map_err(|error| error.to_string().trim_end_matches('.').to_owned())?,
            zone,
        };
        if schedule
            .next(&Timestamp::UNIX_EPOCH.to_zoned_datetime(TimeZone::UTC))
            .is_none()
        {
            return Err("there is no such day".to_owned());
        }
        Ok(schedule)
    }

    /// The first moment after `now`; `None` when the calendar ends.
    pub fn next(&self, now: &ZonedDateTime) -> Option<Timestamp> {
        let zone = self.zone.as_ref().unwrap_or(now.time_zone());
        let now = now.timestamp().to_zoned_datetime(zone.clone());
        let next = self.fields.find_next_occurrence(&now, false).ok()?;
        Some(next.timestamp())
    }
}

impl fmt::Display for CronSchedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelt_time_zone_gets_a_suggestion() {
        let error = CronSchedule::parse("CRON_TZ=Europe/Madird @daily").unwrap_err();
        assert!(error.contains("Europe/Madrid"), "{error}");
    }

    #[test]
    fn the_time_zone_of_a_schedule_replaces_that_of_the_pod() {
        let now: ZonedDateTime = "2026-07-01T12:00:00+00:00[UTC]".parse().unwrap();
        for (text, expected) in [
            ("30 2 * * *", "2026-07-02T02:30:00Z"),
            ("CRON_TZ=Europe/Madrid 30 2 * * *", "2026-07-02T00:30:00Z"),
            ("CRON_TZ=UTC\t 30  2\t* * *", "2026-07-02T02:30:00Z"),
            ("@daily", "2026-07-02T00:00:00Z"),
            ("0 3 * * SUN", "2026-07-05T03:00:00Z"),
        ] {
            let next = CronSchedule::parse(text).unwrap().next(&now);
            assert_eq!(next, Some(expected.parse().unwrap()), "{text}");
        }
        for text in ["CRON_TZ=Mars/Base 30 2 * * *", "CRON_TZ=UTC"] {
            assert!(CronSchedule::parse(text).is_err(), "{text}");
        }
    }
}
