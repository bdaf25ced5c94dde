//! The stage database: waits until oned could work with its database, takes the locks, and classifies what
//! the database contains.
//!
//! This stage writes only onepod's own tables, such as the lease, and empties a database whose bootstrap
//! (oned's creation of a new cloud) was interrupted. All other tables belong to oned and to the migration.

use std::fmt::Display;

use onepod_backup::BackupError;
use onepod_backup::installation::Installation;
use onepod_backup::installation::store;
use onepod_backup::restore::decision::Content;
use onepod_database::bootstrap::{self, Mark};
use onepod_database::contents::{Charsets, Contents};
use onepod_database::context_grants;
use onepod_database::key_exposure;
use onepod_database::lease::acquire::LeaseRequest;
use onepod_database::lease::drift::SettingsDrift;
use onepod_database::lease::renew::LeaseKeeper;
use onepod_database::lease::volume::VolumeLock;
use onepod_database::lease::{Guard, Holder};
use onepod_database::mysql::{self};
use onepod_database::rows::Rows;
use onepod_database::schema::Schema;
use onepod_database::sqlite;
use onepod_database::state::DatabaseState;
use onepod_os::error::{BoxError, explained};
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

/// The retries of a failed database step take about a minute. An error that lasts while the lease is renewed
/// may concern only this pod, such as an old password. The pod then exits, so that a standby can take over
/// and the next start reads the password again.
const MAX_RETRIES: u32 = 16;

/// Whether the database has the administrator oneadmin (user 0). Without that user, oned creates a new cloud.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Oneadmin {
    Missing,
    Present,
    /// The database could not be read, for this reason.
    Unknown(String),
}

/// A database that this front-end has locked against other front-ends, with what the database contains.
#[derive(Debug)]
pub(crate) struct OpenDatabase {
    /// The settings, with the database password that the server has accepted.
    pub(crate) settings: Settings,
    pub(crate) state: DatabaseState,
    contents: Contents,
    pub(crate) guard: Guard,
}

pub(crate) fn is_in_use(state: &DatabaseState) -> bool {
    !matches!(
        state,
        DatabaseState::Empty | DatabaseState::Incomplete { repeatable: true, .. }
    )
}

/// Waits for the database, takes its lease, and classifies its content. `volume` is the lock on the volume.
/// With `no_restore_pending`, a front-end that could not use the database leaves the lease to the others.
pub(crate) async fn open(
    settings: Settings,
    paths: &Paths,
    board: &StatusBoard,
    stage: &Stage,
    volume: Option<VolumeLock>,
    no_restore_pending: bool,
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
                no_restore_pending,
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
        schema.map_or_default(|schema| format!(", schema {schema}"))
    );
    database
}

impl OpenDatabase {
    /// Records a new state of the database, and shows that state in `/status`.
    pub(crate) fn set_state(&mut self, state: DatabaseState, paths: &Paths, board: &StatusBoard) {
        if let Some(mut view) = board.database() {
            state.name().clone_into(&mut view.class);
            view.schema = state.schema();
            view.dumps = u32::try_from(dumps(paths)).unwrap_or(u32::MAX);
            board.set_database(view);
        }
        self.state = state;
    }

