//! Restores a backup: judges it first, then writes the database and the files of the volume.
//!
//! A record on the volume makes it repeatable: a restore that was interrupted begins again, one that is complete does not. The
//! stage `prepare::restore` decides whether the database may be replaced.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::list::{self, Entry};
use super::manifest::{self, Manifest};
use super::{BackupError, Restic, cloud_id, configured, dump, own_key, place};
use crate::database::schema::Schema;
use crate::database::{migration, objects, restored};
use crate::files::versioned::{self, Versioned};
use crate::files::{self, FileError, failed};
use crate::paths::Paths;
use crate::process::tool::Tools;
use crate::settings::{Restore, Settings};

/// The restore or import that runs or ran last.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Record {
    pub(crate) token: String,
    /// The id of the backup, or the name of what was imported.
    pub(crate) backup: String,
    /// The database as messages name it.
    pub(crate) database: String,
    pub(crate) complete: bool,
}

impl Versioned for Record {
    const NAME: &'static str = "the record of the last restore";
    const VERSION: u32 = 1;
}

impl Record {
    /// The token of imports.
    pub(crate) const IMPORT: &str = "import";

    /// Whether an interrupted restore or import has left a database that nobody can use.
    pub(crate) fn is_unfinished(paths: &Paths, database: &str) -> Result<bool, BackupError> {
        Ok(Self::load(paths)?.is_some_and(|record| !record.complete && record.database == database))
    }

    pub(crate) fn load(paths: &Paths) -> Result<Option<Self>, BackupError> {
        Ok(versioned::load(&paths.restore_record())?)
    }

    pub(crate) fn save(&self, paths: &Paths) -> Result<(), BackupError> {
        files::directory(&paths.own_data(), 0o700)?;
        Ok(versioned::save(&paths.restore_record(), self, 0o600)?)
    }

    /// Records that the database has its new content. A restore that the settings ask for counts as done too: the next start must not
    /// replace what somebody has restored or imported by hand.
    pub(crate) async fn finish(mut self, settings: &Settings, paths: &Paths) -> Result<(), BackupError> {
        // They belong to the database that was here before.
        migration::end(settings).await.map_err(BackupError::new)?;
        files::remove(&paths.migration_marker())?;
        if let Some(request) = settings.restore() {
            self.token.clone_from(&request.token);
            restored::record(&self.token, settings, paths)
                .await
                .map_err(BackupError::new)?;
        }
        self.complete = true;
        self.save(paths)
    }

    pub(crate) fn remove(paths: &Paths) -> Result<(), BackupError> {
        Ok(files::remove(&paths.restore_record())?)
    }
}

/// A backup that fits to this front-end. Nothing was changed yet.
pub(crate) struct Candidate<'a> {
    restic: Restic<'a>,
    entry: Entry,
    manifest: Manifest,
}

/// Finds the backup, and refuses one that this image or these settings cannot use.
pub(crate) async fn find<'a>(
    request: &Restore,
    settings: &Settings,
    paths: &Paths,
    tools: &'a Tools,
) -> Result<Candidate<'a>, BackupError> {
    let restic = Restic::new(configured(settings)?, paths, tools)?;
    let cloud = own_key(settings, paths)?
        .as_ref()
        .map(|key| cloud_id(key.expose()));
    let entry = list::select(&list::all(&restic).await?, &request.snapshot, cloud.as_deref())?;
    let manifest: Manifest =
        serde_json::from_str(&restic.read(&entry.id, &format!("/{}", manifest::PATH)).await?)?;
    let refuse = |reason: String| Err(BackupError::new(format!("backup {} {reason}", entry.id)));
    if settings.one_key().is_some() && cloud.as_ref() != Some(&manifest.cloud) {
        return refuse(format!(
            "was encrypted with another one_key than {}, so passwords in the database could not be read. Set ONE_KEY to the key \
             of that cloud",
            settings.origin("ONE_KEY")
        ));
    }
    let backend = settings.database().backend();
    if manifest.backend != backend {
        return refuse(format!(
            "has a database of {}, and the settings name one of {backend}: set DB_BACKEND={}",
            manifest.backend, manifest.backend
        ));
    }
    let needed = Schema::installed(paths).map_err(BackupError::new)?;
    if Schema::parse(&manifest.schema, &manifest.schema).local > needed.local {
        return refuse(format!(
            "is of OpenNebula {}, whose schema {} is newer than {needed} of this image. Use an image of that release or a newer one",
            manifest.release, manifest.schema
        ));
    }
    Ok(Candidate {
        restic,
        entry,
        manifest,
    })
}

impl Candidate<'_> {
    /// For people: the id, the time and the release.
    pub(crate) fn describe(&self) -> String {
        format!(
            "backup {} of {:.0} (OpenNebula {})",
            self.entry.id, self.entry.time, self.manifest.release
        )
    }

    /// Replaces the database, and the files on the volume. Files that are in the way are moved aside, and a database in use is kept
    /// in a file. Returns warnings.
    pub(crate) async fn restore(
        &self,
        token: &str,
        (database, is_in_use): (String, bool),
        settings: &Settings,
        paths: &Paths,
        tools: &Tools,
    ) -> Result<Vec<String>, BackupError> {
        let mut warnings = Vec::new();
        let record = Record {
            token: token.to_owned(),
            backup: self.entry.id.clone(),
            database,
            complete: false,
        };
        if is_in_use {
            let old = dump::keep_old(&self.restic, settings, paths, tools, &self.manifest.dump).await?;
            warnings.push(format!("the database that was replaced is in {}", old.display()));
        }
        record.save(paths)?;
        let files = paths.own_data().join("restored");
        remove_directory(&files)?;
        self.restic.restore(&self.entry.id, &files, &[]).await?;
        let placed = place::place(&files, paths)?;
        remove_directory(&files)?;
        warnings.extend(
            placed
                .aside
                .map(|aside| format!("files that were on the volume are in {}", aside.display())),
        );
        warnings.extend(
            placed
                .mounted
                .iter()
                .map(|path| format!("{} is mounted and was not restored", path.display())),
        );
        dump::restore(&self.restic, settings, paths, tools, &self.manifest.dump).await?;
        let found = objects::count(settings, paths).await.map_err(BackupError::new)?;
        let differences = self.manifest.differences(&found);
        if !differences.is_empty() {
            warnings.push(format!(
                "the restored database has other numbers of objects than the original: {}",
                differences.join(", ")
            ));
        }
        record.finish(settings, paths).await?;
        Ok(warnings)
    }
}

fn remove_directory(path: &Path) -> Result<(), FileError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(failed("remove", path)(error)),
        _ => Ok(()),
    }
}
