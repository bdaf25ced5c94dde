//! Waits for the locks of other processes, and removes those whose process is gone.
//!
//! restic cannot remove a single lock. `restic unlock` also removes a live lock that has this pod's host name, which a front-end in
//! another cluster has too, and its backup could then be damaged. So that command runs only when no lock is live.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use onepod_os::files;
use serde::Deserialize;
use tokio::time::{self, Instant};

use super::Restic;
use crate::BackupError;
use crate::repository::writer::Process;

/// restic's own rule. A process that cannot renew its lock works on for up to 22.5 minutes.
const EXPIRY: SignedDuration = SignedDuration::from_mins(30);

/// How long to wait for another process that has locked the repository, for example to remove old data.
const TIMEOUT: Duration = Duration::from_hours(4);

const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// A lock on the repository, as `restic cat lock` prints it.
#[derive(Debug, Deserialize)]
struct Lock {
    #[serde(skip)]
    id: String,
    /// When the lock was last renewed. A running restic renews its lock every 5 minutes.
    time: Timestamp,
    /// Whether the lock keeps all other processes from using the repository.
    exclusive: bool,
    #[serde(flatten)]
    process: Process,
}

impl Lock {
    fn has_expired(&self, now: Timestamp) -> bool {
        now.duration_since(self.time) > EXPIRY
    }
}

impl Restic<'_> {
    /// Waits while another process has locked the repository exclusively, and removes abandoned locks.
    pub async fn unlock(&self) -> Result<(), BackupError> {
        self.wait_for_locks(&|_| {}).await
    }

    /// The same. `waiting` gets a clause about the lock.
    pub(crate) async fn wait_for_locks(&self, waiting: &(dyn Fn(&str) + Sync)) -> Result<(), BackupError> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let own = match &self.writer {
                Some(writer) => writer.unfinished().await,
                None => None,
            };
            let (locks, now) = (self.locks().await?, Timestamp::now());
            let is_abandoned = |lock: &Lock| lock.has_expired(now) || own.as_ref() == Some(&lock.process);
            let (abandoned, live): (Vec<_>, Vec<_>) = locks.into_iter().partition(is_abandoned);
            if let Some(directory) = &self.directory {
                for lock in &abandoned {
                    files::remove(&directory.join("locks").join(&lock.id))?;
                    tracing::info!("backup: removed the abandoned lock {}", lock.id);
                }
            } else if let Some(arguments) = removal(&abandoned, now).filter(|_| live.is_empty()) {
                self.run(self.tool(arguments)).await?;
                tracing::info!("backup: removed the abandoned locks");
            }
            let Some(Lock { process, time, .. }) = live.iter().find(|lock| lock.exclusive) else {
                return Ok(());
            };
            let clause = format!(
                "process {} on {} has locked it, last at {time:.0}",
                process.pid, process.hostname
            );
            if Instant::now() > deadline {
                return Err(BackupError::new(format!("the repository stays in use: {clause}")));
            }
            waiting(&clause);
            time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn locks(&self) -> Result<Vec<Lock>, BackupError> {
        let mut locks = Vec::new();
        for id in self.run(self.reader(&["list", "locks"])).await?.lines() {
            // Skip a lock that cannot be read: its process may have removed the lock since the listing.
            if let Ok(text) = self.run(self.reader(&["cat", "lock", id])).await {
                locks.push(Lock {
                    id: id.to_owned(),
                    ..serde_json::from_str(&text)?
                });
            }
        }
        Ok(locks)
    }
}

/// The command for a repository on a server. Beside a shared lock, another installation can take one at any moment, which
/// `--remove-all` would remove too. A shared lock stops no backup, so it stays until it expires.
fn removal(abandoned: &[Lock], now: Timestamp) -> Option<&'static [&'static str]> {
    if abandoned
        .iter()
        .any(|lock| lock.exclusive && !lock.has_expired(now))
    {
        return Some(&["unlock", "--remove-all"]);
    }
    abandoned
        .iter()
        .any(|lock| lock.has_expired(now))
        .then_some(&["unlock"])
}

#[test]
fn all_locks_are_removed_only_while_nobody_can_take_one() {
    let now = Timestamp::now();
    for (exclusive, minutes, expected) in [
        (true, 1, "unlock --remove-all"),
        (false, 29, ""),
        (false, 31, "unlock"),
        (true, 31, "unlock"),
    ] {
        let time = now - SignedDuration::from_mins(minutes);
        let lock = serde_json::json!({"time": time, "exclusive": exclusive, "hostname": "a", "pid": 7});
        let command = removal(&[serde_json::from_value(lock).unwrap()], now);
        assert_eq!(command.unwrap_or_default().join(" "), expected, "{minutes}");
    }
}
