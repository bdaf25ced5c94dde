//! Saves and loads the `Installation`, the record that identifies a database and its backups. It is kept on
//! the volume and, with a database server, also in the database, because either can be lost. If the copies
//! differ, the copy in the database counts.

use jiff::Timestamp;
use onepod_database::{installation as row, restored};
use onepod_os::files::{self, versioned};
use onepod_os::paths::Paths;
use onepod_settings::{Database, Restore, Selection, Settings};

use crate::BackupError;
use crate::create::status;
use crate::installation::requests::RequestState;
use crate::installation::restore_marker::RestoreMarker;
use crate::installation::{self, Installation};
use crate::repository::list::EARLIER;

#[doc(hidden)]
pub use crate::compat::{Memory, recall, store};

#[derive(Debug)]
pub struct Stored {
    /// The database's stored identity, with which its backups are tagged. `None` if neither the database nor
    /// the volume shows that a cloud has existed here.
    pub installation: Option<Installation>,
    /// Describes the restore or import that was interrupted and may have left the database half-loaded, if
    /// any.
    pub unfinished: Option<RestoreMarker>,
    /// Warnings that the starting front-end shows to the administrator.
    pub notes: Vec<String>,
}

/// Loads the database's stored identity (`Installation`) from the database and the volume, and detects an
/// interrupted restore or import. If an older onepod has stored no identity, one is created when a finished
/// restore or OpenNebula's login files show that a cloud has existed.
pub async fn load(settings: &Settings, paths: &Paths) -> Result<Stored, BackupError> {
    let of_volume: Option<Installation> = versioned::load(&paths.installation())?;
    let of_database = in_database(settings).await?;
    let marker = RestoreMarker::load(paths)?;
    let mut notes = Vec::new();
    let is_volume_new = of_volume.is_none() && !has_service_files(paths);
    if of_database.is_some() && is_volume_new && settings.backup().is_some() && !settings.has_own_volume() {
        notes.push(
            "the database is in use, but the volume is new: your drivers and other files are missing. To restore them and keep the \
             database, set ONEPOD_RESTORE_SNAPSHOT=latest and ONEPOD_RESTORE_VOLUME_ONLY=yes (Helm: restore.snapshot, \
             restore.volumeOnly)"
                .to_owned(),
        );
    }
    let unfinished = unfinished_restore(marker.as_ref(), of_database.as_ref(), settings, paths);
    let mut installation = match (of_database, of_volume) {
        (Some(mut of_database), Some(of_volume)) => {
            of_database.requests.extend(&of_volume.requests);
            Some(of_database)
        }
        (Some(only), None) | (None, Some(only)) => Some(only),
        (None, None) => without_record(marker.as_ref(), settings, paths).await,
    };
    if let Some(installation) = &mut installation {
        installation.loading = None;
        if let Some(marker) = marker.filter(|marker| marker.complete) {
            installation.requests.add_token(&marker.token);
        }
        let before = installation.clone();
        *installation = before
            .clone()
            .named(settings.installation_name(), installation::new_id());
        if installation.id != before.id {
            notes.push(format!(
                "this cloud was installation {} at {}. If it has moved here, `onepod backup adopt {0}` takes over its backups. If it \
                 is a copy, stop it, and restore a backup as a clone instead",
                before.id,
                before.name.unwrap_or_default()
            ));
        }
    }
    Ok(Stored {
        installation,
        unfinished,
        notes,
    })
}

/// The restore or import that was interrupted: by this volume's marker, or else by what another volume has noted in the database.
fn unfinished_restore(
    marker: Option<&RestoreMarker>,
    of_database: Option<&Installation>,
    settings: &Settings,
    paths: &Paths,
) -> Option<RestoreMarker> {
    if let Some(marker) = marker.filter(|marker| !marker.complete) {
        // Another front-end may have completed the same attempt.
        let has_ended = of_database.is_some_and(|installation| {
            installation.loading.is_none() && installation.attempts.contains(&marker.attempt)
        });
        if !has_ended {
            return Some(marker.clone());
        }
    }
    let loading = of_database?.loading.as_deref()?;
    Some(RestoreMarker::of_other_volume(loading, settings, paths))
}

