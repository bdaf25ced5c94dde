//! The start's stage `recovery`: makes a database that was set back safe for the guests that have kept running.
//!
//! The stage ends before oned starts, so it precedes every write of a client, the scheduler, OneFlow and the declared cloud. Its
//! reason stays stored until its last step, so that a killed start repeats it.

use onepod_backup::installation::{Installation, replacement};
use onepod_backup::repository::used_ids;
use onepod_database::counters;
use onepod_database::ids::high_water::HighWater;
use onepod_database::ids::{self, Evidence};
use onepod_guests::FrontEnd;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Settings, federation};

use crate::database::OpenDatabase;

/// The counter of zones in a cloud that has never had a second zone.
const NO_SLAVES: i32 = 99;

/// Whether the database was restored, imported or moved, or is older than the volume.
pub(crate) async fn is_due(
    database: &OpenDatabase,
    installation: &Installation,
    paths: &Paths,
) -> Result<bool, BoxError> {
    // With OpenNebula's Raft, a change beside its log would make the servers differ.
    if installation.is_clone || !federation::is_single(paths) {
        return Ok(false);
    }
    let mut remembered = Evidence::default();
    remembered.add(HighWater::load(paths).counters());
    if database.is_bootstrapping() {
        // An empty cloud may get the hosts of the cloud that it replaces.
        return Ok(remembered.highest(ids::VMS).is_some() || installation.setback().is_some());
    }
    if installation.setback().is_some() {
        return Ok(true);
    }
    let mut pools = ids::own_pools(paths)?;
    // A link lowers the counter of zones for a moment, so the federation judges that one.
    pools.retain(|pool| *pool != ids::ZONES && remembered.highest(pool).is_some());
    Ok(!pools.is_empty() && remembered.exceeds(&counters::read(&database.settings, paths).await?, &pools))
}

/// Examines the hosts, protects what their guests use, and skips the ids that may be in use. OpenNebula's tables must exist.
pub(crate) async fn run(
    installation: &Installation,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<(), BoxError> {
    // A return to a snapshot of the database server passes no restore.
    replacement::mark_deletions(settings, paths).await?;
    let mut evidence = onepod_guests::begin(FrontEnd::new(settings, paths, tools)).await?;
    evidence.add(installation.replaced_counters());
    evidence.add(HighWater::load(paths).counters());
    let mut pools = ids::own_pools(paths)?;
    if settings.zone_role().is_none() && evidence.highest(ids::ZONES) <= Some(NO_SLAVES) {
        pools.retain(|pool| *pool != ids::ZONES);
    }
    let last = installation
        .setback()
        .and_then(|setback| setback.last_counters.as_ref());
    if last.is_none_or(|last| evidence.exceeds(last, &pools)) {
        evidence.doubt = Some("the database was set back, and its last ids are unknown".to_owned());
    }
    ids::reserve(&pools, evidence, settings, paths).await
}

/// Tells the backup repository of the ids that this start has skipped. A repository that cannot be written stops nothing.
pub(crate) async fn record_skip(installation: Installation, settings: Settings, paths: Paths, tools: Tools) {
    if settings.backup().is_none() || !HighWater::load(&paths).has_new_skip() {
        return;
    }
    let recorded = Box::pin(used_ids::record_skip(&installation, &settings, &paths, &tools)).await;
    if let Err(error) = recorded.and_then(|()| Ok(HighWater::load(&paths).acknowledge_skip(&paths)?)) {
        tracing::warn!("ids: until the next backup, the repository does not know the skipped ids: {error}");
    }
}
