//! Restores a backup. The backup is validated and its files are fetched first. Only then are the volume and
//! the database overwritten. [`decision`] decides whether a starting front-end restores at all.

use std::path::PathBuf;

use onepod_database::local_files;
use onepod_database::schema::Schema;
use onepod_database::{clone, objects};
use onepod_os::files::versioned;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::{Restore, Settings};
use onepod_status::ObjectKind;

use crate::installation::Installation;
use crate::installation::replacement::Replacement;
use crate::manifest::{self, Manifest};
use crate::repository::list::Entry;
use crate::repository::restic::Snapshot;
use crate::repository::used_ids;
use crate::{BackupError, Restic, cloud_id, disks, dump, guest_folders};

pub mod decision;
pub mod install_files;
mod preflight;
mod restore_report;
pub mod secrets;
pub(crate) mod volume;

#[doc(hidden)]
pub use crate::compat::Findings;
use decision::{Content, Facts, Plan};
pub use restore_report::RestoreReport;
use volume::{Existing, Staged};

/// A backup that is validated and fetched, and ready to be restored. The front-end's data is still unchanged.
pub struct Candidate<'a> {
    restic: &'a Restic<'a>,
    plan: &'a Plan,
    request: &'a Restore,
    manifest: Manifest,
    files: Staged,
    /// The file that keeps the database which the restore will replace. `None` if no database in use is
    /// replaced.
    old: Option<PathBuf>,
}

/// Reads the backup's description, and refuses a database schema that is newer than the installed OpenNebula.
pub(crate) async fn manifest(
    restic: &Restic<'_>,
    backup: &Entry,
    paths: &Paths,
) -> Result<Manifest, BackupError> {
    let text = restic.read(&backup.id, &format!("/{}", manifest::PATH)).await?;
    let manifest: Manifest = versioned::parse(text.as_bytes())?;
    let needed = Schema::installed(paths)?;
    if Schema::parse(&manifest.schema, &manifest.schema).local > needed.local {
        return Err(BackupError::new(format!(
            "backup {} is of OpenNebula {}, whose schema {} is newer than {needed} of this image. Use an image of that release or a \
             newer one",
            backup.id, manifest.release, manifest.schema
        )));
    }
    Ok(manifest)
}

impl<'a> Candidate<'a> {
    /// Validates the backup and fetches its files. Fails if the backup does not fit the settings, or cannot
    /// be read to its end.
    pub async fn fetch(
        (restic, plan, request): (&'a Restic<'a>, &'a Plan, &'a Restore),
        facts: &Facts<'_>,
        settings: &Settings,
        paths: &Paths,
        tools: &Tools,
    ) -> Result<Self, BackupError> {
        let id = &plan.backup.id;
        let manifest = manifest(restic, &plan.backup, paths).await?;
        let refuse = |reason: String| Err(BackupError::new(format!("backup {id} {reason}")));
        if settings
            .one_key()
            .is_some_and(|key| cloud_id(key.expose()) != manifest.cloud)
        {
            return refuse(format!(
                "was encrypted with another one_key than {}, so passwords in the database could not be read. Set ONE_KEY to the key \
                 of that cloud, which `onepod backup secret {id} one-key` prints, also in maintenance mode",
                settings.origin("ONE_KEY")
            ));
        }
        let backend = settings.database().backend();
        if request.is_volume_only {
            if facts.reader.cloud.is_some_and(|cloud| cloud != manifest.cloud) {
                return refuse("is of another cloud than the database, so its keys would not fit".to_owned());
            }
        } else if manifest.backend != backend {
            return refuse(format!(
                "has a database of {0}, and the settings name one of {backend}: set DB_BACKEND={0}",
                manifest.backend
            ));
        }
        let existing = match (plan.is_clone, request.is_volume_only) {
            (true, _) => Existing::OfOriginal,
            (false, true) => Existing::Newer,
            (false, false) => Existing::Replaced,
        };
        let files = Staged::fetch(restic, id, existing, paths).await?;
        let old = if facts.content == Content::Cloud && !request.is_volume_only {
            Some(dump::keep_old(restic, settings, paths, tools, &manifest.dump).await?)
        } else {
            None
        };
        Ok(Self {
            restic,
            plan,
            request,
            manifest,
            files,
            old,
        })
    }

    /// Describes for the log which backup is restored, and whether the result runs beside the original cloud
    /// (a clone), replaces the original, or is only the files of the volume.
    pub fn describe(&self) -> String {
        let role = match (self.request.is_volume_only, self.plan.is_clone) {
            (true, _) => "only the files of the volume",
            (false, true) => {
                "as a clone, which leaves hosts, hooks, scheduled actions and remote datastores of the original alone"
            }
            (false, false) => {
                "as the replacement of the original, which manages its hosts and datastores. Beside an original that still runs, \
                 restore with ONEPOD_RESTORE_CLONE=yes instead"
            }
        };
        format!(
            "backup {}, OpenNebula {}, {role}",
            self.plan.backup.describe(),
            self.manifest.release
        )
    }

