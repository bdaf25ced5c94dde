//! Saves what every backup has: a dump of the database, and then the files of the volume.

use std::path::PathBuf;

use jiff::Timestamp;
use onepod_database::objects;
use onepod_database::schema::Schema;
use onepod_os::files::{self, versioned};
use onepod_os::format::bytes;
use onepod_settings::backup::OPTIONAL_DIRECTORIES;
use onepod_settings::{Backup, Settings};

use super::{Backups, Running};
use crate::installation::Installation;
use crate::manifest::{self, Manifest};
use crate::repository::list::{DUMP_TAG, MANUAL_TAG, TAG};
use crate::repository::restic::{Restic, Summary};
use crate::repository::used_ids;
use crate::restore::volume;
use crate::{BackupError, configured, dump, guest_folders};

/// What one backup is of.
#[derive(Clone, Copy)]
pub(super) struct Saving<'a> {
    pub(super) restic: &'a Restic<'a>,
    pub(super) cloud: &'a str,
    pub(super) installation: &'a Installation,
    pub(super) started: Timestamp,
    pub(super) is_manual: bool,
    pub(super) left_out_tables: &'a [&'a str],
}

impl Backups {
    /// Returns the snapshots of the database and of the volume.
    pub(super) async fn save(
        &self,
        saving: Saving<'_>,
        settings: &Settings,
        running: &Running<'_>,
    ) -> Result<(Summary, Summary), BackupError> {
        let Saving {
            restic,
            cloud,
            installation,
            ..
        } = saving;
        running.step("saving the database");
        let before = objects::count(settings, &self.paths).await?;
        let dump_tags = format!("{DUMP_TAG},cloud={cloud},installation={}", installation.id);
        let dump = dump::save(
            restic,
            settings,
            &self.paths,
            &self.tools,
            &dump_tags,
            saving.left_out_tables,
            &running.progress(),
        )
        .await?;
        let after = objects::count(settings, &self.paths).await?;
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
            cloud: cloud.to_owned(),
            dump: dump.snapshot_id.clone(),
            started: saving.started,
            objects: manifest::ranges(&before, &after),
        };
        running.step("saving the files");
        self.write_notes(settings, &manifest)?;
        let _folders = guest_folders::Collected::new(settings, &self.paths).await?;
        let mut tags = vec![format!(
            "{TAG},cloud={},dump={},release={}",
            manifest.cloud, manifest.dump, manifest.release
        )];
        tags.extend(crate::installation::tags_of(installation));
        if saving.is_manual {
            tags.push(MANUAL_TAG.to_owned());
        }
        if !installation.is_clone {
            tags.push(used_ids::tag(settings, &self.paths).await?);
        }
        let tags = tags.join(",");
        let excluded = self.excluded(configured(settings)?);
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
        Ok((dump, files))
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
