//! The row that tells every front-end about a migration that is under way.
//!
//! The tables of a half-migrated database can look like those of some release. The dump to restore is on a volume that the next front-end
//! may not have, so the row says where it is. It exists from before the first change until the migration is confirmed, or the dump was
//! restored. A second row decides between a confirmation and a rollback that begin at the same time.

use mysql_async::Error;
use mysql_async::prelude::Queryable as _;
use onepod_os::paths::Paths;
use onepod_settings::{Database, MySql, Settings};

use crate::connection::mysql::{self, MySqlError};
use crate::connection::query;
use crate::tables::MIGRATION;

/// What ends a migration that has not failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Confirmation,
    Rollback,
}

/// Announces an outcome. Returns false if the other one came first, or if the migration has ended.
pub async fn claim(server: &MySql, outcome: Outcome) -> Result<bool, MySqlError> {
    let table = format!("`{}`.{MIGRATION}", server.name());
    let word = match outcome {
        Outcome::Confirmation => "confirmation",
        Outcome::Rollback => "rollback",
    };
    mysql::with_connection(server, async |connection| {
        let first = async {
            let insert = format!("INSERT IGNORE INTO {table} VALUES (2, '{word}')");
            connection.query_drop(insert).await?;
            let select = format!("SELECT state FROM {table} WHERE id = 2");
            connection.query_first::<String, _>(select).await
        };
        mysql::within(mysql::REQUEST_TIMEOUT, async {
            match first.await {
                Err(Error::Server(error)) if error.code == mysql::code::NO_SUCH_TABLE => Ok(false),
                first => Ok(first?.as_deref() == Some(word)),
            }
        })
        .await
    })
    .await
}

/// The names of OpenNebula's tables.
pub async fn tables(settings: &Settings, paths: &Paths) -> Result<Vec<String>, String> {
    let mut tables = query::tables(settings, paths).await?;
    tables.retain(|table| !crate::tables::is_onepods(table));
    Ok(tables)
}

/// Writes the row. `state` is only read by [`Contents::migration`](crate::contents::Contents::migration).
pub async fn begin(server: &MySql, state: &str) -> Result<(), MySqlError> {
    mysql::write_state(server, MIGRATION, state).await
}

/// Removes the row: the database is whole, or has other contents.
pub async fn end(settings: &Settings) -> Result<(), String> {
    let Database::MySql(server) = settings.database() else {
        return Ok(());
    };
    let dropped = mysql::with_connection(server, async |connection| {
        mysql::drop_tables(connection, server, &[MIGRATION.to_owned()]).await
    });
    dropped.await.map_err(|error| error.describe(server))
}
