//! The stages between settings and supervision: layout, restore, remotes, database, render, migrate, credentials, ssh.
//!
//! Every stage can be repeated: an interrupted start leaves nothing half-written, and the next one runs all stages again. No
//! stage deletes a database or a key.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::time::Duration;

use onepod_backup::installation::Installation;
use onepod_backup::{BackupError, memory};
use onepod_database::lock;
use onepod_database::lock::volume::VolumeLock;
use onepod_database::proxy::{Proxy, Supervision};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::onegate_proxy;
use onepod_settings::{Database, Restore, Settings};
use onepod_status::{DatabaseLock, Stage, StatusBoard};
use tokio::time::{self, Instant};

pub mod credentials;
pub mod database;
pub mod drill;
pub mod import;
pub mod layout;
mod migrate;
mod remotes;
pub(crate) mod restore;
#[cfg(test)]
mod saved_files;
pub mod ssh;

pub use credentials::CredentialsError;
pub use database::DatabaseError;
use database::OpenDatabase;
pub use database::confirm_bootstrap;
pub use migrate::MigrateError;
pub use migrate::{inconsistencies, provisional};
pub use onepod_database::lock::{Guard, LeaseState};
pub use onepod_os::files::FileError;
pub use onepod_os::process::tool::ToolError;
pub use onepod_render::{self as render, RenderError};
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
    /// What the backup had that a restore has not brought back.
    pub(crate) unrestored: Vec<String>,
    /// Through it, the services and the commands of a shell reach a database server.
    pub proxy: Option<Proxy>,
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
    let settings = &database::with_proxy(settings, paths);
    // A restore replaces what is on the volume, and may replace a database that this front-end cannot use.
    let yields = settings.has_standby() && !Box::pin(restore::is_pending(settings, paths)).await;
    let is_early = yields && settings.has_own_volume();
    if is_early {
        lock_volume(settings, paths, board, tools).await?;
        update_remotes(settings, paths, board).await?;
    }
    // Nothing on a volume that others have changes before this front-end is the active one.
    let (taken_over, checked) = if settings.has_standby() {
        let (database, checked) = Box::pin(take_over(settings, paths, board, yields)).await?;
        (Some(database), checked)
    } else {
        (None, None)
    };
    let volume = if is_early {
        None
    } else {
        lock_volume(settings, paths, board, tools).await?
    };
    let mut opened = taken_over.ok_or(volume);
    let mut ready = None;
    if settings.restore().is_some() {
        let stage = board.stage("restore");
        let database = open_once(opened, settings, paths, board, &stage).await;
        let (database, decided) = Box::pin(decide(database, paths, board, tools, &stage)).await?;
        (opened, ready) = (Ok(database), Some(decided));
        stage.done();
    }

    if !is_early || ready.as_ref().is_some_and(|ready| ready.restored.is_some()) {
        update_remotes(settings, paths, board).await?;
    }

    let stage = board.stage("database");
    let database = open_once(opened, settings, paths, board, &stage).await;
    let (mut database, ready) = match ready {
        Some(ready) => (database, ready),
        None => Box::pin(decide(database, paths, board, tools, &stage)).await?,
    };
    // While this front-end waited, the first value may have been encrypted, or another cloud restored.
    if settings.has_standby()
        && checked.as_ref() != Some(&ready.installation.id)
        && let Err(error) = credentials::check_key(&database.settings, paths).await
    {
        database.guard.release().await;
        return Err(error.into());
    }
    match Box::pin(bring_up(
        &mut database,
        &ready.installation,
        settings,
        paths,
        board,
        tools,
        stage,
    ))
    .await
    {
        Ok(proxy) => Ok(Prepared {
            bootstrapping: database.is_bootstrapping(),
            settings: database.settings,
            database: database.guard,
            unrestored: ready
                .restored
                .map(|findings| findings.problems)
                .unwrap_or_default(),
            proxy,
        }),
        Err(error) => {
            // Another front-end may be able to use the database, for example if this one's image is too old.
            database.guard.release().await;
            Err(error)
        }
    }
}

/// Stage takeover: waits for the lease. Also returns the installation that `one_key` was seen to fit. One that does not yield has a restore to
/// make, which can bring the database of its key.
async fn take_over(
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    yields: bool,
) -> Result<(OpenDatabase, Option<String>), PrepareError> {
    board.expect_others();
    let stage = board.stage("takeover");
    // An update goes on to the active front-end when this one is ready, so it must know that it could start.
    render::preview(settings, paths)?;
    let mut checked = None;
    if yields && credentials::check_key(settings, paths).await? {
        checked = memory::in_database(settings)
            .await
            .ok()
            .flatten()
            .map(|found| found.id);
    }
    let open = database::open(settings.clone(), paths, board, &stage, None, yields);
    let database = tokio::select! {
        database = open => database,
        never = restore::remember_installation(settings, paths), if settings.has_own_volume() => match never {},
    };
    stage.done();
    Ok((database, checked))
}

/// Keeps, restores or bootstraps the database. If it was lost, this waits without the lease, so that Kubernetes shows the reason.
async fn decide(
    mut database: OpenDatabase,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
    stage: &Stage,
) -> Result<(OpenDatabase, Box<restore::Ready>), PrepareError> {
    let settings = database.settings.clone();
    let outcome = match restore::run(settings.restore(), &mut database, paths, board, tools, stage).await {
        Ok(restore::Outcome::Ready(ready)) => return Ok((database, ready)),
        Ok(restore::Outcome::Lost(reason)) => Ok(reason),
        Err(error) => Err(PrepareError::Restore(error)),
    };
    database.guard.release().await;
    let reason = outcome?;
    board.set_database_lock(DatabaseLock::Unknown);
    if settings.has_standby() {
        board.expect_others();
    }
    stage.cannot_take_over(&reason);
    restore::wait_for_content(&settings, paths).await;
    Err(PrepareError::Restore(BackupError::new(
        "the database is no longer empty: the next start uses it",
    )))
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
    installation: &Installation,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
    stage: Stage,
) -> Result<Option<Proxy>, PrepareError> {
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
    memory::store(installation, &database.settings, paths)
        .await
        .map_err(PrepareError::Restore)?;
    board.set_installation(installation.view());
    let guard = &database.guard;
    let supervision = guard
        .proof()
        .zip(guard.lease_state())
        .map(|(proof, lease)| Supervision {
            proof,
            lease,
            board: board.clone(),
            reaper: tools.reaper.clone(),
        });
    let proxy = database::start_proxy(&database.settings, paths, supervision)?;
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

/// Restores a backup and prepares nothing else, for maintenance. Returns whether it was restored.
pub async fn only_restore(
    request: &Restore,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<bool, PrepareError> {
    let volume = lock_volume(settings, paths, board, tools).await?;
    let stage = board.stage("restore");
    let mut database = database::open(settings.clone(), paths, board, &stage, volume, false).await;
    let outcome = Box::pin(restore::run(
        Some(request),
        &mut database,
        paths,
        board,
        tools,
        &stage,
    ))
    .await;
    database.guard.release().await;
    let outcome = outcome.map_err(PrepareError::Restore)?;
    stage.done();
    // The vendor's tools need it for maintenance.
    render::render(&database.settings, paths)?;
    Ok(matches!(outcome, restore::Outcome::Ready(ready) if ready.restored.is_some()))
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
