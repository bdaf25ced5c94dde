//! What tells the next start about an unfinished migration: a file on the volume, and the same text in the database.
//!
//! It is written before the first change to the database and removed when the migration is confirmed. Its writes survive a
//! crash of the machine.

use std::path::PathBuf;

use onepod_os::files::versioned::{self, Versioned};
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Marker {
    /// The database as messages name it: a dump is never restored into another one.
    pub(crate) database: String,
    /// The schema before the migration.
    pub(crate) from: String,
    /// The schema that is needed.
    pub(crate) to: String,
    pub(crate) dump: PathBuf,
    /// The pod whose volume has the dump. Empty in markers of releases that wrote no row into the database.
    #[serde(default)]
    pub(crate) pod: String,
    pub(crate) state: State,
    /// How often the same migration has failed or was interrupted.
    pub(crate) failures: u32,
    /// The last failure.
    pub(crate) last: Option<String>,
    /// The tables after the last step of the migration; empty before. See [`provisional`](super::provisional).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) migrated_tables: Vec<String>,
}

/// The state of the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum State {
    /// Possibly half-migrated: the dump must be restored.
    Changing,
    /// As before the migration.
    Restored,
}

impl Versioned for Marker {
    const NAME: &'static str = "the marker of a migration";
    const VERSION: u32 = 1;
}

impl Marker {
    /// The host name, which is the pod's name in Kubernetes.
    pub(crate) fn this_pod() -> String {
        onepod_os::host::name()
    }

    /// Whether the database had a row with this marker, so that its absence means something.
    pub(crate) fn had_row(&self) -> bool {
        !self.pod.is_empty()
    }

    /// Names this pod in a marker of its own volume that names none.
    pub(crate) fn with_pod(mut self) -> Self {
        if self.pod.is_empty() {
            self.pod = Self::this_pod();
        }
        self
    }

    pub(crate) fn path(paths: &Paths) -> PathBuf {
        paths.migration_marker()
    }

    /// Reads the marker of an earlier start. An unreadable one is an error, because the database's state is then unknown.
    pub(crate) fn load(paths: &Paths) -> Result<Option<Self>, FileError> {
        versioned::load(&Self::path(paths))
    }

    pub(crate) fn save(&self, paths: &Paths) -> Result<(), FileError> {
        files::directory(&paths.own_data(), 0o750)?;
        versioned::save(&Self::path(paths), self, 0o600)
    }

    pub(crate) fn remove(paths: &Paths) -> Result<(), FileError> {
        files::remove(&Self::path(paths))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use scratch::Scratch;

    use super::*;

    #[test]
    fn a_marker_survives_a_restart_and_a_damaged_one_is_an_error() {
        let paths = &Scratch::new().paths;
        fs::create_dir_all(paths.data()).unwrap();
        assert_eq!(Marker::load(paths).unwrap(), None);
        let marker = Marker {
            database: "database \"one\" on db:3306".to_owned(),
            from: "7.0.0".to_owned(),
            to: "7.2.0".to_owned(),
            dump: PathBuf::from("/var/lib/one/backups/db/x.sql"),
            pod: "one-0".to_owned(),
            state: State::Changing,
            failures: 1,
            last: None,
            migrated_tables: Vec::new(),
        };
        marker.save(paths).unwrap();
        assert_eq!(Marker::load(paths).unwrap(), Some(marker));
        fs::write(Marker::path(paths), "{").unwrap();
        let error = Marker::load(paths).unwrap_err().to_string();
        assert!(error.contains("migration.json"), "{error}");
        for _ in 0..2 {
            Marker::remove(paths).unwrap();
        }
    }
}
