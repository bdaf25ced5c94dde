//! Keeps the status of this front-end's backups, such as the time of the last success, for the HTTP endpoint
//! `/status` and the metrics. The status is also saved on the volume and in a database server, so that the next pod
//! shows it too. [`super::last_backup`] corrects it from the repository.

use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use onepod_database::installation::{self as row, Detail};
use onepod_os::error::BoxError;
use onepod_os::files::FileError;
use onepod_os::files::versioned::{self, Versioned};
use onepod_os::paths::Paths;
use onepod_settings::{Backup, Database, MySql, Settings};
use onepod_status::view::RepositoryState;
use onepod_status::{BackupView, StatusBoard};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use crate::installation::Installation;

/// Two exchanges at once could leave the older status in the database.
static EXCHANGE: Mutex<()> = Mutex::const_new(());

/// The status as it is saved. Earlier releases read it as a [`BackupView`], and save it without the other fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Report {
    #[serde(flatten)]
    view: BackupView,
    /// The id of the installation whose last backup this is.
    #[serde(default)]
    installation: Option<String>,
    /// Whether a backup to this repository has succeeded here, also one of a replaced installation.
    #[serde(default)]
    is_used: bool,
}

impl Versioned for Report {
    const NAME: &'static str = BackupView::NAME;
    const VERSION: u32 = BackupView::VERSION;
}

impl Report {
    /// Drops the last backup if it may be that of another installation. The check and the drill are about the repository, and stay.
    fn for_installation(mut self, own: Option<&Installation>) -> Self {
        self.is_used |= self.view.last_success.is_some();
        let is_foreign = own.is_some_and(|own| match &self.installation {
            Some(id) => *id != own.id,
            None => own.has_predecessor(),
        });
        if is_foreign {
            clear_backup(&mut self.view);
            // Otherwise the first backup of the new installation would be overdue at once.
            self.view.configured = Timestamp::now();
        }
        self
    }
}

/// Each start saves the record on the volume, and reports a damaged one.
pub(super) fn own_installation(paths: &Paths) -> Option<Installation> {
    versioned::load(&paths.installation()).ok().flatten()
}

/// Loads the backup status that earlier pods have saved on the volume, for the HTTP endpoint `/status`. If the saved status is
/// missing or belongs to another repository or installation, the last backup is unknown until the repository is read.
pub fn publish(backup: &Backup, paths: &Paths, board: &StatusBoard) {
    let repository = backup.repository.location();
    let kept = versioned::load::<Report>(&paths.backup_report()).unwrap_or_else(|error| {
        tracing::warn!("backup: {error}; the report begins again");
        None
    });
    let mut view = match kept.filter(|kept| kept.view.repository == repository) {
        Some(kept) => kept.for_installation(own_installation(paths).as_ref()).view,
        None => BackupView {
            repository,
            configured: Timestamp::now(),
            ..BackupView::default()
        },
    };
    // A pod that was killed during a backup has saved that backup as running, which is no longer true.
    view.running = None;
    set_due(&mut view, backup);
    board.set_backup_repository(RepositoryState::Unread);
    if let Err(error) = save(report_of(view, paths), paths, board) {
        tracing::warn!("backup: {error}");
    }
}

fn report_of(view: BackupView, paths: &Paths) -> Report {
    let kept = versioned::load::<Report>(&paths.backup_report()).ok().flatten();
    let was_used = kept.is_some_and(|kept| {
        kept.view.repository == view.repository && (kept.is_used || kept.view.last_success.is_some())
    });
    Report {
        installation: own_installation(paths).map(|own| own.id),
        is_used: was_used || view.last_success.is_some(),
        view,
    }
}

/// Whether the repository in the status has had a backup from here, so that its absence means a loss.
pub(super) fn is_repository_used(paths: &Paths, board: &StatusBoard) -> bool {
    board.backup().is_some_and(|view| report_of(view, paths).is_used)
}

pub(super) fn clear_backup(view: &mut BackupView) {
    view.last_success = None;
    view.snapshot = None;
    view.seconds = 0;
    view.added_bytes = 0;
    view.total_bytes = 0;
    view.disks_saved = None;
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
    let _turn = EXCHANGE.lock().await;
    let text = row::read_detail(server, Detail::BackupReport)
        .await
        .map_err(|error| error.with_server(server))?;
    // A report of a newer format is replaced, as on the volume.
    let stored: Option<Report> = text.and_then(|text| versioned::parse(text.as_bytes()).ok());
    let mut own = report_of(board.backup().unwrap_or_default(), paths);
    if let Some(stored) = stored
        .clone()
        .filter(|stored| stored.view.repository == own.view.repository)
    {
        let mut other = stored.for_installation(own_installation(paths).as_ref());
        // The database must not bring back a backup that the repository lacks.
        if board.backup_repository() == RepositoryState::Read {
            clear_backup(&mut other.view);
        }
        merge(&mut own.view, &other.view);
        own.is_used |= other.is_used;
        set_due(&mut own.view, backup);
        save(own.clone(), paths, board)?;
    }
    // The board removes quoted data from the problem of a drill.
    own.view = BackupView {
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

/// Takes the newer backup, the newer check and the newer drill.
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
        last_drill: [&other.last_drill, &own.last_drill]
            .into_iter()
            .flatten()
            .max_by_key(|drill| drill.time)
            .cloned(),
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
    save(report_of(view, paths), paths, board)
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

fn save(report: Report, paths: &Paths, board: &StatusBoard) -> Result<(), FileError> {
    let saved = versioned::save(&paths.backup_report(), &report, 0o640);
    board.set_backup(report.view);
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
    fn an_earlier_release_and_this_one_read_the_reports_of_each_other() {
        let stored = include_bytes!("../../../onepod/tests/data/stored/4469da95/backup/failed-drill.json");
        let mut report: Report = versioned::parse(stored).unwrap();
        report.installation = Some("own".to_owned());
        let text = versioned::to_json(&report).unwrap();
        let view: BackupView = versioned::parse(text.as_bytes()).unwrap();
        assert_eq!(view, versioned::parse::<BackupView>(stored).unwrap());
        assert_eq!(versioned::parse::<Report>(text.as_bytes()).unwrap(), report);
    }

    #[test]
    fn a_report_that_may_be_of_another_installation_loses_only_its_backup() {
        let time = Some(Timestamp::UNIX_EPOCH);
        for (label, restored_from, expected) in [
            (Some("own"), Some("backup"), time),
            (Some("other"), None, None),
            (None, None, time),
            (None, Some("backup"), None),
        ] {
            let own = Installation {
                id: "own".to_owned(),
                restored_from: restored_from.map(str::to_owned),
                ..Installation::default()
            };
            let report = Report {
                view: BackupView {
                    last_success: time,
                    last_check: time,
                    ..BackupView::default()
                },
                installation: label.map(str::to_owned),
                is_used: false,
            };
            let Report { view, is_used, .. } = report.for_installation(Some(&own));
            assert_eq!(
                (view.last_success, view.last_check, is_used),
                (expected, time, true),
                "{label:?}, {restored_from:?}"
            );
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
