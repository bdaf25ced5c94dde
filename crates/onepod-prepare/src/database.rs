//! Stage database: waits until oned could work with its database, takes the locks, and judges what the database contains.
//!
//! It writes onepod's own tables (the lease, the mark of the bootstrap), and empties a database whose bootstrap was
//! interrupted. All other tables belong to oned and the migration. The wait has no time limit.
//!
//! With several front-ends, one that could not use the database leaves the lease to the others: one with an older image after a migration,
//! or one without the dump of a migration that was interrupted.

use std::os::unix::net::UnixStream;
use std::time::Duration;

use mysql_async::Conn;
use onepod_backup::decision::Content;
use onepod_database::bootstrap::{self, Mark};
use onepod_database::contents::{Charsets, Contents};
use onepod_database::lock::acquire::LeaseRequest;
use onepod_database::lock::drift::SettingsDrift;
use onepod_database::lock::renew::{HeldLease, LeaseKeeper};
use onepod_database::lock::volume::VolumeLock;
use onepod_database::lock::{Guard, Holder};
use onepod_database::mysql::{self, MySqlError};
use onepod_database::proxy::{Proxy, Supervision};
use onepod_database::schema::Schema;
use onepod_database::sqlite;
use onepod_database::state::DatabaseState;
use onepod_os::files::{self, mounts};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::{Database, MySql, Restore, Settings};
use onepod_status::{DatabaseLock, DatabaseView, Stage, StatusBoard};
use tokio::time;

use super::migrate::{self, Marker, MigrateError};

mod admit;

pub use admit::DatabaseError;
pub(crate) use admit::{admit, admit_connections};
pub use onepod_database::describe;

/// The time between two looks at a database that this front-end cannot use, although it could have the lease.
const REFUSED_INTERVAL: Duration = Duration::from_secs(5);

/// Whether user 0 is in the database: oned bootstraps when it is not.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Oneadmin {
    Missing,
    Present,
    /// The database could not be read, for this reason.
    Unknown(String),
}

/// The database that this front-end may use.
#[derive(Debug)]
pub(crate) struct OpenDatabase {
    /// The settings with the password that worked.
    pub(crate) settings: Settings,
    pub(crate) state: DatabaseState,
    contents: Contents,
    pub(crate) guard: Guard,
}

/// Waits for the database, takes its lock, and judges what it contains. `volume` is the lock on the volume. One that `yields` leaves a
/// database that it cannot use to the other front-ends.
pub(crate) async fn open(
    settings: Settings,
    paths: &Paths,
    board: &StatusBoard,
    stage: &Stage,
    volume: Option<VolumeLock>,
    yields: bool,
) -> OpenDatabase {
    let needed = Schema::installed(paths)
        .inspect_err(|reason| {
            stage.note(&format!(
                "cannot find out which schema this image needs ({reason}); oned will refuse a wrong one"
            ));
        })
        .ok();
    let (settings, contents, guard, version) = match settings.database().clone() {
        Database::Sqlite => (
            settings,
            sqlite::inspect(&paths.sqlite()),
            Guard::of_file(volume),
            None,
        ),
        Database::MySql(server) => {
            let claimant = Holder::this_pod(volume.as_ref(), settings.pod_uid());
            let drift = settings.has_standby().then(|| {
                let release = (
                    "the release of OpenNebula".to_owned(),
                    super::render::release(paths),
                );
                SettingsDrift::new(&server, settings.common_values().chain([release]))
            });
            let request = LeaseRequest::new(&server, claimant, settings.lease_duration(), drift);
            let client = Client {
                settings: &settings,
                needed: needed.as_ref(),
                yields,
                paths,
                board,
                stage,
            };
            let (server, connected) = client.connect(server, request).await;
            let settings = settings.with_database(Database::MySql(server.clone()));
            let keeper = LeaseKeeper::start(connected.connection, connected.lease, server, board.clone());
            let guard = Guard::of_server(keeper, volume);
            (settings, Ok(connected.contents), guard, connected.version)
        }
    };
    let (state, contents) = match contents {
        Ok(contents) => (DatabaseState::new(&contents, needed.as_ref()), contents),
        Err(reason) => (DatabaseState::Unknown(reason), Contents::default()),
    };
    board.set_database(DatabaseView {
        backend: settings.database().backend().to_owned(),
        server: describe(&settings, paths),
        version,
        lock: DatabaseLock::Held,
        ..DatabaseView::default()
    });
    let mut database = OpenDatabase {
        settings,
        state: DatabaseState::Empty,
        contents,
        guard,
    };
    database.set_state(state, paths, board);
    let schema = database.state.schema();
    tracing::info!(
        "database: {} is {}{}",
        describe(&database.settings, paths),
        database.state.name(),
        schema
            .map(|schema| format!(", schema {schema}"))
            .unwrap_or_default()
    );
    database
}

