//! What changes in a working cloud, read from the database at little cost.

use std::collections::BTreeMap;

use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

use crate::objects::element;
use crate::query::{self, QueryError};

/// By id, the `LCM_STATE` of each virtual machine that is active but not running, and 0 for a pending one.
pub async fn unsettled_vms(settings: &Settings, paths: &Paths) -> Result<BTreeMap<i32, usize>, QueryError> {
    let query = "SELECT CAST(oid AS CHAR), CAST(lcm_state AS CHAR) FROM vm_pool WHERE state = 1 OR state = 3 AND lcm_state <> 3";
    Ok(by_id(query::numbers(query, settings, paths).await?))
}

/// By id, the time of the newest monitoring data of each host that counts as monitored, or 0.
pub async fn last_monitored(settings: &Settings, paths: &Paths) -> Result<BTreeMap<i32, i64>, QueryError> {
    let query = "SELECT CAST(oid AS CHAR), CAST(COALESCE(newest, 0) AS CHAR) FROM host_pool LEFT JOIN \
        (SELECT hid, MAX(last_mon_time) AS newest FROM host_monitoring GROUP BY hid) AS history ON hid = oid WHERE state = 2";
    Ok(by_id(query::numbers(query, settings, paths).await?))
}

/// The ids of the guests that a host has reported although oned does not have them there. A foreign domain has the id -1.
pub async fn zombies(settings: &Settings, paths: &Paths) -> Result<Vec<i32>, QueryError> {
    let rows = query::pairs(
        "SELECT body, '' FROM host_pool WHERE body LIKE '%<ZOMBIES>%'",
        settings,
        paths,
    )
    .await?;
    let ids = rows
        .iter()
        .flat_map(|(host, _)| element(host, "ZOMBIES").unwrap_or_default().split(','));
    Ok(ids.filter_map(|id| id.trim().parse().ok()).collect())
}

/// How many percent of the server's `max_connections` are in use.
pub async fn used_connections(settings: &Settings, paths: &Paths) -> Result<u64, QueryError> {
    if matches!(settings.database(), Database::Sqlite) {
        return Ok(0);
    }
    let value = |rows: Vec<(String, u64)>| rows.first().map_or(0, |(_, number)| *number);
    let used = value(query::numbers("SHOW GLOBAL STATUS LIKE 'Threads_connected'", settings, paths).await?);
    let limit = value(query::numbers("SHOW VARIABLES LIKE 'max_connections'", settings, paths).await?);
    Ok((used * 100).checked_div(limit).unwrap_or(0))
}

fn by_id<T>(rows: Vec<(String, T)>) -> BTreeMap<i32, T> {
    rows.into_iter()
        .filter_map(|(id, value)| Some((id.parse().ok()?, value)))
        .collect()
}
