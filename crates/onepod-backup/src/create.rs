//! Makes a backup, and keeps the repository in order.

use std::path::PathBuf;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use onepod_database::objects;
use onepod_database::schema::Schema;
use onepod_os::files::{self, versioned};
use onepod_os::format::bytes;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::auth;
use onepod_settings::backup::OPTIONAL_DIRECTORIES;
use onepod_settings::{Backup, Database, Settings};
use onepod_status::StatusBoard;

use super::installation::Installation;
use super::list::{DUMP_TAG, Entry, MANUAL_TAG, TAG};
use super::manifest::{self, Manifest};
use super::restic::{Restic, Snapshot};
use super::{BackupError, cloud_id, configured, dump, memory, report, results, retention, volume};

/// Who has asked for a backup. A manual one has its own protection from pruning.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    Schedule,
    Manual,
}

/// The part of the data that the weekly check reads. All of it is read in about half a year.
const CHECKED_PART: &str = "5%";

/// What the timers `backup` and `backup-check` need.
#[derive(Debug, Clone)]
pub struct Backups {
    pub settings: Settings,
    pub paths: Paths,
    pub tools: Tools,
    pub board: StatusBoard,
}

impl Backups {
    /// Makes a backup. It can be cancelled at any point: what is unfinished then is removed by the next one.
    pub async fn create(&self, origin: Origin) -> Result<(), String> {
        self.try_to_create(origin)
            .await
            .map_err(|error| error.to_string())
    }

    /// Removes unused data from the repository and checks the rest.
    pub async fn check(&self) -> Result<(), String> {
        let check = async {
            let settings = self.settings.reload()?;
            let backup = configured(&settings)?;
            let restic = Restic::new(backup, &self.paths, &self.tools)?;
            self.open(&restic, backup).await?;
            restic.prune().await?;
            restic.check(CHECKED_PART).await?;
            report::update(backup, &self.paths, &self.board, |view| {
                view.last_check = Some(Timestamp::now());
            })?;
            Ok::<_, BackupError>(())
        };
        check.await.map_err(|error| error.to_string())
    }

