//! The settings `ONEPOD_PURGE_*`.

use super::CronSchedule;
use super::values::{InvalidValue, invalid};

/// What the timer `purge` deletes, and when.
#[derive(Debug, Clone)]
pub struct Purge {
    pub after_days: u16,
    /// Also the history of virtual machines that still exist.
    pub includes_history: bool,
    pub schedule: CronSchedule,
}

/// At least one, so that showback has counted what is deleted.
pub(super) fn days(text: &str) -> Result<u16, InvalidValue> {
    match text.parse() {
        Ok(days @ 1..=10_000) => Ok(days),
        _ => invalid(
            format!("\"{text}\" is not a valid age"),
            "Give days from 1 to 10000, without a unit. Remove the setting to purge nothing.",
        ),
    }
}

#[test]
fn an_age_is_whole_days() {
    assert_eq!(days("90").ok(), Some(90));
    for text in ["0", "-1", "90d", "1.5", "10001"] {
        assert!(days(text).is_err(), "{text}");
    }
}
