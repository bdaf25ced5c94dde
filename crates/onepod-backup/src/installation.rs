//! An installation is the history of one database since its creation, `onepod import` or restore. This file
//! has the rules, without side effects, and [`store`] saves and loads an installation.
//!
//! A cloud and a copy of that cloud have the same encryption key (`one_key`), so the key cannot tell their
//! backups apart. Each backup therefore names the installation that wrote it. A restore begins a new
//! installation, as a recovery begins a new cluster in `CloudNativePG`.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use onepod_database::counters::Counters;
use onepod_os::files::versioned::Versioned;
use onepod_os::format;
use onepod_status::InstallationView;
use serde::{Deserialize, Serialize};

use crate::repository::list::{CLONE_TAG, EARLIER, Entry};

pub mod replacement;
pub mod requests;
pub mod restore_marker;
pub mod store;

use requests::Requests;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Installation {
    pub id: String,
    /// Where the cloud runs, such as its namespace and Helm release. If the stored name differs from the name
    /// in the settings, the volume was copied or moved.
    pub(crate) name: Option<String>,
    /// Whether this is a clone: a copy of a cloud, restored from a backup while the original still runs. A
    /// clone never acts on the original's hosts and datastores.
    pub is_clone: bool,
    /// The id of the backup from which the database was restored. `None` if it was created empty or imported.
    pub(crate) restored_from: Option<String>,
    /// The ids of earlier databases whose backups this one has inherited, each with a Unix time. Their
    /// backups up to that time expire, and are chosen by `latest`, like this database's own backups.
    pub(crate) adopted: BTreeMap<String, i64>,
    pub requests: Requests,
    /// The id of the backup, or the source of `onepod import`, that is being loaded into the database. No
    /// front-end may use the database meanwhile.
    pub loading: Option<String>,
    /// The ids of all restores and imports that have begun on this database. One front-end's volume may
    /// record a restore as interrupted, although another front-end has repeated it since. A volume's record
    /// with one of these ids is therefore ignored if the database itself shows no unfinished load.
    pub(crate) attempts: BTreeSet<String>,
    /// See [`Self::replaced_counters`].
    #[serde(skip_serializing_if = "Counters::is_empty")]
    pub(crate) replaced_counters: Counters,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) setback: Option<Setback>,
    /// The ids of its latest starts and takeovers, the newest last. A host that names one of them is this installation's.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) runs: Vec<String>,
}

/// A host that has missed more runs than these is examined like that of another installation.
const MAX_RUNS: usize = 128;

/// The database may be older than its guests, and no start has dealt with that yet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Setback {
    /// The counters of the replaced database, if that was the continuation of the restored one.
    pub last_counters: Option<Counters>,
}

impl Versioned for Installation {
    const NAME: &'static str = "the record of the installation";
    const VERSION: u32 = 1;
}

pub fn new_id() -> String {
    format::hexadecimal(&rand::random::<[u8; 4]>())
}

impl Installation {
    /// The identity, with the new `id`, of a database that replaces this database without inheriting its
    /// backups. The name, the handled restore requests and the runs carry over.
    pub(crate) fn afresh(&self, id: String) -> Self {
        Self {
            id,
            name: self.name.clone(),
            requests: self.requests.clone(),
            attempts: self.attempts.clone(),
            replaced_counters: self.replaced_counters.clone(),
            runs: self.runs.clone(),
            ..Self::default()
        }
    }

    /// The new identity (`Installation`) that the database gets when a restore of `backup`, or an import, has
    /// replaced its content.
    pub(crate) fn successor(
        &self,
        id: String,
        backup: Option<&Entry>,
        is_clone: bool,
        now: Timestamp,
    ) -> Self {
        let mut next = self.afresh(id);
        next.is_clone = is_clone;
        if let Some(backup) = backup {
            next.restored_from = Some(backup.id.clone());
            next.requests.extend(&backup.requests);
        }
        // The new database inherits the backups of the replaced one, so that they still expire. It does not
        // if only one of the two is a clone (a copy of a cloud that runs beside the original).
        if self.is_clone == is_clone {
            next.adopted.clone_from(&self.adopted);
            next.adopt(&self.id, now);
        }
        next
    }

