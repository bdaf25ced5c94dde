//! Indexes on the times of the monitoring history.
//!
//! monitord deletes the expired rows every 15 s. The vendor's tables have only a primary key that begins with the object's id, so each
//! of these statements reads the whole history (7.0.2 to 7.4.0, `VMRPCPool::clean_expired_monitoring`).

use std::time::Duration;

use mysql_async::Conn;
use onepod_settings::{Database, MySql, Settings};
use tokio::time::sleep;

use crate::mysql::{self, MySqlError};

/// Each table with its column of times.
const TABLES: [(&str, &str); 2] = [
    ("vm_monitoring", "last_poll"),
    ("host_monitoring", "last_mon_time"),
];

const INDEX: &str = "onepod_expiry";

/// Galera stops all writes while it builds an index, also the renewals of the lease. This many rows take a fraction of a second.
const MAX_ROWS_IN_GALERA: u64 = 20_000;

const RETRY_INTERVAL: Duration = Duration::from_mins(10);

/// Creates the indexes while OpenNebula runs, or drops them if the settings turn them off. sqlite gets none, because a change of its
/// schema would make oned's writes fail.
pub async fn maintain_indexes(settings: &Settings) {
    let Database::MySql(server) = settings.database() else {
        return;
    };
    while let Err(error) =
        mysql::with_connection(server, async |connection| maintain(connection, server).await).await
    {
        tracing::warn!(
            "database: cannot change the indexes of the monitoring history (DB_MONITORING_INDEXES), and tries again in ten minutes: {}",
            error.describe(server)
        );
        sleep(RETRY_INTERVAL).await;
    }
}

async fn maintain(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    let is_galera = !mysql::pairs(
        connection,
        server,
        "SHOW VARIABLES WHERE Variable_name = 'wsrep_on' AND Value = 'ON'",
    )
    .await?
    .is_empty();
    // While a change waits for a table, as behind a backup, all later statements on that table wait too.
    mysql::execute(connection, &["SET SESSION lock_wait_timeout = 1"]).await?;
    for (table, column) in TABLES {
        let of_table = format!("WHERE table_schema = DATABASE() AND table_name = '{table}'");
        let indexes = format!(
            "SELECT index_name FROM information_schema.statistics {of_table} AND column_name = '{column}' AND seq_in_index = 1"
        );
        let indexes = mysql::column(connection, &indexes).await?;
        let change = match server.has_monitoring_indexes() {
            true if indexes.is_empty() => format!("ADD INDEX {INDEX} ({column})"),
            false if indexes.iter().any(|name| name == INDEX) => format!("DROP INDEX {INDEX}"),
            _ => continue,
        };
        let statement = format!("ALTER TABLE {table} {change}, ALGORITHM = INPLACE, LOCK = NONE");
        let beyond_limit = format!("SELECT '' FROM {table} LIMIT {MAX_ROWS_IN_GALERA}, 1");
        if is_galera && indexes.is_empty() && !mysql::column(connection, &beyond_limit).await?.is_empty() {
            tracing::warn!(
                "database: {table} gets no index, because Galera would stop all writes meanwhile. In a maintenance window, run: {statement}"
            );
            continue;
        }
        tracing::info!("database: {statement}");
        mysql::column(connection, &statement).await?;
    }
    Ok(())
}
