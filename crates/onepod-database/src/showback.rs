//! For which time the database has accounting records, and whether they have costs.

use std::ops::Range;

use jiff::Timestamp;
use jiff::civil::Date;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::query::{self, QueryError};

/// oned ignores all further records of one calculation (7.4.0, `calculate_showback`).
const MAX_RECORDS: u32 = 10_000;

/// When the oldest record begins; `None` without records.
pub async fn first_record(settings: &Settings, paths: &Paths) -> Result<Option<Timestamp>, QueryError> {
    let query = "SELECT '', COALESCE(CAST(MIN(stime) AS CHAR), '') FROM history WHERE stime > 0";
    let rows = query::numbers(query, settings, paths).await?;
    Ok(rows
        .first()
        .and_then(|(_, second)| Timestamp::from_second(*second).ok()))
}

/// How many machines have a record in this time of a month, but have no costs because of oned's limit.
pub async fn unbilled(
    month: Date,
    time: Range<Timestamp>,
    settings: &Settings,
    paths: &Paths,
) -> Result<i64, QueryError> {
    let (start, end) = (time.start.as_second(), time.end.as_second());
    let records = format!("FROM history WHERE stime < {end} AND (etime > {start} OR etime = 0)");
    let query = format!(
        "SELECT '', CAST(COUNT(DISTINCT vid) AS CHAR) {records} AND stime > 0 AND (SELECT COUNT(*) {records}) > {MAX_RECORDS} \
         AND NOT EXISTS (SELECT 1 FROM vm_showback WHERE vmid = vid AND year = {} AND month = {})",
        month.year(),
        month.month()
    );
    let rows = query::numbers(&query, settings, paths).await?;
    Ok(rows.first().map_or(0, |(_, count)| *count))
}
