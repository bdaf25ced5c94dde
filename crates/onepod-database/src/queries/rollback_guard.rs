//! Makes the releases without federations refuse the database of a zone.
//!
//! After a rollback, such a release would run any zone as the standalone zone 0: it would apply the rights of
//! another zone, and give out the ids of the master's users. A higher version of a stored format would stop that
//! release, but also development build 4, which runs zones correctly.
//!
//! One difference between the builds can tell them apart. Each refuses a database whose tables have different
//! character sets, and ignores its own tables in that check. `onepod_handover` is such a table only since build 4.
//! The guard is therefore another default character set for that table, which changes none of its columns.

use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

use crate::connection::query::{self, QueryError};
use crate::queries::federation::{self, Membership};
use crate::tables::{HANDOVER, create_handover};

/// Earlier releases convert only the forms of UTF-8 by themselves.
const CHARSET: &str = "ascii";

/// Sets or removes the guard. A failure is only logged, because the zone works without the guard.
pub async fn update(settings: &Settings, paths: &Paths) {
    if let Err(error) = try_update(settings, paths).await {
        tracing::warn!("zone: cannot record which earlier images may use this database: {error}");
    }
}

async fn try_update(settings: &Settings, paths: &Paths) -> Result<(), QueryError> {
    if matches!(settings.database(), Database::Sqlite) {
        return Ok(());
    }
    // A master without slaves loses nothing as a standalone zone 0, so the upgrade that made it can be undone.
    let is_needed = match Membership::read(settings, paths).await? {
        Some(own) => own.zone_id != 0 || federation::zones(settings, paths).await?.len() > 1,
        None => false,
    };
    let guard = format!(
        "SELECT '', '' FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = '{HANDOVER}' \
         AND table_collation LIKE '{CHARSET}%'"
    );
    let is_set = !query::pairs(&guard, settings, paths).await?.is_empty();
    match (is_set, is_needed) {
        (false, true) => {
            let set = format!("ALTER TABLE {HANDOVER} DEFAULT CHARACTER SET {CHARSET}");
            query::execute(&[&create_handover(HANDOVER), &set], settings, paths).await
        }
        // The holder of the lease creates the table again if it has standbys.
        (true, false) => query::execute(&[&format!("DROP TABLE {HANDOVER}")], settings, paths).await,
        _ => Ok(()),
    }
}
