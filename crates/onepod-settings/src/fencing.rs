//! The setting `ONEPOD_FENCING_SILENCE`.

use std::time::Duration;

use super::values::{InvalidValue, invalid};

/// Noticing a silence and asking the witnesses take up to half a minute.
pub(super) fn silence(text: &str) -> Result<Duration, InvalidValue> {
    match text.parse() {
        Ok(seconds @ 30..=86_400) => Ok(Duration::from_secs(seconds)),
        _ => invalid(
            format!("\"{text}\" is not a valid silence"),
            "Give seconds from 30 to 86400, without a unit.",
        ),
    }
}

#[test]
fn a_silence_is_whole_seconds() {
    assert_eq!(silence("60").ok(), Some(Duration::from_mins(1)));
    for text in ["0", "29", "60s", "86401"] {
        assert!(silence(text).is_err(), "{text}");
    }
}
