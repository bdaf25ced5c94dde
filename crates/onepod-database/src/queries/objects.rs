//! The objects of a database, without oned: their numbers, to compare a restored database with the original, and their states.

use std::collections::BTreeMap;

use mysql_async::prelude::Queryable as _;
use one_objects::vm::{LcmState, State};
use onepod_os::paths::Paths;
use onepod_settings::{MySql, Settings};

#[doc(hidden)]
pub use crate::compat::{LocalImage, local_images, vm_states};
use crate::connection::mysql::{self, MySqlError};
use crate::connection::query;

/// Rows by table, such as `vm_pool`. Deleted virtual machines count too.
pub type Objects = BTreeMap<String, i64>;

/// How many objects each pool has.
pub async fn count(settings: &Settings, paths: &Paths) -> Result<Objects, String> {
    let tables = query::tables(settings, paths).await?;
    let counts: Vec<String> = tables
        .iter()
        .filter(|table| table.ends_with("_pool"))
        .map(|pool| format!("SELECT '{pool}', CAST(COUNT(*) AS CHAR) FROM {pool}"))
        .collect();
    if counts.is_empty() {
        return Ok(Objects::new());
    }
    let rows = query::numbers(&counts.join(" UNION ALL "), settings, paths).await?;
    Ok(rows.into_iter().collect())
}

/// Each pair of `STATE` and `LCM_STATE` that a virtual machine in one of the two states has.
pub async fn states_of_vms(server: &MySql, states: [State; 2]) -> Result<Vec<(State, LcmState)>, MySqlError> {
    let (name, [one, other]) = (server.name(), states.map(State::number));
    let query =
        format!("SELECT DISTINCT state, lcm_state FROM `{name}`.vm_pool WHERE state IN ({one}, {other})");
    let rows: Vec<(i32, i32)> =
        mysql::with_connection(server, async |connection| Ok(connection.query(query).await?)).await?;
    Ok(rows
        .into_iter()
        .map(|(state, lcm_state)| (state.into(), lcm_state.into()))
        .collect())
}
