//! The state of a recovery. It is a row of `system_attributes`, so that a standby continues with it, and so that a backup has it
//! together with the locks and holds that it describes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read as _;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use flate2::Compression;
use flate2::read::{ZlibDecoder, ZlibEncoder};
use one_objects::xml::Document;
use onepod_os::error::BoxError;
use onepod_os::files::{
    self,
    versioned::{self, Versioned},
};
use onepod_os::paths::Paths;
use serde::{Deserialize, Serialize};

use crate::FrontEnd;
use crate::difference::Difference;
use crate::guest::{Guest, Whereabouts};
use crate::host::{Host, Service};
use crate::storage::folder::Stamps;
use crate::storage::volumes::Volumes;
use crate::unreadable::Unreadable;

const NAME: &str = "ONEPOD_RECOVERY";

/// A larger record is compressed, to fit into its column of 16 MiB. Development build 6 reads only plain records, and could not have
/// stored one of this size.
const MAX_PLAIN_BYTES: usize = 11 << 20;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    /// The Unix time of the first examination.
    pub(crate) since: i64,
    /// The restored virtual machines that have not been found as the database has them. Only these are compared, because a later
    /// examination could take the ordinary migration of any other for a difference.
    pub(crate) unconfirmed: BTreeSet<i32>,
    /// Those of them that are locked only until their disks are compared.
    pub(crate) unverified: BTreeSet<i32>,
    /// The hosts that have answered once.
    pub(crate) examined: BTreeSet<String>,
    /// The other hosts that are awaited, each with its error.
    pub(crate) silent: BTreeMap<String, String>,
    /// The other hosts that have been offline since the backup.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) offline_in_backup: BTreeSet<String>,
    /// The last news of unconfirmed and unknown guests, by their ids. Only an answer from its place removes an entry.
    pub(crate) sightings: Vec<Guest>,
    /// The pools of Ceph that have been listed.
    pub(crate) pools: BTreeSet<String>,
    /// What those pools have for each of these guests.
    pub(crate) volumes: BTreeMap<i32, Volumes>,
    /// Whether Ceph has a watcher, for each of those volumes that no known domain explains and that Ceph has answered for.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) watched: BTreeMap<String, bool>,
    /// The persistent images whose files a QEMU has open for writing.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) open_images: BTreeSet<i32>,
    /// The hosts that also have the guests of other installations.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) shared_hosts: BTreeSet<String>,
    /// The persistent images whose files were written after their last detachment in the database.
    pub(crate) written_images: Stamps,
    /// The virtual machines to which the replaced database has given other devices.
    pub(crate) superseded: BTreeSet<i32>,
    pub(crate) dismissed: BTreeSet<i32>,
    /// The virtual machines that were terminated because nothing of them was found. A new host or a late mount can still have them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) removed: BTreeSet<i32>,
    /// The guests whose adoption has begun and not ended.
    pub(crate) adopting: BTreeSet<i32>,
    /// The Unix time of each adoption.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) adopted: BTreeMap<i32, i64>,
    pub(crate) differences: Vec<Difference>,
    /// What could not be read or is not this cloud's, by its place.
    pub(crate) remarks: BTreeMap<String, BTreeSet<String>>,
    pub(crate) protections: Protections,
    /// The names of the orders that waited at the last look. Except for the purge, an order's own object says whether it waits.
    pub(crate) waiting: Vec<String>,
    #[serde(skip_serializing_if = "Unreadable::is_empty")]
    pub(crate) unreadable: Unreadable,
}

/// What onepod has changed. An entry goes only after its change was seen undone.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Protections {
    pub(crate) vms: Locks,
    pub(crate) images: Locks,
    /// By the network's id.
    pub(crate) holds: BTreeMap<i32, Holds>,
    /// For a guest's id, the virtual machines to which the database has given one of its addresses.
    pub(crate) conflicts: BTreeMap<i32, BTreeSet<i32>>,
}

/// For each locked object, the XML of the lock that it had before.
pub(crate) type Locks = BTreeMap<i32, String>;

/// The holds of one network by their MAC addresses, each with the virtual machine that had the lease before.
pub(crate) type Holds = BTreeMap<u64, Option<i32>>;

pub async fn is_recovery_open(front_end: FrontEnd<'_>) -> Result<bool, BoxError> {
    Ok(Record::load(front_end).await?.is_some())
}

impl Versioned for Record {
    const NAME: &'static str = "the record of the recovery";
    const VERSION: u32 = 1;
}

impl Record {
    /// Keeps the pod and its commands from changing the record at the same time, until the result is dropped.
    pub(crate) async fn lock(paths: &Paths) -> Result<File, BoxError> {
        let file = paths.run_onepod().join("recovery.lock");
        Ok(tokio::task::spawn_blocking(move || files::wait_for_lock(&file)).await??)
    }

