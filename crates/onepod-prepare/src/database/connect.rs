//! Waits for a database server and for its lease, without a time limit.
//!
//! With several front-ends, a front-end that could not use the database leaves the lease to the others. For
//! example, its image may be older than the migrated schema, or its volume may lack the dump of an
//! interrupted migration.

use std::time::Duration;

use mysql_async::Conn;
use onepod_database::contents::{Charsets, Contents};
use onepod_database::lease::Guard;
use onepod_database::lease::acquire::LeaseRequest;
use onepod_database::lease::renew::{HeldLease, LeaseKeeper};
use onepod_database::mysql::{self, MySqlError};
use onepod_database::schema::Schema;
use onepod_database::state::DatabaseState;
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::{MySql, Settings};
use onepod_status::{Stage, StatusBoard};
use tokio::time;

use crate::admit::{self, admit};
use crate::unfinished;

/// How often a front-end checks again whether it can use a database that it has refused.
const REFUSED_INTERVAL: Duration = Duration::from_secs(5);

/// A connection to the database server on which this front-end has taken the lease.
pub(super) struct Connected {
    pub(super) connection: Conn,
    pub(super) lease: HeldLease,
    pub(super) version: Option<String>,
    pub(super) contents: Contents,
}

/// Why an attempt to connect and to take the lease has failed.
enum ConnectError {
    Server(MySqlError),
    /// The server works, but this front-end could not use the database, and so leaves the lease to others.
    Refused(BoxError),
}

impl From<MySqlError> for ConnectError {
    fn from(error: MySqlError) -> Self {
        Self::Server(error)
    }
}

/// Connects to the database server and takes the lease for this front-end.
pub(super) struct Client<'a> {
    pub(super) settings: &'a Settings,
    /// The database schema that the OpenNebula in this image needs, if that is known.
    pub(super) needed: Option<&'a Schema>,
    /// If true, this front-end refuses a database that it could not use. A restore would replace such a
    /// database.
    pub(super) no_restore_pending: bool,
    pub(super) paths: &'a Paths,
    pub(super) board: &'a StatusBoard,
    pub(super) stage: &'a Stage,
}

impl Client<'_> {
    /// Waits for the server and for the lease. Also returns the server's settings with the accepted password.
    pub(super) async fn connect(&self, mut server: MySql, mut request: LeaseRequest) -> (MySql, Connected) {
        let mut attempt = 0;
        let mut was_refused = false;
        loop {
            match self.try_to_connect(&server, &mut request, was_refused).await {
                Ok(connected) => return (server, connected),
                Err(ConnectError::Refused(reason)) => {
                    was_refused = true;
                    self.stage.cannot_take_over(&reason.to_string());
                    time::sleep(REFUSED_INTERVAL).await;
                    continue;
                }
                Err(ConnectError::Server(error)) => self.stage.waiting(&error.describe(&server)),
            }
            let delay = if self.settings.has_standby() {
                mysql::reconnect_delay(attempt)
            } else {
                mysql::retry_delay(attempt)
            };
            time::sleep(delay).await;
            attempt = attempt.saturating_add(1);
            server = server.with_reloaded_password();
        }
    }

    /// `was_refused` says whether the last attempt ended with [`ConnectError::Refused`].
    async fn try_to_connect(
        &self,
        server: &MySql,
        request: &mut LeaseRequest,
        was_refused: bool,
    ) -> Result<Connected, ConnectError> {
        let mut connection = mysql::connect_for_lease(server).await?;
        mysql::check_privileges(&mut connection, server).await?;
        if self.no_restore_pending {
            let limits = admit::connection_limits(&mut connection).await?;
            admit::admit_limits(limits, self.settings, server)
                .map_err(|error| ConnectError::Refused(error.into()))?;
            let contents = mysql::inspect(&mut connection, server).await?;
            let state = self.state(&contents);
            let has_other_schema = matches!(state, DatabaseState::Newer { .. } | DatabaseState::Older { .. });
            // Before taking the lease, refuse only a wrong schema at first. Other defects may be temporary,
            // because the active front-end may be restoring or migrating the database.
            if was_refused || has_other_schema && admit(&state, self.settings, self.paths).is_err() {
                self.validate(&contents).map_err(ConnectError::Refused)?;
            }
        }
        let lease = request.acquire(&mut connection, server, self.stage).await?;
        let mut contents = mysql::inspect(&mut connection, server).await?;
        if self.no_restore_pending
            && let Err(reason) = self.validate(&contents)
        {
            let keeper = LeaseKeeper::start(connection, lease, server.clone(), self.board.clone());
            // Box this large future, so that the usual start, which never gets here, needs less memory.
            Box::pin(Guard::of_server(keeper, None).release()).await;
            return Err(ConnectError::Refused(reason));
        }
        if contents.tables.is_empty() && contents.charsets.are_invalid() {
            self.stage.note_event(&format!(
                "{} is empty, and its default character set was {}; it is utf8mb4 now",
                mysql::describe(server),
                contents.charsets.default.as_deref().unwrap_or_default()
            ));
            onepod_database::charset::set_charset(&mut connection, server, "utf8mb4").await?;
            contents.charsets = Charsets::default();
        }
        Ok(Connected {
            version: mysql::version(&mut connection).await,
            connection,
            lease,
            contents,
        })
    }

    fn state(&self, contents: &Contents) -> DatabaseState {
        DatabaseState::new(contents, self.needed)
    }

    /// Fails with the reason if this front-end could not use a database with these contents.
    fn validate(&self, contents: &Contents) -> Result<(), BoxError> {
        let state = self.state(contents);
        if unfinished::interrupted(&state, contents.migration(), self.settings, self.paths)?.is_none() {
            admit(&state, self.settings, self.paths)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use onepod_database::lease::Holder;
    use onepod_settings::Database;
    use scratch::Scratch;

    use super::*;

    #[tokio::test]
    async fn keeps_waiting_for_a_server_and_names_it() {
        let port = std::net::TcpListener::bind("127.0.0.1:0")
            .unwrap()
            .local_addr()
            .unwrap()
            .port();
        let settings = scratch::settings(&[
            ("DB_BACKEND", "mysql"),
            ("DB_HOST", "127.0.0.1"),
            ("DB_PORT", &port.to_string()),
            ("DB_PASSWORD", "a-password"),
        ]);
        let Database::MySql(server) = settings.database().clone() else {
            panic!("the backend is mysql");
        };
        let root = Scratch::new();
        let stage = root.board.stage("database");
        let request = LeaseRequest::new(
            &server,
            Holder::this_pod(None, None),
            settings.lease_duration(),
            None,
        );
        let client = Client {
            settings: &settings,
            needed: None,
            no_restore_pending: false,
            paths: &root.paths,
            board: &root.board,
            stage: &stage,
        };
        let named = async {
            let refused = format!("127.0.0.1:{port}: connection refused");
            let mut looks = time::interval(Duration::from_millis(10));
            while !root.board.reasons().join("\n").contains(&refused) {
                looks.tick().await;
            }
        };
        let waited = async {
            time::timeout(Duration::from_mins(1), named).await.unwrap();
            time::pause();
            time::sleep(Duration::from_mins(5)).await;
        };
        tokio::select! {
            _ = client.connect(server, request) => panic!("the wait ended without a server"),
            () = waited => {}
        }
    }
}
