//! For which time the database has accounting records, and those that oned leaves without costs.

use std::ops::{Range, RangeInclusive};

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

/// The machines with a record in this time that is beyond oned's limit, in ascending order. Their costs are missing, partial or those
/// of an earlier night.
pub async fn unbilled(
    time: &Range<Timestamp>,
    settings: &Settings,
    paths: &Paths,
) -> Result<Vec<i32>, QueryError> {
    let query = format!(
        "SELECT '', CAST(vid AS CHAR) FROM (SELECT vid FROM history WHERE {} ORDER BY vid, seq LIMIT {} OFFSET {MAX_RECORDS}) \
         AS ignored GROUP BY vid ORDER BY vid",
        during(time),
        i64::MAX
    );
    let rows = query::numbers(&query, settings, paths).await?;
    Ok(rows.into_iter().map(|(_, id)| id).collect())
}

/// The XML of these machines' records in this time, each with its machine, in their order.
pub async fn records(
    machines: RangeInclusive<i32>,
    time: &Range<Timestamp>,
    settings: &Settings,
    paths: &Paths,
) -> Result<Vec<(String, i32)>, QueryError> {
    let (first, last) = machines.into_inner();
    let query = format!(
        "SELECT body, CAST(vid AS CHAR) FROM history WHERE vid BETWEEN {first} AND {last} AND {} ORDER BY vid, seq",
        during(time)
    );
    query::numbers(&query, settings, paths).await
}

fn during(time: &Range<Timestamp>) -> String {
    let (start, end) = (time.start.as_second(), time.end.as_second());
    format!("stime < {end} AND (etime > {start} OR etime = 0)")
}
