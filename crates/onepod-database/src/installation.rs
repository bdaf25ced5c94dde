//! The row that says which installation a database on a server belongs to, for front-ends that do not share a volume.

use mysql_async::Error;
use mysql_async::prelude::Queryable as _;
use onepod_settings::MySql;

use super::mysql::{self, MySqlError, code};
use crate::tables::INSTALLATION;

pub async fn read(server: &MySql) -> Result<Option<String>, MySqlError> {
    let query = format!(
        "SELECT state FROM `{}`.{INSTALLATION} WHERE id = 1",
        server.name()
    );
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
    mysql::write_state(server, INSTALLATION, state).await
}

pub async fn remove(server: &MySql) -> Result<(), MySqlError> {
    mysql::with_connection(server, async |connection| {
        mysql::drop_tables(connection, server, &[INSTALLATION.to_owned()]).await
    })
    .await
}
