//! Waits for a database server and for its lease. The wait has no time limit.
//!
//! With several front-ends, one that could not use the database leaves the lease to the others: one with an older image after a migration,
//! or one without the dump of a migration that was interrupted.

use std::time::Duration;

use mysql_async::Conn;
use onepod_database::contents::{Charsets, Contents};
use onepod_database::lock::Guard;
use onepod_database::lock::acquire::LeaseRequest;
use onepod_database::lock::renew::{HeldLease, LeaseKeeper};
use onepod_database::mysql::{self, MySqlError};
use onepod_database::schema::Schema;
use onepod_database::state::DatabaseState;
use onepod_os::paths::Paths;
use onepod_settings::{MySql, Settings};
use onepod_status::{Stage, StatusBoard};
use tokio::time;

use crate::admit::{self, admit};
use crate::unfinished;

/// The poll interval for a database that this front-end cannot use, although it could have the lease.
const REFUSED_INTERVAL: Duration = Duration::from_secs(5);

/// A server that was reached, with the lease of its database.
pub(super) struct Connected {
    pub(super) connection: Conn,
    pub(super) lease: HeldLease,
    pub(super) version: Option<String>,
    pub(super) contents: Contents,
}

/// Why there is no connection with the lease.
enum ConnectError {
    Server(MySqlError),
    /// This front-end could not use the database.
    Refused(String),
}

impl From<MySqlError> for ConnectError {
    fn from(error: MySqlError) -> Self {
        Self::Server(error)
    }
}

/// What is needed to take the lease of a database.
pub(super) struct Client<'a> {
    pub(super) settings: &'a Settings,
    /// The schema of this image.
    pub(super) needed: Option<&'a Schema>,
    /// See [`open`](super::open).
    pub(super) yields: bool,
    pub(super) paths: &'a Paths,
    pub(super) board: &'a StatusBoard,
    pub(super) stage: &'a Stage,
}

impl Client<'_> {
    /// Waits for the server and for the lease, and returns the server with the password that worked.
    pub(super) async fn connect(&self, mut server: MySql, mut request: LeaseRequest) -> (MySql, Connected) {
        let (mut attempt, mut was_refused) = (0, false);
        loop {
            match self.try_to_connect(&server, &mut request, was_refused).await {
                Ok(connected) => return (server, connected),
                Err(ConnectError::Refused(reason)) => {
                    was_refused = true;
                    self.stage.cannot_take_over(&reason);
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
        if self.yields {
            let limits = admit::connection_limits(&mut connection).await?;
            admit::admit_limits(limits, self.settings, server)
                .map_err(|error| ConnectError::Refused(error.to_string()))?;
            let contents = mysql::inspect(&mut connection, server).await?;
            let state = self.state(&contents);
            let has_other_schema = matches!(state, DatabaseState::Newer { .. } | DatabaseState::Older { .. });
            // Other reasons may only last as long as the active front-end restores or migrates the database.
            if was_refused || has_other_schema && admit(&state, self.settings, self.paths).is_err() {
                self.validate(&contents).map_err(ConnectError::Refused)?;
            }
        }
        let lease = request.acquire(&mut connection, server, self.stage).await?;
        let mut contents = mysql::inspect(&mut connection, server).await?;
        if self.yields
            && let Err(reason) = self.validate(&contents)
        {
            let keeper = LeaseKeeper::start(connection, lease, server.clone(), self.board.clone());
            // A large future that is seldom needed.
            Box::pin(Guard::of_server(keeper, None).release()).await;
            return Err(ConnectError::Refused(reason));
        }
        if contents.tables.is_empty() && contents.charsets.are_invalid() {
            self.stage.note(&format!(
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

    /// Whether this front-end could use the database. The error says why not.
    fn validate(&self, contents: &Contents) -> Result<(), String> {
        let state = self.state(contents);
        match unfinished::interrupted(&state, contents.migration(), self.settings, self.paths) {
            Ok(Some(_)) => Ok(()),
            Ok(None) => admit(&state, self.settings, self.paths).map_err(|error| error.to_string()),
            Err(error) => Err(error.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use onepod_database::lock::Holder;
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
            yields: false,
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
