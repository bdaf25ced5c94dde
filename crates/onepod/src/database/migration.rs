//! The row that tells every front-end about a migration that is under way.
//!
//! The tables of a half-migrated database can look like those of some release. The dump to restore is on a volume that the next front-end
//! may not have, so the row says where it is. It exists from before the first change until the new schema was seen, or the dump was
//! restored.

use super::mysql::{self, MySqlError};
use crate::settings::{Database, MySql, Settings};

/// The table of the row.
pub(crate) const TABLE: &str = "onepod_migration";

/// Writes the row. `state` is only read by [`Contents::migration`](super::contents::Contents::migration).
pub(crate) async fn begin(server: &MySql, state: &str) -> Result<(), MySqlError> {
    mysql::write_state(server, TABLE, state).await
}

/// Removes the row: the database is whole, or has other contents.
pub(crate) async fn end(settings: &Settings) -> Result<(), String> {
    let Database::MySql(server) = settings.database() else {
        return Ok(());
    };
    let dropped = mysql::with_connection(server, async |connection| {
        mysql::drop_tables(connection, server, &[TABLE.to_owned()]).await
    });
    match dropped.await {
        // Then it was never written.
        Ok(()) | Err(MySqlError::UnsupportedPlugin(_)) => Ok(()),
        Err(error) => Err(error.describe(server)),
    }
}
