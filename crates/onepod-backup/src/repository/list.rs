//! Lists the complete backups in a repository, and defines the restic tags that describe a backup.

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::BackupError;
use crate::installation::requests::Requests;
use crate::repository::restic::{Restic, Snapshot};

/// The restic tag of a backup's second snapshot, which has the files and is saved after the database dump.
pub(crate) const TAG: &str = "opennebula";

/// The restic tag of the snapshots that contain a database dump.
pub(crate) const DUMP_TAG: &str = "opennebula-dump";

/// The restic tag of backups that a person has requested, as opposed to scheduled backups.
pub(crate) const MANUAL_TAG: &str = "manual";

/// The database id that is assumed for a backup whose tags do not say of which database it was made. Older
/// versions of onepod wrote no such tag (`installation`).
pub(crate) const EARLIER: &str = "earlier";

/// How many digits of a snapshot's id name a backup.
pub(crate) const SHORT_ID_LENGTH: usize = 8;

pub(crate) const CLONE_TAG: &str = "clone";

/// A complete backup, as the tags of its snapshot describe it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Entry {
    pub id: String,
    pub time: Timestamp,
    /// The id of the cloud that was backed up, from [`crate::cloud_id`].
    pub cloud: String,
    pub release: String,
    pub(crate) dump: String,
    pub is_manual: bool,
    /// The id of the installation (one database, from its creation or restore on) that wrote the backup. The
    /// fields below describe that installation at the time of the backup.
    pub installation: String,
    pub name: Option<String>,
    pub is_clone: bool,
    pub(crate) adopted: BTreeMap<String, i64>,
    pub(crate) requests: Requests,
}

impl Entry {
    /// Whether this backup is among the inherited backups that `adopted` describes. `adopted` maps the id of
    /// a database to the Unix time up to which that database's backups are inherited.
    pub(crate) fn is_in(&self, adopted: &BTreeMap<String, i64>) -> bool {
        let until = adopted.get(&self.installation);
        until.is_some_and(|until| self.time.as_second() <= *until)
    }

    /// Names this backup in messages: its id, its time, and the id and name of the database that was backed
    /// up.
    pub fn describe(&self) -> String {
        let name = self.name.as_ref().map(|name| format!(", {name}"));
        format!(
            "{} of {:.0} ({} {}{})",
            self.id,
            self.time,
            if self.is_clone { "clone" } else { "installation" },
            self.installation,
            name.unwrap_or_default()
        )
    }
}

impl Snapshot {
    pub(crate) fn has_tag(&self, name: &str) -> bool {
        self.tags.iter().any(|tag| tag == name)
    }

    /// The value of the snapshot's first tag of the form `name=VALUE`.
    pub(crate) fn tag<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        self.values(name).next()
    }

    fn values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let tags = self.tags.iter();
        tags.filter_map(move |tag| tag.strip_prefix(name)?.strip_prefix('='))
    }

    pub(crate) fn installation(&self) -> &str {
        self.tag("installation").unwrap_or(EARLIER)
    }

    /// As much of an entry as says who has written the snapshot, and when.
    pub(crate) fn writer(&self) -> Entry {
        Entry {
            installation: self.installation().to_owned(),
            time: self.time,
            ..Entry::default()
        }
    }

    /// The backup whose files are in this snapshot. `None` for other snapshots, such as database dumps.
    pub(crate) fn entry(&self) -> Option<Entry> {
        let adopted = self.values("adopted").filter_map(|value| {
            let (id, until) = value.split_once(':')?;
            Some((id.to_owned(), until.parse().ok()?))
        });
        let mut requests = Requests::default();
        self.values("request")
            .for_each(|digest| requests.add_digest(digest));
        self.has_tag(TAG).then_some(Entry {
            id: self.id.get(..SHORT_ID_LENGTH)?.to_owned(),
            time: self.time,
            cloud: self.tag("cloud")?.to_owned(),
            release: self.tag("release")?.to_owned(),
            dump: self.tag("dump")?.to_owned(),
            is_manual: self.has_tag(MANUAL_TAG),
            installation: self.installation().to_owned(),
            name: self.tag("name").map(str::to_owned),
            is_clone: self.has_tag(CLONE_TAG),
            adopted: adopted.collect(),
            requests,
        })
    }
}

/// All complete backups, oldest first.
pub async fn all(restic: &Restic<'_>) -> Result<Vec<Entry>, BackupError> {
    let snapshots = restic.snapshots(&[TAG]).await?;
    Ok(snapshots.iter().filter_map(Snapshot::entry).collect())
}

/// Removes both snapshots of a backup from the repository: the files and the database dump.
pub async fn forget(restic: &Restic<'_>, entry: &Entry) -> Result<(), BackupError> {
    restic.forget(&[entry.id.clone(), entry.dump.clone()]).await
}
