//! The rows that say which installation a database on a server belongs to, and how its backups and timers stand, for front-ends that do not share a volume.

use onepod_settings::MySql;

use crate::connection::mysql::{self, MySqlError};
use crate::tables::INSTALLATION;

/// The further rows, with their ids.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum Detail {
    BackupReport = 2,
    RepositoryWriter = 3,
    TimerRuns = 4,
}

pub async fn read(server: &MySql) -> Result<Option<String>, MySqlError> {
    read_row(server, 1).await
}

pub async fn read_detail(server: &MySql, detail: Detail) -> Result<Option<String>, MySqlError> {
    read_row(server, detail as u8).await
}

/// Fails in a database that was emptied, which must stay so.
pub async fn write_detail(server: &MySql, detail: Detail, state: &str) -> Result<(), MySqlError> {
    let table = format!("`{}`.{INSTALLATION}", server.name());
    mysql::with_connection(server, async |connection| {
        mysql::replace_state(connection, &table, detail as u8, state).await
    })
    .await
}

async fn read_row(server: &MySql, id: u8) -> Result<Option<String>, MySqlError> {
    let query = format!(
        "SELECT state FROM `{}`.{INSTALLATION} WHERE id = {id}",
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