    /// Sets the `name` of the place where the database is used, such as namespace and Helm release. If
    /// another name was stored, the cloud was copied or moved. The database then gets the new `id`, so that
    /// this front-end never removes the earlier backups, which the original cloud may need.
    pub(crate) fn named(mut self, name: Option<&str>, id: String) -> Self {
        let Some(name) = name else { return self };
        if self.name.as_deref().is_some_and(|own| own != name) {
            self.id = id;
            self.adopted.clear();
            self.runs.clear();
            self.note_setback();
        }
        self.name = Some(name.to_owned());
        self
    }

    /// Inherits the backups that were made until `now` of the database with the id `other`. They then expire,
    /// and are chosen by `latest`, like this database's own backups.
    pub(crate) fn adopt(&mut self, other: &str, now: Timestamp) {
        self.adopted.insert(other.to_owned(), now.as_second());
    }

    /// Inherits the backup `last`, the earlier backups of the same database, and those which that database
    /// had inherited. They then expire like this database's own backups. Used by `onepod backup adopt`.
    pub fn adopt_until(&mut self, last: &Entry) {
        self.adopted.extend(last.adopted.clone());
        self.adopt(&last.installation, last.time);
    }

    /// Whether the backup was made of this database, or inherited from a database that this one has replaced.
    /// A front-end removes only such backups when they expire.
    pub(crate) fn owns(&self, backup: &Entry) -> bool {
        backup.installation == self.id || backup.is_in(&self.adopted)
    }

    /// Whether the backup is of this database. An inherited backup is not: it lacks what a restore or import has brought.
    pub(crate) fn has_made(&self, backup: &Entry) -> bool {
        backup.installation == self.id || (!self.has_predecessor() && self.owns(backup))
    }

    /// Whether this database continues another installation. [`EARLIER`] is this database before it had an id.
    pub(crate) fn has_predecessor(&self) -> bool {
        self.restored_from.is_some() || self.adopted.keys().any(|id| id != EARLIER)
    }

    pub fn setback(&self) -> Option<&Setback> {
        self.setback.as_ref()
    }

    /// Makes the next start compare the database with the guests.
    pub fn note_setback(&mut self) {
        self.setback.get_or_insert_default();
    }

    pub fn add_run(&mut self, id: &str) {
        self.runs.push(id.to_owned());
        self.runs.drain(..self.runs.len().saturating_sub(MAX_RUNS));
    }

    /// The newest last.
    pub fn runs(&self) -> &[String] {
        &self.runs
    }

    pub fn clear_setback(&mut self) {
        self.setback = None;
    }

    /// The highest ids in the databases that restores and imports have replaced here, and in their backups. Guests and
    /// other zones may still use these ids.
    pub fn replaced_counters(&self) -> &Counters {
        &self.replaced_counters
    }

    /// Whether the database has come from a backup, or has replaced another database.
    pub fn is_restored(&self) -> bool {
        self.restored_from.is_some() || !self.replaced_counters.is_empty()
    }

    pub fn view(&self) -> InstallationView {
        InstallationView {
            id: self.id.clone(),
            is_clone: self.is_clone,
            restored_from: self.restored_from.clone(),
        }
    }
}

/// The restic tags that tell of which database a backup was made: its id and name, whether it is a copy of a
/// running cloud, whose backups it has inherited, and which restore requests it has handled.
pub(super) fn tags_of(installation: &Installation) -> Vec<String> {
    let mut tags = vec![format!("installation={}", installation.id)];
    tags.extend(installation.name.iter().map(|name| format!("name={name}")));
    if installation.is_clone {
        tags.push(CLONE_TAG.to_owned());
    }
    let adopted = installation.adopted.iter();
    tags.extend(adopted.map(|(id, until)| format!("adopted={id}:{until}")));
    tags.extend(
        installation
            .requests
            .digests()
            .map(|digest| format!("request={digest}")),
    );
    tags
}
