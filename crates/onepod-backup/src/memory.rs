//! What database and volume remember of the installation. Either can be lost, so both have it; the database is right where they differ.

use jiff::Timestamp;
use onepod_database::{installation as row, restored};
use onepod_os::files::{self, versioned};
use onepod_os::paths::Paths;
use onepod_settings::{Database, Restore, Selection, Settings};

use super::installation::{self, Installation};
use super::list::EARLIER;
use super::record::Record;
use super::requests::Standing;
use super::{BackupError, report};

#[derive(Debug)]
pub struct Memory {
    /// `None` if neither shows that there was a cloud.
    pub installation: Option<Installation>,
    /// A restore or import that was interrupted.
    pub unfinished: Option<Record>,
    /// Warnings for the start.
    pub notes: Vec<String>,
}

/// Reads what is remembered, also in the records of releases that knew no installations.
pub async fn recall(settings: &Settings, paths: &Paths) -> Result<Memory, BackupError> {
    let kept: Option<Installation> = versioned::load(&paths.installation())?;
    let stored = in_database(settings).await?;
    let record = Record::load(paths)?;
    let mut notes = Vec::new();
    let is_used = kept.is_some() || has_service_files(paths);
    if stored.is_some() && !is_used && settings.backup().is_some() && !settings.has_own_volume() {
        notes.push(
            "the database is in use, but the volume is new: your drivers and other files are missing. To restore them and keep the \
             database, set ONEPOD_RESTORE_SNAPSHOT=latest and ONEPOD_RESTORE_VOLUME_ONLY=yes (Helm: restore.snapshot, \
             restore.volumeOnly)"
                .to_owned(),
        );
    }
    let over = stored.as_ref().filter(|stored| stored.loading.is_none());
    let is_superseded = |record: &Record| over.is_some_and(|over| over.attempts.contains(&record.attempt));
    let loading = stored.as_ref().and_then(|stored| stored.loading.as_deref());
    let unfinished = record
        .clone()
        .filter(|record| !record.complete && !is_superseded(record))
        .or_else(|| loading.map(|what| Record::of_other_volume(what, settings, paths)));
    let mut found = match (stored, kept) {
        (Some(mut stored), Some(kept)) => {
            stored.requests.extend(&kept.requests);
            Some(stored)
        }
        (Some(one), None) | (None, Some(one)) => Some(one),
        (None, None) => without_record(record.as_ref(), settings, paths).await,
    };
    if let Some(found) = &mut found {
        found.loading = None;
        if let Some(record) = record.filter(|record| record.complete) {
            found.requests.add_token(&record.token);
        }
    }
    let installation = found.map(|found| {
        let named = found.clone().named(settings.installation_name(), installation::new_id());
        if named.id != found.id {
            notes.push(format!(
                "this cloud was installation {} at {}. If it has moved here, `onepod backup adopt {0}` takes over its backups. If it \
                 is a copy, it acts on the same hosts as the original: stop it, and restore a backup as a clone instead",
                found.id,
                found.name.unwrap_or_default()
            ));
        }
        named
    });
    Ok(Memory {
        installation,
        unfinished,
        notes,
    })
}

/// Refuses a clone in the database of an installation that runs elsewhere: values that were copied from the original name its server.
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
        stored.name.map(|name| format!(" at {name}")).unwrap_or_default()
    )))
}

/// The installation of a front-end that has started.
pub async fn current(settings: &Settings, paths: &Paths) -> Result<Installation, BackupError> {
    let found = match in_database(settings).await? {
        Some(stored) => Some(stored),
        None => versioned::load(&paths.installation())?,
    };
    found.ok_or_else(|| BackupError::new("this installation has no id yet: start the front-end first"))
}

/// Whether the front-end of this volume is a clone.
pub fn is_clone(paths: &Paths) -> Result<bool, files::FileError> {
    let kept: Option<Installation> = versioned::load(&paths.installation())?;
    Ok(kept.is_some_and(|kept| kept.is_clone))
}

pub async fn store(
    installation: &Installation,
    settings: &Settings,
    paths: &Paths,
) -> Result<(), BackupError> {
    if let Database::MySql(server) = settings.database()
        && in_database(settings).await?.as_ref() != Some(installation)
    {
        row::write(server, &versioned::to_json(installation)?)
            .await
            .map_err(|error| BackupError::of_server(&error, server))?;
    }
    keep_on_volume(installation, paths)
}

/// For a standby too: if the database is lost, only its volume tells it that there was a cloud.
pub fn keep_on_volume(installation: &Installation, paths: &Paths) -> Result<(), BackupError> {
    if versioned::load(&paths.installation())?.as_ref() != Some(installation) {
        versioned::save(&paths.installation(), installation, 0o600)?;
    }
    Ok(())
}

pub async fn in_database(settings: &Settings) -> Result<Option<Installation>, BackupError> {
    let Database::MySql(server) = settings.database() else {
        return Ok(None);
    };
    match row::read(server).await {
        Ok(text) => Ok(text.map(|text| versioned::parse(text.as_bytes())).transpose()?),
        Err(error) => Err(BackupError::of_server(&error, server)),
    }
}

/// The installation of a volume or database that a release without installations has used.
async fn without_record(record: Option<&Record>, settings: &Settings, paths: &Paths) -> Option<Installation> {
    // A database that does not exist yet has none.
    let digests = restored::digests(settings, paths).await.unwrap_or_default();
    let done = record.filter(|record| record.complete);
    if digests.is_empty() && done.is_none() && !has_service_files(paths) {
        return None;
    }
    let mut found = first(settings, paths);
    for digest in &digests {
        found.requests.add_digest(digest);
    }
    // The token can have been removed together with this upgrade.
    let had_token = done.is_some_and(|done| !done.is_by_hand() && done.token.parse::<Selection>().is_err());
    // That release did not record which backup a token has served for.
    let is_done = |request: &&Restore| {
        had_token && request.token == request.selected
            || found.requests.has(request, Standing::Done)
            || done.is_some_and(|done| done.token == request.token)
    };
    if let Some(request) = settings.restore().filter(is_done) {
        found.requests.settle(request, Standing::Done);
    }
    Some(found)
}

/// The installation of a cloud that had none. If it has made backups, those that name no installation are its own.
pub fn first(settings: &Settings, paths: &Paths) -> Installation {
    let mut first = Installation {
        id: installation::new_id(),
        name: settings.installation_name().map(str::to_owned),
        ..Installation::default()
    };
    // Another front-end's volume can have the report.
    if report::has_success(paths) || settings.has_own_volume() {
        first.adopt(EARLIER, Timestamp::now());
    }
    first
}

/// Whether oned has bootstrapped on this volume before.
fn has_service_files(paths: &Paths) -> bool {
    let names = files::names(&paths.auth_dir()).unwrap_or_default();
    names
        .iter()
        .any(|name| name.ends_with("_auth") && name != "one_auth")
}

/// Leaves no sign of a cloud.
pub(super) async fn erase(settings: &Settings, paths: &Paths) -> Result<(), BackupError> {
    if let Database::MySql(server) = settings.database() {
        row::remove(server)
            .await
            .map_err(|error| BackupError::of_server(&error, server))?;
    }
    Ok(files::remove(&paths.installation())?)
}
