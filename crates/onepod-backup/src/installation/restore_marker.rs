//! The file on the volume that describes the running or the last restore or import.

use onepod_database::{self as database};
use onepod_os::files::versioned::{self, Versioned};
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};
use serde::{Deserialize, Serialize};

use crate::BackupError;

#[doc(hidden)]
pub use crate::compat::Record;

/// Describes the last restore or import on this volume, so that a start can tell whether it was interrupted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreMarker {
    pub(crate) token: String,
    /// What the restore or import loads into the database: the id of a backup, or the source of the import.
    pub(crate) backup: String,
    /// The database into which the restore or import loads, described as in messages to the administrator.
    pub database: String,
    pub(crate) complete: bool,
    /// The id of this restore or import, which is also in `Installation::attempts`.
    #[serde(default)]
    pub(crate) attempt: String,
}

impl Versioned for RestoreMarker {
    const NAME: &'static str = "the record of the last restore";
    const VERSION: u32 = 1;
}

impl RestoreMarker {
    /// The value of `RestoreMarker::token` if `onepod import`, and not a restore, loads the database.
    pub const IMPORT: &str = "import";

    /// How `RestoreMarker::token`, which tells what has asked for a restore, begins if a person has run the
    /// command `onepod restore`.
    pub const BY_HAND: &str = "by hand";

    pub(crate) fn load(paths: &Paths) -> Result<Option<Self>, BackupError> {
        Ok(versioned::load(&paths.restore_record())?)
    }

    /// Describes an unfinished load of the backup or import `what` into the database. Also used when only the
    /// database shows that a load was interrupted, for example because the file that describes the load is on
    /// the volume of another front-end.
    pub(crate) fn of_other_volume(what: &str, settings: &Settings, paths: &Paths) -> Self {
        Self {
            token: String::new(),
            backup: what.to_owned(),
            database: database::describe(settings, paths),
            complete: false,
            attempt: String::new(),
        }
    }

    pub fn is_by_hand(&self) -> bool {
        self.token == Self::IMPORT || self.token.starts_with(Self::BY_HAND)
    }

    /// The error for an interrupted restore or import, with the steps that repair the database.
    pub fn interruption(&self, settings: &Settings, paths: &Paths) -> String {
        let Self { backup, database, .. } = self;
        let repeat = if self.token == Self::IMPORT {
            format!(
                "the import of {backup} into {database} was interrupted. Import it again in maintenance mode"
            )
        } else if settings.restore().is_some() {
            format!(
                "the restore of backup {backup} into {database} was interrupted, and ONEPOD_RESTORE_SNAPSHOT is not the request for it. \
                 Repeat it, or set ONEPOD_RESTORE_TOKEN to a new word"
            )
        } else {
            format!(
                "the restore of backup {backup} into {database} was interrupted, and ONEPOD_RESTORE_SNAPSHOT is not set any more. \
                 Set it again"
            )
        };
        let table = matches!(settings.database(), Database::MySql(_))
            .then(|| format!(" and the table {}", database::tables::INSTALLATION));
        format!(
            "{repeat}; or, if you do not need that database, remove {}{}",
            paths.restore_record().display(),
            table.unwrap_or_default()
        )
    }

    pub(crate) fn save(&self, paths: &Paths) -> Result<(), BackupError> {
        Ok(versioned::save(&paths.restore_record(), self, 0o600)?)
    }
}
