//! Takes the last backup for the status from the repository. The saved report is only a copy: it can be lost, lie on another
//! front-end's volume, or name a backup that somebody has removed.
//!
//! The repository is read once after the start and after each change, not periodically, because each run of restic derives its key anew.

use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::wakeups;
use onepod_settings::Settings;
use onepod_status::BackupView;
use onepod_status::view::RepositoryState;
use tokio::time::{Instant, sleep_until, timeout};

use super::{Backups, REPOSITORY, status};
use crate::installation::Installation;
use crate::repository::drill_results;
use crate::repository::restic::Snapshot;
use crate::{BackupError, cloud_id, configured, own_key, password};

/// restic would wait 15 minutes for a repository that does not answer. A list that takes longer continues from restic's cache.
const READ_TIMEOUT: Duration = Duration::from_mins(2);

const MAX_RETRY_DELAY: Duration = Duration::from_mins(5);

/// Makes the front-end in this container read the repository again, after a command has removed backups.
pub fn note_change(paths: &Paths) {
    // In maintenance mode no front-end runs, and the next one reads the repository anyway.
    let _ = files::write(&change_marker(paths), b"", 0o600);
}

fn change_marker(paths: &Paths) -> PathBuf {
    paths.run_onepod().join("repository-changed")
}

impl Backups {
    /// Keeps the last backup in the status true. Returns at once without backups. `settings` has the current Secrets.
    pub async fn watch_repository(&self, settings: impl Fn() -> Settings) {
        let mut delay = wakeups::BEAT;
        let mut next_attempt = Instant::now();
        let mut is_stale = false;
        while let Some(location) = settings().backup().map(|backup| backup.repository.location()) {
            let has_moved = self.board.backup().is_none_or(|view| view.repository != location);
            let has_changed = std::fs::remove_file(change_marker(&self.paths)).is_ok();
            if has_moved || has_changed {
                (is_stale, next_attempt) = (true, Instant::now());
            }
            is_stale |= self.board.backup_repository() != RepositoryState::Read;
            if is_stale && next_attempt <= Instant::now() {
                match Box::pin(self.read_repository()).await {
                    Ok(Attempt::Done) => (is_stale, delay) = (false, wakeups::BEAT),
                    Ok(Attempt::Overtaken) => {}
                    Err(error) => {
                        if self.board.backup_repository() != RepositoryState::Unreadable {
                            tracing::warn!("backup: cannot look up the last backup, trying again: {error}");
                        }
                        self.board.set_backup_repository(RepositoryState::Unreadable);
                        next_attempt = Instant::now() + delay;
                        delay = MAX_RETRY_DELAY.min(delay * 2);
                    }
                }
            }
            let interval = if is_stale { delay } else { password::INTERVAL };
            sleep_until(wakeups::next(interval.min(password::INTERVAL))).await;
        }
    }

    /// Does not wait for its turn at the repository: no backup may wait for a slow list, nor the status for a long check.
    async fn read_repository(&self) -> Result<Attempt, BackupError> {
        let settings = self.settings.reload()?;
        let backup = configured(&settings)?;
        if !self.shows(backup) {
            // A backup that still runs would report its success for the new address.
            let Ok(_turn) = REPOSITORY.try_lock() else {
                return Ok(Attempt::Overtaken);
            };
            status::publish(backup, &self.paths, &self.board);
        }
        status::share(&settings, &self.paths, &self.board).await;
        // Not from the database, whose failure says nothing about the repository.
        let (installation, key) = status::own_installation(&self.paths)
            .zip(own_key(&settings, &self.paths)?)
            .ok_or_else(|| BackupError::new("the volume lacks the installation's record or key"))?;
        let cloud = cloud_id(key.expose());
        let restic = self.restic(&settings)?;
        let _reader = password::READER.lock().await;
        let before = self.board.backup().unwrap_or_default();
        let listed = restic
            .try_snapshots(&format!("cloud={cloud}"), READ_TIMEOUT)
            .await;
        let mut drill = None;
        if let (Ok(Some(snapshots)), None) = (&listed, &before.last_drill) {
            let reading = drill_results::last(&restic, snapshots, installation.name.as_deref());
            // The next backup reads the result again, and reports a failure.
            drill = timeout(READ_TIMEOUT, reading)
                .await
                .ok()
                .and_then(Result::ok)
                .flatten();
        }

        let after = self.board.backup().unwrap_or_default();
        if (&after.repository, &after.snapshot) != (&before.repository, &before.snapshot) {
            return Ok(Attempt::Overtaken);
        }
        let snapshots = match listed? {
            Some(snapshots) => snapshots,
            None if status::is_repository_used(&self.paths, &self.board) => {
                return Err(BackupError::new(format!(
                    "the repository {} has had backups, and is missing",
                    after.repository
                )));
            }
            None => Vec::new(),
        };
        let last = last_of(&installation, &snapshots);
        // A running backup may have saved an incomplete snapshot, which it removes again.
        let is_running = before.running.is_some() || after.running.is_some();
        let started_at = self.board.status().started_at;
        if is_running && last.is_some_and(|last| last.time >= started_at && !is_shown(last, &after)) {
            return Ok(Attempt::Overtaken);
        }
        let saved = status::update(backup, &self.paths, &self.board, |view| {
            show(view, last, &snapshots);
            view.last_drill = view.last_drill.take().or(drill);
        });
        if let Err(error) = saved {
            tracing::warn!("backup: {error}");
        }
        self.board.set_backup_repository(RepositoryState::Read);
        status::share(&settings, &self.paths, &self.board).await;
        Ok(Attempt::Done)
    }
}

