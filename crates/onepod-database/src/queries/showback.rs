//! For which time the database has accounting records, and whether they have costs.

use std::ops::Range;

use jiff::Timestamp;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query::{self, QueryError};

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

/// How many machines have a record in this time that is beyond oned's limit. Their costs are missing, partial or those of an earlier night.
pub async fn unbilled(time: Range<Timestamp>, settings: &Settings, paths: &Paths) -> Result<i64, QueryError> {
    let (start, end) = (time.start.as_second(), time.end.as_second());
    let query = format!(
        "SELECT '', CAST(COUNT(DISTINCT vid) AS CHAR) FROM (SELECT vid, stime FROM history WHERE stime < {end} \
         AND (etime > {start} OR etime = 0) ORDER BY vid, seq LIMIT {} OFFSET {MAX_RECORDS}) AS ignored WHERE stime > 0",
        i64::MAX
    );
    let rows = query::numbers(&query, settings, paths).await?;
    Ok(rows.first().map_or(0, |(_, count)| *count))
}
