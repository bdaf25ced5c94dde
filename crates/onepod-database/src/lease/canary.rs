//! Passes the lease to the first pod of a new revision, and back if its start fails. `onepod_status::rollout` explains why.
//!
//! The canary asks with a word in the mailbox. The holder's baseline and the canary's failure are further rows of `onepod_settings`,
//! of which earlier releases read only the first.

use std::time::Duration;

use mysql_async::prelude::Queryable as _;
use mysql_async::{Conn, Error};
use onepod_os::format;
use onepod_settings::MySql;
use onepod_status::StatusBoard;
use onepod_status::rollout::{Baseline, Canary, FailedStart, Position};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::mailbox::{Mailbox, Message, unless_refused};
use super::row::{Row, STARTING};
use super::sql::Lease;
use super::token::Token;
use crate::connection::mysql::MySqlError;
use crate::tables::SETTINGS;

/// The word in the mailbox.
const REQUEST: &str = "canary";

/// The ids in `onepod_settings`.
const BASELINE_ROW: u8 = 2;
const FAILURE_ROW: u8 = 3;

/// A holder that is still starting after this time is not worth protecting, and the update may be its repair.
const MAX_HOLDER_START: Duration = Duration::from_mins(3);

/// A failed canary leaves a free lease to the former front-end for this long. After that, another attempt is better than none.
const FORMER_FIRST: Duration = Duration::from_secs(20);

/// A standby's part.
#[derive(Debug)]
pub(super) struct Waiting {
    board: StatusBoard,
    notes: Notes,
    /// The token of the holder that this pod must not let Kubernetes replace yet.
    protected: Option<Token>,
    /// The token of the holder that this pod has asked.
    asked: Option<Token>,
    holder_starting_since: Option<Instant>,
    free_since: Option<Instant>,
}

/// What a standby does with a lease that it could claim.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Turn {
    Take,
    Leave,
    /// The lease is that of this pod's killed container. The former front-end need not wait until it expires.
    Release,
}

impl Waiting {
    pub(super) fn new(server: &MySql, board: StatusBoard) -> Self {
        Self {
            notes: Notes::new(server, board.clone()),
            board,
            protected: None,
            asked: None,
            holder_starting_since: None,
            free_since: None,
        }
    }

    pub(super) fn has_failed(&self) -> bool {
        matches!(self.board.canary(), Canary::Failed(_)) && self.board.position() != Some(Position::Settled)
    }

    /// Lets the pod become ready as a standby, if the holder of a renewed lease allows that.
    pub(super) fn judge_holder(&mut self, row: &Row, has_other_revision: bool) {
        let starting_since = self.holder_starting_since.unwrap_or_else(Instant::now);
        self.holder_starting_since = (row.phase == STARTING).then_some(starting_since);
        let is_holder_stuck = starting_since.elapsed() > MAX_HOLDER_START && !self.has_failed();
        let is_protected =
            row.accepts_canary && self.board.position() != Some(Position::Settled) && !is_holder_stuck;
        self.protected = (has_other_revision && is_protected).then(|| row.token.clone());
        // A holder that stops may have no successor whose readiness would count, as after a scale-down.
        let is_proven = if has_other_revision {
            !is_protected && matches!(row.phase, 0 | STARTING)
        } else {
            row.phase == 0
        };
        if is_proven {
            self.board.end_rollout();
        }
    }

    /// Call this each time that another front-end has the lease. `has_offered` says that the mailbox is in use for an offer.
    pub(super) async fn exchange(
        &mut self,
        connection: &mut Conn,
        mailbox: &Mailbox<'_>,
        row: &Row,
        has_offered: bool,
    ) -> Result<(), MySqlError> {
        self.free_since = None;
        let is_protected = self.protected.as_ref() == Some(&row.token);
        if is_protected && !has_offered && self.board.wants_lease_as_canary() {
            if self.asked.replace(row.token.clone()).as_ref() != Some(&row.token) {
                tracing::info!(
                    "standby: asks {} for the lease, to try the new revision",
                    row.holder
                );
            }
            mailbox.write(connection, REQUEST).await?;
        }
        self.notes.share_failure(connection).await
    }

