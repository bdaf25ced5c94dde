//! The images, and the disks of stopped and undeployed guests, that exist only on the front-end's own volumes.
//!
//! They have snapshots of their own, each made after a backup if a file has changed. So a backup of the database never waits for them or
//! fails because of them, and a restore fetches only the files that are missing. It replaces none: a file that exists is the newer one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use jiff::Timestamp;
use onepod_database::local_files::{self, LocalFile};
use onepod_os::error::BoxError;
use onepod_os::format::bytes;
use onepod_os::paths::Paths;
use onepod_settings::{Backup, Settings};
use tokio::task::spawn_blocking;

use crate::installation::Installation;
use crate::repository::list::Entry;
use crate::repository::restic::{Progress, Restic, Snapshot};
use crate::repository::room::{self, Floor};
use crate::restore::install_files::merge_files;
use crate::restore::volume::{STAGING, remove_directory};
use crate::{BackupError, configured};

/// The restic tag of these snapshots. Their tag `backup` names the backup that they follow.
const TAG: &str = "opennebula-disks";

/// One attempt to bring the repository up to date with the files.
pub(crate) struct Saving<'a> {
    pub(crate) restic: &'a Restic<'a>,
    pub(crate) cloud: &'a str,
    pub(crate) installation: &'a Installation,
    /// The id of the backup that has just been made.
    pub(crate) backup: &'a str,
    pub(crate) progress: Progress<'a>,
}

/// Whether backups have such snapshots. With `datastores`, the snapshot of the volume has the files already.
pub(crate) fn are_saved(backup: &Backup) -> bool {
    backup.has_disks && !backup.include.contains("datastores")
}

impl Saving<'_> {
    /// Returns the time since which only changed files are in no backup. If the repository's volume is too small, the older snapshots
    /// give way to the new one. The newest one never does.
    pub(crate) async fn run(&self, settings: &Settings, paths: &Paths) -> Result<Timestamp, BackupError> {
        let (started, restic) = (Timestamp::now(), self.restic);
        let files = own_files(settings, paths).await?;
        let (directories, changed) = survey(files, paths).await?;
        if directories.is_empty() {
            return Ok(started);
        }
        let mut own = restic
            .snapshots(&[&format!("{TAG},cloud={}", self.cloud)])
            .await?;
        own.retain(|snapshot| self.installation.owns(&snapshot.writer()));
        let last = own.pop();
        let has_all = |last: &Snapshot| {
            changed < Some(last.time.as_second()) && directories.iter().all(|path| last.paths.contains(path))
        };
        if last.as_ref().is_some_and(has_all) {
            return Ok(started);
        }
        let tags = format!(
            "{TAG},cloud={},installation={},backup={}",
            self.cloud, self.installation.id, self.backup
        );
        let parent = last.as_ref().map(|last| last.id.as_str());
        loop {
            let save = restic.save_directories(&directories, parent, &tags, self.progress);
            if let Some(saved) = room::above(Floor::Ample, configured(settings)?, paths, save).await {
                tracing::info!(
                    "backup: saved the images and disks, {} new",
                    bytes(saved?.data_added)
                );
                return Ok(started);
            }
            let older: Vec<String> = own.drain(..).map(|snapshot| snapshot.id).collect();
            restic.unlock().await?;
            restic.forget(&older).await?;
            restic.prune().await?;
            if older.is_empty() {
                return Err(BackupError::new(
                    "they do not fit into the repository's volume. Enlarge it, or set another repository",
                ));
            }
            tracing::warn!(
                "backup: the repository's volume is too small, so older backups have lost their images and disks"
            );
        }
    }
}

async fn own_files(settings: &Settings, paths: &Paths) -> Result<Vec<LocalFile>, BoxError> {
    let mut files = local_files::list(&local_files::location(settings, paths)?, settings, paths).await?;
    let paths = paths.clone();
    let select = move || {
        files.retain(|file| file.is_only_on_own_volume(&paths));
        files
    };
    Ok(spawn_blocking(select).await?)
}

/// The datastores that have any of the files, and the Unix time of the last change.
async fn survey(files: Vec<LocalFile>, paths: &Paths) -> Result<(Vec<PathBuf>, Option<i64>), BoxError> {
    let paths = paths.clone();
    let survey = move || {
        let existing = files
            .iter()
            .filter_map(|file| Some((file.place(&paths)?.0, file.changed(&paths)?)));
        let (directories, times): (BTreeSet<_>, Vec<_>) = existing.unzip();
        (Vec::from_iter(directories), times.into_iter().max())
    };
    Ok(spawn_blocking(survey).await?)
}

