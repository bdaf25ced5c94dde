//! The SQL statements that read, claim, renew and release the lease. The module `lease` explains the
//! protocol.

use std::time::Duration;

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Error};
use onepod_os::format;
use onepod_settings::MySql;

use super::holder::Holder;
use super::machine::Timing;
use super::row::{ACCEPTS_CANARY, FLAGS, MAX_COUNT, PHASES, Row};
use super::token::Token;
use crate::connection::mysql::{MySqlError, code};
use crate::tables::LEASE;

/// How long a statement on the lease waits for another client's lock, such as the `LOCK TABLES` of a dump.
const LOCK_WAIT_SECONDS: u32 = 1;

/// The expiry time that is stored for a lease that never had a holder.
const NEVER: &str = "2000-01-01";

/// Runs the statements on the lease of one database, on behalf of this front-end.
#[derive(Debug, Clone)]
pub(super) struct Lease {
    /// The name of the lease table for SQL statements, with the quoted name of its database. The quoting is
    /// safe, because the settings accept no database name that contains quotes.
    table: String,
    database: String,
    pub(super) token: Token,
    pub(super) timing: Timing,
    pub(super) claimant: Holder,
    /// What renewals report as [`Row::phase`].
    pub(super) phase: u64,
    pub(super) accepts_canary: bool,
}

pub(super) enum Renewal {
    Extended,
    /// The row is missing, or does not have this front-end's token.
    TokenGone,
}

impl Lease {
    pub(super) fn new(server: &MySql, claimant: Holder, timing: Timing) -> Self {
        Self {
            timing,
            table: format!("`{}`.{LEASE}", server.name()),
            database: server.name().to_owned(),
            token: Token::new(server.is_proxied(), timing.duration),
            claimant,
            phase: 0,
            accepts_canary: false,
        }
    }

    /// Limits how long the lease's statements wait for locks, and how long the server keeps a silent session.
    pub(super) async fn set_timeouts(&self, connection: &mut Conn) -> Result<(), MySqlError> {
        let timeouts = format!(
            "SET SESSION lock_wait_timeout = {LOCK_WAIT_SECONDS}, innodb_lock_wait_timeout = {LOCK_WAIT_SECONDS}, \
             wait_timeout = {}",
            self.timing.session.as_secs()
        );
        Ok(connection.query_drop(timeouts).await?)
    }

    /// Creates the lease's table and row if they are missing. Also creates a missing database, as oned would.
    pub(super) async fn create(&self, connection: &mut Conn) -> Result<(), MySqlError> {
        let Self { table, database, .. } = self;
        let create_table = format!(
            "CREATE TABLE IF NOT EXISTS {table} (id TINYINT UNSIGNED NOT NULL PRIMARY KEY, generation BIGINT UNSIGNED NOT \
             NULL, beat BIGINT UNSIGNED NOT NULL, token VARCHAR(32) NOT NULL, pod VARCHAR(64) NOT NULL, place VARCHAR(128) \
             NOT NULL, address VARCHAR(255) NOT NULL, since VARCHAR(40) NOT NULL, valid_until DATETIME(6) NOT NULL) \
             ENGINE=InnoDB"
        );
        match connection.query_drop(&create_table).await {
            // Create the database only if it is missing, because that statement waits for all table locks.
            Err(Error::Server(error)) if error.code == code::NO_SUCH_DATABASE => {
                let create_database = format!("CREATE DATABASE IF NOT EXISTS `{database}`");
                connection.query_drop(create_database).await?;
                connection.query_drop(create_table).await?;
            }
            result => result?,
        }
        let insert = format!("INSERT IGNORE INTO {table} VALUES (1, 0, 0, '', '', '', '', '', '{NEVER}')");
        Ok(connection.query_drop(insert).await?)
    }

    /// Reads the lease's row. Returns `None` if the row, its table or the database is missing.
    pub(super) async fn read(&self, connection: &mut Conn) -> Result<Option<Row>, MySqlError> {
        type Columns = (u64, u64, String, String, String, String, String, i64);
        let row: mysql_async::Result<Option<Columns>> = connection
            .query_first(format!(
                "SELECT generation, beat, token, pod, place, address, since, TIMESTAMPDIFF(MICROSECOND, UTC_TIMESTAMP(6), \
                 valid_until) FROM {} WHERE id = 1",
                self.table
            ))
            .await;
        let row = match row {
            Err(Error::Server(error))
                if matches!(error.code, code::NO_SUCH_TABLE | code::NO_SUCH_DATABASE) =>
            {
                None
            }
            row => row?,
        };
        Ok(row.map(
            |(generation, beat, token, pod, place, address, since, microseconds)| Row {
                generation,
                renewals: beat & !FLAGS,
                phase: beat & PHASES,
                accepts_canary: beat & ACCEPTS_CANARY != 0,
                token: Token(token),
                valid_for: Duration::from_micros(microseconds.try_into().unwrap_or_default()),
                holder: Holder {
                    pod,
                    address,
                    since,
                    place,
                },
            },
        ))
    }