enum Attempt {
    Done,
    /// A backup has run meanwhile, so the list may be out of date.
    Overtaken,
}

/// The snapshot with the files of the installation's last backup. `snapshots` are those of its cloud, oldest first.
fn last_of<'a>(installation: &Installation, snapshots: &'a [Snapshot]) -> Option<&'a Snapshot> {
    let is_own = |snapshot: &&Snapshot| {
        snapshot
            .entry()
            .is_some_and(|entry| installation.has_made(&entry))
    };
    snapshots.iter().rfind(is_own)
}

fn is_shown(files: &Snapshot, view: &BackupView) -> bool {
    view.snapshot.as_ref().is_some_and(|id| files.id.starts_with(id))
}

fn show(view: &mut BackupView, last: Option<&Snapshot>, snapshots: &[Snapshot]) {
    let Some(files) = last else {
        return status::clear_backup(view);
    };
    // The report has the exact start and duration.
    if is_shown(files, view) {
        return;
    }
    let dump = files
        .tag("dump")
        .and_then(|id| snapshots.iter().find(|dump| dump.id.starts_with(id)));
    let started: Timestamp = dump.unwrap_or(files).time;
    let ended = files.summary.backup_end.unwrap_or(files.time);
    let parts = || dump.into_iter().chain([files]).map(|part| &part.summary);
    view.last_success = Some(started);
    view.snapshot = Some(files.id.clone());
    view.seconds = u64::try_from(ended.duration_since(started).as_secs()).unwrap_or_default();
    view.added_bytes = parts().map(|part| part.data_added_packed).sum();
    view.total_bytes = parts().map(|part| part.total_bytes_processed).sum();
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repository::list::EARLIER;

    fn installation(id: &str) -> Installation {
        Installation {
            id: id.to_owned(),
            ..Installation::default()
        }
    }

    #[test]
    fn describes_the_backup_of_2931480f() {
        let stored = include_str!("../../../onepod/tests/data/stored/2931480f/backup/snapshots.json");
        let snapshots: Vec<Snapshot> = serde_json::from_str(stored).unwrap();
        let entry = snapshots.iter().find_map(Snapshot::entry).unwrap();
        let mut view = BackupView::default();
        show(
            &mut view,
            last_of(&installation(&entry.installation), &snapshots),
            &snapshots,
        );
        assert!(view.snapshot.as_ref().unwrap().starts_with(&entry.id));
        assert!(view.last_success.unwrap() < entry.time, "the dump comes first");
        assert!(
            view.total_bytes > view.added_bytes && view.added_bytes > 0,
            "{view:?}"
        );

        show(&mut view, last_of(&installation("other"), &snapshots), &snapshots);
        assert_eq!(view, BackupView::default());
    }

    #[test]
    fn inherited_backups_count_only_if_they_are_of_the_same_database() {
        let snapshots: Vec<Snapshot> = serde_json::from_str(
            r#"[{"id": "00000001", "time": "2027-01-01T01:00:00Z", "tags": ["opennebula", "cloud=c", "release=7", "dump=d"]},
                {"id": "00000002", "time": "2027-01-01T02:00:00Z",
                 "tags": ["opennebula", "cloud=c", "release=7", "dump=d", "installation=copy"]},
                {"id": "00000003", "time": "2027-01-01T03:00:00Z", "tags": ["opennebula-dump", "cloud=c", "installation=own"]}]"#,
        )
        .unwrap();
        let now = "2027-01-02T00:00:00Z".parse().unwrap();
        let mut own = installation("own");
        assert!(last_of(&own, &snapshots).is_none());
        own.adopt(EARLIER, now);
        assert_eq!(last_of(&own, &snapshots).unwrap().id, "00000001");
        for replaced in [own, installation("copy")] {
            let next = replaced.successor("next".to_owned(), None, false, now);
            assert!(last_of(&next, &snapshots).is_none());
        }
    }
}
