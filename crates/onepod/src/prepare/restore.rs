//! Stage restore: restores a backup that the settings ask for, before another stage reads the volume or the database.
//!
//! A database in use is only replaced if a setting names it. Without that, the front-end starts with it as it is.

use super::database::{self, OpenDatabase};
use crate::backup::BackupError;
use crate::backup::restore::{self, Record};
use crate::database::restored;
use crate::paths::Paths;
use crate::process::tool::Tools;
use crate::settings::{Restore, Settings};
use crate::status::{Stage, StatusBoard};

/// The restore that has to be made now.
pub(crate) fn requested(settings: &Settings, paths: &Paths) -> Result<Option<Restore>, BackupError> {
    let record = Record::load(paths)?;
    match (settings.restore(), record) {
        (None, Some(record)) if !record.complete => {
            let Record { backup, database, .. } = &record;
            let repeat = if record.token == Record::IMPORT {
                format!(
                    "the import of {backup} into {database} was interrupted. Import it again in maintenance mode"
                )
            } else {
                format!(
                    "the restore of backup {backup} into {database} was interrupted, and ONEPOD_RESTORE_SNAPSHOT is not set any \
                     more. Set it again"
                )
            };
            Err(BackupError::new(format!(
                "{repeat}; or, if you do not need that database, remove {}",
                paths.restore_record().display()
            )))
        }
        (Some(request), Some(record)) if record.complete && record.token == request.token => {
            tracing::info!(
                "restore: backup {} was restored by an earlier start; another ONEPOD_RESTORE_TOKEN restores again",
                record.backup
            );
            Ok(None)
        }
        (request, _) => Ok(request.cloned()),
    }
}

/// Restores the backup, and returns whether it did.
pub(crate) async fn run(
    request: &Restore,
    database: &mut OpenDatabase,
    paths: &Paths,
    board: &StatusBoard,
    tools: &Tools,
    stage: &Stage,
) -> Result<bool, BackupError> {
    let name = database::describe(&database.settings, paths);
    let is_in_use = database.is_in_use() && !Record::is_unfinished(paths, &name)?;
    if is_in_use
        && restored::is_from(&request.token, &database.settings, paths)
            .await
            .map_err(BackupError::new)?
    {
        tracing::info!(
            "restore: {name} was restored by another front-end; another ONEPOD_RESTORE_TOKEN restores again"
        );
        return Ok(false);
    }
    let short_name = database.settings.database().name();
    if is_in_use && request.overwrite.as_deref() != Some(short_name) {
        stage.note(&format!(
            "{name} is in use and stays as it is: nothing was restored. To replace it by the backup, set \
             ONEPOD_RESTORE_OVERWRITE={short_name}, or give `onepod restore` the option --overwrite {short_name}"
        ));
        return Ok(false);
    }
    let find = restore::find(request, &database.settings, paths, tools);
    let candidate = super::with_progress("restore: still looking for the backup", find, || None).await?;
    let what = candidate.describe();
    tracing::info!("restore: {what} into {name}");
    let work = candidate.restore(
        &request.token,
        (name.clone(), is_in_use),
        &database.settings,
        paths,
        tools,
    );
    let work = super::with_progress("restore: still running", work, || None);
    let warnings = tokio::select! {
        biased;
        reason = database.guard.lost() => {
            return Err(BackupError::new(format!("{reason}; the next start begins the restore again")));
        }
        warnings = work => warnings?,
    };
    for warning in warnings {
        stage.note(&warning);
    }
    database.refresh(paths, board).await.map_err(BackupError::new)?;
    tracing::info!("restore: {name} and the volume have the content of {what}");
    Ok(true)
}
