//! Makes a backup, removes expired backups, and checks the repository for damage.

use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use onepod_os::error::explained;
use onepod_os::format::bytes;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::auth;
use onepod_settings::{Backup, Database, Settings};
use onepod_status::view::RepositoryState;
use onepod_status::{BackupView, StatusBoard};
use tokio::sync::Mutex;

use crate::installation::Installation;
use crate::installation::store;
use crate::repository::list::{DUMP_TAG, Entry, SHORT_ID_LENGTH};
use crate::repository::restic::{Restic, Snapshot};
use crate::repository::room::{self, Floor};
use crate::repository::writer::Writer;
use crate::repository::{drill_results, used_ids};
use crate::{BackupError, cloud_id, configured, disks};

mod content;
pub mod last_backup;
pub(crate) mod retention;
pub mod status;

use content::Saving;

/// Whether the schedule or a person has asked for a backup. Manual backups are protected from removal longer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    Schedule,
    Manual,
}

/// The share of the stored data that each weekly check reads. Twenty checks together read as much data as the
/// repository has.
const CHECKED_PART: &str = "5%";

/// At 1,000 virtual machines these tables have over a million rows, many times the size of the rest.
const MONITORING_HISTORY: &[&str] = &["vm_monitoring", "host_monitoring"];

const SHARED_DISK_IS_FULL: &str =
    "the repository shares its disk with the cloud's volume, and the cloud needs the space that is left";

/// The check needs the repository for itself, and a frequent backup is due in the same minute.
static REPOSITORY: Mutex<()> = Mutex::const_new(());

/// Whether the schedule has backups that are less than an hour apart.
fn is_frequent(backup: &Backup, now: Timestamp) -> bool {
    let after = |time: Timestamp| backup.schedule.next(&time.to_zoned_datetime(TimeZone::system()));
    let interval = after(now).and_then(|next| Some(after(next)?.duration_since(next)));
    interval.is_some_and(|interval| interval < SignedDuration::from_hours(1))
}

/// Makes backups and checks the repository, for onepod's scheduled tasks `backup` and `backup-check`.
#[derive(Debug, Clone)]
pub struct Backups {
    pub settings: Settings,
    pub paths: Paths,
    pub tools: Tools,
    pub board: StatusBoard,
}

impl Backups {
    /// Continues the report of the front-end that was active before.
    pub async fn take_over(&self) {
        let _turn = REPOSITORY.lock().await;
        status::share(&self.settings, &self.paths, &self.board).await;
    }

    /// Removes unused data from the repository, and checks the remaining data for damage.
    pub async fn prune_and_check(&self) -> Result<(), BackupError> {
        let settings = self.settings.reload()?;
        let backup = configured(&settings)?;
        let restic = self.restic(&settings)?;
        let _turn = REPOSITORY.lock().await;
        self.open(&restic, &settings).await?;
        restic.prune().await?;
        restic.check(CHECKED_PART).await?;
        status::update(backup, &self.paths, &self.board, |view| {
            view.last_check = Some(Timestamp::now());
        })?;
        status::share(&settings, &self.paths, &self.board).await;
        Ok(())
    }

    /// Makes a backup. Cancelling is safe at any point, because the next backup removes unfinished parts.
    pub async fn back_up(&self, origin: Origin) -> Result<(), BackupError> {
        let started = Timestamp::now();
        let is_manual = origin == Origin::Manual;
        // Read the settings again, because the repository's credentials may have changed since the start.
        let settings = self.settings.reload()?;
        let backup = configured(&settings)?;
        let restic = self.restic(&settings)?;
        let is_frequent = !is_manual && is_frequent(backup, started);
        let hour = |time: Timestamp| time.as_second() / 3600;
        let is_first_of_hour =
            self.board.backup().and_then(|view| view.last_success).map(hour) != Some(hour(started));
        let running = Running(&self.board);
        running.step(BackupView::WAITING);
        let _turn = REPOSITORY.lock().await;
        self.open(&restic, &settings).await?;
        let (installation, cloud) = self.identity(&settings).await?;

        let saving = Saving {
            restic: &restic,
            cloud: &cloud,
            installation: &installation,
            started,
            is_manual,
            left_out_tables: if is_frequent { MONITORING_HISTORY } else { &[] },
        };
        let save = Box::pin(self.save(saving, &settings, &running));
        let saved = room::above(Floor::CloudsReserve, backup, &self.paths, save).await;
        let (dump, files) = saved.ok_or_else(|| BackupError::new(SHARED_DISK_IS_FULL))??;
        let seconds = Timestamp::now().duration_since(started).as_secs().unsigned_abs();
        let added = dump.data_added + files.data_added;
        tracing::info!(
            "backup: {} is complete after {seconds} s, {} new",
            files.snapshot_id,
            bytes(added)
        );
        status::update(backup, &self.paths, &self.board, |view| {
            view.last_success = Some(started);
            view.snapshot = Some(files.snapshot_id.clone());
            view.seconds = seconds;
            view.added_bytes = added;
            view.total_bytes = dump.total_bytes_processed + files.total_bytes_processed;
        })?;
        self.board.set_backup_repository(RepositoryState::Read);
        status::share(&settings, &self.paths, &self.board).await;
        // Each run of restic spends half a second on deriving its key, and the retention needs up to four runs.
        if is_frequent && !is_first_of_hour {
            return Ok(());
        }
        let disks = disks::Saving {
            restic: &restic,
            cloud: &cloud,
            installation: &installation,
            backup: files.snapshot_id.get(..SHORT_ID_LENGTH).unwrap_or_default(),
            progress: &running.progress(),
        };
        let disks = Box::pin(self.save_disks(&disks, &settings, &running)).await;
        running.step("removing old backups");
        // The new backup is already complete, so a failure to remove old backups is only a warning.
        let removal = self.apply_retention(&restic, backup, &cloud, &installation);
        if let Err(error) = removal.await {
            tracing::warn!("backup: cannot remove old backups, the next one tries again: {error}");
        }
        status::include_retention(backup, &self.paths, &self.board)?;
        status::share(&settings, &self.paths, &self.board).await;
        disks.map_err(|error| {
            explained(
                format!("the database is backed up, but not the images and disks: {error}"),
                error,
            )
            .into()
        })
    }

