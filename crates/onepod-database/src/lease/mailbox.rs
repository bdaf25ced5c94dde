//! The table `onepod_handover`, in which the lease holder and its standbys leave each other one word.
//!
//! Each message names a lease and expires after some seconds, so a leftover or restored row has no effect. A reader skips a word that
//! only a later release of onepod knows.

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Error};
use onepod_os::format;
use onepod_settings::MySql;

use super::machine::handover::MESSAGE_LIFETIME;
use super::sql::Lease;
use super::token::Token;
use crate::connection::mysql::{MySqlError, code};
use crate::tables::{HANDOVER, create_handover};

pub(super) struct Message {
    pub(super) pod: String,
    pub(super) word: String,
}

/// Only a broken connection is an error: the lease must keep working if the server refuses these statements.
pub(super) struct Mailbox<'a> {
    /// The table's name for SQL statements: `onepod_handover`, after the quoted name of its database.
    table: String,
    pod: &'a str,
    /// Whether this front-end holds the lease.
    holds: bool,
    /// The lease holder's token as a hexadecimal SQL literal. The token comes from the lease's row, where
    /// somebody may have put any text, such as quotes that would break the statement.
    lease: String,
}

impl<'a> Mailbox<'a> {
    pub(super) fn new(server: &MySql, own: &'a Lease, holder: &Token) -> Self {
        Self {
            table: format!("`{}`.{HANDOVER}", server.name()),
            pod: &own.claimant.pod,
            holds: own.token == *holder,
            lease: format!("x'{}'", format::hexadecimal(holder.0.as_bytes())),
        }
    }

    /// Reads the messages of the other side: the standbys' for the lease holder, and the holder's for a standby. Returns `None` if
    /// their table is missing.
    pub(super) async fn read(&self, connection: &mut Conn) -> Result<Option<Vec<Message>>, MySqlError> {
        let Self { holds, lease, .. } = self;
        self.select(connection, &format!("holds <> {holds} AND lease = {lease}"))
            .await
    }

    /// Reads the messages of other standbys, for whichever holder.
    pub(super) async fn read_other_standbys(
        &self,
        connection: &mut Conn,
    ) -> Result<Vec<Message>, MySqlError> {
        let condition = format!("NOT holds AND pod <> '{}'", self.pod);
        Ok(self.select(connection, &condition).await?.unwrap_or_default())
    }

    async fn select(
        &self,
        connection: &mut Conn,
        condition: &str,
    ) -> Result<Option<Vec<Message>>, MySqlError> {
        let select = format!(
            "SELECT pod, obstacle FROM {} WHERE {condition} AND written BETWEEN UTC_TIMESTAMP(6) - INTERVAL {} SECOND AND \
             UTC_TIMESTAMP(6) ORDER BY pod",
            self.table,
            MESSAGE_LIFETIME.as_secs()
        );
        let message = |row: mysql_async::Row| {
            let (pod, word) = mysql_async::from_row_opt(row).ok()?;
            Some(Message { pod, word })
        };
        match connection.query(select).await {
            Ok(rows) => Ok(Some(rows.into_iter().filter_map(message).collect())),
            Err(Error::Server(error)) => Ok((error.code != code::NO_SUCH_TABLE).then(Vec::new)),
            Err(error) => Err(error.into()),
        }
    }

    /// Replaces this front-end's message.
    pub(super) async fn write(&self, connection: &mut Conn, word: &'static str) -> Result<(), MySqlError> {
        let Self {
            table,
            pod,
            holds,
            lease,
        } = self;
        let replace =
            format!("REPLACE INTO {table} VALUES ('{pod}', {holds}, {lease}, '{word}', UTC_TIMESTAMP(6))");
        match connection.query_drop(replace).await {
            Err(Error::Server(error)) if error.code == code::NO_SUCH_TABLE => self.create(connection).await,
            result => unless_refused(result),
        }
    }

    pub(super) async fn create(&self, connection: &mut Conn) -> Result<(), MySqlError> {
        unless_refused(connection.query_drop(create_handover(&self.table)).await)
    }
}

pub(super) fn unless_refused(result: Result<(), Error>) -> Result<(), MySqlError> {
    match result {
        Err(Error::Server(_)) => Ok(()),
        result => Ok(result?),
    }
}