    /// Estimates how long no front-end has been ready: the time since the lease's last renewal, or since the
    /// time that its holder recorded when releasing it. `None` if the lease never had a holder, or if an
    /// earlier release of onepod recorded no time.
    pub(super) async fn vacant(
        &self,
        connection: &mut Conn,
        row: &Row,
    ) -> Result<Option<Duration>, MySqlError> {
        let microseconds: Option<i64> = connection
            .query_first(format!(
                "SELECT TIMESTAMPDIFF(MICROSECOND, valid_until, UTC_TIMESTAMP(6)) FROM {} WHERE id = 1 AND valid_until > \
                 '{NEVER}'",
                self.table
            ))
            .await?;
        // The query gave the time since the lease expired. An unreleased lease was last renewed one lease
        // duration before that, so add the duration to get the time since that renewal.
        let duration = if row.token.is_empty() {
            Duration::ZERO
        } else {
            row.token.duration().unwrap_or(self.timing.duration)
        };
        Ok(microseconds
            .and_then(|expired| expired.checked_add(i64::try_from(duration.as_micros()).ok()?))
            .and_then(|vacant| vacant.try_into().ok())
            .map(Duration::from_micros))
    }

    /// Claims the lease unless its row has changed since it was read as `seen`. Returns whether the claim
    /// worked.
    pub(super) async fn claim(&self, connection: &mut Conn, seen: &Row) -> Result<bool, MySqlError> {
        let Holder {
            pod, since, place, ..
        } = &self.claimant;
        // The claim must work even if somebody has edited the row by hand. So the count of claims
        // (`generation`) wraps around instead of overflowing, and the old token is compared in hexadecimal,
        // because quotes in it would break the statement.
        let claim = format!(
            "UPDATE {} SET generation = generation % {MAX_COUNT} + 1, beat = 0, token = '{}', pod = '{pod}', place = '{place}', \
             address = SUBSTRING_INDEX(USER(), '@', -1), since = '{since}', valid_until = UTC_TIMESTAMP(6) + INTERVAL {} \
             SECOND WHERE id = 1 AND generation = {} AND beat & ~{FLAGS} = {} AND HEX(CONVERT(token USING utf8mb4)) = '{}'",
            self.table,
            self.token,
            self.timing.duration.as_secs(),
            seen.generation,
            seen.renewals,
            format::hexadecimal(seen.token.0.as_bytes()).to_uppercase(),
        );
        connection.query_drop(claim).await?;
        Ok(connection.affected_rows() == 1)
    }

    pub(super) async fn renew(&self, connection: &mut Conn) -> Result<Renewal, Error> {
        let renew = format!(
            "UPDATE {} SET beat = beat % {MAX_COUNT} + 1 + {}, valid_until = UTC_TIMESTAMP(6) + INTERVAL {} SECOND WHERE id = 1 AND \
             token = '{}'",
            self.table,
            self.phase + if self.accepts_canary { ACCEPTS_CANARY } else { 0 },
            self.timing.duration.as_secs(),
            self.token
        );
        connection.query_drop(renew).await?;
        Ok(if connection.affected_rows() == 1 {
            Renewal::Extended
        } else {
            Renewal::TokenGone
        })
    }

    /// Releases the lease, so that the next front-end need not wait for the lease to expire. `downtime` is
    /// how long this front-end has not been ready, which the next front-end reports.
    pub(super) async fn release(&self, connection: &mut Conn, downtime: Duration) -> Result<(), MySqlError> {
        let release = format!(
            "UPDATE {} SET token = '', valid_until = UTC_TIMESTAMP(6) - INTERVAL {} MICROSECOND WHERE id = 1 AND token = '{}'",
            self.table,
            downtime.as_micros(),
            self.token
        );
        Ok(connection.query_drop(release).await?)
    }
}