    pub(super) async fn turn(
        &mut self,
        connection: &mut Conn,
        mailbox: &Mailbox<'_>,
        lease: &Lease,
        row: &Row,
    ) -> Result<Turn, MySqlError> {
        if self.has_failed() {
            self.notes.share_failure(connection).await?;
            if !row.token.is_empty() && row.is_abandoned(&lease.claimant) {
                return Ok(Turn::Release);
            }
            let is_left = self.free_since.get_or_insert_with(Instant::now).elapsed() < FORMER_FIRST;
            return Ok(if is_left { Turn::Leave } else { Turn::Take });
        }
        // The former holder is a standby again within a moment, and would otherwise take the lease that it has just released.
        let is_promised = !self.board.wants_lease_as_canary()
            && has_request(&mailbox.read_other_standbys(connection).await?);
        Ok(if is_promised { Turn::Leave } else { Turn::Take })
    }

    /// Call this with the claimed lease. A pod that has asked nobody for it has nobody to give it back to.
    pub(super) async fn begin(&mut self, connection: &mut Conn) -> Result<(), MySqlError> {
        let Some(asked) = &self.asked else {
            return Ok(());
        };
        let stored = self.notes.read(connection, BASELINE_ROW).await?;
        let baseline = stored.filter(|(token, _)| *token == asked.0);
        if self
            .board
            .begin_canary(baseline.map_or_else(Baseline::default, |(_, baseline)| baseline))
        {
            let none = None::<FailedStart>;
            self.notes.write(connection, FAILURE_ROW, "", &none).await?;
        }
        Ok(())
    }
}

/// The holder's part. Call this with the standbys' `messages`.
pub(super) async fn answer(
    connection: &mut Conn,
    notes: &mut Notes,
    lease: &Lease,
    messages: &[Message],
) -> Result<(), MySqlError> {
    let board = &notes.board;
    // The calls that have waited for this front-end get their answers before the next handover.
    if has_request(messages) && board.started_up() {
        notes
            .write(connection, BASELINE_ROW, &lease.token.0, &board.baseline())
            .await?;
        board.record_request_of_canary();
    }
    notes.share_failure(connection).await
}

fn has_request(messages: &[Message]) -> bool {
    messages.iter().any(|message| message.word == REQUEST)
}

/// The rows of `onepod_settings` after the first. A statement that the server refuses is no error, as in the mailbox.
#[derive(Debug)]
pub(super) struct Notes {
    table: String,
    board: StatusBoard,
    has_read_failure: bool,
    written_failure: Option<FailedStart>,
}

impl Notes {
    pub(super) fn new(server: &MySql, board: StatusBoard) -> Self {
        Self {
            table: format!("`{}`.{SETTINGS}", server.name()),
            board,
            has_read_failure: false,
            written_failure: None,
        }
    }

    /// Brings a canary's failure into the status of every pod. It can change only during an update.
    async fn share_failure(&mut self, connection: &mut Conn) -> Result<(), MySqlError> {
        let failure = if let Canary::Failed(own) = self.board.canary() {
            if self.written_failure.as_ref() != Some(&own) {
                self.write(connection, FAILURE_ROW, "", &own).await?;
                self.written_failure = Some(own.clone());
            }
            Some(own)
        } else if !self.has_read_failure || self.board.position() != Some(Position::Settled) {
            let stored = self.read(connection, FAILURE_ROW).await?;
            self.has_read_failure = true;
            stored.map(|(_, failure)| failure)
        } else {
            return Ok(());
        };
        self.board.update_checks(|checks| checks.failed_start = failure);
        Ok(())
    }

    async fn write(
        &self,
        connection: &mut Conn,
        id: u8,
        token: &str,
        note: &(impl Serialize + Sync),
    ) -> Result<(), MySqlError> {
        let text = format::hexadecimal(serde_json::json!(note).to_string().as_bytes());
        let replace = format!("REPLACE INTO {} VALUES ({id}, '{token}', x'{text}')", self.table);
        unless_refused(connection.query_drop(replace).await)
    }

    /// The note with the token of its writer. `None` also for a note that this release cannot read.
    async fn read<T: DeserializeOwned>(
        &self,
        connection: &mut Conn,
        id: u8,
    ) -> Result<Option<(String, T)>, MySqlError> {
        let select = format!("SELECT token, digests FROM {} WHERE id = {id}", self.table);
        let parse = |row: mysql_async::Row| {
            let (token, text): (String, Vec<u8>) = mysql_async::from_row_opt(row).ok()?;
            Some((token, serde_json::from_slice(&text).ok()?))
        };
        match connection.query_first(select).await {
            Ok(row) => Ok(row.and_then(parse)),
            Err(Error::Server(_)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}
