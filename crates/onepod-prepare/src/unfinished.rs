//! Finds a migration that an earlier start has left unfinished. The stages database and migrate both depend on the answer.

use onepod_database::state::DatabaseState;
use onepod_database::{describe, tables};
use onepod_os::files::FileError;
use onepod_os::files::versioned::{self, FormatError};
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

use crate::admit::DatabaseError;
use crate::marker::{Marker, State};

/// Why the database was not migrated.
#[derive(Debug, thiserror::Error)]
pub enum MigrateError {
    /// A file on the volume could not be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// The restored database is refused.
    #[error(transparent)]
    Database(#[from] DatabaseError),
    /// A step failed. The text says what the state of the database is, and what to do.
    #[error("{0}")]
    Failed(String),
}

/// The migration that left the database half-migrated: its contents mean nothing until the dump is restored. Fails if this front-end does
/// not have the dump. `recorded` is what the database says.
pub(crate) fn interrupted(
    state: &DatabaseState,
    recorded: Option<&str>,
    settings: &Settings,
    paths: &Paths,
) -> Result<Option<Marker>, MigrateError> {
    let database = describe(settings, paths);
    let kept = Marker::load(paths)?.filter(|marker| marker.state == State::Changing);
    if let Some(kept) = &kept
        && kept.database != database
    {
        return Err(MigrateError::Failed(format!(
            "a migration of {} was interrupted and its dump {} is not restored yet, but the settings now name {database}. Set \
             DB_BACKEND, DB_HOST, DB_PORT and DB_NAME back; or, if you do not need that database any more, remove {}",
            kept.database,
            kept.dump.display(),
            Marker::path(paths).display()
        )));
    }
    let Some(recorded) = recorded else {
        // Without the row, another front-end has restored the dump, unless the database is not whole.
        let is_whole = state.schema().is_some() && matches!(settings.database(), Database::MySql(_));
        return Ok(kept
            .filter(|kept| !is_whole || !kept.had_row())
            .map(Marker::with_pod));
    };
    let marker: Marker = versioned::parse(recorded.as_bytes()).map_err(|error| {
        let next = match error {
            FormatError::Newer { .. } => "",
            FormatError::Damaged { .. } => ". Restore a backup",
        };
        MigrateError::Failed(format!(
            "{database} is half-migrated, and its table {} cannot be read: {error}{next}",
            tables::MIGRATION
        ))
    })?;
    let can_continue = marker.is_provisional() && matches!(state, DatabaseState::Current(_));
    if can_continue || marker.dump.is_file() {
        return Ok(Some(marker));
    }
    let Marker { from, to, pod, .. } = &marker;
    Err(MigrateError::Failed(format!(
        "{database} is half-migrated from {from} to {to}: pod {pod} ended during the migration, and the dump to restore is on its volume, \
         which this front-end does not have. Nothing was changed. Pod {pod} restores it when it starts again; if it is lost, copy \
         {} from its volume to the same path here, or restore a backup",
        marker.dump.display()
    )))
}
