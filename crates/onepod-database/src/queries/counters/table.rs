//! Reads and writes the table `pool_control`.

use std::collections::BTreeMap;

use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query::{self, QueryError};

/// The last id that each pool has given out, by the name of the pool's table.
pub type Counters = BTreeMap<String, i32>;

/// A pool that has never had an object has no counter.
pub async fn read(settings: &Settings, paths: &Paths) -> Result<Counters, QueryError> {
    let query = "SELECT tablename, CAST(last_oid AS CHAR) FROM pool_control";
    Ok(query::numbers(query, settings, paths)
        .await?
        .into_iter()
        .collect())
}

/// Sets the counter of a pool. oned must not run.
pub async fn set(
    pool: &'static str,
    last: i32,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), QueryError> {
    let replace = format!("REPLACE INTO pool_control (tablename, last_oid) VALUES ('{pool}', {last})");
    query::execute(&[&replace], settings, paths).await
}

/// Raises a pool's entry of `counters` to `id`, unless the entry is higher already.
pub fn include(counters: &mut Counters, pool: &str, id: i32) {
    let last = counters.entry(pool.to_owned()).or_insert(id);
    *last = id.max(*last);
}
