//! Marks the database as incomplete while a restore or `onepod import` replaces its content, so that no
//! front-end starts on a half-loaded database.

use jiff::Timestamp;
use onepod_database::counters::Counters;
use onepod_database::rows::{LIVE_VMS, Rows};
use onepod_database::{counters, migration, restored, rollback_guard, zone};
use onepod_os::error::BoxError;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::{Settings, text};

use crate::BackupError;
use crate::installation::requests::RequestState;
use crate::installation::restore_marker::RestoreMarker;
use crate::installation::store;
use crate::installation::{self, Installation, Setback};
use crate::repository::list::Entry;

/// A restore or import in progress. Until `finish` or `undo`, the database is marked as incomplete.
pub struct Replacement<'a> {
    marker: RestoreMarker,
    /// The volume's file about the last restore, and the stored identity of the database (`Installation`), as
    /// they were before this restore or import began. `undo` puts both back.
    before: (Option<RestoreMarker>, Option<Installation>),
    installation: Installation,
    /// The counters of the replaced database, if a front-end has last used it as it was.
    last_counters: Option<Counters>,
    settings: &'a Settings,
    paths: &'a Paths,
}

impl<'a> Replacement<'a> {
    /// Marks the database as half-loaded, so that no front-end starts on it. `installation` is the database's
    /// stored identity before the load. `what` names the new content: the id of the backup, or the source of
    /// `onepod import`.
    pub async fn begin(
        (token, what): (&str, &str),
        installation: Option<Installation>,
        settings: &'a Settings,
        paths: &'a Paths,
    ) -> Result<Self, BackupError> {
        let marker = RestoreMarker {
            token: token.to_owned(),
            attempt: installation::new_id(),
            ..RestoreMarker::of_other_volume(what, settings, paths)
        };
        let before = (RestoreMarker::load(paths)?, installation.clone());
        let mut installation = installation.unwrap_or_else(|| store::first(settings, paths));
        installation.attempts.insert(marker.attempt.clone());
        installation.loading = Some(what.to_owned());
        // A database that cannot be read must not prevent its own restore.
        let found = counters::read(settings, paths).await.unwrap_or_default();
        for (pool, last) in &found {
            counters::include(&mut installation.replaced_counters, pool, *last);
        }
        // After an interrupted attempt, the database has a part of the backup.
        let is_first_attempt = installation.setback.replace(Setback::default()).is_none();
        let last_counters = (is_first_attempt && !found.is_empty()).then_some(found);
        if last_counters.is_some()
            && let Err(error) = keep_vms(settings, paths).await
        {
            tracing::warn!("restore: cannot keep the virtual machines of the replaced database: {error}");
        }
        store::save(&installation, settings, paths).await?;
        marker.save(paths)?;
        Ok(Self {
            marker,
            before,
            installation,
            last_counters,
            settings,
            paths,
        })
    }

    /// Adds ids that later states of the restored database have given out.
    pub(crate) fn include_ids(&mut self, used: &Counters) {
        for (pool, last) in used {
            counters::include(&mut self.installation.replaced_counters, pool, *last);
        }
    }

    /// Takes back the mark that the database is half-loaded, on the volume and in the database. Call this
    /// function after the database has its former content again.
    pub async fn undo(self) -> Result<(), BackupError> {
        let Self { settings, paths, .. } = self;
        match &self.before.0 {
            Some(marker) => marker.save(paths)?,
            None => files::remove(&paths.restore_record())?,
        }
        match &self.before.1 {
            Some(installation) => store::save(installation, settings, paths).await,
            None => store::erase(settings, paths).await,
        }
    }

    /// Call this after the database has its new content: lets front-ends use it again, and gives it a new id,
    /// with which its backups are tagged. A restore request in the settings is marked as done too, or the
    /// next start would overwrite data that an administrator has just restored or imported by hand.
    pub async fn finish(
        mut self,
        backup: Option<&Entry>,
        is_clone: bool,
    ) -> Result<Installation, BackupError> {
        let Self { settings, paths, .. } = self;
        // Remove the markers of an unfinished schema migration: they describe the database that was replaced.
        migration::end(settings).await?;
        files::remove(&paths.migration_marker())?;
        mark_deletions(settings, paths).await?;
        let clone = if is_clone { "yes" } else { "" };
        zone::update(zone::CLONE, |_| clone.to_owned(), settings, paths).await?;
        rollback_guard::update(settings, paths).await;
        let next = self
            .installation
            .successor(installation::new_id(), backup, is_clone, Timestamp::now());
        let mut next = next.named(settings.installation_name(), installation::new_id());
        let was_continued =
            backup.is_some_and(|backup| self.installation.owns(backup)) && !self.installation.is_clone;
        next.setback = (!is_clone).then(|| Setback {
            last_counters: self.last_counters.filter(|_| was_continued),
        });
        if let Some(request) = settings.restore() {
            next.requests.settle(request, RequestState::Done);
            // After a Helm rollback, an older onepod recognizes a finished restore only by the request's
            // identifying word (`restore.token`), in the volume's file about the last restore and in the
            // table `onepod_restored`. Write the word to both, or that onepod would restore again.
            self.marker.token.clone_from(&request.token);
            restored::record(&request.token, settings, paths).await?;
        }
        store::save(&next, settings, paths).await?;
        self.marker.complete = true;
        self.marker.save(paths)?;
        Ok(next)
    }
}

/// Saves the XML of the live virtual machines by their ids. It tells of guests on hosts that cannot be examined.
async fn keep_vms(settings: &Settings, paths: &Paths) -> Result<(), BoxError> {
    let vms = Rows::new(settings, paths).bodies("vm_pool", LIVE_VMS).await?;
    Ok(files::write(
        &paths.replaced_vms(),
        &serde_json::to_vec(&vms)?,
        0o600,
    )?)
}

/// Writes into a database that was set back that each object with `ensure: absent` in the Helm values was already deleted once.
/// A state from before such a deletion lacks that record, so the front-end would delete the restored object again.
pub async fn mark_deletions(settings: &Settings, paths: &Paths) -> Result<(), BackupError> {
    let [file, _] = settings.cloud_files();
    let declaration = files::read(&file)?.and_then(|bytes| text::decode(&bytes));
    let record = |record: &str| with_deletions(record, declaration.as_deref().unwrap_or_default());
    Ok(zone::update(zone::DELETED, record, settings, paths).await?)
}

/// Adds the objects that have `ensure: absent` in the YAML `declaration` to `record`, a space-separated list
/// of the deletions that the front-end has carried out and does not repeat.
pub(crate) fn with_deletions(record: &str, declaration: &str) -> String {
    let mut all = onepod_planner::deletions(declaration);
    all.extend(record.split_whitespace().map(str::to_owned));
    Vec::from_iter(all).join(" ")
}