impl OpenDatabase {
    /// Records a new state, also for `/status`.
    pub(crate) fn set_state(&mut self, state: DatabaseState, paths: &Paths, board: &StatusBoard) {
        if let Some(mut view) = board.database() {
            state.name().clone_into(&mut view.class);
            view.schema = state.schema();
            view.dumps = u32::try_from(dumps(paths)).unwrap_or(u32::MAX);
            board.set_database(view);
        }
        self.state = state;
    }

    /// Judges the database once more, after its content was replaced.
    pub(crate) async fn refresh(&mut self, paths: &Paths, board: &StatusBoard) -> Result<(), String> {
        self.contents = inspect(&self.settings, paths).await?;
        let needed = Schema::installed(paths)?;
        self.set_state(DatabaseState::new(&self.contents, Some(&needed)), paths, board);
        Ok(())
    }

    pub(crate) fn oneadmin(&self) -> Oneadmin {
        match &self.state {
            DatabaseState::Empty | DatabaseState::Incomplete { repeatable: true, .. } => Oneadmin::Missing,
            DatabaseState::Unknown(reason) => Oneadmin::Unknown(reason.clone()),
            _ => Oneadmin::Present,
        }
    }

    /// See [`migrate::interrupted`].
    pub(crate) fn interrupted_migration(&self, paths: &Paths) -> Result<Option<Marker>, MigrateError> {
        migrate::interrupted(&self.state, self.contents.migration(), &self.settings, paths)
    }

    /// Whether it has something that a restore would destroy.
    pub(crate) fn is_in_use(&self) -> bool {
        !matches!(
            self.state,
            DatabaseState::Empty | DatabaseState::Incomplete { repeatable: true, .. }
        )
    }

    pub(crate) fn content(&self, request: Option<&Restore>, paths: &Paths) -> Content {
        // The dump of an interrupted migration brings the cloud back. If it cannot, the next stage says why, unless a backup takes its place.
        let is_migrating = self
            .interrupted_migration(paths)
            .map_or(request.is_none(), |marker| marker.is_some());
        if self.is_in_use() || is_migrating {
            Content::Cloud
        } else if self.contents.mark() == Some(Mark::Begun) {
            Content::Bootstrap
        } else {
            Content::Nothing
        }
    }

    /// Where else the server has a cloud, for a message: `DB_NAME` can have changed.
    pub(crate) async fn hint(&self) -> String {
        let Database::MySql(server) = self.settings.database() else {
            return String::new();
        };
        let others = mysql::with_connection(server, async |connection| {
            Ok(mysql::other_databases(connection, server).await)
        });
        match others.await.unwrap_or_default().as_slice() {
            [] => String::new(),
            others => format!(
                ". The same server has OpenNebula's tables in {}",
                others.join(", ")
            ),
        }
    }

    pub(crate) fn charsets(&self) -> &Charsets {
        &self.contents.charsets
    }

    /// The size of the data.
    pub(crate) fn bytes(&self) -> u64 {
        self.contents.bytes
    }

    /// Whether a bootstrap has begun or will begin, and was not yet seen to be complete.
    pub(crate) fn is_bootstrapping(&self) -> bool {
        self.state == DatabaseState::Empty || self.contents.mark() == Some(Mark::Begun)
    }

    /// Empties a database whose bootstrap was interrupted, and marks an empty one as being bootstrapped from now on. Call
    /// it after [`admit`], so that nothing in a refused database is changed.
    pub(crate) async fn begin_bootstrap(
        &mut self,
        paths: &Paths,
        stage: &Stage,
    ) -> Result<(), DatabaseError> {
        let name = describe(&self.settings, paths);
        let failed = |cause| DatabaseError::new(format!("cannot prepare the bootstrap of {name}: {cause}"));
        if let DatabaseState::Incomplete { missing, .. } = &self.state {
            stage.note(&format!(
                "the first start of OpenNebula on {name} was interrupted (missing: {}). It had begun on an empty database \
                 and there is no object of a user, so the database is emptied and the bootstrap starts again",
                format::list(missing)
            ));
            match self.settings.database() {
                Database::Sqlite => sqlite::set_aside(&paths.sqlite(), "incomplete"),
                Database::MySql(server) => mysql::with_connection(server, async |connection| {
                    mysql::drop_tables(connection, server, &self.contents.tables).await
                })
                .await
                .map_err(|error| error.describe(server)),
            }
            .map_err(failed)?;
            self.state = DatabaseState::Empty;
            // A file was moved aside with its mark.
            self.contents = Contents::default();
        }
        if self.state == DatabaseState::Empty && self.contents.mark() != Some(Mark::Begun) {
            set_mark(&self.settings, paths, Mark::Begun)
                .await
                .map_err(failed)?;
        }
        Ok(())
    }
}

async fn set_mark(settings: &Settings, paths: &Paths, mark: Mark) -> Result<(), String> {
    match settings.database() {
        Database::Sqlite => sqlite::set_mark(&paths.sqlite(), mark),
        Database::MySql(server) => mysql::with_connection(server, async |connection| {
            mysql::set_mark(connection, server, mark).await
        })
        .await
        .map_err(|error| error.describe(server)),
    }
}

