//! The objects of a database, without oned: their numbers, to compare a restored database with the original, and where their files are.

use std::collections::BTreeMap;

use mysql_async::prelude::Queryable as _;
use onepod_os::paths::Paths;
use onepod_settings::{MySql, Settings};

use super::mysql::{self, MySqlError};
use super::query;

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
pub async fn vm_states(server: &MySql, [one, other]: [i32; 2]) -> Result<Vec<(i32, usize)>, MySqlError> {
    let name = server.name();
    let query =
        format!("SELECT DISTINCT state, lcm_state FROM `{name}`.vm_pool WHERE state IN ({one}, {other})");
    mysql::with_connection(server, async |connection| Ok(connection.query(query).await?)).await
}

/// An image whose file is on the front-end.
#[derive(Debug)]
pub struct LocalImage {
    pub id: String,
    pub name: String,
    pub source: String,
}

/// Part of the released interface. [`crate::local_files::list`] also has the disks of guests.
pub async fn local_images(settings: &Settings, paths: &Paths) -> Result<Vec<LocalImage>, String> {
    let images = crate::local_files::images(settings, paths).await?.into_iter();
    Ok(images
        .map(|file| LocalImage {
            id: file.id.to_string(),
            name: file.name,
            source: file.path.display().to_string(),
        })
        .collect())
}
