//! Keeps the records while a restore or an import replaces the database, so that no front-end uses half of one.

use jiff::Timestamp;
use onepod_database::{migration, restored, zone};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::{Settings, text};

use super::installation::{self, Installation};
use super::list::Entry;
use super::record::Record;
use super::requests::Standing;
use super::{BackupError, memory};

/// The time in which the database is not whole.
pub struct Replacement<'a> {
    record: Record,
    /// The records as they were.
    before: (Option<Record>, Option<Installation>),
    installation: Installation,
    settings: &'a Settings,
    paths: &'a Paths,
}

impl<'a> Replacement<'a> {
    /// `installation` is the one that is replaced, and `what` the id of the backup or the name of the import.
    pub async fn begin(
        (token, what): (&str, &str),
        installation: Option<Installation>,
        settings: &'a Settings,
        paths: &'a Paths,
    ) -> Result<Self, BackupError> {
        let record = Record {
            token: token.to_owned(),
            attempt: installation::new_id(),
            ..Record::of_other_volume(what, settings, paths)
        };
        let before = (Record::load(paths)?, installation.clone());
        let mut installation = installation.unwrap_or_else(|| memory::first(settings, paths));
        installation.attempts.insert(record.attempt.clone());
        installation.loading = Some(what.to_owned());
        memory::store(&installation, settings, paths).await?;
        record.save(paths)?;
        Ok(Self {
            record,
            before,
            installation,
            settings,
            paths,
        })
    }

    /// Call it when the database has the content that it had before.
    pub async fn undo(self) -> Result<(), BackupError> {
        let Self { settings, paths, .. } = self;
        match &self.before.0 {
            Some(record) => record.save(paths)?,
            None => files::remove(&paths.restore_record())?,
        }
        match &self.before.1 {
            Some(installation) => memory::store(installation, settings, paths).await,
            None => memory::erase(settings, paths).await,
        }
    }

    /// Call it when the database has its new content. What the settings ask for counts as done too: the next start must not replace what
    /// somebody has restored or imported by hand.
    pub async fn finish(
        mut self,
        backup: Option<&Entry>,
        is_clone: bool,
    ) -> Result<Installation, BackupError> {
        let Self { settings, paths, .. } = self;
        // They belong to the database that was here before.
        migration::end(settings).await.map_err(BackupError::new)?;
        files::remove(&paths.migration_marker())?;
        mark_zone(is_clone, settings, paths).await?;
        let next = self
            .installation
            .successor(installation::new_id(), backup, is_clone, Timestamp::now());
        let mut next = next.named(settings.installation_name(), installation::new_id());
        if let Some(request) = settings.restore() {
            next.requests.settle(request, Standing::Done);
            // For an earlier release after a rollback, which knows only these two.
            self.record.token.clone_from(&request.token);
            restored::record(&request.token, settings, paths)
                .await
                .map_err(BackupError::new)?;
        }
        memory::store(&next, settings, paths).await?;
        self.record.complete = true;
        self.record.save(paths)?;
        Ok(next)
    }
}

/// Records in the new database whether it is a clone's, and that each `ensure: absent` of the values is carried out. The backup's record is
/// older, so the front-end would delete again what was just restored.
async fn mark_zone(is_clone: bool, settings: &Settings, paths: &Paths) -> Result<(), BackupError> {
    let [file, _] = settings.cloud_files();
    let declaration = files::read(&file)?.and_then(|bytes| text::decode(&bytes));
    let record = |record: &str| with_deletions(record, declaration.as_deref().unwrap_or_default());
    zone::update(zone::DELETED, record, settings, paths)
        .await
        .map_err(BackupError::new)?;
    let clone = if is_clone { "yes" } else { "" };
    zone::update(zone::CLONE, |_| clone.to_owned(), settings, paths)
        .await
        .map_err(BackupError::new)
}

/// A record of deletions in which those of the `declaration` are carried out too.
pub(crate) fn with_deletions(record: &str, declaration: &str) -> String {
    let mut all = onepod_planner::deletions(declaration);
    all.extend(record.split_whitespace().map(str::to_owned));
    Vec::from_iter(all).join(" ")
}
