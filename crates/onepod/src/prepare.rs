//! The stages between settings and supervision: layout, restore, remotes, database, render, migrate, credentials, ssh.
//!
//! Every stage can be repeated: an interrupted start leaves nothing half-written, and the next one runs all stages again. No
//! stage deletes a database or a key.

use std::time::Duration;

use tokio::time::{self, Instant};

use crate::backup::BackupError;
use crate::database::lock::{self, volume::VolumeLock};
use crate::database::proxy::{FailStop, TlsProxy};
use crate::hosts::onegate_proxy;
use crate::paths::Paths;
use crate::process::tool::Tools;
use crate::settings::{Database, Restore, Settings};
use crate::status::{Stage, StatusBoard};

pub(crate) mod credentials;
pub(crate) mod database;
pub mod layout;
mod migrate;
mod remotes;
pub mod render;
pub(crate) mod restore;
pub(crate) mod ssh;

pub use crate::database::lock::{Guard, LeaseState};
pub use crate::files::FileError;
pub use crate::process::tool::ToolError;
pub use credentials::CredentialsError;
pub use database::DatabaseError;
use database::OpenDatabase;
pub(crate) use database::confirm_bootstrap;
pub use migrate::MigrateError;
pub(crate) use migrate::inconsistencies;
pub use render::RenderError;
pub use ssh::SshError;