    async fn save_disks(
        &self,
        saving: &disks::Saving<'_>,
        settings: &Settings,
        running: &Running<'_>,
    ) -> Result<(), BackupError> {
        let backup = configured(settings)?;
        if disks::are_saved(backup) {
            running.step("saving the images and disks");
            let time = saving.run(settings, &self.paths).await?;
            status::update(backup, &self.paths, &self.board, |view| {
                view.disks_saved = Some(time);
            })?;
        }
        Ok(())
    }

    /// The installation and the id of the cloud.
    async fn identity(&self, settings: &Settings) -> Result<(Installation, String), BackupError> {
        let installation = store::current(settings, &self.paths).await?;
        if matches!(settings.database(), Database::MySql(_)) && store::in_database(settings).await?.is_none()
        {
            return Err(BackupError::new(
                "the database was emptied or replaced while this front-end ran, so it is not backed up. Restart the pod",
            ));
        }
        let one_key = auth::one_key(&self.paths.one_key())?
            .ok_or_else(|| BackupError::new(format!("{} does not exist", self.paths.one_key().display())))?;
        Ok((installation, cloud_id(one_key.expose())))
    }

    fn restic<'a>(&'a self, settings: &'a Settings) -> Result<Restic<'a>, BackupError> {
        let paths = &self.paths;
        Ok(Restic::new(configured(settings)?, paths, &self.tools)?.with_writer(Writer { settings, paths }))
    }

    /// Whether the status is about this repository.
    fn shows(&self, backup: &Backup) -> bool {
        let shown = self.board.backup();
        shown.is_some_and(|view| view.repository == backup.repository.location())
    }

    /// Creates the repository at its first use, and waits until the repository can be written. After a first
    /// successful backup, a missing repository is an error, because somebody has deleted the backups.
    async fn open(&self, restic: &Restic<'_>, settings: &Settings) -> Result<(), BackupError> {
        let backup = configured(settings)?;
        // The repository's address may have changed in a Secret. The status must show the new repository.
        if !self.shows(backup) {
            status::publish(backup, &self.paths, &self.board);
        }
        status::share(settings, &self.paths, &self.board).await;
        if !status::is_repository_used(&self.paths, &self.board) {
            restic.create_if_missing().await?;
        }
        // A backup can also be waiting behind the check.
        let show = |lock: &str| {
            if self.board.backup().is_some_and(|view| view.running.is_some()) {
                self.board
                    .set_backup_step(Some(&format!("{}: {lock}", BackupView::WAITING)));
            }
        };
        restic.wait_for_locks(&show).await
    }

    /// Removes expired backups, and the dumps and disks that no remaining backup needs. Also copies the result
    /// of the last restore test (a drill) from the repository to the status.
    async fn apply_retention(
        &self,
        restic: &Restic<'_>,
        backup: &Backup,
        cloud: &str,
        installation: &Installation,
    ) -> Result<(), BackupError> {
        let snapshots = restic.snapshots(&[&format!("cloud={cloud}")]).await?;
        match drill_results::last(restic, &snapshots, installation.name.as_deref()).await {
            Ok(drill) => status::update(backup, &self.paths, &self.board, |view| view.last_drill = drill)?,
            Err(error) => tracing::warn!("backup: cannot read the result of the last drill: {error}"),
        }
        let backups: Vec<Entry> = snapshots.iter().filter_map(Snapshot::entry).collect();
        let now = Timestamp::now().to_zoned_datetime(TimeZone::system());
        let expired = retention::expired(&backups, installation, &backup.keep, &now);
        let kept: Vec<&Entry> = backups.iter().filter(|entry| !expired.contains(entry)).collect();
        let needed: Vec<&str> = kept.iter().map(|entry| entry.dump.as_str()).collect();
        let is_unused = |dump: &&Snapshot| {
            (dump.has_tag(DUMP_TAG) || dump.has_tag(used_ids::SKIP_TAG))
                && installation.owns(&dump.writer())
                && !needed.iter().any(|needed| dump.id.starts_with(needed))
        };
        // Remove backups before their dumps: an interruption must not leave a backup that lacks its dump.
        let ids: Vec<String> = expired.iter().map(|entry| entry.id.clone()).collect();
        restic.forget(&ids).await?;
        for entry in &expired {
            tracing::info!("backup: removed {}", entry.describe());
        }
        let mut unused = disks::expired(&snapshots, &kept, installation);
        unused.extend(snapshots.iter().filter(is_unused).map(|dump| dump.id.clone()));
        restic.forget(&unused).await
    }
}

/// Shows a backup's current step at the HTTP endpoint `/status`. Dropping this value clears the step.
struct Running<'a>(&'a StatusBoard);

impl Running<'_> {
    fn step(&self, text: &str) {
        self.0.set_backup_step(Some(text));
    }

    fn progress(&self) -> impl Fn(u64) + Sync {
        |bytes| self.0.set_backup_progress(bytes)
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.set_backup_step(None);
    }
}
