//! Makes a backup, removes expired backups, and checks the repository for damage.

use std::path::PathBuf;

use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use onepod_database::objects;
use onepod_database::schema::Schema;
use onepod_os::files::{self, versioned};
use onepod_os::format::bytes;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::auth;
use onepod_settings::backup::OPTIONAL_DIRECTORIES;
use onepod_settings::{Backup, Database, Settings};
use onepod_status::view::RepositoryState;
use onepod_status::{BackupView, StatusBoard};
use tokio::sync::Mutex;

use crate::installation::Installation;
use crate::installation::store;
use crate::manifest::{self, Manifest};
use crate::repository::list::{DUMP_TAG, Entry, MANUAL_TAG, TAG};
use crate::repository::restic::{Restic, Snapshot};
use crate::repository::writer::Writer;
use crate::repository::{drill_results, used_ids};
use crate::restore::volume;
use crate::{BackupError, cloud_id, configured, dump, guest_folders};

pub mod last_backup;
pub(crate) mod retention;
pub mod status;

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

        running.step("saving the database");
        let before = objects::count(&settings, &self.paths).await?;
        let dump_tags = format!("{DUMP_TAG},cloud={cloud},installation={}", installation.id);
        let dump = dump::save(
            &restic,
            &settings,
            &self.paths,
            &self.tools,
            &dump_tags,
            if is_frequent { MONITORING_HISTORY } else { &[] },
            &running.progress(),
        )
        .await?;
        let after = objects::count(&settings, &self.paths).await?;
        tracing::info!(
            "backup: saved a dump of {}, {} of it new",
            bytes(dump.total_bytes_processed),
            bytes(dump.data_added)
        );

        let release = files::read_text(&self.paths.release())?.unwrap_or_default();
        let manifest = Manifest {
            release: release.trim().to_owned(),
            // oned runs only on the schema of the installed OpenNebula, so the database has that schema.
            schema: Schema::installed(&self.paths)?.local.to_string(),
            backend: settings.database().backend().to_owned(),
            cloud,
            dump: dump.snapshot_id,
            started,
            objects: manifest::ranges(&before, &after),
        };
        running.step("saving the files");
        self.write_notes(&settings, &manifest)?;
        let _folders = guest_folders::Collected::new(&settings, &self.paths).await?;
        let mut tags = vec![format!(
            "{TAG},cloud={},dump={},release={}",
            manifest.cloud, manifest.dump, manifest.release
        )];
        tags.extend(crate::installation::tags_of(&installation));
        if is_manual {
            tags.push(MANUAL_TAG.to_owned());
        }
        if !installation.is_clone {
            tags.push(used_ids::tag(&settings, &self.paths).await?);
        }
        let tags = tags.join(",");
        let excluded = self.excluded(backup);
        let data = self.paths.data();
        let progress = running.progress();
        let save = || restic.save_directory(&data, &excluded, &tags, &progress);
        let files = match save().await {
            Ok(files) => files,
            // restic fails if a file disappears while restic reads the volume, so try a second time.
            Err(error) => {
                tracing::warn!("backup: trying the files once more: {error}");
                save().await?
            }
        };
        let seconds = Timestamp::now().duration_since(started).as_secs().unsigned_abs();
        let added = dump.data_added + files.data_added;
        tracing::info!(
            "backup: {} is complete after {seconds} s, {} new",
            files.snapshot_id,
            bytes(added)
        );
        status::update(backup, &self.paths, &self.board, |view| {
            view.last_success = Some(started);
            view.snapshot = Some(files.snapshot_id);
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
        running.step("removing old backups");
        // The new backup is already complete, so a failure to remove old backups is only a warning.
        let removal = self.apply_retention(&restic, backup, &manifest.cloud, &installation);
        if let Err(error) = removal.await {
            tracing::warn!("backup: cannot remove old backups, the next one tries again: {error}");
        }
        status::include_retention(backup, &self.paths, &self.board)?;
        status::share(&settings, &self.paths, &self.board).await;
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

    /// Removes expired backups, and the database dumps that no remaining backup needs. Also copies the result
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
        let kept = backups.iter().filter(|entry| !expired.contains(entry));
        let needed: Vec<&str> = kept.map(|entry| entry.dump.as_str()).collect();
        let is_unused = |dump: &&Snapshot| {
            let written = Entry {
                installation: dump.installation().to_owned(),
                time: dump.time,
                ..Entry::default()
            };
            (dump.has_tag(DUMP_TAG) || dump.has_tag(used_ids::SKIP_TAG))
                && installation.owns(&written)
                && !needed.iter().any(|needed| dump.id.starts_with(needed))
        };
        // Remove backups before their dumps: an interruption must not leave a backup that lacks its dump.
        let ids: Vec<String> = expired.iter().map(|entry| entry.id.clone()).collect();
        restic.forget(&ids).await?;
        for entry in &expired {
            tracing::info!("backup: removed {}", entry.describe());
        }
        let dumps: Vec<String> = snapshots
            .iter()
            .filter(is_unused)
            .map(|dump| dump.id.clone())
            .collect();
        restic.forget(&dumps).await
    }

    /// Writes the backup's description (`manifest`) and the user's changes to OpenNebula's configuration (the
    /// file `ONEPOD_CONFIG`) to the volume, so that the backup of the volume includes both.
    fn write_notes(&self, settings: &Settings, manifest: &Manifest) -> Result<(), BackupError> {
        files::private_directory(&self.paths.backup_notes())?;
        versioned::save(&self.paths.data().join(manifest::PATH), manifest, 0o600)?;
        if let Some(overrides) = settings.config().map(files::read).transpose()?.flatten() {
            files::write(
                &self.paths.backup_notes().join("overrides.yaml"),
                &overrides,
                0o600,
            )?;
        }
        Ok(())
    }

    /// The paths that the backup of the volume leaves out: the database, which is saved separately, old dumps
    /// of the database, and state that is only valid on this volume.
    fn excluded(&self, backup: &Backup) -> Vec<PathBuf> {
        let paths = &self.paths;
        let mut excluded = vec![
            paths.backups(),
            paths.own_data().join("cache"),
            paths.restore_record(),
            paths.installation(),
            paths.highest_ids(),
            paths.replaced_vms(),
            paths.timers(),
            // This name is not a path, so restic excludes directories of that name at any depth.
            volume::STAGING.into(),
            paths.backup_report(),
            paths.backup_known_hosts(),
            paths.migration_marker(),
            paths.volume_lock(),
            paths.restored_files(),
            paths.own_data().join(".onepod-*"),
            paths.data().join("one.db*"),
            paths.data().join("lost+found"),
        ];
        // Leave out the old files that earlier restores have moved to `stale-*`. Otherwise backups would
        // double in size with each restore, and a restored copy of the cloud would get the original's ssh
        // keys.
        let roots = OPTIONAL_DIRECTORIES.iter().chain([&""]);
        excluded.extend(roots.map(|root| paths.data().join(root).join("stale-*")));
        let left_out = OPTIONAL_DIRECTORIES
            .iter()
            .filter(|name| !backup.include.contains(**name));
        excluded.extend(left_out.map(|name| paths.data().join(name)));
        excluded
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
