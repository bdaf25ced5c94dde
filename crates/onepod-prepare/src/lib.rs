//! Prepares a front-end before its services start. [`prepare`] has the order of the stages, and `start.rs`
//! has what each stage does.
//!
//! Every stage can be repeated, and each start runs all stages again. An interrupted restore or migration
//! leaves a record that tells the next start about it. No stage deletes a database or a key.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::sync::Arc;

use onepod_database::proxy::Proxy;
use onepod_hosts::ownership::Ownership;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Restore, Settings};
use onepod_status::StatusBoard;

mod admit;
mod backup_directory;
mod compat;
pub mod credentials;
pub mod database;
pub mod drill;
mod error;
pub mod federation;
pub mod import;
pub mod inspection;
pub mod layout;
mod marker;
mod migrate;
pub mod move_record;
mod oned;
mod progress;
mod recovery;
mod remotes;
pub(crate) mod restore;
#[cfg(test)]
mod saved_files;
pub mod ssh;
mod start;
mod unfinished;

pub use compat::zone;
pub use credentials::CredentialsError;
pub use database::DatabaseError;
use database::OpenDatabase;
pub use database::confirm_bootstrap;
pub use error::PrepareError;
pub use migrate::MigrateError;
pub use migrate::{inconsistencies, provisional, repair_inconsistencies};
pub use onepod_database::lease::{Guard, LeaseState};
pub use onepod_os::files::FileError;
pub use onepod_os::process::tool::ToolError;
pub use onepod_render::{self as render, RenderError};
pub use ssh::SshError;
use start::Start;

/// The results of the preparation that the supervisor needs to run the services.
#[derive(Debug)]
pub struct Prepared {
    /// The settings, with the database password that the server has accepted.
    pub settings: Settings,
    /// Keeps other front-ends away from the database until this guard is dropped.
    pub database: Guard,
    /// Describes each part of a restored backup that could not be brought back.
    pub(crate) unrestored: Vec<String>,
    /// The proxy through which the services, and commands run in a shell, reach the database server.
    pub proxy: Option<Proxy>,
    /// Whether oned has yet to finish creating its tables and first objects in this database.
    pub bootstrapping: bool,
    /// Knows which hosts this installation manages.
    pub ownership: Arc<Ownership>,
}

/// Runs all steps (stages) that prepare a front-end for its services. Cancelling the future stops the start.
pub async fn prepare(
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<Prepared, PrepareError> {
    let settings = &database::with_proxy(settings, paths)?;
    let start = Start::new(settings, paths, board, tools);
    // The futures of the phases are large. Each is boxed, so that its memory is freed when the phase ends.
    let volume = Box::pin(start.prepare_volume()).await?;
    move_record::admit_start(paths).map_err(|error| PrepareError::Restore(error.into()))?;
    let (mut content, stage) = Box::pin(start.decide_content(volume)).await?;
    let with_lease = async {
        let (interrupted, proxy) = start.validate_database(&mut content, stage).await?;
        let database = &mut content.database;
        let installation = &mut content.ready.installation;
        let zone = Box::pin(start.admit_zone(database, &installation.id)).await?;
        // The configuration comes before the migration, because OpenNebula's migration tool reads oned.conf.
        start.render(database)?;
        let ownership = start.answer_hosts(database, installation)?;
        start.migrate(database, interrupted).await?;
        start.credentials(database)?;
        start.ssh(database, installation, &ownership).await?;
        let was_set_back = Box::pin(start.recover(database, installation, &ownership)).await?;
        if let Some(zone) = zone {
            Box::pin(start.enter_zone(zone, database, installation)).await?;
        }
        let recorded = recovery::record_skip(
            installation.clone(),
            database.settings.clone(),
            paths.clone(),
            tools.clone(),
        );
        let recording = tokio::spawn(recorded);
        // A master also skips ids in a failover without one of its slaves, which must not wait for the repository.
        if was_set_back {
            recording
                .await
                .map_err(|error| PrepareError::Restore(error.into()))?;
        }
        Ok((proxy, ownership))
    };
    let outcome = Box::pin(with_lease).await;
    let database = content.database;
    let restored = content.ready.restored;
    match outcome {
        Ok((proxy, ownership)) => Ok(Prepared {
            bootstrapping: database.is_bootstrapping(),
            settings: database.settings,
            database: database.guard,
            unrestored: restored.map_or_default(|report| report.problems),
            proxy,
            ownership: Arc::new(ownership),
        }),
        Err(error) => {
            // Release the lease at once. Another front-end may be able to use the database, for example if
            // this front-end has failed because its container image is too old for the database's schema.
            database.guard.release().await;
            Err(error)
        }
    }
}

/// Restores a backup in maintenance mode, without the other stages of a start. Returns whether the backup was
/// restored.
pub async fn only_restore(
    request: &Restore,
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<bool, PrepareError> {
    let start = Start::new(settings, paths, board, tools);
    let lock = start.layout().await?;
    let stage = board.stage("restore");
    let mut database = start.open(lock, &stage).await;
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
    // Write the configuration files, which OpenNebula's own tools need during maintenance.
    render::render(&database.settings, paths)?;
    Ok(matches!(outcome, restore::Outcome::Ready(ready) if ready.restored.is_some()))
}

/// Locks the volume and the database for maintenance work, without the other stages of a start.
pub(crate) async fn open(
    settings: &Settings,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
) -> Result<OpenDatabase, PrepareError> {
    let start = Start::new(settings, paths, board, tools);
    let lock = start.layout().await?;
    let stage = board.stage("database");
    let database = start.open(lock, &stage).await;
    stage.done();
    Ok(database)
}
