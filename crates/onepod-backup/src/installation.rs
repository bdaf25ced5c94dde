//! An installation: the history of one database from its bootstrap, import or restore on. Pure; `memory.rs` stores it.
//!
//! `one_key` cannot tell a cloud from its copy, so each backup names the installation that wrote it. A restore begins a new one, as
//! recovery begins a new cluster in `CloudNativePG`.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use onepod_os::files::versioned::Versioned;
use onepod_os::format;
use onepod_status::InstallationView;
use serde::{Deserialize, Serialize};

use super::list::{CLONE_TAG, Entry};
use super::requests::Requests;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Installation {
    pub id: String,
    /// Where it runs, such as namespace and release. Copied volumes show by it.
    pub(crate) name: Option<String>,
    /// It never acts on the hosts and datastores of its original.
    pub is_clone: bool,
    /// The id of the backup that it began with.
    pub(crate) restored_from: Option<String>,
    /// Other installations, whose backups up to this second count as its own.
    pub(crate) adopted: BTreeMap<String, i64>,
    pub requests: Requests,
    /// What is being loaded into the database, which nobody can use until that is complete.
    pub loading: Option<String>,
    /// Restores and imports that have begun. The record of one on a volume is out of date when `loading` is over.
    pub(crate) attempts: BTreeSet<String>,
}

impl Versioned for Installation {
    const NAME: &'static str = "the record of the installation";
    const VERSION: u32 = 1;
}

pub fn new_id() -> String {
    format::hexadecimal(&rand::random::<[u8; 4]>())
}

impl Installation {
    /// The installation that follows this one in the same place, and has nothing to do with its backups.
    pub(crate) fn afresh(&self, id: String) -> Self {
        Self {
            id,
            name: self.name.clone(),
            requests: self.requests.clone(),
            attempts: self.attempts.clone(),
            ..Self::default()
        }
    }

    /// The installation that a restore of `backup`, or an import, makes of this one.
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
        // It has replaced this one, which therefore makes no more backups.
        if self.is_clone == is_clone {
            next.adopted.clone_from(&self.adopted);
            next.adopt(&self.id, now);
        }
        next
    }

    /// The same under this name. Under another name than before it is a copy, or has moved: it may not have the backups to itself.
    pub(crate) fn named(mut self, name: Option<&str>, id: String) -> Self {
        let Some(name) = name else { return self };
        if self.name.as_deref().is_some_and(|own| own != name) {
            self.id = id;
            self.adopted.clear();
        }
        self.name = Some(name.to_owned());
        self
    }

    /// Takes over the backups that another installation has made until now.
    pub(crate) fn adopt(&mut self, other: &str, now: Timestamp) {
        self.adopted.insert(other.to_owned(), now.as_second());
    }

    /// Takes over this backup, and all that its installation had then.
    pub fn adopt_until(&mut self, last: &Entry) {
        self.adopted.extend(last.adopted.clone());
        self.adopt(&last.installation, last.time);
    }

    /// Whether it has written the backup, or adopted it.
    pub(crate) fn owns(&self, backup: &Entry) -> bool {
        backup.installation == self.id || backup.is_in(&self.adopted)
    }

    pub fn view(&self) -> InstallationView {
        InstallationView {
            id: self.id.clone(),
            is_clone: self.is_clone,
            restored_from: self.restored_from.clone(),
        }
    }
}

/// The tags that say who has written a backup.
pub(super) fn tags_of(installation: &Installation) -> Vec<String> {
    let mut tags = vec![format!("installation={}", installation.id)];
    tags.extend(installation.name.iter().map(|name| format!("name={name}")));
    tags.extend(installation.is_clone.then(|| CLONE_TAG.to_owned()));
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
