//! For which time the database has accounting records, and for which months it has their costs.

use std::collections::BTreeSet;

use jiff::Timestamp;
use jiff::civil::Date;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::query::{self, QueryError};

/// When the oldest record begins; `None` without records.
pub async fn first_record(settings: &Settings, paths: &Paths) -> Result<Option<Timestamp>, QueryError> {
    let query = "SELECT '', COALESCE(CAST(MIN(stime) AS CHAR), '') FROM history WHERE stime > 0";
    let rows = query::numbers(query, settings, paths).await?;
    Ok(rows
        .first()
        .and_then(|(_, second)| Timestamp::from_second(*second).ok()))
}

/// The first day of each month with costs.
pub async fn calculated_months(settings: &Settings, paths: &Paths) -> Result<BTreeSet<Date>, QueryError> {
    let query = "SELECT CAST(year AS CHAR), CAST(month AS CHAR) FROM vm_showback GROUP BY year, month";
    let rows = query::numbers(query, settings, paths).await?.into_iter();
    Ok(rows
        .filter_map(|(year, month)| Date::new(year.parse().ok()?, month, 1).ok())
        .collect())
}
