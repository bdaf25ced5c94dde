//! Changes the character set of a database on a server.

use std::time::Duration;

use mysql_async::Conn;
use mysql_async::prelude::Queryable as _;
use onepod_settings::MySql;

use crate::connection::mysql::{execute, pairs};
use crate::connection::server::{MySqlError, within};

/// How long it may take to convert one table, which is copied.
const CONVERSION_TIMEOUT: Duration = Duration::from_hours(6);

/// Sets the character set of new tables, one of [`UNICODE`](crate::contents::UNICODE).
pub async fn set_charset(connection: &mut Conn, server: &MySql, charset: &str) -> Result<(), MySqlError> {
    let alter = format!("ALTER DATABASE `{}` CHARACTER SET {charset}", server.name());
    execute(connection, &[alter]).await
}

/// Makes the default character set that of the tables if they differ, which changes no data. The vendor's database tool refuses to work
/// otherwise, and compares the same table (7.0.2 to 7.4.0, `src/onedb/onedb_backend.rb`).
pub async fn adopt_charset(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    let query = "SELECT table_collation, '' FROM information_schema.tables WHERE table_schema = DATABASE() AND \
                 table_name = 'system_attributes' AND SUBSTRING_INDEX(table_collation, '_', 1) <> @@character_set_database";
    let found = pairs(connection, server, query).await?;
    let alter = found
        .iter()
        .map(|(collation, _)| format!("ALTER DATABASE `{}` COLLATE {collation}", server.name()));
    execute(connection, &alter.collect::<Vec<_>>()).await
}

/// Converts tables to `utf8mb4`, and makes it the default. Collations keep their rules, so that no two names become the same.
/// Returns the number of tables.
pub async fn convert_to_utf8mb4(connection: &mut Conn, server: &MySql) -> Result<usize, MySqlError> {
    let name = server.name();
    let tables: Vec<(String, String)> = pairs(
        connection,
        server,
        "SELECT table_name, table_collation FROM information_schema.tables WHERE table_schema = DATABASE() AND \
         table_type = 'BASE TABLE' ORDER BY table_name",
    )
    .await?;
    let unicode = |collation: &str| {
        let (_, rules) = collation.split_once('_').unwrap_or(("", "bin"));
        format!("utf8mb4_{rules}")
    };
    let mut converted = 0;
    for (table, collation) in &tables {
        if collation.starts_with("utf8mb4") {
            continue;
        }
        let table = table.replace('`', "``");
        let statement = format!(
            "ALTER TABLE `{name}`.`{table}` CONVERT TO CHARACTER SET utf8mb4 COLLATE {}",
            unicode(collation)
        );
        within(CONVERSION_TIMEOUT, async {
            Ok(connection.query_drop(statement).await?)
        })
        .await?;
        converted += 1;
    }
    // Migrations compare columns of new tables with those of old ones.
    let collation = tables.iter().find(|(table, _)| table == "user_pool");
    let collation = collation.map_or_else(
        || "utf8mb4_general_ci".to_owned(),
        |(_, collation)| unicode(collation),
    );
    let statement = format!("ALTER DATABASE `{name}` CHARACTER SET utf8mb4 COLLATE {collation}");
    execute(connection, &[statement]).await?;
    Ok(converted)
}
