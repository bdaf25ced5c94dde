//! Keeps the status of this front-end's backups, such as the time of the last success, for the HTTP endpoint
//! `/status` and the metrics. The status is also saved on the volume and in a database server, so that the next pod
//! shows it too.

use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use onepod_database::installation::{self as row, Detail};
use onepod_os::error::BoxError;
use onepod_os::files::FileError;
use onepod_os::files::versioned;
use onepod_os::paths::Paths;
use onepod_settings::{Backup, Database, MySql, Settings};
use onepod_status::{BackupView, StatusBoard};

/// Loads the backup status that earlier pods have saved on the volume, for the HTTP endpoint `/status`. If
/// the saved status is missing or belongs to another repository, the new status has no backup.
pub fn publish(backup: &Backup, paths: &Paths, board: &StatusBoard) {
    let repository = backup.repository.location();
    let kept = versioned::load::<BackupView>(&paths.backup_report()).unwrap_or_else(|error| {
        tracing::warn!("backup: {error}; the report begins again");
        None
    });
    let mut view = kept
        .filter(|kept| kept.repository == repository)
        .unwrap_or_else(|| BackupView {
            repository,
            configured: Timestamp::now(),
            ..BackupView::default()
        });
    // A pod that was killed during a backup has saved that backup as running, which is no longer true.
    view.running = None;
    set_due(&mut view, backup);
    if let Err(error) = save(view, paths, board) {
        tracing::warn!("backup: {error}");
    }
}

/// Exchanges the status with the database, which has that of the front-ends with other volumes. A restore leaves it there.
pub(super) async fn share(settings: &Settings, paths: &Paths, board: &StatusBoard) {
    if let (Some(backup), Database::MySql(server)) = (settings.backup(), settings.database())
        && let Err(error) = Box::pin(exchange(server, backup, paths, board)).await
    {
        tracing::warn!("backup: the report may differ from that of other front-ends: {error}");
    }
}

async fn exchange(
    server: &MySql,
    backup: &Backup,
    paths: &Paths,
    board: &StatusBoard,
) -> Result<(), BoxError> {
    let text = row::read_detail(server, Detail::BackupReport)
        .await
        .map_err(|error| error.with_server(server))?;
    // A report of a newer format is replaced, as on the volume.
    let stored: Option<BackupView> = text.and_then(|text| versioned::parse(text.as_bytes()).ok());
    if let Some(stored) = &stored {
        update(backup, paths, board, |view| merge(view, stored))?;
    }
    let own = BackupView {
        running: None,
        read_bytes: 0,
        ..board.backup().unwrap_or_default()
    };
    if stored.as_ref() != Some(&own) {
        row::write_detail(server, Detail::BackupReport, &versioned::to_json(&own)?)
            .await
            .map_err(|error| error.with_server(server))?;
    }
    Ok(())
}

/// Takes the newer backup and the newer check. A drill's result is read after a backup, and so belongs to it.
fn merge(own: &mut BackupView, other: &BackupView) {
    if own.repository != other.repository {
        return;
    }

    let newer = if other.last_success > own.last_success {
        other
    } else {
        &*own
    };
    *own = BackupView {
        configured: own.configured.min(other.configured),
        last_check: own.last_check.max(other.last_check),
        running: own.running.clone(),
        read_bytes: own.read_bytes,
        ..newer.clone()
    };
}

/// Whether the status on this volume records a successful backup, in any repository.
pub(crate) fn has_success(paths: &Paths) -> bool {
    matches!(versioned::load::<BackupView>(&paths.backup_report()), Ok(Some(kept)) if kept.last_success.is_some())
}

/// Applies `change` to the backup status, both at the HTTP endpoint `/status` and in the file on the volume.
pub(crate) fn update(
    backup: &Backup,
    paths: &Paths,
    board: &StatusBoard,
    change: impl FnOnce(&mut BackupView),
) -> Result<(), FileError> {
    let mut view = board.backup().unwrap_or_default();
    change(&mut view);
    set_due(&mut view, backup);
    save(view, paths, board)
}

/// Counts the retention as a part of the last backup, if the timer has skipped the next one because of it.
pub(super) fn include_retention(
    backup: &Backup,
    paths: &Paths,
    board: &StatusBoard,
) -> Result<(), FileError> {
    let now = Timestamp::now();
    let late = board
        .backup()
        .filter(|view| view.due.is_some_and(|due| due <= now));
    let Some(start) = late.and_then(|view| view.last_success) else {
        return Ok(());
    };
    update(backup, paths, board, |view| {
        view.seconds = now.duration_since(start).as_secs().unsigned_abs();
    })
}

/// Sets when the next backup is due: at the first scheduled time after the end of the last successful one. The timer skips
/// a time at which a backup is running.
fn set_due(view: &mut BackupView, backup: &Backup) {
    // The duration is rounded down.
    let duration = Duration::from_secs(view.seconds.saturating_add(1));
    let end = view
        .last_success
        .and_then(|start| start.checked_add(duration).ok());
    let since = end.unwrap_or(view.configured);
    view.due = backup.schedule.next(&since.to_zoned_datetime(TimeZone::system()));
}

fn save(view: BackupView, paths: &Paths, board: &StatusBoard) -> Result<(), FileError> {
    let saved = versioned::save(&paths.backup_report(), &view, 0o640);
    board.set_backup(view);
    saved
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_that_runs_at_the_scheduled_time_counts_for_it() {
        let variables = [
            ("DB_BACKEND", "sqlite"),
            ("ONEPOD_BACKUP_REPOSITORY", "/backup"),
            ("ONEPOD_BACKUP_PASSWORD", "long-and-kept-elsewhere"),
            ("ONEPOD_BACKUP_SCHEDULE", "*/5 * * * *"),
        ];
        let settings =
            onepod_settings::load(variables.map(|(name, value)| (name.into(), value.into()))).unwrap();
        for (seconds, due) in [(1, "2027-01-01T02:00:00Z"), (5, "2027-01-01T02:05:00Z")] {
            let mut view = BackupView {
                last_success: "2027-01-01T01:59:57Z".parse().ok(),
                seconds,
                ..BackupView::default()
            };
            set_due(&mut view, settings.backup().unwrap());
            assert_eq!(view.due.unwrap().to_string(), due);
        }
    }

    #[test]
    fn the_newer_of_each_result_counts_on_both_front_ends() {
        let at = |second| Timestamp::from_second(second).unwrap();
        let report = |backup, check| BackupView {
            last_success: Some(at(backup)),
            snapshot: Some(format!("of {backup}")),
            last_check: Some(at(check)),
            last_drill: Some(onepod_status::DrillView {
                time: at(backup),
                ..Default::default()
            }),
            ..BackupView::default()
        };
        let elsewhere = BackupView {
            repository: "/other".to_owned(),
            ..report(9, 9)
        };
        for (mut own, other) in [
            (report(2, 1), report(1, 2)),
            (report(1, 2), report(2, 1)),
            (report(2, 2), elsewhere),
        ] {
            merge(&mut own, &other);
            assert_eq!(own, report(2, 2));
        }
    }
}
