//! A connection to the server after its login, and the statements that the proxy itself sends on it.

use std::pin::Pin;
use std::task::{Context, Waker};
use std::time::Duration;

use onepod_settings::MySql;
use tokio::io::{AsyncBufRead as _, AsyncRead, AsyncWrite, BufReader};

use super::error::UpstreamError;
use super::handshake::Fields;
use super::packet::{self, QUERY, not_mysql, read, write};
use crate::connection::server::{self, REQUEST_TIMEOUT};

/// Parts of `sql_mode` that give quotes, backslashes or empty texts another meaning than in the statements of oned and onepod.
const FOREIGN_MODES: [&str; 9] = [
    "ANSI",
    "ANSI_QUOTES",
    "DB2",
    "EMPTY_STRING_IS_NULL",
    "MAXDB",
    "MSSQL",
    "NO_BACKSLASH_ESCAPES",
    "ORACLE",
    "POSTGRESQL",
];

/// Lifts the limits with which oned's lists would fail or lack rows. Only MariaDB reads the first comment, and only `MySQL` the second.
const LIFT_LIMITS: &str = "SET SESSION sql_select_limit = 18446744073709551615, sql_big_selects = 1, sql_safe_updates = 0 \
                           /*M! , max_statement_time = 0 */ /*!50708 , max_execution_time = 0 */";

pub(crate) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

/// A connection after its login.
pub(crate) struct Session {
    pub(crate) stream: BufReader<Box<dyn Stream>>,
    /// The last OK packet, from which a client learns the state of the session.
    pub(crate) accepted: Vec<u8>,
    /// `max_allowed_packet`.
    pub(crate) max_request: usize,
}

impl Session {
    /// Overrides settings of the server with which oned would fail, or never commit. Returns the session's character set.
    pub(super) async fn adjust(&mut self) -> Result<String, UpstreamError> {
        match self.query(LIFT_LIMITS).await {
            // Another kind of server may not know these limits.
            Ok(_) | Err(UpstreamError::Rejected(_)) => {}
            Err(error) => return Err(error),
        }
        let values = self
            .query("SELECT @@sql_mode, @@autocommit, @@max_allowed_packet, @@character_set_client")
            .await?;
        let Ok([modes, autocommit, max_request, charset]) = <[String; 4]>::try_from(values) else {
            return Err(not_mysql().into());
        };
        self.max_request = max_request.parse().unwrap_or(usize::MAX);
        let (foreign, kept): (Vec<_>, Vec<_>) =
            modes.split(',').partition(|mode| FOREIGN_MODES.contains(mode));
        if !foreign.is_empty() || !matches!(autocommit.as_str(), "1" | "ON") {
            self.query(&format!(
                "SET SESSION sql_mode = '{}', autocommit = 1",
                kept.join(",")
            ))
            .await?;
        }
        Ok(charset)
    }

    /// Lets the next holder of the lease recognize this session.
    pub(crate) async fn mark(&mut self, server: &MySql) -> Result<(), UpstreamError> {
        self.lock(&format!(
            "GET_LOCK({}, 0)",
            server::session_mark(server, "CONNECTION_ID()")
        ))
        .await
        .map(drop)
    }

    /// The value of a function for named locks; `None` for NULL, and where the server has none.
    pub(crate) async fn lock(&mut self, function: &str) -> Result<Option<u64>, UpstreamError> {
        match self.query(&format!("SELECT {function}")).await {
            Ok(values) => Ok(values.first().and_then(|value| value.parse().ok())),
            Err(UpstreamError::Rejected(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The values of all rows. NULL is an empty text.
    pub(crate) async fn query(&mut self, statement: &str) -> Result<Vec<String>, UpstreamError> {
        self.query_within(REQUEST_TIMEOUT, statement).await
    }

    pub(super) async fn query_within(
        &mut self,
        limit: Duration,
        statement: &str,
    ) -> Result<Vec<String>, UpstreamError> {
        self.command_within(limit, &[&[QUERY], statement.as_bytes()].concat())
            .await
    }

    pub(crate) async fn command(&mut self, payload: &[u8]) -> Result<Vec<String>, UpstreamError> {
        self.command_within(REQUEST_TIMEOUT, payload).await
    }

    async fn command_within(
        &mut self,
        limit: Duration,
        payload: &[u8],
    ) -> Result<Vec<String>, UpstreamError> {
        let answer = server::within(limit, async {
            write(&mut self.stream, 0, payload).await?;
            let mut answer = Vec::new();
            let mut progress = packet::Answer::default();
            while !progress.is_complete() {
                let payload = read(&mut self.stream).await?.payload;
                answer.push((progress.next(&payload), payload));
            }
            Ok(answer)
        });
        let mut values = Vec::new();
        for (part, payload) in answer.await? {
            match part {
                packet::Part::Error => return Err(UpstreamError::Rejected(payload)),
                packet::Part::Ok => self.accepted = payload,
                packet::Part::Row => {
                    let mut row = Fields(&payload);
                    while !row.0.is_empty() {
                        values.push(String::from_utf8_lossy(row.value()?.unwrap_or_default()).into_owned());
                    }
                }
                packet::Part::Other => {}
            }
        }
        Ok(values)
    }

    /// Ends the session in order, which spares the server a warning.
    pub(crate) async fn quit(mut self) {
        let _ = write(&mut self.stream, 0, &[packet::QUIT]).await;
    }

    /// Between requests, a server only sends the reason for which it closes the connection.
    pub(crate) fn has_ended(&mut self) -> bool {
        let mut context = Context::from_waker(Waker::noop());
        Pin::new(&mut self.stream).poll_fill_buf(&mut context).is_ready()
    }
}
