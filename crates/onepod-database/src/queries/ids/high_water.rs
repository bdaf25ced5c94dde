//! The highest counters that this volume has seen. A database with lower counters has been set back.

use onepod_os::error::BoxError;
use onepod_os::files::FileError;
use onepod_os::files::versioned::{self, Versioned};
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use serde::{Deserialize, Serialize};

use crate::queries::counters::table::{self as counters, Counters};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HighWater {
    counters: Counters,
    /// Whether ids were skipped of which the backup repository has not been told.
    has_new_skip: bool,
}

impl Versioned for HighWater {
    const NAME: &'static str = "the record of the highest ids";
    const VERSION: u32 = 1;
}

impl HighWater {
    /// A damaged file counts as a lost one, because it must not prevent a restore.
    pub fn load(paths: &Paths) -> Self {
        let loaded =
            versioned::load(&paths.highest_ids()).inspect_err(|error| tracing::warn!("ids: {error}"));
        loaded.ok().flatten().unwrap_or_default()
    }

    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    pub fn has_new_skip(&self) -> bool {
        self.has_new_skip
    }

    pub fn acknowledge_skip(mut self, paths: &Paths) -> Result<(), FileError> {
        self.has_new_skip = false;
        self.save(paths)
    }

    pub(super) fn record_skip(&mut self, raised: &Counters, paths: &Paths) -> Result<(), FileError> {
        self.counters.extend(raised.clone());
        self.has_new_skip = true;
        self.save(paths)
    }

    fn save(&self, paths: &Paths) -> Result<(), FileError> {
        versioned::save(&paths.highest_ids(), self, 0o644)
    }
}

/// Copies the counters that have risen to the volume. oned may run.
pub async fn update(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    // oned takes an id back when it cannot create the object, so only what two readings show counts.
    let first = counters::read(settings, paths).await?;
    let second = counters::read(settings, paths).await?;
    let before = HighWater::load(paths);
    let mut mark = before.clone();
    mark.counters.retain(|pool, last| *last <= super::limit(pool));
    for pool in super::own_pools(paths)? {
        if let Some(last) = first.get(pool).min(second.get(pool)) {
            counters::include(&mut mark.counters, pool, *last);
        }
    }
    if mark != before {
        mark.save(paths)?;
    }
    Ok(())
}