async fn inspect(settings: &Settings, paths: &Paths) -> Result<Contents, String> {
    match settings.database() {
        Database::Sqlite => sqlite::inspect(&paths.sqlite()),
        Database::MySql(server) => mysql::with_connection(server, async |connection| {
            mysql::inspect(connection, server).await
        })
        .await
        .map_err(|error| error.describe(server)),
    }
}

/// Marks the bootstrap that oned has just made as complete. The error says what it lacks.
pub async fn confirm_bootstrap(settings: &Settings, paths: &Paths) -> Result<(), String> {
    let missing = bootstrap::missing(&inspect(settings, paths).await?);
    if missing.is_empty() {
        return set_mark(settings, paths, Mark::Complete).await;
    }
    Err(format!(
        "oned answers, but its first start on {} is incomplete (missing: {})",
        describe(settings, paths),
        format::list(&missing)
    ))
}

/// Judges the database once more, after a migration or a restore.
pub(crate) async fn current_state(settings: &Settings, paths: &Paths) -> Result<DatabaseState, String> {
    let contents = inspect(settings, paths).await?;
    Ok(DatabaseState::new(&contents, Some(&Schema::installed(paths)?)))
}

/// The settings of a pod that runs oned. Without encryption it has no proxy if oned cannot be pointed to one.
pub(crate) fn with_proxy(settings: &Settings, paths: &Paths) -> Settings {
    if !matches!(settings.database(), Database::MySql(server) if !server.is_proxied()) {
        return settings.clone();
    }
    let directory = paths.run_mysqld();
    let obstacle = if super::render::is_fixed(&paths.etc_one().join("oned.conf"), &paths.etc_one()) {
        "oned.conf is mounted".to_owned()
    } else if mounts::is_mount_point(&directory) {
        // A server beside the pod's container may put its own socket there later.
        format!("{} is mounted", directory.display())
    } else if files::directory(&directory, 0o755).is_err() || !mounts::is_writable(&directory) {
        format!("{} cannot be written", directory.display())
    } else if UnixStream::connect(paths.database_socket()).is_ok() {
        format!("another program listens on {}", paths.database_socket().display())
    } else {
        return settings.clone().with_proxy();
    };
    tracing::warn!(
        "database: {obstacle}, so oned connects without onepod's proxy: it can acknowledge writes that have failed, and is killed when \
         the lease cannot be renewed"
    );
    settings.clone()
}

/// Starts the proxy for services and shells, if they use one.
pub fn start_proxy(
    settings: &Settings,
    paths: &Paths,
    supervision: Option<Supervision>,
) -> Result<Option<Proxy>, DatabaseError> {
    let server = match settings.database() {
        Database::MySql(server) if server.is_proxied() => server,
        _ => return Ok(None),
    };
    if server.tls().is_some() {
        tracing::info!("database: all connections are encrypted (DB_TLS)");
    }
    files::directory(&paths.run_mysqld(), 0o755)
        .and_then(|()| Proxy::start_for_pod(server, paths.database_socket(), supervision))
        .map(Some)
        .map_err(|error| DatabaseError::new(format!("cannot start the proxy of the database: {error}")))
}

/// Checks whether the server accepts the user and password of the settings now.
pub async fn check_login(settings: &Settings) -> Result<(), String> {
    let Database::MySql(server) = settings.database() else {
        return Ok(());
    };
    mysql::with_connection(server, async |_| Ok(()))
        .await
        .map_err(|error| error.describe(server))
}

/// How many dumps there are on the volume.
fn dumps(paths: &Paths) -> usize {
    files::names(&paths.dumps()).unwrap_or_default().len()
}

/// A server that was reached, with the lease of its database.
struct Connected {
    connection: Conn,
    lease: HeldLease,
    version: Option<String>,
    contents: Contents,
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
struct Client<'a> {
    settings: &'a Settings,
    /// The schema of this image.
    needed: Option<&'a Schema>,
    /// See [`open`].
    yields: bool,
    paths: &'a Paths,
    board: &'a StatusBoard,
    stage: &'a Stage,
}

impl Client<'_> {
    /// Waits for the server and for the lease, and returns the server with the password that worked.
    async fn connect(&self, mut server: MySql, mut request: LeaseRequest) -> (MySql, Connected) {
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
                self.judge(&contents).map_err(ConnectError::Refused)?;
            }
        }
        let lease = request.acquire(&mut connection, server, self.stage).await?;
        let mut contents = mysql::inspect(&mut connection, server).await?;
        if self.yields
            && let Err(reason) = self.judge(&contents)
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
            mysql::set_charset(&mut connection, server, "utf8mb4").await?;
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
    fn judge(&self, contents: &Contents) -> Result<(), String> {
        let state = self.state(contents);
        match migrate::interrupted(&state, contents.migration(), self.settings, self.paths) {
            Ok(Some(_)) => Ok(()),
            Ok(None) => admit(&state, self.settings, self.paths).map_err(|error| error.to_string()),
            Err(error) => Err(error.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use scratch::{self, Scratch};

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
