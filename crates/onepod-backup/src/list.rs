//! The complete backups in a repository, and the tags that describe them.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::BackupError;
use super::requests::Requests;
use super::restic::{Restic, Snapshot};

/// The tag of complete backups.
pub(super) const TAG: &str = "opennebula";

/// The tag of the database's dumps.
pub(super) const DUMP_TAG: &str = "opennebula-dump";

/// The tag of backups that somebody has asked for.
pub(super) const MANUAL_TAG: &str = "manual";

/// The installation of backups that name none.
pub(crate) const EARLIER: &str = "earlier";

pub(super) const CLONE_TAG: &str = "clone";

/// A complete backup.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Entry {
    pub id: String,
    pub time: Timestamp,
    /// See [`super::cloud_id`].
    pub cloud: String,
    pub release: String,
    pub(super) dump: String,
    pub is_manual: bool,
    /// The id of the installation that wrote it. The fields below are those that it had then.
    pub installation: String,
    pub name: Option<String>,
    pub is_clone: bool,
    pub(super) adopted: BTreeMap<String, i64>,
    pub(super) requests: Requests,
}

impl Entry {
    /// Whether it is among the adopted backups of an installation.
    pub(super) fn is_in(&self, adopted: &BTreeMap<String, i64>) -> bool {
        let until = adopted.get(&self.installation);
        until.is_some_and(|until| self.time.as_second() <= *until)
    }

    /// For people: which one it is, and whose.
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
    pub(super) fn has_tag(&self, name: &str) -> bool {
        self.tags.iter().any(|tag| tag == name)
    }

    /// The value of a tag `NAME=VALUE`.
    pub(super) fn tag<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        self.values(name).next()
    }

    fn values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let tags = self.tags.iter();
        tags.filter_map(move |tag| tag.strip_prefix(name)?.strip_prefix('='))
    }

    pub(super) fn installation(&self) -> &str {
        self.tag("installation").unwrap_or(EARLIER)
    }

    /// `None` unless it is a complete backup.
    pub(super) fn entry(&self) -> Option<Entry> {
        let adopted = self.values("adopted").filter_map(|value| {
            let (id, until) = value.split_once(':')?;
            Some((id.to_owned(), until.parse().ok()?))
        });
        let mut requests = Requests::default();
        self.values("request")
            .for_each(|digest| requests.add_digest(digest));
        self.has_tag(TAG).then_some(Entry {
            id: self.id.get(..8)?.to_owned(),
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

/// Forgets a backup with its dump.
pub async fn forget(restic: &Restic<'_>, entry: &Entry) -> Result<(), BackupError> {
    restic.forget(&[entry.id.clone(), entry.dump.clone()]).await
}
