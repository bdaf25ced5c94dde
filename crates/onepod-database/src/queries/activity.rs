//! What changes in a working cloud, read from the database at little cost.

use std::collections::BTreeMap;

use const_format::formatcp;
use one_objects::{host, vm};
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

#[doc(hidden)]
pub use crate::compat::unsettled_vms;
use crate::connection::query::{self, QueryError};
use crate::queries::document;

/// By id, the `LCM_STATE` of each virtual machine that is active but not running, and `LcmInit` for a pending one.
pub async fn states_of_unsettled_vms(
    settings: &Settings,
    paths: &Paths,
) -> Result<BTreeMap<i32, vm::LcmState>, QueryError> {
    let query = formatcp!(
        "SELECT CAST(oid AS CHAR), CAST(lcm_state AS CHAR) FROM vm_pool WHERE state = {} OR state = {} AND lcm_state <> {}",
        vm::State::Pending.number(),
        vm::State::Active.number(),
        vm::LcmState::Running.number()
    );
    Ok(by_id(query::numbers(query, settings, paths).await?))
}

/// By id, the time of the newest monitoring data of each host that counts as monitored, or 0.
pub async fn last_monitored(settings: &Settings, paths: &Paths) -> Result<BTreeMap<i32, i64>, QueryError> {
    let query = formatcp!(
        "SELECT CAST(oid AS CHAR), CAST(COALESCE(newest, 0) AS CHAR) FROM host_pool LEFT JOIN \
        (SELECT hid, MAX(last_mon_time) AS newest FROM host_monitoring GROUP BY hid) AS history ON hid = oid WHERE state = {}",
        host::State::Monitored.number()
    );
    Ok(by_id(query::numbers(query, settings, paths).await?))
}

/// The guests that a monitored host has reported although oned does not have them there. Each id has the time at which that machine last
/// came to a host or left one, or 0. A foreign domain has the id -1.
pub async fn zombies(settings: &Settings, paths: &Paths) -> Result<BTreeMap<i32, i64>, QueryError> {
    let query = format!(
        "SELECT CAST(oid AS CHAR), body FROM host_pool WHERE state IN {} AND body LIKE '%<ZOMBIES>%'",
        host::State::sql_list(host::State::gets_reports)
    );
    let mut zombies = BTreeMap::new();
    for (id, body) in query::pairs(&query, settings, paths).await? {
        if let Some(host) = document::read("host_pool", id, &body) {
            let ids = host.root().string("TEMPLATE/ZOMBIES").split(',');
            zombies.extend(ids.filter_map(|id| Some((id.trim().parse::<i32>().ok()?, 0))));
        }
    }
    if !zombies.is_empty() {
        let ids = zombies.keys().map(i32::to_string).collect::<Vec<_>>().join(", ");
        let query = format!(
            "SELECT CAST(vid AS CHAR), CAST(MAX(CASE etime WHEN 0 THEN stime ELSE etime END) AS CHAR) FROM history WHERE vid IN ({ids}) GROUP BY vid"
        );
        zombies.extend(by_id::<i64>(query::numbers(&query, settings, paths).await?));
    }
    Ok(zombies)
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

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[tokio::test]
    async fn an_offline_host_has_no_zombies() {
        let scratch = scratch::Scratch::new();
        let (settings, paths) = (&scratch::settings(&[]), &scratch.paths);
        fs::create_dir_all(paths.data()).unwrap();
        fs::write(paths.sqlite(), "").unwrap();
        let tables = "CREATE TABLE host_pool (oid, state, body); CREATE TABLE history (vid, stime, etime);
            INSERT INTO host_pool VALUES (0, 2, '<HOST><TEMPLATE><ZOMBIES><![CDATA[5, 6]]></ZOMBIES></TEMPLATE></HOST>'),
                (1, 8, '<HOST><TEMPLATE><ZOMBIES><![CDATA[7]]></ZOMBIES></TEMPLATE></HOST>');
            INSERT INTO history VALUES (5, 10, 20), (5, 30, 0)";
        query::execute(&[tables], settings, paths).await.unwrap();

        assert_eq!(zombies(settings, paths).await.unwrap(), [(5, 30), (6, 0)].into());
    }
}
