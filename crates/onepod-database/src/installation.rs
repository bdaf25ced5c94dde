//! The row that says which installation a database on a server belongs to, for front-ends that do not share a volume.

use onepod_settings::MySql;

use super::mysql::{self, MySqlError};
use crate::tables::INSTALLATION;

pub async fn read(server: &MySql) -> Result<Option<String>, MySqlError> {
    let query = format!(
        "SELECT state FROM `{}`.{INSTALLATION} WHERE id = 1",
        server.name()
    );
    mysql::with_connection(server, async |connection| {
        mysql::first_row(connection, query).await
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
