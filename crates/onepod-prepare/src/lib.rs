//! The stages between settings and supervision: [`prepare`] has their order, and `start.rs` what each one does.
//!
//! Every stage can be repeated: an interrupted start leaves nothing half-written, and the next one runs all stages again. No
//! stage deletes a database or a key.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use onepod_database::proxy::Proxy;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Restore, Settings};
use onepod_status::StatusBoard;

mod admit;
mod backup_directory;
pub mod credentials;
pub mod database;
pub mod drill;
mod error;
pub mod import;
pub mod inspection;
pub mod layout;
mod marker;
mod migrate;
mod progress;
mod remotes;
pub(crate) mod restore;
#[cfg(test)]
mod saved_files;
pub mod ssh;
mod start;
mod unfinished;

pub use credentials::CredentialsError;
pub use database::DatabaseError;
use database::OpenDatabase;
pub use database::confirm_bootstrap;
pub use error::PrepareError;
pub use migrate::MigrateError;
pub use migrate::{inconsistencies, provisional};
pub use onepod_database::lock::{Guard, LeaseState};
pub use onepod_os::files::FileError;
pub use onepod_os::process::tool::ToolError;
pub use onepod_render::{self as render, RenderError};
pub use ssh::SshError;
use start::Start;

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
    let settings = &database::with_proxy(settings, paths)?;
    let mut start = Start::new(settings, paths, board, tools);
    Box::pin(start.check_clone()).await?;
    // Nothing on a volume that others have changes before this front-end is the active one.
    Box::pin(start.takeover()).await?;
    start.layout().await?;
    Box::pin(start.restore()).await?;
    start.remotes().await?;

    let stage = board.stage("database");
    let (mut database, ready) = Box::pin(start.decide(&stage)).await?;
    let with_lease = async {
        start.check_backups(&database, &stage).await?;
        let (interrupted, proxy) = start.admit(&mut database, &ready.installation, stage).await?;
        // Before migrate, because the vendor's database tool reads oned.conf.
        start.render(&database)?;
        start.migrate(&mut database, interrupted).await?;
        start.credentials(&database)?;
        start.ssh(&database)?;
        Ok(proxy)
    };
    match Box::pin(with_lease).await {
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

/// Restores a backup and prepares nothing else, for maintenance. Returns whether it was restored.
pub async fn only_restore(
    request: &Restore,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<bool, PrepareError> {
    let mut start = Start::new(settings, paths, board, tools);
    start.layout().await?;
    let stage = board.stage("restore");
    let mut database = start.open(&stage).await;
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
    let mut start = Start::new(settings, paths, board, tools);
    start.layout().await?;
    let stage = board.stage("database");
    let database = start.open(&stage).await;
    stage.done();
    Ok(database)
}
