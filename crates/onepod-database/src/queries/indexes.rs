//! The indexes that keep oned and monitord from reading a cloud's whole past (7.0.2 to 7.4.0).

use std::time::Duration;

use mysql_async::Conn;
use onepod_settings::{Database, MySql, Settings};
use tokio::time::sleep;

use crate::connection::mysql::{self, MySqlError};

/// Each table with the name and the columns of its indexes.
const INDEXES: [(&str, &[(&str, &str)]); 5] = [
    // monitord deletes the expired rows every 15 s.
    ("vm_monitoring", &[("onepod_expiry", "last_poll")]),
    ("host_monitoring", &[("onepod_expiry", "last_mon_time")]),
    (
        "vm_pool",
        &[
            // A tenant's list joins these three conditions with OR, so each needs an index.
            ("onepod_owner", "uid,state"),
            ("onepod_group", "gid,group_u,state"),
            ("onepod_others", "other_u,state"),
            // An idle oned looks for machines to schedule, and for running backups.
            ("onepod_resched", "resched"),
            ("onepod_state", "state,lcm_state"),
        ],
    ),
    // Accounting and showback of a period.
    ("history", &[("onepod_period", "etime,stime")]),
    ("vm_showback", &[("onepod_period", "year,month")]),
];

/// Galera stops all writes while it builds an index, also the renewals of the lease. This many rows take a fraction of a second.
const MAX_ROWS_IN_GALERA: usize = 20_000;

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
            "database: cannot change onepod's indexes (DB_MONITORING_INDEXES), and tries again in ten minutes: {}",
            error.describe(server)
        );
        sleep(RETRY_INTERVAL).await;
    }
}

async fn maintain(connection: &mut Conn, server: &MySql) -> Result<(), MySqlError> {
    let galera = "SHOW VARIABLES WHERE Variable_name = 'wsrep_on' AND Value = 'ON'";
    let is_galera = !mysql::pairs(connection, server, galera).await?.is_empty();
    // While a change waits for a table, as behind a backup, all later statements on that table wait too.
    mysql::execute(connection, &["SET SESSION lock_wait_timeout = 1"]).await?;
    for (table, wanted) in INDEXES {
        let existing = format!(
            "SELECT index_name, COALESCE(GROUP_CONCAT(column_name ORDER BY seq_in_index), '') FROM information_schema.statistics \
             WHERE table_schema = DATABASE() AND table_name = '{table}' GROUP BY index_name"
        );
        let existing = mysql::pairs(connection, server, &existing).await?;
        let changes = changes(wanted, &existing, server.has_monitoring_indexes());
        if changes.is_empty() {
            continue;
        }
        let statement = format!(
            "ALTER TABLE {table} {}, ALGORITHM = INPLACE, LOCK = NONE",
            changes.join(", ")
        );
        let beyond_limit = format!(
            "SELECT '' FROM {table} LIMIT {}, 1",
            MAX_ROWS_IN_GALERA / changes.len()
        );
        if is_galera
            && server.has_monitoring_indexes()
            && !mysql::column(connection, &beyond_limit).await?.is_empty()
        {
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

/// An administrator's index that begins with the same columns serves as well, and is never dropped.
fn changes(wanted: &[(&str, &str)], existing: &[(String, String)], are_on: bool) -> Vec<String> {
    let change = |(name, columns): &(&str, &str)| {
        let has_name = existing.iter().any(|(found, _)| found == name);
        let is_served = existing
            .iter()
            .any(|(_, found)| format!("{found},").starts_with(&format!("{columns},")));
        match (are_on, has_name) {
            (true, false) if !is_served => Some(format!("ADD INDEX {name} ({columns})")),
            (false, true) => Some(format!("DROP INDEX {name}")),
            _ => None,
        }
    };
    wanted.iter().filter_map(change).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_administrators_index_is_neither_repeated_nor_dropped() {
        let wanted = [("a", "uid,state"), ("b", "state,lcm_state"), ("c", "resched")];
        let existing = [
            ("own", "uid,state,gid"),
            ("vendor", "state,oid"),
            ("c", "resched"),
        ]
        .map(|(name, columns)| (name.to_owned(), columns.to_owned()));
        assert_eq!(
            changes(&wanted, &existing, true),
            ["ADD INDEX b (state,lcm_state)"]
        );
        assert_eq!(changes(&wanted, &existing, false), ["DROP INDEX c"]);
    }
}