    /// Repeats a `step` that fails with an error of the database server, while this front-end keeps the
    /// lease. If the server is away for long, the lease is suspended. The wait for the lease uses up no
    /// attempts.
    pub(crate) async fn retry<T, E: Display>(
        &self,
        stage: &Stage,
        is_database_error: impl Fn(&E) -> bool,
        step: impl AsyncFn() -> Result<T, E>,
    ) -> Result<T, E> {
        let mut attempt = 0;
        loop {
            let error = match step().await {
                Err(error)
                    if attempt < MAX_RETRIES
                        && self.guard.lease_handle().is_some()
                        && is_database_error(&error) =>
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
        let save = async || store::save(installation, &self.settings, paths).await;
        self.retry(stage, BackupError::is_database_error, save).await
    }

    /// Reads and classifies the database again, after a restore or an import has replaced its content.
    pub(crate) async fn refresh(
        &mut self,
        paths: &Paths,
        board: &StatusBoard,
        stage: &Stage,
    ) -> Result<(), BoxError> {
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

    /// The marker of a schema migration that was interrupted, if any. See [`unfinished::interrupted`].
    pub(crate) fn interrupted_migration(&self, paths: &Paths) -> Result<Option<Marker>, MigrateError> {
        unfinished::interrupted(&self.state, self.contents.migration(), &self.settings, paths)
    }

    pub(crate) fn is_zone(&self) -> bool {
        self.contents.is_zone()
    }

    /// Whether the database has data that a restore would destroy.
    pub(crate) fn is_in_use(&self) -> bool {
        is_in_use(&self.state)
    }

    pub(crate) fn content(&self, request: Option<&Restore>, paths: &Paths) -> Content {
        // A half-migrated database counts as a cloud, because the migration's dump brings the cloud back. If
        // that dump is unusable, a later stage reports the error, unless a backup is requested instead.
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

    /// A sentence that names other databases of OpenNebula on the same server, in case `DB_NAME` is wrong.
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

    /// The size of the data in the database, in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.contents.bytes
    }

    /// Whether oned will create a new cloud in this database, or has begun to and is not known to be done.
    pub(crate) fn is_bootstrapping(&self) -> bool {
        self.state == DatabaseState::Empty || self.contents.mark() == Some(Mark::Begun)
    }

    /// Empties a database whose bootstrap was interrupted, and marks an empty database as being bootstrapped.
    /// Call this function after [`admit`], so that a refused database is never changed.
    pub(crate) async fn begin_bootstrap(
        &mut self,
        paths: &Paths,
        stage: &Stage,
    ) -> Result<(), DatabaseError> {
        let name = describe(&self.settings, paths);
        let failed = |cause: BoxError| {
            let message = format!("cannot prepare the bootstrap of {name}: {cause}");
            DatabaseError::new(explained(message, cause))
        };
        if let DatabaseState::Incomplete { missing, .. } = &self.state {
            stage.note_event(&format!(
                "the first start of OpenNebula on {name} was interrupted (missing: {}). It had begun on an empty database \
                 and there is no object of a user, so the database is emptied and the bootstrap starts again",
                format::list(missing)
            ));
            match self.settings.database() {
                Database::Sqlite => sqlite::set_aside(&paths.sqlite(), "incomplete").map_err(BoxError::from),
                Database::MySql(server) => {
                    let empty = async || {
                        mysql::with_connection(server, async |connection| {
                            mysql::drop_tables(connection, server, &self.contents.tables).await
                        })
                        .await
                        .map_err(|error| error.with_server(server))
                    };
                    self.retry(stage, |_| true, empty).await.map_err(BoxError::from)
                }
            }
            .map_err(failed)?;
            self.state = DatabaseState::Empty;
            // Forget the old contents, so that the mark is written again: with sqlite, it left with the file.
            self.contents = Contents::default();
        }
        if self.state == DatabaseState::Empty && self.contents.mark() != Some(Mark::Begun) {
            let mark = async || set_mark(&self.settings, paths, Mark::Begun).await;
            self.retry(stage, |_| true, mark).await.map_err(failed)?;
        }
        Ok(())
    }
}

async fn set_mark(settings: &Settings, paths: &Paths, mark: Mark) -> Result<(), BoxError> {
    let Database::MySql(server) = settings.database() else {
        return Ok(sqlite::set_mark(&paths.sqlite(), mark)?);
    };
    let marked = mysql::with_connection(server, async |connection| {
        mysql::set_mark(connection, server, mark).await
    });
    Ok(marked.await.map_err(|error| error.with_server(server))?)
}

async fn inspect(settings: &Settings, paths: &Paths) -> Result<Contents, BoxError> {
    let Database::MySql(server) = settings.database() else {
        return Ok(sqlite::inspect(&paths.sqlite())?);
    };
    let contents = mysql::with_connection(server, async |connection| {
        mysql::inspect(connection, server).await
    });
    Ok(contents.await.map_err(|error| error.with_server(server))?)
}

/// Marks oned's creation of a new cloud as complete. Fails, and names what is missing, if it is incomplete.
pub async fn confirm_bootstrap(settings: &Settings, paths: &Paths) -> Result<(), String> {
    let shown = |error: BoxError| error.to_string();
    let missing = bootstrap::missing(&inspect(settings, paths).await.map_err(shown)?);
    if missing.is_empty() {
        context_grants::prepare(settings, paths).await.map_err(shown)?;
        let settled = key_exposure::settle(Rows::new(settings, paths)).await;
        settled.map_err(|error| error.to_string())?;
        return set_mark(settings, paths, Mark::Complete).await.map_err(shown);
    }
    Err(format!(
        "oned answers, but its first start on {} is incomplete (missing: {})",
        describe(settings, paths),
        format::list(&missing)
    ))
}

/// Reads and classifies the database again, after a migration or a restore.
pub(crate) async fn current_state(settings: &Settings, paths: &Paths) -> Result<DatabaseState, BoxError> {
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
