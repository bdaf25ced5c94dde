//! Explains a misspelt time zone. A wrong `TZ` is only a warning, because every program then works in UTC.

use std::env;

use jiff::tz::{self, TimeZone};

use crate::table::nearest_of;

/// What is wrong with the variable `TZ` of this process.
pub fn warning() -> Option<String> {
    let given = env::var_os("TZ")?;
    let given = given.to_string_lossy();
    let Ok(zone) = TimeZone::try_system() else {
        let advice = match nearest(&given) {
            Some(name) => format!("Did you mean {name}?"),
            None => "Use a name such as Europe/Madrid.".to_owned(),
        };
        return Some(format!(
            "TZ is not valid: the time zone {given:?} is unknown, so schedules and times use UTC. {advice}"
        ));
    };
    // jiff ignores the case of a name, but the C library opens the file of exactly that name.
    let name = zone.iana_name()?;
    (name != given && name.eq_ignore_ascii_case(&given))
        .then(|| format!("TZ is {given:?}, which OpenNebula's programs read as UTC. Did you mean {name}?"))
}

/// The known zone that `given` was most probably meant to be.
pub(crate) fn nearest(given: &str) -> Option<String> {
    nearest_of(given, tz::db().available().map(|name| name.to_string()))
}