    async fn try_to_create(&self, origin: Origin) -> Result<(), BackupError> {
        let started = Timestamp::now();
        let is_manual = origin == Origin::Manual;
        // Keys of the repository can have changed.
        let settings = self.settings.reload()?;
        let backup = configured(&settings)?;
        let restic = Restic::new(backup, &self.paths, &self.tools)?;
        let running = Running(&self.board);
        running.step("waiting for the repository");
        self.open(&restic, backup).await?;
        let installation = memory::current(&settings, &self.paths).await?;
        if matches!(settings.database(), Database::MySql(_))
            && memory::in_database(&settings).await?.is_none()
        {
            return Err(BackupError::new(
                "the database was emptied or replaced while this front-end ran, so it is not backed up. Restart the pod",
            ));
        }
        let one_key = auth::one_key(&self.paths.one_key())?
            .ok_or_else(|| BackupError::new(format!("{} does not exist", self.paths.one_key().display())))?;
        let cloud = cloud_id(one_key.expose());

        running.step("saving the database");
        let before = self.count(&settings).await?;
        let dump_tags = format!("{DUMP_TAG},cloud={cloud},installation={}", installation.id);
        let dump = dump::save(
            &restic,
            &settings,
            &self.paths,
            &self.tools,
            &dump_tags,
            &running.progress(),
        )
        .await?;
        let after = self.count(&settings).await?;
        tracing::info!(
            "backup: saved a dump of {}, {} of it new",
            bytes(dump.total_bytes_processed),
            bytes(dump.data_added)
        );

        let release = files::read_text(&self.paths.release())?.unwrap_or_default();
        let manifest = Manifest {
            release: release.trim().to_owned(),
            // oned only runs on a database with this schema.
            schema: Schema::installed(&self.paths)
                .map_err(BackupError::new)?
                .local
                .to_string(),
            backend: settings.database().backend().to_owned(),
            cloud,
            dump: dump.snapshot_id,
            started,
            objects: manifest::ranges(&before, &after),
        };
        running.step("saving the files");
        self.write_notes(&settings, &manifest)?;
        let mut tags = vec![format!(
            "{TAG},cloud={},dump={},release={}",
            manifest.cloud, manifest.dump, manifest.release
        )];
        tags.extend(crate::installation::tags_of(&installation));
        tags.extend(is_manual.then(|| MANUAL_TAG.to_owned()));
        let tags = tags.join(",");
        let excluded = self.excluded(backup);
        let data = self.paths.data();
        let progress = running.progress();
        let save = || restic.save_directory(&data, &excluded, &tags, &progress);
        let files = match save().await {
            Ok(files) => files,
            // A file can disappear while it is read.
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
        report::update(backup, &self.paths, &self.board, |view| {
            view.last_success = Some(started);
            view.snapshot = Some(files.snapshot_id);
            view.seconds = seconds;
            view.added_bytes = added;
            view.total_bytes = dump.total_bytes_processed + files.total_bytes_processed;
        })?;
        running.step("removing old backups");
        // The backup is complete, whatever happens to them.
        if let Err(error) = self.tidy(&restic, backup, &manifest.cloud, &installation).await {
            tracing::warn!("backup: cannot remove old backups, the next one tries again: {error}");
        }
        Ok(())
    }

    /// Creates the repository at its first use, and waits until it can be written. Later a missing one is an error: somebody has deleted it.
    async fn open(&self, restic: &Restic<'_>, backup: &Backup) -> Result<(), BackupError> {
        // The address can be in a Secret that has changed.
        if self
            .board
            .backup()
            .is_none_or(|view| view.repository != backup.repository.location())
        {
            report::publish(backup, &self.paths, &self.board);
        }
        if !report::has_success_in(backup, &self.paths) {
            restic.create_if_missing().await?;
        }
        restic.unlock().await
    }

    /// Reads the result of the last drill, and removes expired backups and the dumps of interrupted ones.
    async fn tidy(
        &self,
        restic: &Restic<'_>,
        backup: &Backup,
        cloud: &str,
        installation: &Installation,
    ) -> Result<(), BackupError> {
        let snapshots = restic.snapshots(&[&format!("cloud={cloud}")]).await?;
        match results::last(restic, &snapshots, installation.name.as_deref()).await {
            Ok(drill) => report::update(backup, &self.paths, &self.board, |view| view.last_drill = drill)?,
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
            dump.has_tag(DUMP_TAG)
                && installation.owns(&written)
                && !needed.iter().any(|needed| dump.id.starts_with(needed))
        };
        // The backups first: one without its dump could not be restored.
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

    async fn count(&self, settings: &Settings) -> Result<objects::Objects, BackupError> {
        objects::count(settings, &self.paths)
            .await
            .map_err(BackupError::new)
    }

    /// Writes the manifest and the overrides in force where the snapshot includes them.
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

    /// What is not saved: the database, which has a snapshot of its own, its dumps, and what only this volume needs.
    fn excluded(&self, backup: &Backup) -> Vec<PathBuf> {
        let paths = &self.paths;
        let mut excluded = vec![
            paths.backups(),
            paths.own_data().join("cache"),
            paths.restore_record(),
            paths.installation(),
            paths.timers(),
            // At any depth.
            volume::STAGING.into(),
            paths.backup_report(),
            paths.backup_known_hosts(),
            paths.migration_marker(),
            paths.own_data().join("volume.lock"),
            paths.restored_files(),
            paths.own_data().join(".onepod-*"),
            paths.data().join("one.db*"),
            paths.data().join("lost+found"),
        ];
        // What a restore has replaced. It would double with each further one, and give a clone the original's keys.
        let roots = OPTIONAL_DIRECTORIES.iter().chain([&""]);
        excluded.extend(roots.map(|root| paths.data().join(root).join("stale-*")));
        let left_out = OPTIONAL_DIRECTORIES
            .iter()
            .filter(|name| !backup.include.contains(**name));
        excluded.extend(left_out.map(|name| paths.data().join(name)));
        excluded
    }
}

/// Shows in `/status` what a backup is doing, until it is dropped.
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
