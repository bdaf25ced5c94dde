//! Finds what other clouds, or terminated guests, have left on the hosts and datastores that come to this cloud.
//!
//! Each such place is asked once, and again while it has something. New ids begin after those that were found, and the scheduler avoids a
//! place where another guest has a VM's id. That only spares VMs a failure. The guard is the transfer driver, which looks at a place just
//! before it changes it (`image/drivers/strangers.rb`).

use std::time::Duration;

use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::{Settings, federation};
use onepod_status::StatusBoard;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use crate::FrontEnd;
use crate::record::is_recovery_open;

mod ask;
mod census;
mod inventory;

use census::Census;
use inventory::Inventory;

/// Between two looks at the places that have something, or have not answered.
const MIN_PAUSE: Duration = Duration::from_mins(1);

/// Such a pause is at least this many times as long as the look before it, because `rbd` opens each volume of a pool.
const PAUSE_FACTOR: u32 = 20;

/// Runs until it is dropped. `settings` has the database's current password, and `places_changed` tells of a call that may have brought a
/// host or a datastore.
pub async fn watch(
    settings: impl Fn() -> Settings,
    places_changed: &Notify,
    paths: &Paths,
    tools: &Tools,
    board: &StatusBoard,
) {
    // With OpenNebula's Raft, a change beside its log would make the servers differ.
    while federation::is_single(paths) {
        let start = Instant::now();
        let is_settled = look(FrontEnd::new(&settings(), paths, tools), board).await;
        let is_settled = is_settled.unwrap_or_else(|error| {
            tracing::warn!("hosts: cannot look for the guests of other clouds: {error}");
            false
        });
        let next_look = Instant::now() + MIN_PAUSE.max(start.elapsed() * PAUSE_FACTOR);
        tokio::select! {
            () = places_changed.notified() => {}
            () = driver_has_met_a_stranger(paths) => {}
            () = sleep_until(next_look), if !is_settled => {}
        }
    }
}

/// A datastore can be mounted long after it was added.
async fn driver_has_met_a_stranger(paths: &Paths) {
    loop {
        sleep_until(wakeups::next(BEAT)).await;
        if paths.met_stranger().exists() {
            return;
        }
    }
}

/// Returns whether all places have answered, and have nothing.
async fn look(front_end: FrontEnd<'_>, board: &StatusBoard) -> Result<bool, BoxError> {
    let paths = front_end.paths;
    let stored = Census::load(front_end).await?;
    let inventory = Inventory::read(front_end).await?;
    let mut census = stored.clone();
    if paths.met_stranger().exists() {
        files::remove(&paths.met_stranger())?;
        census.forget_answers();
    }
    let due = census.due(&inventory);
    census.note(ask::all(&due, &census, front_end).await?);
    if census != stored {
        census.store(front_end).await?;
    }
    let taken_ids = census.taken_ids(&inventory);
    if files::read_text(&paths.taken_ids())?.unwrap_or_default() != taken_ids {
        files::write(&paths.taken_ids(), taken_ids.as_bytes(), 0o600)?;
    }
    let mut views = census.views(&inventory, &front_end.datastore_location()?);
    if !views.is_empty() && is_recovery_open(front_end).await? {
        // The others can be this cloud's own guests from after the backup, which the recovery lists.
        views.retain(|view| view.has_namesake);
    }
    board.set_strangers(views);
    Ok(census.due(&inventory).is_empty())
}
