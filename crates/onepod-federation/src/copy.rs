//! Replaces a slave's shared tables by the master's, in one transaction.
//!
//! The master keeps changing its tables while they are read, so the copy has no single instant. No change is lost,
//! because the master then sends every record that it has logged since the copy began, and a record stores whole
//! rows. Only an `INSERT` cannot be applied twice: it would fail and stop the replication. The copy therefore
//! leaves out the rows that such a record will insert.

use std::io::Read as _;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::ZlibDecoder;
use mysql_async::Conn;
use mysql_async::prelude::{FromRow, Queryable as _};
use one_xmlrpc::Client;
use onepod_database::federation::{Membership, NOT_SHARED, SHARED_TABLES};
use onepod_database::mysql;
use onepod_os::error::{BoxError, fail};
use onepod_settings::MySql;

use crate::{lag, sql};

mod owners;

pub use owners::LostOwner;

/// The number of rows that one call reads from the master.
const PAGE: usize = 200;

const STEP_TIMEOUT: Duration = Duration::from_mins(1);

/// Where in the master's log the slave continues after a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogPosition {
    /// After the last record that the slave has applied.
    Keep,
    /// After the last record that the master had when the copy began.
    Reset,
}

/// A copy into the database of a slave.
pub struct Copy<'a> {
    master: Client,
    server: &'a MySql,
    connection: Conn,
}

impl<'a> Copy<'a> {
    pub async fn new(master: &Client, server: &'a MySql) -> Result<Self, BoxError> {
        let connection = mysql::connect(server)
            .await
            .map_err(|error| error.with_server(server))?;
        let mut copy = Self {
            master: master.clone().with_timeout(STEP_TIMEOUT),
            server,
            connection,
        };
        copy.execute(format!("USE `{}`", server.name())).await?;
        Ok(copy)
    }

    /// Turns the database into the database of the slave `zone_id`. oned must not run.
    pub async fn join(mut self, zone_id: i32, progress: &dyn Fn(&str)) -> Result<(), BoxError> {
        for lost in self.replace(LogPosition::Reset, progress).await? {
            tracing::warn!("zone: {lost}");
        }
        let membership = Membership {
            zone_id,
            is_slave: true,
        };
        self.execute(membership.statement()).await?;
        self.commit().await
    }

    pub(crate) async fn commit(mut self) -> Result<(), BoxError> {
        self.execute("COMMIT".to_owned()).await
    }

    pub(crate) async fn discard(mut self) -> Result<(), BoxError> {
        self.execute("ROLLBACK".to_owned()).await
    }

    /// Begins the transaction, and leaves its commit to the caller. oned may run at that commit only with
    /// [`LogPosition::Keep`], and if no lost owner has a successor.
    pub(crate) async fn replace(
        &mut self,
        log_position: LogPosition,
        progress: &dyn Fn(&str),
    ) -> Result<Vec<LostOwner>, BoxError> {
        let owners = self.owners().await?;
        self.reserve_ids(&owners).await?;
        // At this level, the deletions lock whole tables: a running oned applies no record until the commit.
        self.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ".to_owned())
            .await?;
        self.execute("START TRANSACTION".to_owned()).await?;
        for table in SHARED_TABLES {
            self.execute(format!("DELETE FROM {table}")).await?;
        }
        let mut position: u64 = sql::words(&self.master, &[sql::position()])
            .await?
            .concat()
            .parse()?;
        for table in SHARED_TABLES {
            self.copy_table(table, progress).await?;
        }
        self.copy_counters().await?;
        if log_position == LogPosition::Keep {
            let own = self.query(format!("SELECT {}", sql::position())).await?;
            position = own.into_iter().next().unwrap_or_default();
        } else {
            let forget = format!("UPDATE logdb SET fed_index = {NOT_SHARED} WHERE fed_index < {NOT_SHARED}");
            self.execute(forget).await?;
            // A running oned numbers new rows of its log itself, so an existing row gets the position.
            let set = format!("UPDATE logdb SET fed_index = {position} ORDER BY log_index DESC LIMIT 1");
            self.execute(set).await?;
        }
        // The owners are compared while the tables still have the rows that the replication will insert.
        let lost = self.retire(owners).await?;
        self.leave_out_inserted_rows(position).await?;
        Ok(lost)
    }

    async fn copy_table(&mut self, table: &str, progress: &dyn Fn(&str)) -> Result<(), BoxError> {
        let names = format!(
            "SELECT column_name FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = \
             '{table}' AND column_name <> 'oid'"
        );
        let columns = self.query::<String>(names).await?;
        let encode = |column: &String| format!("COALESCE(HEX(CAST(`{column}` AS CHAR)), 'NULL')");
        let encoded = columns.iter().map(encode).collect::<Vec<_>>().join(", ");
        let mut last = -1;
        let mut count = 0;
        loop {
            let page = format!(
                "SELECT CONCAT_WS(',', oid, {encoded}) AS cells FROM {table} WHERE oid > {last} ORDER BY oid LIMIT \
                 {PAGE}"
            );
            let mut rows = Vec::new();
            for row in sql::column(&self.master, &page).await? {
                let (id, values) = literals(&row)?;
                rows.push(format!("({id}, {values})"));
                last = id;
            }
            if rows.is_empty() {
                progress(&format!("copied {count} rows of {table}"));
                return Ok(());
            }
            count += rows.len();
            let columns = columns.join("`, `");
            let rows = rows.join(", ");
            // Two pages can have the same name if the master has given it to another object meanwhile.
            self.execute(format!("REPLACE INTO {table} (oid, `{columns}`) VALUES {rows}"))
                .await?;
        }
    }