    /// Replaces the files on the volume, and also the database unless the request is for the volume only.
    /// Returns the identity (`Installation`) with which the database's next backups are tagged, and a report
    /// for the administrator.
    pub async fn restore(
        self,
        installation: Option<Installation>,
        settings: &Settings,
        paths: &Paths,
        tools: &Tools,
    ) -> Result<(Option<Installation>, RestoreReport), BackupError> {
        let Plan {
            backup,
            is_clone,
            newer,
        } = self.plan;
        let snapshots = self
            .restic
            .snapshots(&[&format!("cloud={}", self.manifest.cloud)])
            .await?;
        if self.request.is_volume_only {
            let mut report = self.files.place(paths)?;
            report.warnings.extend(guest_folders::put_back(settings, paths));
            report
                .problems
                .extend(self.put_disks_back(&snapshots, settings, paths).await);
            report.warnings.extend(absent_files(settings, paths).await?);
            return Ok((installation, report));
        }
        let mut replacement =
            Replacement::begin((&self.request.token, &backup.id), installation, settings, paths).await?;
        let mut report = self.files.place(paths)?;
        // A clone starts no guest, and its datastores can be mounts of the original's.
        if !is_clone {
            report.warnings.extend(guest_folders::put_back(settings, paths));
        }
        let old = self.old.as_deref();
        report
            .warnings
            .extend(old.map(|old| format!("the database that was replaced is in {}", old.display())));
        dump::restore(self.restic, settings, paths, tools, &self.manifest.dump, old).await?;
        replacement.include_ids(&used_ids::highest(
            &snapshots,
            &used_ids::tag_name(settings, paths).await?,
        ));
        let found = objects::count(settings, paths).await?;
        let differences = self.manifest.differences(&found);
        if !differences.is_empty() {
            report.problems.push(format!(
                "the restored database has other numbers of objects than the original: {}",
                differences.join(", ")
            ));
        }
        report
            .problems
            .extend(self.put_disks_back(&snapshots, settings, paths).await);
        report.warnings.extend(absent_files(settings, paths).await?);
        report.warnings.extend(newer.clone());
        if newer.is_some() && !is_clone {
            report.warnings.push(
                "`latest` means that one until the next backup: run `onepod backup now` to keep this state"
                    .to_owned(),
            );
        }
        if *is_clone {
            clone::disconnect(settings, paths).await?;
        } else if let (Some(there), Some(here)) = (&backup.name, settings.installation_name())
            && there != here
        {
            report.warnings.push(format!(
                "{here} now manages the hosts of {there}. If that front-end still runs, stop this one, and restore as a clone"
            ));
        }
        let installation = replacement.finish(Some(backup), *is_clone).await?;
        Ok((Some(installation), report))
    }

    /// Returns a problem, because a cloud without some files is better than none. A clone starts no guest, a drill has no room for the
    /// files, and their datastores can be mounts of the original's.
    async fn put_disks_back(
        &self,
        snapshots: &[Snapshot],
        settings: &Settings,
        paths: &Paths,
    ) -> Option<String> {
        if self.plan.is_clone {
            return None;
        }
        let fetched = disks::put_back(self.restic, &self.plan.backup, snapshots, settings, paths);
        let error = Box::pin(fetched).await.err()?;
        Some(format!(
            "not all images and disks were fetched: {error}. To fetch the rest, restore again with ONEPOD_RESTORE_VOLUME_ONLY=yes"
        ))
    }
}

/// Warnings about the images and guests whose files are missing, which OpenNebula would still show as usable. They name the first
/// few, and the log names all.
async fn absent_files(settings: &Settings, paths: &Paths) -> Result<Vec<String>, BackupError> {
    let location = local_files::location(settings, paths)?;
    let mut absent = local_files::list(&location, settings, paths).await?;
    absent.retain(|file| file.is_missing(paths));
    for file in &absent {
        tracing::warn!("restore: {file} has no file {}", file.path.display());
    }
    absent.dedup_by_key(|file| (file.object, file.id));
    let warning = |object: ObjectKind| {
        let of_kind = absent.iter().filter(|file| file.object == object);
        let names: Vec<_> = of_kind
            .map(|file| format!("{} (id {})", file.name, file.id))
            .collect();
        let plural = format!("{}s", object.name());
        (!names.is_empty()).then(|| {
            format!(
                "the files of {} are absent: {}. Copy them to the paths in the log, or delete the {plural}. Backups have the files of \
                 other storage than the front-end's own only with datastores in ONEPOD_BACKUP_INCLUDE",
                format::count(names.len(), object.name(), &plural),
                format::list(&names)
            )
        })
    };
    Ok([ObjectKind::Image, ObjectKind::Vm]
        .into_iter()
        .filter_map(warning)
        .collect())
}