/// Fetches the files that the database expects and the volumes lack. `snapshots` are those of the backup's cloud, oldest first.
pub(crate) async fn put_back(
    restic: &Restic<'_>,
    backup: &Entry,
    snapshots: &[Snapshot],
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BackupError> {
    let mut files = own_files(settings, paths).await?;
    for snapshot in sources(backup, snapshots) {
        files.retain(|file| file.is_missing(paths));
        let mut patterns: BTreeMap<PathBuf, Vec<String>> = BTreeMap::new();
        for (directory, name) in files.iter().filter_map(|file| file.place(paths)) {
            let of_directory = patterns.entry(directory).or_default();
            of_directory.extend([format!("/{name}"), format!("/{name}.snap")]);
        }
        patterns.retain(|directory, _| snapshot.paths.contains(directory));
        for (directory, patterns) in patterns {
            tracing::info!(
                "restore: fetching the missing files of {} from {:.0}",
                directory.display(),
                snapshot.time
            );
            let (part, staging) = (
                format!("{}:{}", snapshot.id, directory.display()),
                directory.join(STAGING),
            );
            remove_directory(&staging)?;
            let fetched = restic.restore(&part, &staging, "--include", &patterns).await;
            if fetched.is_ok() && staging.is_dir() {
                merge_files(&staging, &directory, None)?;
            }
            remove_directory(&staging)?;
            fetched?;
        }
    }
    Ok(())
}

/// The snapshots in which a backup's files can be, the likeliest first: the one that follows it, the last before it, and the next.
fn sources<'a>(backup: &Entry, snapshots: &'a [Snapshot]) -> Vec<&'a Snapshot> {
    let of_its_history = snapshots.iter().filter(|snapshot| {
        snapshot.has_tag(TAG)
            && (snapshot.installation() == backup.installation || snapshot.writer().is_in(&backup.adopted))
    });
    let (own, others): (Vec<_>, Vec<_>) =
        of_its_history.partition(|snapshot| snapshot.tag("backup") == Some(&backup.id));
    let (earlier, later): (Vec<_>, Vec<_>) = others
        .into_iter()
        .partition(|snapshot| snapshot.time < backup.time);
    [own.last(), earlier.last(), later.first()]
        .into_iter()
        .flatten()
        .copied()
        .collect()
}

/// The ids of the installation's snapshots that are the likeliest source of no kept backup.
pub(crate) fn expired(snapshots: &[Snapshot], kept: &[&Entry], installation: &Installation) -> Vec<String> {
    let needed = kept
        .iter()
        .filter_map(|backup| sources(backup, snapshots).first().copied());
    let needed: BTreeSet<&str> = needed.map(|snapshot| snapshot.id.as_str()).collect();
    let own = snapshots
        .iter()
        .filter(|snapshot| snapshot.has_tag(TAG) && installation.owns(&snapshot.writer()));
    own.map(|snapshot| snapshot.id.clone())
        .filter(|id| !needed.contains(id.as_str()))
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn backup(hour: i64) -> Entry {
        Entry {
            id: hour.to_string(),
            time: Timestamp::from_second(hour * 3600).unwrap(),
            installation: "own".to_owned(),
            ..Entry::default()
        }
    }

    /// They follow the backups of the hours 2, 4 and 6. That of the hour 5 is another installation's.
    fn snapshots() -> Vec<Snapshot> {
        let snapshot = |(hour, installation): (i64, &str)| {
            let tags = [
                TAG.to_owned(),
                format!("installation={installation}"),
                format!("backup={hour}"),
            ];
            let time = Timestamp::from_second(hour * 3600 + 1).unwrap();
            serde_json::from_value(json!({"id": hour.to_string(), "time": time, "tags": tags})).unwrap()
        };
        [(2, "own"), (4, "own"), (5, "other"), (6, "own")]
            .map(snapshot)
            .to_vec()
    }

    #[test]
    fn a_backup_gets_its_files_from_the_nearest_snapshots_of_its_own_history() {
        let snapshots = snapshots();
        for (hour, expected) in [(1, "2"), (3, "24"), (4, "426"), (6, "64"), (9, "6")] {
            let found: String = sources(&backup(hour), &snapshots)
                .iter()
                .map(|source| &*source.id)
                .collect();
            assert_eq!(found, expected, "{hour}");
        }
    }

    #[test]
    fn a_snapshot_stays_while_a_backup_needs_it() {
        let installation = Installation {
            id: "own".to_owned(),
            ..Installation::default()
        };
        assert_eq!(
            expired(&snapshots(), &[&backup(3), &backup(9)], &installation),
            ["4"]
        );
    }
}
