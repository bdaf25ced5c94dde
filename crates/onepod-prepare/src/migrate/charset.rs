//! Converts tables in `utf8mb3`, the default of older servers, to `utf8mb4`.
//!
//! oned refuses a database whose default is not the character set of its tables (7.0.2, `src/sql/MySqlDB.cc`). That is what a dump of
//! such a server gives in a new database. An interrupted conversion continues with the next start.

use onepod_database::contents::Charsets;
use onepod_database::mysql;
use onepod_database::state::DatabaseState;
use onepod_os::files;
use onepod_settings::Database;

use super::{MigrateError, Migration, dump};
use crate::database;

impl Migration<'_> {
    /// Returns what the database is afterwards.
    pub(super) async fn convert_charset(&self, charsets: &Charsets) -> Result<DatabaseState, MigrateError> {
        let Database::MySql(server) = self.settings.database() else {
            return Err(MigrateError::Failed(format!(
                "{} has no character set",
                self.database
            )));
        };
        let found = charsets.describe();
        if charsets.tables.contains_key("utf8mb3") {
            files::directory(&self.paths.dumps(), 0o700)?;
            self.check_free_space(&format!(
                "{} has {found}, and the conversion to utf8mb4",
                self.database
            ))?;
            mysql::with_connection(server, async |connection| {
                onepod_database::charset::adopt_charset(connection, server).await
            })
            .await
            .map_err(|error| MigrateError::Failed(error.describe(server)))?;
            let file = dump::path(self.paths, "utf8mb3", "utf8mb4");
            self.dump(&file).await?;
            self.stage.note_event(&format!(
                "{} had {found}, and is converted to utf8mb4. {} is a dump from before: remove it when you have checked names \
                 with accents",
                self.database,
                file.display()
            ));
        }
        let converting = mysql::with_connection(server, async |connection| {
            onepod_database::charset::convert_to_utf8mb4(connection, server).await
        });
        let running = format!("migrate: converting {}: still running", self.database);
        let converted = crate::progress::with_progress(&running, converting, || None).await;
        let tables = converted.map_err(|error| {
            MigrateError::Failed(format!(
                "cannot convert the character set: {}. The next start tries again",
                error.describe(server)
            ))
        })?;
        tracing::info!(
            "migrate: converted {tables} tables of {} to utf8mb4",
            self.database
        );
        database::current_state(self.settings, self.paths)
            .await
            .map_err(|error| MigrateError::Failed(error.to_string()))
    }
}
