//! For which time the database has accounting records.

use jiff::Timestamp;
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
