//! What is known about the backups of this front-end, for `/status` and the metrics. It is kept on the volume for the next pod.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use onepod_os::files::FileError;
use onepod_os::files::versioned;
use onepod_os::paths::Paths;
use onepod_settings::Backup;
use onepod_status::{BackupView, StatusBoard};

/// Shows what earlier pods have recorded of this repository. Without a record, it is configured for the first time.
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
    // A pod that was killed has left it.
    view.running = None;
    set_due(&mut view, backup);
    if let Err(error) = save(view, paths, board) {
        tracing::warn!("backup: {error}");
    }
}

/// Whether a front-end with this volume has made a backup.
pub(super) fn has_success(paths: &Paths) -> bool {
    successful(paths).is_some()
}

/// The same in this repository.
pub(super) fn has_success_in(backup: &Backup, paths: &Paths) -> bool {
    successful(paths).is_some_and(|kept| kept.repository == backup.repository.location())
}

fn successful(paths: &Paths) -> Option<BackupView> {
    let kept: BackupView = versioned::load(&paths.backup_report()).ok()??;
    kept.last_success.is_some().then_some(kept)
}

/// Changes the record, for `/status` and on the volume.
pub(super) fn update(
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

/// The next backup is due at the first moment of the schedule after the last successful one.
fn set_due(view: &mut BackupView, backup: &Backup) {
    let since = view.last_success.unwrap_or(view.configured);
    view.due = backup.schedule.next(&since.to_zoned_datetime(TimeZone::system()));
}

fn save(view: BackupView, paths: &Paths, board: &StatusBoard) -> Result<(), FileError> {
    let saved = versioned::save(&paths.backup_report(), &view, 0o640);
    board.set_backup(view);
    saved
}
