//! Reports at the start that a backup repository in a directory cannot be written. Otherwise the first night would tell.

use std::thread;
use std::time::Duration;

use onepod_backup::{BackupError, directory};
use onepod_settings::Settings;
use tokio::sync::oneshot;
use tokio::time;

/// A network file system may never answer, and the cloud must start without it.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// Succeeds for other kinds of repository, and if the file system does not answer in time.
pub(crate) async fn check(settings: &Settings) -> Result<(), BackupError> {
    let Some(path) = settings.backup().and_then(|backup| backup.repository.directory()) else {
        return Ok(());
    };
    let name = path.display();
    let (path, (sender, answer)) = (path.to_owned(), oneshot::channel());
    // Not a blocking task of tokio, for which the end of onepod would wait.
    thread::spawn(move || sender.send(directory::check_writable(&path)));
    let Ok(Ok(result)) = time::timeout(ANSWER_TIMEOUT, answer).await else {
        tracing::warn!(
            "backup: {name} has not answered for {} s, so it may not be writable (ONEPOD_BACKUP_REPOSITORY)",
            ANSWER_TIMEOUT.as_secs()
        );
        return Ok(());
    };
    result
}
