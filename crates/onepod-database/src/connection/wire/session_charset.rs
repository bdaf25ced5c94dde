//! Gives a session of `MySQL`'s library 8 the character set `utf8mb4` that it has asked for.
//!
//! A login names a collation by its number. `MariaDB` 10.11 does not know that library's number for `utf8mb4`, and silently uses its own
//! default character set. If that is `latin1`, oned stores UTF-8 encoded twice, and cannot read text that is stored properly. A database
//! that already has text of the first kind only keeps its meaning in such sessions, so they stay as they are.

use onepod_settings::MySql;
use tokio::sync::OnceCell;

use super::encoded_twice::{self, HELP};
use super::error::UpstreamError;
use super::handshake::Login;
use super::session::Session;
use crate::connection::server::{self, QUERY_TIMEOUT};

const UTF8MB4_0900_AI_CI: u8 = 255;

/// The decision for all sessions of a proxy, which must agree although the data changes.
#[derive(Debug, Default)]
pub(super) struct SessionCharset {
    is_encoded_twice: OnceCell<bool>,
}

impl SessionCharset {
    /// `granted` is the character set that the server has given the session.
    pub(super) async fn correct(
        &self,
        session: &mut Session,
        login: &Login,
        granted: &str,
        server: &MySql,
    ) -> Result<(), UpstreamError> {
        if login.collation() != UTF8MB4_0900_AI_CI || granted == "utf8mb4" {
            return Ok(());
        }
        // utf8mb3 is a part of utf8mb4, so what its sessions have stored is proper text.
        if !granted.starts_with("utf8") {
            let examination = examine(session, granted, server);
            if *self.is_encoded_twice.get_or_try_init(|| examination).await? {
                return Ok(());
            }
        }
        session.query("SET NAMES utf8mb4").await.map(drop)
    }
}

async fn examine(session: &mut Session, granted: &str, server: &MySql) -> Result<bool, UpstreamError> {
    let pools = session
        .query_within(QUERY_TIMEOUT, &encoded_twice::pools_query(server))
        .await?;
    let verdict = encoded_twice::verdict_query(server, &pools, granted);
    let is_encoded_twice = session.query_within(QUERY_TIMEOUT, &verdict).await? == ["1"];
    if is_encoded_twice {
        tracing::warn!(
            "database: {} has text that is encoded twice, so oned keeps its sessions in {granted}. With another server, or a newer one, \
             that text can look garbled: {HELP}",
            server::describe(server)
        );
    }
    Ok(is_encoded_twice)
}
