//! Tries the password of the backups after the start and after each change, so that a wrong one shows before the next backup.

use std::time::Duration;

use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_os::wakeups;
use onepod_settings::Settings;
use onepod_status::StatusBoard;
use tokio::sync::Mutex;
use tokio::time::{sleep_until, timeout};

use crate::Restic;

pub(crate) const INTERVAL: Duration = wakeups::BEAT.saturating_mul(8);

/// The look at the last backup is due at the same moments, and each restic needs memory for deriving its key.
pub(crate) static READER: Mutex<()> = Mutex::const_new(());

/// restic would wait 15 minutes for a repository that does not answer, which the next backup reports.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Returns at once without backups. `settings` has the current Secrets.
pub async fn watch(settings: impl Fn() -> Settings, paths: &Paths, tools: &Tools, board: &StatusBoard) {
    let mut tried = None;
    while let Some(backup) = settings().backup() {
        let login = Some((backup.repository.location(), backup.password.clone()));
        if login != tried {
            let _reader = READER.lock().await;
            let attempt = async { Restic::new(backup, paths, tools)?.rejects_password().await };
            let is_wrong = matches!(timeout(TIMEOUT, attempt).await, Ok(Ok(true)));
            board.update_checks(|checks| checks.is_backup_password_wrong = is_wrong);
            // An administrator may add the password to the repository.
            tried = login.filter(|_| !is_wrong);
        }
        sleep_until(wakeups::next(INTERVAL)).await;
    }
}
