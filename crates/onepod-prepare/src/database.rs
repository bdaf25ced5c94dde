//! Stage database: waits until oned could work with its database, takes the locks, and judges what the database contains.
//!
//! It writes onepod's own tables (the lease, the mark of the bootstrap), and empties a database whose bootstrap was
//! interrupted. All other tables belong to oned and the migration.

use std::fmt::Display;

use onepod_backup::decision::Content;
use onepod_backup::installation::Installation;
use onepod_backup::{BackupError, memory};
use onepod_database::bootstrap::{self, Mark};
use onepod_database::contents::{Charsets, Contents};
use onepod_database::lock::acquire::LeaseRequest;
use onepod_database::lock::drift::SettingsDrift;
use onepod_database::lock::renew::LeaseKeeper;
use onepod_database::lock::volume::VolumeLock;
use onepod_database::lock::{Guard, Holder};
use onepod_database::mysql::{self};
use onepod_database::schema::Schema;
use onepod_database::sqlite;
use onepod_database::state::DatabaseState;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::{Database, Restore, Settings};
use onepod_status::{DatabaseLock, DatabaseView, Stage, StatusBoard};
use tokio::time;

use crate::admit::dumps;
use crate::marker::Marker;
use crate::unfinished::{self, MigrateError};

mod connect;
mod proxy;

pub use crate::admit::DatabaseError;
pub(crate) use crate::admit::{admit, admit_connections};
use connect::Client;
pub use onepod_database::describe;
pub use proxy::start_proxy;
pub(crate) use proxy::with_proxy;

/// About a minute. An error that lasts while the lease is renewed may be this pod's own, such as an old password. The exit lets a
/// standby take over, and the next start reads the password again.
const MAX_RETRIES: u32 = 16;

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
            let claimant = Holder::this_pod(volume.as_ref().and_then(VolumeLock::id), settings.pod_uid());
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

    /// Repeats a step whose errors are the server's, for as long as this front-end keeps the lease. A start waits for a server that goes
    /// away, as it does for one that was never there. That wait is for the lease, and takes no attempts.
    pub(crate) async fn retry<T, E: Display>(
        &self,
        stage: &Stage,
        is_of_server: impl Fn(&E) -> bool,
        step: impl AsyncFn() -> Result<T, E>,
    ) -> Result<T, E> {
        let mut attempt = 0;
        loop {
            let error = match step().await {
                Err(error)
                    if attempt < MAX_RETRIES && self.guard.proof().is_some() && is_of_server(&error) =>
                {
                    error
                }
                result => return result,
            };
            stage.waiting(&error.to_string());
            time::sleep(mysql::retry_delay(attempt)).await;
            attempt += 1;
            if !self.guard.is_held_again().await {
                return Err(error);
            }
        }
    }

    /// Records the installation in the database and on the volume.
    pub(crate) async fn store(
        &self,
        installation: &Installation,
        paths: &Paths,
        stage: &Stage,
    ) -> Result<(), BackupError> {
        let store = async || memory::store(installation, &self.settings, paths).await;
        self.retry(stage, BackupError::is_of_server, store).await
    }

    /// Judges the database once more, after its content was replaced.
    pub(crate) async fn refresh(
        &mut self,
        paths: &Paths,
        board: &StatusBoard,
        stage: &Stage,
    ) -> Result<(), String> {
        let inspect = async || inspect(&self.settings, paths).await;
        self.contents = self.retry(stage, |_| true, inspect).await?;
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

    /// See [`unfinished::interrupted`].
    pub(crate) fn interrupted_migration(&self, paths: &Paths) -> Result<Option<Marker>, MigrateError> {
        unfinished::interrupted(&self.state, self.contents.migration(), &self.settings, paths)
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
                Database::MySql(server) => {
                    let empty = async || {
                        mysql::with_connection(server, async |connection| {
                            mysql::drop_tables(connection, server, &self.contents.tables).await
                        })
                        .await
                        .map_err(|error| error.describe(server))
                    };
                    self.retry(stage, |_| true, empty).await
                }
            }
            .map_err(failed)?;
            self.state = DatabaseState::Empty;
            // A file was moved aside with its mark.
            self.contents = Contents::default();
        }
        if self.state == DatabaseState::Empty && self.contents.mark() != Some(Mark::Begun) {
            let mark = async || set_mark(&self.settings, paths, Mark::Begun).await;
            self.retry(stage, |_| true, mark).await.map_err(failed)?;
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

/// Checks whether the server accepts the user and password of the settings now.
pub async fn check_login(settings: &Settings) -> Result<(), String> {
    let Database::MySql(server) = settings.database() else {
        return Ok(());
    };
    mysql::with_connection(server, async |_| Ok(()))
        .await
        .map_err(|error| error.describe(server))
}