    /// A slave creates no shared objects, but needs the counters of their ids if it leaves the federation.
    async fn copy_counters(&mut self) -> Result<(), BoxError> {
        for (table, last) in sql::shared_counters(&self.master).await? {
            self.execute(format!("REPLACE INTO pool_control VALUES ('{table}', {last})"))
                .await?;
        }
        Ok(())
    }

    async fn leave_out_inserted_rows(&mut self, mut position: u64) -> Result<(), BoxError> {
        // Later records cannot concern the rows that were read.
        let mut remaining = lag::behind(&self.master, position).await?.records;
        while remaining > 0 {
            let page = format!(
                "SELECT CONCAT(fed_index, ' ', sqlcmd) AS record FROM logdb WHERE fed_index > {position} AND \
                 fed_index < {NOT_SHARED} ORDER BY fed_index LIMIT {PAGE}"
            );
            for record in sql::column(&self.master, &page).await? {
                let (index, statement) = record.split_once(' ').ok_or("a record has no index")?;
                position = index.parse()?;
                if let Some((table, id)) = inserted_row(statement) {
                    self.execute(format!("DELETE FROM {table} WHERE oid = {id}"))
                        .await?;
                }
            }
            remaining = remaining.saturating_sub(PAGE as u64);
        }
        Ok(())
    }

    async fn query<T: FromRow + Send + 'static>(&mut self, query: String) -> Result<Vec<T>, BoxError> {
        let rows = mysql::within(STEP_TIMEOUT, async { Ok(self.connection.query(query).await?) }).await;
        Ok(rows.map_err(|error| error.with_server(self.server))?)
    }

    async fn execute(&mut self, statement: String) -> Result<(), BoxError> {
        self.query::<mysql_async::Row>(statement).await.map(drop)
    }
}

/// The id of a row from the master, and its other cells as SQL. Only digits reach the statement.
fn literals(row: &str) -> Result<(i32, String), BoxError> {
    let (id, cells) = row.split_once(',').ok_or("a row of the master has no cells")?;
    let literal = |cell: &str| match cell {
        "NULL" => Ok(cell.to_owned()),
        _ if cell.bytes().all(|digit| digit.is_ascii_hexdigit()) => Ok(format!("_utf8mb4 X'{cell}'")),
        _ => fail("a cell of the master is not in hexadecimal digits"),
    };
    let values: Vec<String> = cells.split(',').map(literal).collect::<Result<_, _>>()?;
    Ok((id.parse()?, values.join(", ")))
}

/// The shared table and the id of the row that a record of oned's log inserts. A record is a statement,
/// compressed with zlib and in base64.
fn inserted_row(record: &str) -> Option<(&'static str, i32)> {
    let compressed = STANDARD.decode(record.replace('\n', "")).ok()?;
    let mut statement = Vec::new();
    ZlibDecoder::new(&compressed[..])
        .take(512)
        .read_to_end(&mut statement)
        .ok()?;
    let statement = String::from_utf8_lossy(&statement);
    let (table, rest) = statement.strip_prefix("INSERT INTO ")?.split_once(' ')?;
    let (id, _) = rest.split_once("VALUES (")?.1.split_once(',')?;
    Some((
        SHARED_TABLES.into_iter().find(|shared| *shared == table)?,
        id.parse().ok()?,
    ))
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::ZlibEncoder;

    use super::*;

    #[test]
    fn finds_the_row_that_a_record_inserts() {
        for (statement, expected) in [
            (
                "INSERT INTO user_pool (oid, name) VALUES (7,'VALUES (8,')",
                Some(("user_pool", 7)),
            ),
            ("INSERT INTO acl (oid, userset) VALUES (12,1)", Some(("acl", 12))),
            ("REPLACE INTO user_pool (oid, name) VALUES (7,'a')", None),
            ("INSERT INTO vm_pool (oid, name) VALUES (7,'a')", None),
        ] {
            let mut compressed = Vec::new();
            let mut encoder = ZlibEncoder::new(statement.as_bytes(), Compression::default());
            encoder.read_to_end(&mut compressed).unwrap();
            assert_eq!(
                inserted_row(&STANDARD.encode(compressed)),
                expected,
                "{statement}"
            );
        }
    }

    #[test]
    fn text_of_the_master_never_becomes_sql() {
        let expected = (3, "_utf8mb4 X'27', NULL, _utf8mb4 X''".to_owned());
        assert_eq!(literals("3,27,NULL,").unwrap(), expected);
        assert!(
            ["3,27'); DROP", "3),27", "3"]
                .iter()
                .all(|row| literals(row).is_err())
        );
    }
}
