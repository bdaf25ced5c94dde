//! The record on the volume of the restore or import that runs or ran last.

use onepod_database::{self as database};
use onepod_os::files::versioned::{self, Versioned};
use onepod_os::paths::Paths;
use onepod_settings::{Database, Settings};
use serde::{Deserialize, Serialize};

use super::BackupError;

/// The restore or import that runs or ran last on this volume.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub(crate) token: String,
    /// The id of the backup, or the name of what was imported.
    pub(crate) backup: String,
    /// The database as messages name it.
    pub database: String,
    pub(crate) complete: bool,
    /// See [`Installation::attempts`].
    #[serde(default)]
    pub(crate) attempt: String,
}

impl Versioned for Record {
    const NAME: &'static str = "the record of the last restore";
    const VERSION: u32 = 1;
}

impl Record {
    /// The token of imports.
    pub const IMPORT: &str = "import";

    /// Begins the token of `onepod restore`.
    pub const BY_HAND: &str = "by hand";

    pub(crate) fn load(paths: &Paths) -> Result<Option<Self>, BackupError> {
        Ok(versioned::load(&paths.restore_record())?)
    }

    /// What another front-end has begun to load.
    pub(super) fn of_other_volume(what: &str, settings: &Settings, paths: &Paths) -> Self {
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

    /// Why no front-end starts, and the ways on.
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

    pub(super) fn save(&self, paths: &Paths) -> Result<(), BackupError> {
        Ok(versioned::save(&paths.restore_record(), self, 0o600)?)
    }
}
