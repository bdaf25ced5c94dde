//! The row that says which installation a database on a server belongs to, for front-ends that do not share a volume.

use mysql_async::Error;
use mysql_async::prelude::Queryable as _;
use onepod_settings::MySql;

use super::mysql::{self, MySqlError, code};

/// Dumps do not contain it, and loading one leaves it alone: it is about this database, and not about its copies.
pub const TABLE: &str = "onepod_installation";

pub async fn read(server: &MySql) -> Result<Option<String>, MySqlError> {
    let query = format!("SELECT state FROM `{}`.{TABLE} WHERE id = 1", server.name());
    mysql::with_connection(server, async |connection| {
        mysql::within(mysql::REQUEST_TIMEOUT, async {
            match connection.query_first(query).await {
                Err(Error::Server(error))
                    if matches!(error.code, code::NO_SUCH_TABLE | code::NO_SUCH_DATABASE) =>
                {
                    Ok(None)
                }
                row => Ok(row?),
            }
        })
        .await
    })
    .await
}

pub async fn write(server: &MySql, state: &str) -> Result<(), MySqlError> {
    mysql::write_state(server, TABLE, state).await
}

pub async fn remove(server: &MySql) -> Result<(), MySqlError> {
    mysql::with_connection(server, async |connection| {
        mysql::drop_tables(connection, server, &[TABLE.to_owned()]).await
    })
    .await
}
