//! The client for `MariaDB` and `MySQL`: reads what a database contains, and executes onepod's statements.

use std::time::Duration;

use mysql_async::prelude::{FromRow, Queryable as _};
use mysql_async::{Conn, Error, Row};
use onepod_settings::MySql;

use crate::bootstrap::Mark;
use crate::contents::{Charsets, Contents};

mod connect;
mod option_file;

pub use crate::connection::server::{
    MySqlError, REQUEST_TIMEOUT, describe, reconnect_delay, retry_delay, within,
};
pub(crate) use crate::connection::server::{QUERY_TIMEOUT, code, other_password};
pub use connect::{connect, connect_for_lease, with_connection};
pub(crate) use option_file::option_file;

/// How long it may take to list, change or drop tables: `information_schema` is slow where there are thousands.
const TABLES_TIMEOUT: Duration = Duration::from_secs(30);

/// Fails unless the user may read `OpenNebula`'s tables. The database itself may be missing: oned creates it.
pub async fn check_privileges(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    // A database's name is an identifier without quotes: the settings accept no other.
    let query = format!("SELECT oid FROM `{}`.user_pool WHERE oid = 0", server.name());
    first_row::<Row>(connection, query).await.map(drop)
}

/// `None` also if the table or the database is missing.
pub(crate) async fn first_row<T: FromRow + Send + 'static>(
    connection: &mut Conn,
    query: String,
) -> Result<Option<T>, MySqlError> {
    within(REQUEST_TIMEOUT, async {
        match connection.query_first(query).await {
            Err(Error::Server(error))
                if matches!(error.code, code::NO_SUCH_TABLE | code::NO_SUCH_DATABASE) =>
            {
                Ok(None)
            }
            result => Ok(result?),
        }
    })
    .await
}

/// Reads what the database contains.
pub async fn inspect(connection: &mut Conn, server: &MySql) -> Result<Contents, MySqlError> {
    // Without privileges every database looks empty.
    check_privileges(connection, server).await?;
    let name = server.name();
    within(TABLES_TIMEOUT, async {
        let tables: Vec<(String, Option<String>, u64)> = connection
            .query(format!(
                "SELECT table_name, table_collation, CAST(COALESCE(data_length, 0) AS UNSIGNED) FROM \
                 information_schema.tables WHERE table_schema = '{name}' ORDER BY table_name"
            ))
            .await?;
        let default: Option<String> = connection
            .query_first(format!(
                "SELECT default_character_set_name FROM information_schema.schemata WHERE schema_name = '{name}'"
            ))
            .await?;
        let bytes = tables.iter().map(|(_, _, bytes)| bytes).sum();
        let charsets = Charsets::new(default.as_deref(), &tables);
        let tables = tables.into_iter().map(|(table, ..)| table).collect();
        let mut contents = Contents::new(tables, bytes, charsets);
        while let Some((table, query)) = contents.next_query(&format!("`{name}`.")) {
            let rows = connection.query(query).await?;
            contents.add(table, rows);
        }
        Ok(contents)
    })
    .await
}

/// Makes table names without that of the database refer to it.
pub(crate) async fn use_database(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    execute(connection, &[&format!("USE `{}`", server.name())]).await
}

/// The rows of a query with two columns of text.
pub(crate) async fn pairs(
    connection: &mut Conn,
    server: &MySql,
    query: &str,
) -> Result<Vec<(String, String)>, MySqlError> {
    use_database(connection, server).await?;
    within(QUERY_TIMEOUT, async { Ok(connection.query(query).await?) }).await
}

/// The rows of a query with one column.
pub(crate) async fn column(connection: &mut Conn, query: &str) -> Result<Vec<String>, MySqlError> {
    within(QUERY_TIMEOUT, async { Ok(connection.query(query).await?) }).await
}

pub(crate) async fn execute(connection: &mut Conn, statements: &[impl AsRef<str>]) -> Result<(), MySqlError> {
    within(TABLES_TIMEOUT, async {
        for statement in statements {
            connection.query_drop(statement.as_ref()).await?;
        }
        Ok(())
    })
    .await
}

/// Writes the only row of one of onepod's tables.
pub(crate) async fn write_state(server: &MySql, table: &str, state: &str) -> Result<(), MySqlError> {
    let table = format!("`{}`.{table}", server.name());
    with_connection(server, async |connection| {
        let create =
            format!("CREATE TABLE IF NOT EXISTS {table} (id INTEGER PRIMARY KEY, state TEXT) ENGINE=InnoDB");
        execute(connection, &[create]).await?;
        replace_state(connection, &table, 1, state).await
    })
    .await
}

pub(crate) async fn replace_state(
    connection: &mut Conn,
    table: &str,
    id: u8,
    state: &str,
) -> Result<(), MySqlError> {
    let write = connection.exec_drop(format!("REPLACE INTO {table} VALUES ({id}, ?)"), (state,));
    within(REQUEST_TIMEOUT, async { Ok(write.await?) }).await
}

/// Records how far the bootstrap has come.
pub async fn set_mark(connection: &mut Conn, server: &MySql, mark: Mark) -> Result<(), MySqlError> {
    execute(connection, &mark.statements(&format!("`{}`.", server.name()))).await
}

pub async fn drop_tables(connection: &mut Conn, server: &MySql, tables: &[String]) -> Result<(), MySqlError> {
    let drop = |table: &String| {
        let table = table.replace('`', "``");
        format!("DROP TABLE IF EXISTS `{}`.`{table}`", server.name())
    };
    execute(connection, &tables.iter().map(drop).collect::<Vec<_>>()).await
}

/// Creates the database if it is missing: an interrupted restore may have dropped it.
pub(crate) async fn create_database(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    execute(
        connection,
        &[format!("CREATE DATABASE IF NOT EXISTS `{}`", server.name())],
    )
    .await
}

/// The server's name and version, such as `MariaDB 11.4.5`.
pub async fn version(connection: &mut Conn) -> Option<String> {
    let query = async { Ok(connection.query_first("SELECT VERSION()").await?) };
    let text: String = within(REQUEST_TIMEOUT, query).await.ok()??;
    let number = text.split('-').next().unwrap_or_default();
    let product = if text.contains("MariaDB") {
        "MariaDB"
    } else {
        "MySQL"
    };
    Some(format!("{product} {number}"))
}

/// Other databases of the server with `OpenNebula`'s tables, as far as the user sees them.
pub async fn other_databases(connection: &mut Conn, server: &MySql) -> Vec<String> {
    let query = format!(
        "SELECT DISTINCT table_schema FROM information_schema.tables \
         WHERE table_name = 'local_db_versioning' AND table_schema <> '{}'",
        server.name()
    );
    within(REQUEST_TIMEOUT, async { Ok(connection.query(query).await?) })
        .await
        .unwrap_or_default()
}
