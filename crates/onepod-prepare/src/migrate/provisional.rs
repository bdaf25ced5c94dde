//! A migration stays provisional until OpenNebula accepts changes: until then, an older image can restore the dump and loses nothing.
//!
//! The zone is disabled before oned starts, which proves that no client has written. The marker stays as that of an unfinished
//! migration, which every release of onepod undoes. [`confirm`] removes it, and only then is the zone enabled.

use onepod_database::migration::{self, Outcome};
use onepod_database::schema::{Schema, Version};
use onepod_database::state::DatabaseState;
use onepod_database::zone::{MARK, Until};
use onepod_database::{mysql, zone};
use onepod_os::files::versioned;
use onepod_os::paths::Paths;
use onepod_settings::federation;
use onepod_settings::{Database, Settings};

use super::{MigrateError, Migration};
use crate::marker::{Marker, State};

/// What a start does with the marker of an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Next {
    /// The migration stays provisional.
    Continue,
    /// The zone was enabled by hand: the dump may lack changes.
    Confirm,
    Undo,
}

/// What an image would find in a database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Prospect {
    /// Nothing that its release rules out.
    Usable,
    /// A migration to this newer schema, which it undoes.
    Undo(String),
    /// This newer schema, for good.
    Newer(String),
}

impl Marker {
    pub(crate) fn is_provisional(&self) -> bool {
        self.state == State::Changing && !self.migrated_tables.is_empty()
    }
}

/// Whether the stages have left a provisional migration.
pub fn is_pending(paths: &Paths) -> bool {
    Marker::load(paths).is_ok_and(|marker| marker.is_some_and(|marker| marker.is_provisional()))
}

/// Whether a rollback has been told that it can undo the migration. If not, none is told so from now on.
pub async fn is_rolling_back(settings: &Settings) -> Result<bool, String> {
    let Database::MySql(server) = settings.database() else {
        return Ok(false);
    };
    let claimed = migration::claim(server, Outcome::Confirmation).await;
    Ok(!claimed.map_err(|error| error.describe(server))?)
}

/// Makes the migration final.
pub async fn confirm(settings: &Settings, paths: &Paths) -> Result<(), String> {
    migration::end(settings).await?;
    Marker::remove(paths).map_err(|error| error.to_string())
}

/// Judges a database for an image that is about to replace the front-end. [`Prospect::Undo`] keeps that front-end from confirming its
/// migration meanwhile.
pub async fn prospect(needed: &Schema, settings: &Settings, paths: &Paths) -> Result<Prospect, String> {
    let Database::MySql(server) = settings.database() else {
        return Err("the database is a file on the front-end's volume".to_owned());
    };
    let inspect = async |connection: &mut _| mysql::inspect(connection, server).await;
    let contents = mysql::with_connection(server, inspect).await;
    let contents = contents.map_err(|error| error.describe(server))?;
    let Some(recorded) = contents.migration() else {
        return Ok(match DatabaseState::new(&contents, Some(needed)) {
            DatabaseState::Newer { found, .. } => Prospect::Newer(found.to_string()),
            _ => Prospect::Usable,
        });
    };
    let marker: Marker = versioned::parse(recorded.as_bytes()).map_err(|error| error.to_string())?;
    // The version of the shared tables may follow.
    let is_newer = |schema: &str| Version::parse(schema.split(' ').next().unwrap_or(schema)) > needed.local;
    if !is_newer(&marker.to) {
        return Ok(Prospect::Usable);
    }
    // While the dump is being restored, the table of the zone may be missing.
    let is_changed = marker.is_provisional() && zone::is_disabled(settings, paths).await == Ok(false);
    let can_undo = !is_newer(&marker.from)
        && !is_changed
        && migration::claim(server, Outcome::Rollback)
            .await
            .map_err(|error| error.describe(server))?;
    Ok(if can_undo {
        Prospect::Undo(marker.to)
    } else {
        Prospect::Newer(marker.to)
    })
}

impl Migration<'_> {
    /// Ends a migration whose steps have succeeded. Zones of a federation and servers with Raft share their data with others, and cannot
    /// go back alone.
    pub(super) async fn finish(&self, mut marker: Marker) -> Result<(), MigrateError> {
        let until = Until::Reachable.to_string();
        let is_disabled = federation::is_single(self.paths)
            && zone::disable(MARK, &until, self.settings, self.paths)
                .await
                .map_err(MigrateError::Failed)?;
        if !is_disabled {
            return self.confirm().await;
        }
        marker.migrated_tables = self.tables().await?;
        marker.save(self.paths)?;
        self.record(&marker).await
    }

    pub(super) async fn confirm(&self) -> Result<(), MigrateError> {
        self.forget().await?;
        Ok(Marker::remove(self.paths)?)
    }

    pub(super) async fn next(&self, marker: &Marker, state: &DatabaseState) -> Result<Next, MigrateError> {
        if !marker.is_provisional() || state.schema().as_ref() != Some(&marker.to) {
            return Ok(Next::Undo);
        }
        // A restore of the dump begins by dropping tables, and may have been killed.
        let tables = self.tables().await?;
        if !marker.migrated_tables.iter().all(|table| tables.contains(table)) {
            return Ok(Next::Undo);
        }
        let is_disabled = zone::is_disabled(self.settings, self.paths).await;
        Ok(match (is_disabled.map_err(MigrateError::Failed)?, state) {
            (false, _) => Next::Confirm,
            (true, DatabaseState::Current(_)) => Next::Continue,
            (true, _) => Next::Undo,
        })
    }

    async fn tables(&self) -> Result<Vec<String>, MigrateError> {
        let tables = migration::tables(self.settings, self.paths).await;
        tables.map_err(MigrateError::Failed)
    }
}