/// The stage that failed, and why.
#[derive(Debug, thiserror::Error)]
pub enum PrepareError {
    /// Directories or configuration files could not be created.
    #[error("layout: {0}")]
    Layout(#[source] FileError),
    /// The backup could not be restored.
    #[error("restore: {0}")]
    Restore(BackupError),
    /// The release's drivers could not be brought to the volume.
    #[error("remotes: {0}")]
    Remotes(#[source] FileError),
    /// This image cannot work with the database.
    #[error("database: {0}")]
    Database(#[from] DatabaseError),
    /// Nothing would keep a second pod from a database in a file.
    #[error(
        "database: {reason}, and OpenNebula's database is a file on it, so a second pod could corrupt it. Use a volume whose \
         file system supports locks, or a database server (DB_BACKEND=mysql)"
    )]
    NoVolumeLock {
        /// Why the volume cannot be locked.
        reason: String,
    },
    /// The database could not be migrated.
    #[error("migrate: {0}")]
    Migrate(#[from] MigrateError),
    /// oned's credentials are incomplete.
    #[error("credentials: {0}")]
    Credentials(#[from] CredentialsError),
    /// oneadmin's SSH files could not be written.
    #[error("ssh: {0}")]
    Ssh(#[from] SshError),
    /// The configuration files could not be edited.
    #[error("render: {0}")]
    Render(#[from] RenderError),
}

/// The time between two log lines of a long step.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(15);

/// What the supervisor needs from the stages.
#[derive(Debug)]
pub struct Prepared {
    /// The settings with the database password that worked.
    pub settings: Settings,
    /// Keeps other front-ends away from the database until it is dropped.
    pub database: Guard,
    /// Through it, the services and the commands of a shell reach a database with an encrypted connection.
    _proxy: Option<TlsProxy>,
    /// oned's first start on this database was not yet seen to be complete.
    pub bootstrapping: bool,
}

/// Runs every stage in order. Dropping the future stops it with nothing half-written.
pub async fn prepare(
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<Prepared, PrepareError> {
    // A restore replaces what is on the volume, and may replace a database that this front-end cannot use.
    let yields = settings.has_standby() && matches!(restore::requested(settings, paths), Ok(None));
    let is_early = yields && settings.has_own_volume();
    if is_early {
        lock_volume(settings, paths, board, tools).await?;
        update_remotes(settings, paths, board).await?;
    }
    // Nothing on a volume that others have changes before this front-end is the active one.
    let taken_over = if settings.has_standby() {
        board.expect_others();
        let stage = board.stage("takeover");
        let is_checked = credentials::check_key(settings, paths).await?;
        let database = database::open(settings.clone(), paths, board, &stage, None, yields).await;
        // The first value may have been encrypted while this front-end waited.
        if !is_checked && let Err(error) = credentials::check_key(&database.settings, paths).await {
            database.guard.release().await;
            return Err(error.into());
        }
        stage.done();
        Some(database)
    } else {
        None
    };
    let volume = if is_early {
        None
    } else {
        lock_volume(settings, paths, board, tools).await?
    };
    let restore = restore::requested(settings, paths).map_err(PrepareError::Restore)?;
    let mut opened = taken_over.ok_or(volume);
    if let Some(request) = restore {
        // A large future that most starts do not need.
        let restoring = open_and_restore(&request, settings, paths, board, tools, opened);
        opened = Ok(Box::pin(restoring).await?.0);
    }

    if !is_early {
        update_remotes(settings, paths, board).await?;
    }

    let stage = board.stage("database");
    let mut database = open_once(opened, settings, paths, board, &stage).await;
    match bring_up(&mut database, settings, paths, board, tools, stage).await {
        Ok(proxy) => Ok(Prepared {
            bootstrapping: database.is_bootstrapping(),
            settings: database.settings,
            database: database.guard,
            _proxy: proxy,
        }),
        Err(error) => {
            // Another front-end may be able to use the database, for example if this one's image is too old.
            database.guard.release().await;
            Err(error)
        }
    }
}

async fn update_remotes(settings: &Settings, paths: &Paths, board: &StatusBoard) -> Result<(), PrepareError> {
    let stage = board.stage("remotes");
    let extra = onegate_proxy::extra_files(settings, paths).map_err(PrepareError::Remotes)?;
    remotes::update(&extra, paths, board, &stage)
        .await
        .map_err(PrepareError::Remotes)?;
    stage.done();
    Ok(())
}

/// The stages with a database that this front-end may change, of which the first has begun.
async fn bring_up(
    database: &mut OpenDatabase,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
    stage: Stage,
) -> Result<Option<TlsProxy>, PrepareError> {
    let interrupted = database.interrupted_migration(paths)?;
    if interrupted.is_none() {
        database::admit(&database.state, &database.settings, paths)?;
        if database.oneadmin() == database::Oneadmin::Missing {
            render::check_bootstrap(&database.settings)?;
        }
    }
    database::admit_connections(&database.settings).await?;
    if interrupted.is_none() {
        database.begin_bootstrap(paths, &stage).await?;
    }
    let fail_stop = database.guard.proof().map(|proof| FailStop {
        proof,
        board: board.clone(),
        reaper: tools.reaper.clone(),
    });
    let proxy = database::start_proxy(&database.settings, paths, fail_stop)?;
    stage.done();

    // It comes before migrate, because the vendor's database tool reads oned.conf.
    let stage = board.stage("render");
    for path in render::render_with_notes(&database.settings, paths, &|text| stage.note(text))? {
        tracing::debug!("render: wrote {}", path.display());
    }
    board.set_files(render::extra_files::views(settings.extra_files(), paths));
    stage.done();

    let stage = board.stage("migrate");
    migrate::migrate(database, interrupted, paths, board, tools, &stage).await?;
    stage.done();

    let stage = board.stage("credentials");
    credentials::prepare(&database.settings, paths, &database.oneadmin(), &stage)?;
    stage.done();

    let stage = board.stage("ssh");
    ssh::prepare(&database.settings, paths, &|text| stage.note(text))?;
    stage.done();
    Ok(proxy)
}

/// Stage layout: locks the volume, and creates files and directories.
async fn lock_volume(
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<Option<VolumeLock>, PrepareError> {
    let stage = board.stage("layout");
    let volume = if settings.has_standby() {
        // The lease of the database decides, and ends sooner than the locks of a lost node on a network file system.
        Ok(None)
    } else {
        lock::volume::take(paths, &stage).await.map(Some)
    };
    layout::create(paths, &stage)
        .await
        .map_err(PrepareError::Layout)?;
    tools.identity.write_files().map_err(PrepareError::Layout)?;
    let volume = match volume {
        Ok(lock) => lock,
        Err(reason) if matches!(settings.database(), Database::Sqlite) => {
            return Err(PrepareError::NoVolumeLock { reason });
        }
        Err(reason) => {
            stage.note(&format!(
                "{reason}: nothing keeps a second pod from the files of this volume; the database has a lease of its own"
            ));
            None
        }
    };
    stage.done();
    Ok(volume)
}

/// The database: the one that an earlier stage has opened, or a new one with what it keeps.
async fn open_once(
    opened: Result<OpenDatabase, Option<VolumeLock>>,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    stage: &Stage,
) -> OpenDatabase {
    match opened {
        Ok(database) => database,
        Err(volume) => database::open(settings.clone(), paths, board, stage, volume, false).await,
    }
}

/// Stage restore. `opened` is as for [`open_once`]. Returns the database, and whether it was restored.
async fn open_and_restore(
    request: &Restore,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
    opened: Result<OpenDatabase, Option<VolumeLock>>,
) -> Result<(OpenDatabase, bool), PrepareError> {
    let stage = board.stage("restore");
    let mut database = open_once(opened, settings, paths, board, &stage).await;
    let restored = restore::run(request, &mut database, paths, board, tools, &stage)
        .await
        .map_err(PrepareError::Restore)?;
    stage.done();
    Ok((database, restored))
}

/// Restores a backup and prepares nothing else, for maintenance. Returns whether it was restored.
pub(crate) async fn only_restore(
    request: &Restore,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<bool, PrepareError> {
    let volume = lock_volume(settings, paths, board, tools).await?;
    let (database, restored) = open_and_restore(request, settings, paths, board, tools, Err(volume)).await?;
    // The vendor's tools need it for maintenance.
    render::render(&database.settings, paths)?;
    database.guard.release().await;
    Ok(restored)
}

/// Locks the volume and the database, and prepares nothing else, for maintenance.
pub(crate) async fn open(
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<OpenDatabase, PrepareError> {
    let volume = lock_volume(settings, paths, board, tools).await?;
    let stage = board.stage("database");
    let database = database::open(settings.clone(), paths, board, &stage, volume, false).await;
    stage.done();
    Ok(database)
}

/// Waits for a long step, and logs regularly that it is still running.
async fn with_progress<T>(
    step: &str,
    work: impl Future<Output = T>,
    progress: impl Fn() -> Option<String>,
) -> T {
    let started = Instant::now();
    let mut work = std::pin::pin!(work);
    loop {
        if let Ok(result) = time::timeout(PROGRESS_INTERVAL, &mut work).await {
            return result;
        }
        tracing::info!(
            "{step} after {} s{}",
            started.elapsed().as_secs(),
            progress().map(|text| format!(", {text}")).unwrap_or_default()
        );
    }
}
