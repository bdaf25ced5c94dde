//! Short statements on `OpenNebula`'s database, in words that `MariaDB`, `MySQL` and sqlite understand.

use std::str::FromStr;

use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};

use crate::connection::{mysql, sqlite};

pub(crate) mod error;

pub use error::QueryError;

/// The rows of a query with two columns of text.
pub(crate) async fn pairs(
    query: &str,
    settings: &Settings,
    paths: &Paths,
) -> Result<Vec<(String, String)>, QueryError> {
    match settings.database() {
        Database::Sqlite => {
            // It waits for oned's lock.
            let file = paths.sqlite();
            let query = query.to_owned();
            tokio::task::spawn_blocking(move || sqlite::pairs(&file, &query)).await?
        }
        Database::MySql(server) => mysql::with_connection(server, async |connection| {
            mysql::pairs(connection, server, query).await
        })
        .await
        .map_err(|error| error.with_server(server)),
    }
}

/// The rows of [`pairs`] whose second text is a number.
pub(crate) async fn numbers<N: FromStr>(
    query: &str,
    settings: &Settings,
    paths: &Paths,
) -> Result<Vec<(String, N)>, QueryError> {
    let rows = pairs(query, settings, paths).await?.into_iter();
    let parsed = rows.filter_map(|(text, number)| Some((text, number.parse().ok()?)));
    Ok(parsed.collect())
}

/// Executes statements that return nothing.
pub(crate) async fn execute(
    statements: &[&str],
    settings: &Settings,
    paths: &Paths,
) -> Result<(), QueryError> {
    match settings.database() {
        Database::Sqlite => sqlite::execute(&paths.sqlite(), statements),
        Database::MySql(server) => mysql::with_connection(server, async |connection| {
            mysql::use_database(connection, server).await?;
            mysql::execute(connection, statements).await
        })
        .await
        .map_err(|error| error.with_server(server)),
    }
}

/// The names of all tables.
pub(crate) async fn tables(settings: &Settings, paths: &Paths) -> Result<Vec<String>, QueryError> {
    let query = match settings.database() {
        Database::Sqlite => "SELECT name, '' FROM sqlite_master WHERE type = 'table' ORDER BY name",
        Database::MySql(_) => {
            "SELECT table_name, '' FROM information_schema.tables WHERE table_schema = DATABASE() ORDER BY table_name"
        }
    };
    let rows = pairs(query, settings, paths).await?;
    Ok(rows.into_iter().map(|(name, _)| name).collect())
}