/// Refuses to restore a clone (a copy of a running cloud) into the database of a cloud that runs elsewhere.
/// Settings copied from the original still name the original's database, which the clone would overwrite.
pub async fn check_clone(
    request: Option<&Restore>,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BackupError> {
    if !request.is_some_and(|request| request.is_clone) {
        return Ok(());
    }
    let Some(stored) = in_database(settings).await?.filter(|stored| !stored.is_clone) else {
        return Ok(());
    };
    let kept: Option<Installation> = versioned::load(&paths.installation())?;
    let has_same_name = stored.name.is_some() && stored.name.as_deref() == settings.installation_name();
    if has_same_name || kept.is_some_and(|kept| kept.id == stored.id) {
        return Ok(());
    }
    Err(BackupError::new(format!(
        "ONEPOD_RESTORE_CLONE is set, but {} belongs to installation {}{}. Nothing was changed. Give the clone an empty database of its \
         own: DB_HOST or DB_NAME (Helm: externalDatabase)",
        onepod_database::describe(settings, paths),
        stored.id,
        stored.name.map_or_default(|name| format!(" at {name}"))
    )))
}

/// Loads the database's stored identity, with which its backups are tagged, from the database or else from
/// the volume. Fails if neither has it, as when no front-end has started yet.
pub async fn current(settings: &Settings, paths: &Paths) -> Result<Installation, BackupError> {
    let found = match in_database(settings).await? {
        Some(stored) => Some(stored),
        None => versioned::load(&paths.installation())?,
    };
    found.ok_or_else(|| BackupError::new("this installation has no id yet: start the front-end first"))
}

/// Whether the record on this volume says that the cloud is a clone: a copy restored beside its original.
pub fn is_clone(paths: &Paths) -> Result<bool, files::FileError> {
    let kept: Option<Installation> = versioned::load(&paths.installation())?;
    Ok(kept.is_some_and(|kept| kept.is_clone))
}

pub async fn save(
    installation: &Installation,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BackupError> {
    if let Database::MySql(server) = settings.database()
        && in_database(settings).await?.as_ref() != Some(installation)
    {
        row::write(server, &versioned::to_json(installation)?)
            .await
            .map_err(|error| BackupError::of_server(error, server))?;
    }
    keep_on_volume(installation, paths)
}

/// Saves the database's identity (`Installation`) on the volume, without writing to the database. A front-end
/// that waits to take over (a standby) needs this copy: if the database is lost, only the volume tells that
/// front-end that a cloud has existed.
pub fn keep_on_volume(installation: &Installation, paths: &Paths) -> Result<(), BackupError> {
    let kept: Option<Installation> = versioned::load(&paths.installation())?;
    if kept.as_ref() == Some(installation) {
        return Ok(());
    }
    let runs = installation.runs.clone();
    let differs_only_in_runs = kept.is_some_and(|kept| Installation { runs, ..kept } == *installation);
    match versioned::save(&paths.installation(), installation, 0o600) {
        // Each start adds a run, and a full volume must not stop it. A run that is forgotten costs only a recovery.
        Err(error) if differs_only_in_runs => tracing::warn!("{error}"),
        saved => saved?,
    }
    Ok(())
}

pub async fn in_database(settings: &Settings) -> Result<Option<Installation>, BackupError> {
    let Database::MySql(server) = settings.database() else {
        return Ok(None);
    };
    match row::read(server).await {
        Ok(text) => Ok(text.map(|text| versioned::parse(text.as_bytes())).transpose()?),
        Err(error) => Err(BackupError::of_server(error, server)),
    }
}

/// Creates the database's identity (`Installation`) if an older onepod, which stored none, has run here, and
/// copies into it which restore requests are done. `None` if nothing shows that a cloud has existed.
async fn without_record(
    marker: Option<&RestoreMarker>,
    settings: &Settings,
    paths: &Paths,
) -> Option<Installation> {
    // The query fails if the database does not exist yet, which means that nothing was restored.
    let digests = restored::digests(settings, paths).await.unwrap_or_default();
    let done = marker.filter(|marker| marker.complete);
    if digests.is_empty() && done.is_none() && !has_service_files(paths) {
        return None;
    }
    let mut found = first(settings, paths);
    for digest in &digests {
        found.requests.add_digest(digest);
    }
    // Whether the last restore was requested with an identifying word (`restore.token`). If the administrator
    // removes only that word while upgrading onepod, the rest of the request must not look new, or the old
    // backup would be restored again.
    let had_token = done.is_some_and(|done| !done.is_by_hand() && done.token.parse::<Selection>().is_err());
    // Whether an older onepod has already carried out the restore request in the settings. It recorded only
    // the word that identifies a request (`restore.token`), not the selected backup, so compare only that
    // word.
    let is_done = |request: &&Restore| {
        had_token && request.token == request.selected
            || found.requests.has(request, RequestState::Done)
            || done.is_some_and(|done| done.token == request.token)
    };
    if let Some(request) = settings.restore().filter(is_done) {
        found.requests.settle(request, RequestState::Done);
    }
    Some(found)
}

/// Creates the identity (`Installation`) for a database that has none yet. Backups of older versions of
/// onepod carry no database id. They count as this database's own if the volume shows a successful backup, or
/// if each front-end has its own volume.
pub fn first(settings: &Settings, paths: &Paths) -> Installation {
    let mut first = Installation {
        id: installation::new_id(),
        name: settings.installation_name().map(str::to_owned),
        ..Installation::default()
    };
    // Count the backups of older versions of onepod as this cloud's own, if the cloud has made any. If each
    // front-end has its own volume, only another front-end's volume may show a successful backup, so assume
    // that there was one.
    if status::has_success(paths) || settings.has_own_volume() {
        first.adopt(EARLIER, Timestamp::now());
    }
    first
}

/// Whether the volume has login files of OpenNebula's services, which shows that oned has run on it before.
fn has_service_files(paths: &Paths) -> bool {
    let names = files::names(&paths.auth_dir()).unwrap_or_default();
    names
        .iter()
        .any(|name| name.ends_with("_auth") && name != "one_auth")
}

/// Removes the database's stored identity (`Installation`) from the database and the volume, as if no cloud
/// had existed.
pub(crate) async fn erase(settings: &Settings, paths: &Paths) -> Result<(), BackupError> {
    if let Database::MySql(server) = settings.database() {
        row::remove(server)
            .await
            .map_err(|error| BackupError::of_server(error, server))?;
    }
    Ok(files::remove(&paths.installation())?)
}
