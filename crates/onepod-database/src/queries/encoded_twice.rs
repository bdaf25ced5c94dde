//! Looks for text that the server has encoded twice.

use std::time::Duration;

use onepod_settings::{Database, MySql, Settings};
use onepod_status::StatusBoard;

use crate::connection::mysql::{self, MySqlError};
pub use crate::connection::wire::encoded_twice::HELP;
use crate::connection::wire::encoded_twice::{pools_query, users_query, verdict_query};

const WATCH_INTERVAL: Duration = Duration::from_mins(5);

/// Reports such text in the status, and returns when the database has none. A running front-end writes no new text of that kind.
pub async fn watch(settings: impl Fn() -> Settings, board: &StatusBoard) {
    while let Database::MySql(server) = settings().database() {
        match is_noticeable(server).await {
            Ok(is_found) => {
                board.update_checks(|checks| checks.is_text_encoded_twice = is_found);
                if !is_found {
                    return;
                }
            }
            Err(error) => tracing::debug!(
                "database: cannot look for text that is encoded twice: {}",
                error.describe(server)
            ),
        }
        tokio::time::sleep(WATCH_INTERVAL).await;
    }
}

async fn is_noticeable(server: &MySql) -> Result<bool, MySqlError> {
    let users = async |connection: &mut _| mysql::column(connection, &users_query(server, "latin1")).await;
    Ok(mysql::with_connection(server, users).await? == ["1"] || is_in(server).await?)
}

/// Whether the database has such text from sessions in `latin1`. It reads all objects.
pub async fn is_in(server: &MySql) -> Result<bool, MySqlError> {
    mysql::with_connection(server, async |connection| {
        let pools = mysql::column(connection, &pools_query(server)).await?;
        Ok(mysql::column(connection, &verdict_query(server, &pools, "latin1")).await? == ["1"])
    })
    .await
}
