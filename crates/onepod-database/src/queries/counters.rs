//! The counters in `pool_control`, from which oned takes the id of each new object.
//!
//! When oned cannot read a counter, oned sets the counter to 0 (`PoolSQL::allocate`, 7.0.2 to 7.4.0). Every later allocation in that pool then
//! collides with an object, and fails with an empty message. The proxy prevents the reset, but not for sqlite, and not in a database that oned
//! has used without the proxy.

use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::Settings;
use onepod_status::StatusBoard;
use tokio::time::sleep_until;

use crate::connection::query::{self, QueryError};
use crate::queries::ids::high_water;

pub(crate) mod table;

pub use table::{Counters, include, read, set};

/// Repairs the counters every minute and copies them to the volume, until it is dropped.
pub async fn watch(settings: &Settings, paths: &Paths, board: &StatusBoard) {
    loop {
        sleep_until(wakeups::next(BEAT * 15)).await;
        match repair(settings, paths).await {
            Ok(repairs) => repairs.iter().for_each(|text| {
                tracing::warn!("database: {text}");
                board.error("database", text);
            }),
            // The lease and the probes report a database that cannot be read.
            Err(error) => tracing::debug!("database: cannot check the ID counters: {error}"),
        }
        if let Err(error) = high_water::update(settings, paths).await {
            tracing::debug!("database: cannot copy the ID counters to the volume: {error}");
        }
    }
}

/// Raises each counter that is below the highest id of its pool, as `onedb fsck` does, and describes each repair. oned may run meanwhile,
/// because it raises a counter before it uses the id.
pub async fn repair(settings: &Settings, paths: &Paths) -> Result<Vec<String>, QueryError> {
    let mut pools = query::tables(settings, paths).await?;
    if !pools.iter().any(|table| table == "pool_control") {
        return Ok(Vec::new());
    }
    let counters = query::pairs("SELECT tablename, '' FROM pool_control", settings, paths).await?;
    pools.retain(|table| counters.iter().any(|(pool, _)| pool == table));
    let highest = |pool: &str| format!("(SELECT MAX(oid) FROM `{pool}`)");
    // After the greatest id, oned starts at 0 on purpose.
    let is_low = |pool: &str| {
        let highest = highest(pool);
        format!(
            "tablename = '{pool}' AND last_oid < {highest} AND {highest} < {}",
            i32::MAX
        )
    };
    let select = |pool: &String| {
        format!(
            "SELECT tablename, CAST(last_oid AS CHAR) FROM pool_control WHERE {}",
            is_low(pool)
        )
    };
    let selects: Vec<String> = pools.iter().map(select).collect();
    if selects.is_empty() {
        return Ok(Vec::new());
    }
    let mut repairs = Vec::new();
    for (pool, last) in query::pairs(&selects.join(" UNION ALL "), settings, paths).await? {
        let raise = format!(
            "UPDATE pool_control SET last_oid = {} WHERE {}",
            highest(&pool),
            is_low(&pool)
        );
        query::execute(&[&raise], settings, paths).await?;
        repairs.push(format!(
            "the ID counter for {pool} was {last}, below the ids in use, so no such object could be created; it is repaired"
        ));
    }
    Ok(repairs)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[tokio::test]
    async fn only_a_counter_below_its_pool_is_raised() {
        let scratch = scratch::Scratch::new();
        let settings = scratch::settings(&[]);
        let paths = &scratch.paths;
        fs::create_dir_all(paths.data()).unwrap();
        fs::write(paths.sqlite(), "").unwrap();
        assert_eq!(repair(&settings, paths).await.unwrap(), Vec::<String>::new());
        let tables = "CREATE TABLE pool_control (tablename, last_oid);
            INSERT INTO pool_control VALUES ('acl', 3), ('gone', 0), ('host_pool', 9), ('vm_pool', 0), ('zone_pool', 99);
            CREATE TABLE acl (oid); INSERT INTO acl VALUES (2147483647);
            CREATE TABLE host_pool (oid);
            CREATE TABLE vm_pool (oid); INSERT INTO vm_pool VALUES (0), (41);
            CREATE TABLE zone_pool (oid); INSERT INTO zone_pool VALUES (0)";
        query::execute(&[tables], &settings, paths).await.unwrap();

        let repairs = repair(&settings, paths).await.unwrap();

        assert!(
            matches!(&repairs[..], [only] if only.contains("vm_pool was 0")),
            "{repairs:?}"
        );
        let all = "SELECT '', GROUP_CONCAT(last_oid) FROM pool_control";
        assert_eq!(
            query::pairs(all, &settings, paths).await.unwrap()[0].1,
            "3,0,9,41,99"
        );
    }
}
