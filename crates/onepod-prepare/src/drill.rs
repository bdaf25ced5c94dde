//! A drill restores the last backup into an empty database, and finds out whether OpenNebula could work with it.
//!
//! It runs in a pod of its own with everything that a start needs, and without anything that it could break: the database is
//! lost afterwards, there is no ssh key, and the restore is that of a clone.

use std::path::Path;

use jiff::Timestamp;
use onepod_backup::installation::store;
use onepod_backup::repository::select::{self, Requester, SelectError};
use onepod_backup::repository::{drill_results, list};
use onepod_backup::{BackupError, Restic, cloud_id, configured, own_key};
use onepod_database::{clone, encryption, federation};
use onepod_os::error::{BoxError, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_os::quotations::without_input;
use onepod_settings::auth;
use onepod_settings::{Restore, Settings};
use onepod_status::{DrillView, StatusBoard};

use crate::import::{self, Request};
use crate::oned;

/// In bytes: the result must fit into a pipe.
const MAX_PROBLEM_LENGTH: usize = 2000;

/// Makes a drill and keeps its result in the repository, also if it failed.
pub async fn run(settings: &Settings, paths: &Paths, tools: &Tools) -> Result<DrillView, BackupError> {
    let started = Timestamp::now();
    let backup = configured(settings)?;
    let board = StatusBoard::new();
    let chosen = choose(settings, paths, tools).await;
    let chosen = chosen.and_then(|chosen| {
        chosen.ok_or_else(|| BackupError::new("the repository has no backup of this cloud"))
    });
    let id = chosen.as_ref().cloned().unwrap_or_default();
    let outcome = match chosen {
        Ok(id) => Box::pin(try_backup(Some(&id), settings, paths, tools, &board)).await,
        Err(error) => Err(error),
    };
    let one_key = own_key(settings, paths)?;
    let result = DrillView {
        backup: id,
        time: started,
        seconds: Timestamp::now().duration_since(started).as_secs().unsigned_abs(),
        inconsistencies: outcome.as_ref().ok().copied(),
        problem: problem(outcome).map(|problem| tools.log.without_secrets(&problem)),
    };
    let Some(one_key) = one_key else {
        let problem = result.problem.unwrap_or_default();
        return Err(BackupError::new(format!(
            "{problem}; the result cannot be kept, because it is unknown to which cloud it belongs"
        )));
    };
    let restic = Restic::new(backup, paths, tools)?;
    drill_results::add(
        &restic,
        &cloud_id(one_key.expose()),
        settings.installation_name(),
        &for_the_status(&result),
    )
    .await?;
    Ok(result)
}

/// The front-end that reads the result may have an earlier release, which shows the problem as it is.
fn for_the_status(result: &DrillView) -> DrillView {
    let mut problem = result.problem.as_deref().map(without_input);
    if let Some(problem) = &mut problem {
        problem.truncate(problem.floor_char_boundary(MAX_PROBLEM_LENGTH));
    }
    DrillView {
        problem,
        ..result.clone()
    }
}

/// Why a backup cannot be used, or not without repairs.
pub fn problem(outcome: Result<u32, BackupError>) -> Option<String> {
    match outcome {
        Ok(0) => None,
        Ok(number) => Some(format!("onedb fsck has found {number} errors")),
        Err(error) => Some(error.to_string()),
    }
}

/// Imports a dump and files of a running front-end, and uses them as [`try_backup`] does.
pub async fn try_copy(
    from: &Path,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
    board: &StatusBoard,
) -> Result<u32, BackupError> {
    let request = Request {
        from,
        overwrite: None,
        is_own: true,
    };
    Box::pin(import::run(&request, settings, paths, board, tools)).await?;
    // A start without a role refuses the database of a zone.
    federation::detach(settings, paths).await?;
    // The hosts and the repository are those of the running original.
    let mut installation = store::current(settings, paths).await?;
    installation.clear_setback();
    store::save(&installation, settings, paths).await?;
    files::remove(&paths.highest_ids())?;
    try_backup(None, settings, paths, tools, board).await
}

/// The id of the backup to try; `None` if the repository has none of this cloud.
pub async fn choose(
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
) -> Result<Option<String>, BackupError> {
    let restic = Restic::new(configured(settings)?, paths, tools)?;
    let cloud = own_key(settings, paths)?.map(|key| cloud_id(key.expose()));
    let requester = Requester {
        cloud: cloud.as_deref(),
        name: settings.installation_name(),
        installation: None,
    };
    match select::for_drill(&list::all(&restic).await?, requester) {
        Ok(backup) => Ok(Some(backup.id.clone())),
        Err(SelectError::NotFound(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Restores a backup as a clone, and uses it as a front-end would; without one, what the database has. `board` has the duration and the
/// warnings of each step. Returns the number of errors that `onedb fsck` has found.
pub async fn try_backup(
    backup: Option<&str>,
    settings: &Settings,
    paths: &Paths,
    tools: &Tools,
    board: &StatusBoard,
) -> Result<u32, BackupError> {
    let request = backup.map(|id| Restore::new(id, Some(&format!("drill, {}", Timestamp::now()))));
    let request = request.transpose()?;
    let settings = settings.clone().with_restore(request.map(|request| Restore {
        is_clone: true,
        ..request
    }));
    let prepared = Box::pin(crate::prepare(&settings, paths, board, tools)).await?;
    let settings = &prepared.settings;
    if !prepared.unrestored.is_empty() {
        return Err(BackupError::new(prepared.unrestored.join("; ")));
    }
    let is_restored = board
        .status()
        .installation
        .is_some_and(|own| own.restored_from.as_deref() == backup);
    if backup.is_some() && !is_restored {
        return Err(BackupError::new(
            "nothing was restored: a drill needs an empty database",
        ));
    }
    let mut inconsistencies = 0;
    if !prepared.bootstrapping {
        try_key(settings, paths).await?;
        clone::disconnect(settings, paths).await?;
        let stage = board.stage("fsck");
        let found = crate::inconsistencies(settings, paths, tools).await;
        inconsistencies = found.map_err(BoxError::from)?;
        stage.done();
    }
    let stage = board.stage("oned");
    oned::run_until_it_answers(paths, tools).await?;
    stage.done();
    Ok(inconsistencies)
}

/// Fails if the restored `one_key` cannot read what is encrypted in the database.
async fn try_key(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    let key = auth::one_key(&paths.one_key())?.ok_or("there is no one_key")?;
    let trial = encryption::try_key(&key, settings, paths).await?;
    let result = format!("one_key decrypts {} of {} values", trial.readable, trial.values);
    if !trial.key_fits() {
        return fail(format!(
            "{result}: passwords in the database are lost with this key"
        ));
    }
    tracing::info!("drill: {result}");
    Ok(())
}
