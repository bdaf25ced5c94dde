//! The master's counter of zone ids, which rises with every link.
//!
//! oned has no call that takes an id, so the counter goes back for one allocation when a forgotten slave is linked.
//! A second row keeps the counter's real value meanwhile, because the command can be killed.
//!
//! The volume has a copy of the counter. A database with a lower counter has been set back, and may lack slaves
//! that the master then cannot ask.

use std::path::PathBuf;

use one_xmlrpc::Client;
use onepod_database::counters::{self, Counters};
use onepod_database::ids::ZONES as POOL;
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use crate::sql;

/// The row of `pool_control` with the value to which the counter returns.
const SAVED: &str = "onepod_zones";

/// Makes `id` the id of the next zone, until [`raise`] or the next start.
pub(crate) async fn lower(master: &Client, id: i32) -> Result<(), BoxError> {
    let last = sql::shared_counters(master)
        .await?
        .remove(POOL)
        .unwrap_or_default();
    // The counter rises by this link too, so that a database from before the link has a lower one.
    let lowered = id - 1;
    let saved = id.max(last.saturating_add(1));
    let both = format!("REPLACE INTO pool_control VALUES ('{POOL}', {lowered}), ('{SAVED}', {saved})");
    Ok(sql::replicate(master, &both).await?)
}

/// Undoes [`lower`], also that of a command that was killed.
pub(crate) async fn raise(master: &Client) -> Result<(), BoxError> {
    let row = |name| format!("SELECT last_oid FROM pool_control WHERE tablename = '{name}'");
    let if_higher = format!("{} AND last_oid > ({})", row(SAVED), row(POOL));
    if let Some(saved) = sql::column(master, &if_higher).await?.pop() {
        let saved: i32 = saved.parse()?;
        let update = format!("UPDATE pool_control SET last_oid = {saved} WHERE tablename = '{POOL}'");
        sql::replicate(master, &update).await?;
    }
    Ok(())
}

/// The counter's real value, also while the counter is lowered.
pub(super) fn in_database(counters: &Counters) -> Option<i32> {
    counters.get(POOL).max(counters.get(SAVED)).copied()
}

pub(super) fn on_volume(paths: &Paths) -> Result<Option<i32>, BoxError> {
    Ok(files::read_text(&file(paths))?.and_then(|text| text.trim().parse().ok()))
}

/// On a master: copies the counter of zone ids to the volume, unless the volume has a higher one.
pub(crate) async fn remember_zones(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    if let Some(last) = in_database(&counters::read(settings, paths).await?)
        && Some(last) > on_volume(paths)?
    {
        files::write(&file(paths), last.to_string().as_bytes(), 0o644)?;
    }
    Ok(())
}

fn file(paths: &Paths) -> PathBuf {
    paths.own_data().join("last-zone-id")
}