    pub(crate) async fn load(front_end: FrontEnd<'_>) -> Result<Option<Self>, BoxError> {
        let condition = format!("name = '{NAME}'");
        let mut rows = front_end
            .rows
            .select(["0", "body"], "system_attributes", &condition)
            .await?;
        rows.pop_first().map(|(_, body)| Self::decode(&body)).transpose()
    }

    fn decode(body: &str) -> Result<Self, BoxError> {
        let stored = BASE64_STANDARD.decode(Document::parse(body)?.root().text())?;
        if stored.starts_with(b"{") {
            return Ok(versioned::parse(&stored)?);
        }
        let mut json = Vec::new();
        ZlibDecoder::new(&stored[..]).read_to_end(&mut json)?;
        Ok(versioned::parse(&json)?)
    }

    /// The vendor's tools expect XML in every body. JSON without a version has version 1.
    fn encode(&self) -> Result<String, BoxError> {
        let mut stored = serde_json::to_vec(self)?;
        if stored.len() > MAX_PLAIN_BYTES {
            let json = std::mem::take(&mut stored);
            ZlibEncoder::new(&json[..], Compression::fast()).read_to_end(&mut stored)?;
        }
        Ok(format!("<RECOVERY>{}</RECOVERY>", BASE64_STANDARD.encode(stored)))
    }

    /// Stores the record in one transaction with the changes that it describes.
    pub(crate) async fn store(
        &self,
        mut statements: Vec<String>,
        front_end: FrontEnd<'_>,
    ) -> Result<(), BoxError> {
        statements.push(format!(
            "REPLACE INTO system_attributes (name, body) VALUES ('{NAME}', '{}')",
            self.encode()?
        ));
        Ok(front_end.rows.commit(&statements).await?)
    }

    pub(crate) async fn remove(front_end: FrontEnd<'_>) -> Result<(), BoxError> {
        files::remove(&front_end.paths.replaced_vms())?;
        Ok(front_end
            .rows
            .commit(&[format!("DELETE FROM system_attributes WHERE name = '{NAME}'")])
            .await?)
    }

    /// Tells the hosts that have been offline since the backup from those that an operator has switched off.
    pub(crate) fn qualify(&mut self, mut hosts: BTreeMap<String, Host>) -> BTreeMap<String, Host> {
        let is_offline = |name: &String| hosts.get(name).is_some_and(|host| !host.is_awaited());
        self.offline_in_backup
            .retain(|name| is_offline(name) && !self.examined.contains(name));
        for (name, host) in &mut hosts {
            if self.offline_in_backup.contains(name) {
                host.service = Service::OfflineInBackup;
            }
        }
        hosts
    }

    pub(crate) fn is_settled(&self) -> bool {
        self.unconfirmed.is_empty()
            && self.silent.is_empty()
            && self.differences.is_empty()
            && self.waiting.is_empty()
            && self.unreadable.is_empty()
            && self.protections == Protections::default()
    }

    /// The likeliest first.
    pub(crate) fn sightings_of(&self, id: i32) -> &[Guest] {
        let rest = &self.sightings[self.sightings.partition_point(|guest| guest.id < id)..];
        &rest[..rest.partition_point(|guest| guest.id == id)]
    }

    pub(crate) fn is_on_shared_host(&self, guest: &Guest) -> bool {
        guest
            .place
            .host()
            .is_some_and(|host| self.shared_hosts.contains(host))
    }

    /// Takes a confirmed virtual machine back into the recovery, and locks it until the next examination.
    pub(crate) fn reopen(&mut self, guest: Guest) {
        self.unconfirmed.insert(guest.id);
        self.unverified.insert(guest.id);
        // The volumes of a confirmed guest were not kept.
        self.pools.clear();
        // Without a sighting, it would count as gone until its place has answered.
        if guest.place != Whereabouts::Nowhere {
            self.add_sighting(guest.unobserved());
        }
    }

    pub(crate) fn add_sighting(&mut self, guest: Guest) {
        let index = self.sightings.partition_point(|other| other.id <= guest.id);
        self.sightings.insert(index, guest);
    }

    pub(crate) fn volumes_of(&self, id: i32) -> &Volumes {
        static NONE: Volumes = Volumes::new();
        self.volumes.get(&id).unwrap_or(&NONE)
    }

    pub(crate) fn difference(&self, id: i32) -> Result<&Difference, BoxError> {
        let found = self
            .differences
            .iter()
            .find(|difference| difference.guest.id == id);
        Ok(found.ok_or_else(|| {
            format!("VM {id} does not differ from the database: `onepod recover` lists those that do")
        })?)
    }
}

#[cfg(test)]
mod tests;
