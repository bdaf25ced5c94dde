//! The size of the database, and the number of finished virtual machines, which OpenNebula never deletes by itself.

use std::collections::{BTreeMap, BTreeSet};

use const_format::formatcp;
use one_objects::vm;
use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::{Database, Settings};
use onepod_status::StatusBoard;
use onepod_status::growth::GrowthView;
use tokio::time::{sleep, sleep_until};

use crate::connection::query::{self, QueryError};

/// The tables that grow with time. All others are counted together.
const GROWING_TABLES: [&str; 6] = [
    "history",
    "hook_log",
    "host_monitoring",
    "vm_monitoring",
    "vm_pool",
    "vm_showback",
];

const FINISHED_VMS: &str = formatcp!("vm_pool WHERE state = {}", vm::State::Done.number());

/// Measures every ten minutes, until it is dropped.
pub async fn watch(settings: &Settings, paths: &Paths, board: &StatusBoard) {
    // The start has more urgent work.
    sleep(BEAT * 15).await;
    loop {
        measure(settings, paths, board).await;
        sleep_until(wakeups::next(BEAT * 150)).await;
    }
}

/// The last values stay if the database cannot be read, which the lease and the probes report.
pub async fn measure(settings: &Settings, paths: &Paths, board: &StatusBoard) {
    let sizes = bytes(settings, paths).await;
    match (sizes, count(FINISHED_VMS, settings, paths).await) {
        (Ok(bytes), Ok(finished_vms)) => board.set_growth(GrowthView { bytes, finished_vms }),
        (Err(error), _) | (_, Err(error)) => tracing::debug!("database: cannot read its size: {error}"),
    }
}

/// The number of virtual machines in the state DONE.
pub async fn finished_vms(settings: &Settings, paths: &Paths) -> Result<u64, String> {
    Ok(count(FINISHED_VMS, settings, paths).await?)
}

/// The number of records of all virtual machines' history.
pub async fn history_records(settings: &Settings, paths: &Paths) -> Result<u64, String> {
    Ok(count("history", settings, paths).await?)
}

/// The ids of all virtual machines, in any state.
pub async fn vm_ids(settings: &Settings, paths: &Paths) -> Result<BTreeSet<u32>, QueryError> {
    let rows = query::numbers("SELECT '', CAST(oid AS CHAR) FROM vm_pool", settings, paths).await?;
    Ok(rows.into_iter().map(|(_, id)| id).collect())
}

/// The highest id that a virtual machine has had; `None` before the first one.
pub async fn last_vm_id(settings: &Settings, paths: &Paths) -> Result<Option<u32>, QueryError> {
    let counter = "SELECT '', CAST(last_oid AS CHAR) FROM pool_control WHERE tablename = 'vm_pool'";
    Ok(query::numbers(counter, settings, paths)
        .await?
        .pop()
        .map(|(_, id)| id))
}

async fn count(rows: &str, settings: &Settings, paths: &Paths) -> Result<u64, QueryError> {
    let count = format!("SELECT '', CAST(COUNT(*) AS CHAR) FROM {rows}");
    let rows = query::numbers::<u64>(&count, settings, paths).await?;
    Ok(rows.iter().map(|(_, count)| count).sum())
}

/// By the server's estimate, which needs no look at the rows.
async fn bytes(settings: &Settings, paths: &Paths) -> Result<BTreeMap<String, u64>, QueryError> {
    let sizes = match settings.database() {
        Database::Sqlite => {
            "SELECT '', CAST(page_count * page_size AS CHAR) FROM pragma_page_count, pragma_page_size"
        }
        Database::MySql(_) => {
            "SELECT table_name, CAST(COALESCE(data_length + index_length, 0) AS CHAR) FROM information_schema.tables \
             WHERE table_schema = DATABASE()"
        }
    };
    let mut tables = BTreeMap::new();
    for (table, bytes) in query::numbers::<u64>(sizes, settings, paths).await? {
        let name = GROWING_TABLES.into_iter().find(|name| *name == table);
        *tables.entry(name.unwrap_or("other").to_owned()).or_default() += bytes;
    }
    Ok(tables)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[tokio::test]
    async fn sqlite_has_the_size_of_its_file() {
        let scratch = scratch::Scratch::new();
        let settings = scratch::settings(&[]);
        let paths = &scratch.paths;
        fs::create_dir_all(paths.data()).unwrap();
        fs::write(paths.sqlite(), "").unwrap();
        let rows = [
            "CREATE TABLE vm_pool (state)",
            "INSERT INTO vm_pool VALUES (6), (3), (6)",
        ];
        query::execute(&rows, &settings, paths).await.unwrap();

        let file = fs::metadata(paths.sqlite()).unwrap().len();
        let sizes = bytes(&settings, paths).await.unwrap();
        assert_eq!(sizes, [("other".to_owned(), file)].into());
        assert_eq!(finished_vms(&settings, paths).await, Ok(2));
    }
}
