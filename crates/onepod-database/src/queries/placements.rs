//! What oned takes the guests of a host for, and which of them monitord has not heard of.

use std::collections::BTreeSet;

use const_format::formatcp;
use one_objects::vm::{LcmState, State};
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::connection::query::QueryError;
use crate::queries::document;
use crate::queries::rows::Rows;

const RUNNING: &str = formatcp!(
    "state = {} AND lcm_state = {}",
    State::Active.number(),
    LcmState::Running.number()
);
/// The states from which a report of a running domain takes a guest to RUNNING, unless an operation is under way.
const NOT_RUNNING: &str = formatcp!(
    "state IN ({}, {}) OR lcm_state = {}",
    State::Poweroff.number(),
    State::Suspended.number(),
    LcmState::Unknown.number()
);

/// The ids of a host's guests, without those in an operation or a failure.
#[derive(Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Placed {
    pub running: Vec<i32>,
    /// Powered off, suspended or unknown.
    pub not_running: Vec<i32>,
}

pub async fn on_host(host: i32, settings: &Settings, paths: &Paths) -> Result<Placed, QueryError> {
    let rows = Rows::new(settings, paths);
    let mut ids = Vec::new();
    for body in rows.bodies("host_pool", &format!("oid = {host}")).await?.values() {
        if let Some(document) = document::read("host_pool", host, body) {
            ids.extend(document.root().numbers::<i32>("VMS/ID"));
        }
    }
    let mut placed = Placed::default();
    if ids.is_empty() {
        return Ok(placed);
    }
    let column = formatcp!("CASE WHEN {RUNNING} THEN 'running' ELSE '' END");
    let condition = format!("oid IN ({}) AND ({RUNNING} OR {NOT_RUNNING})", list(&ids));
    for (id, kind) in rows.select(["oid", column], "vm_pool", &condition).await? {
        if kind.is_empty() {
            placed.not_running.push(id);
        } else {
            placed.running.push(id);
        }
    }
    Ok(placed)
}

/// The running guests that were on their host at that time, and have no later monitoring data. `among` limits the search.
pub async fn unreported_since(
    time: i64,
    among: Option<&[i32]>,
    settings: &Settings,
    paths: &Paths,
) -> Result<BTreeSet<i32>, QueryError> {
    let selection = match among {
        Some([]) => return Ok(BTreeSet::new()),
        Some(ids) => format!("oid IN ({})", list(ids)),
        None => "TRUE".to_owned(),
    };
    // Subqueries with a value keep MariaDB from turning them into joins that read the whole tables. To SQLite, a bare
    // `oid` in them would be the number of their own row.
    let condition = format!(
        "{selection} AND {RUNNING} \
         AND (SELECT last_poll FROM vm_monitoring WHERE vmid = vm_pool.oid AND last_poll > {time} LIMIT 1) IS NULL \
         AND (SELECT stime FROM history WHERE vid = vm_pool.oid AND stime > {time} LIMIT 1) IS NULL"
    );
    let rows = Rows::new(settings, paths).select(["oid", "''"], "vm_pool", &condition);
    Ok(rows.await?.into_keys().collect())
}

fn list(ids: &[i32]) -> String {
    ids.iter().map(i32::to_string).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::connection::query;

    /// 1 to 3 run: 1 has fresh data, 2 has old ones, and 3 has just come. 4 is off, 5 migrates, and 6 runs on another host.
    #[tokio::test]
    async fn guests_in_an_operation_and_new_ones_are_left_out() {
        let scratch = scratch::Scratch::new();
        let (settings, paths) = (&scratch::settings(&[]), &scratch.paths);
        fs::create_dir_all(paths.data()).unwrap();
        fs::write(paths.sqlite(), "").unwrap();
        let tables = "CREATE TABLE host_pool (oid, body); CREATE TABLE vm_pool (oid, state, lcm_state);
            CREATE TABLE vm_monitoring (vmid, last_poll); CREATE TABLE history (vid, stime);
            INSERT INTO host_pool VALUES (0, '<HOST><VMS><ID>1</ID><ID>2</ID><ID>3</ID><ID>4</ID><ID>5</ID></VMS></HOST>');
            INSERT INTO vm_pool VALUES (1, 3, 3), (2, 3, 3), (3, 3, 3), (4, 8, 0), (5, 3, 4), (6, 3, 3);
            INSERT INTO vm_monitoring VALUES (1, 50), (1, 150), (2, 50);
            INSERT INTO history VALUES (1, 10), (2, 10), (3, 10), (3, 120)";
        query::execute(&[tables], settings, paths).await.unwrap();

        let placed = on_host(0, settings, paths).await.unwrap();
        assert_eq!(
            (&placed.running[..], &placed.not_running[..]),
            (&[1, 2, 3][..], &[4][..])
        );
        let unreported = async |among| unreported_since(100, among, settings, paths).await.unwrap();
        assert_eq!(unreported(Some(&placed.running)).await, [2].into());
        assert_eq!(unreported(None).await, [2, 6].into());
    }
}
