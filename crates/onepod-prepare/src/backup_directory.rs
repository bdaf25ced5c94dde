//! Checks at the start that a backup repository in a local directory can be written. Without this check, the
//! operator would learn of the problem only when the first nightly backup fails.

use std::thread;
use std::time::Duration;

use onepod_backup::BackupError;
use onepod_backup::repository::directory;
use onepod_settings::Settings;
use tokio::sync::oneshot;
use tokio::time;

/// How long the check waits. A network file system may never answer, and must not block the cloud's start.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// Fails if the backup directory cannot be written. Succeeds if the repository is not a directory, or if the
/// file system does not answer in time.
pub(crate) async fn check(settings: &Settings) -> Result<(), BackupError> {
    let Some(path) = settings.backup().and_then(|backup| backup.repository.directory()) else {
        return Ok(());
    };
    let name = path.display();
    let path = path.to_owned();
    let (sender, answer) = oneshot::channel();
    // Use a plain thread: onepod's exit would wait for a blocking task of tokio that hangs on the file
    // system.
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
