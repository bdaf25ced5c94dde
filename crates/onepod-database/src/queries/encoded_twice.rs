//! Looks for text that the server has encoded twice.

use onepod_settings::MySql;

use crate::connection::mysql::{self, MySqlError};
pub use crate::connection::wire::encoded_twice::HELP;
use crate::connection::wire::encoded_twice::{pools_query, verdict_query};

/// Whether the database has such text from sessions in `latin1`. It reads all objects.
pub async fn is_in(server: &MySql) -> Result<bool, MySqlError> {
    mysql::with_connection(server, async |connection| {
        let pools = mysql::column(connection, &pools_query(server)).await?;
        Ok(mysql::column(connection, &verdict_query(server, &pools, "latin1")).await? == ["1"])
    })
    .await
}
