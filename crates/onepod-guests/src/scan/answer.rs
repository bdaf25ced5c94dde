//! Turns the lines of `scan.rb` into guests. Whatever cannot be read becomes a remark.

use std::collections::{BTreeMap, BTreeSet};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use one_objects::xml::Document;
use onepod_database::counters::{self, Counters};
use onepod_database::ids::{self, NETWORKS, SECURITY_GROUPS, VMS};
use onepod_os::error::{BoxError, fail};
use serde::Deserialize;

use crate::guest::{Guest, Whereabouts};
use crate::storage::folder::{DiskFile, Folder, image_name};
use crate::text::bounded;
use crate::vm::Vm;
use crate::vm::disk::{Disk, Store};

pub(super) const MAX_DOCUMENT_BYTES: usize = 1 << 20;

/// The ids in a `vm.xml` that oned has set, with their pools.
const IDS: [(&str, &str); 8] = [
    ("UID", "user_pool"),
    ("GID", "group_pool"),
    ("HISTORY_RECORDS/HISTORY/HID", "host_pool"),
    ("HISTORY_RECORDS/HISTORY/CID", "cluster_pool"),
    ("TEMPLATE/DISK/IMAGE_ID", "image_pool"),
    ("TEMPLATE/NIC/NETWORK_ID", NETWORKS),
    ("TEMPLATE/NIC_ALIAS/NETWORK_ID", NETWORKS),
    ("TEMPLATE/SECURITY_GROUP_RULE/SECURITY_GROUP_ID", SECURITY_GROUPS),
];

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Line<'a> {
    Folder {
        datastore: i32,
        id: i32,
        document: &'a str,
        facts: Folder,
    },
    Domain {
        document: &'a str,
        checkpoint: Option<u32>,
    },
    Directory(Directory),
    Image(DiskFile),
    Id(i32),
    Skipped(Vec<i32>),
    Remark(String),
    End,
}

/// A datastore that other places may have too. Those that have the same one report the same identity.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub(super) struct Directory {
    pub(super) datastore: i32,
    identity: String,
}

/// What a `vm.xml` says about the last boot.
#[derive(Debug, Default)]
struct Boot {
    place: Whereabouts,
    macs: Vec<u64>,
    persistent_disks: Vec<Disk>,
}

/// What one place has.
#[derive(Debug, Default)]
pub(crate) struct Answer {
    place: Whereabouts,
    wanted: Vec<i32>,
    pub(crate) guests: Vec<Guest>,
    /// The guests that have a domain or a local folder here, and that were not to be read.
    pub(crate) skipped: Vec<i32>,
    pub(crate) highest_ids: Counters,
    pub(crate) remarks: Vec<String>,
    /// The `vm.xml` of the wanted guests, by their datastores and ids.
    pub(crate) documents: BTreeMap<(i32, i32), String>,
    /// Each with the id of its image.
    pub(crate) images: Vec<DiskFile>,
    pub(super) directories: Vec<Directory>,
    /// The datastores of which only the folders of running domains were read.
    pub(crate) unread: BTreeMap<i32, BoxError>,
    boots: BTreeMap<i32, Boot>,
}

impl Answer {
    pub(super) fn new(place: Whereabouts, wanted: &[i32]) -> Self {
        Self {
            place,
            wanted: wanted.to_vec(),
            ..Self::default()
        }
    }

    /// Returns whether the line ends the answer. Folders must come before domains.
    pub(super) fn add(&mut self, line: &str) -> bool {
        let Some((_, json)) = line.split_once("onepod:") else {
            return false;
        };
        match serde_json::from_str(json) {
            Ok(Line::Folder {
                datastore,
                id,
                document,
                facts,
            }) => self.add_folder(datastore, id, document, facts),
            Ok(Line::Domain { document, checkpoint }) => {
                if let Err(error) = self.add_domain(document, checkpoint) {
                    self.remark(&format!("a domain cannot be read: {error}"));
                }
            }
            Ok(Line::Directory(directory)) => self.directories.push(directory),
            Ok(Line::Image(file)) => self.images.push(file),
            Ok(Line::Id(id)) => self.include(VMS, id),
            Ok(Line::Skipped(ids)) => self.skipped = ids,
            Ok(Line::Remark(remark)) => self.remark(&remark),
            Ok(Line::End) => return true,
            Err(error) => self.remark(&format!("a line of the answer cannot be read: {error}")),
        }
        false
    }

    /// Gives each folder of a shared directory to one of the places that have it: to the host of the guest's last boot, if possible.
    /// `viewers` are in the order of their places, which puts hosts last.
    pub(super) fn distribute(mut self, mut viewers: Vec<&mut Self>) {
        let key = |guest: &Guest| (guest.datastore.unwrap_or_default(), guest.id);
        let running: BTreeSet<_> = viewers
            .iter()
            .flat_map(|viewer| &viewer.guests)
            .map(key)
            .collect();
        let Some(last) = viewers.len().checked_sub(1) else {
            return;
        };
        for mut guest in self
            .guests
            .into_iter()
            .filter(|guest| !running.contains(&key(guest)))
        {
            let boot = self.boots.remove(&guest.id).unwrap_or_default();
            let index = viewers
                .binary_search_by(|viewer| viewer.place.cmp(&boot.place))
                .unwrap_or(last);
            let viewer = &mut *viewers[index];
            if let Some(folder) = guest.folder.as_mut().filter(|_| viewer.place != boot.place) {
                folder.booted_on = boot.place.host().map(str::to_owned);
            }
            viewer.documents.extend(self.documents.remove_entry(&key(&guest)));
            viewer.guests.push(Guest {
                place: viewer.place.clone(),
                ..guest
            });
        }
        viewers[last].remarks.append(&mut self.remarks);
        for (pool, id) in &self.highest_ids {
            viewers[last].include(pool, *id);
        }
    }

    /// Whether earlier news of a guest in this place still stands, because its folder was not read.
    pub(crate) fn leaves_open(&self, earlier: &Guest) -> bool {
        earlier.datastore.is_some_and(|id| self.unread.contains_key(&id))
            && self.guests.iter().all(|guest| guest.id != earlier.id)
    }

    fn remark(&mut self, text: &str) {
        self.remarks.push(bounded(text));
    }

    fn add_folder(&mut self, datastore: i32, id: i32, document: &str, mut folder: Folder) {
        self.include("datastore_pool", datastore);
        self.include(VMS, id);
        if folder.files.is_empty() && document.is_empty() && !folder.is_unreadable {
            return;
        }
        let mut guest = self.read_vm(datastore, id, document).unwrap_or_else(|error| {
            self.remark(&format!("{datastore}/{id}/vm.xml cannot be read: {error}"));
            Guest {
                disks: [format!("{datastore}/{id}/disk.*")].into(),
                ..Guest::default()
            }
        });
        for file in &folder.files {
            if file.is_unreadable() {
                self.remark(&format!("{datastore}/{id}/disk.{} cannot be read", file.id));
            }
            guest
                .disks
                .extend(file.link.as_deref().filter(|_| !file.is_dangling).map(bounded));
        }
        folder.files.shrink_to_fit();
        self.guests.push(Guest {
            id,
            place: self.place.clone(),
            datastore: Some(datastore),
            is_running: false,
            last_disk: folder.files.iter().map(|file| file.id).max(),
            folder: Some(folder),
            ..guest
        });
    }

    fn read_vm(&mut self, datastore: i32, id: i32, encoded: &str) -> Result<Guest, BoxError> {
        let text = decode(encoded)?;
        let document = Document::parse(&text)?;
        let root = document.root();
        let Vm {
            guest,
            macs,
            mut disks,
            ..
        } = Vm::read(root)?;
        if guest.id != id {
            return fail(format!("it is that of VM {}", guest.id));
        }
        for (path, pool) in IDS {
            for id in root.numbers(path) {
                self.include(pool, id);
            }
        }
        if self.wanted.contains(&id) {
            self.documents.insert((datastore, id), text.clone());
        }
        disks.retain(|disk| disk.persistent_image.is_some());
        disks.shrink_to_fit();
        self.boots.insert(
            id,
            Boot {
                place: guest.place.clone(),
                macs,
                persistent_disks: disks,
            },
        );
        Ok(guest)
    }

    fn add_domain(&mut self, encoded: &str, checkpoint: Option<u32>) -> Result<(), BoxError> {
        let mut guest =
            Guest::of_domain(Document::parse(&decode(encoded)?)?.root()).ok_or("it has another name")?;
        if let Some(domain) = &mut guest.domain {
            domain.checkpoint = checkpoint;
        }
        self.include(VMS, guest.id);
        let folders = self
            .guests
            .iter()
            .enumerate()
            .filter(|(_, folder)| folder.id == guest.id && !folder.is_running);
        // A live migration to another datastore can leave the old one in the domain's metadata.
        if let Some((index, _)) = folders.max_by_key(|(_, folder)| folder.datastore == guest.datastore) {
            let boot = self.boots.remove(&guest.id).unwrap_or_default();
            add_folder_to_domain(&mut guest, self.guests.swap_remove(index), &boot);
        }
        self.guests.push(Guest {
            place: self.place.clone(),
            is_running: true,
            ..guest
        });
        Ok(())
    }

    fn include(&mut self, pool: &str, id: i32) {
        if id <= ids::limit(pool) {
            counters::include(&mut self.highest_ids, pool, id);
        }
    }
}

/// The domain says which devices the guest has, and the folder adds their addresses and images.
fn add_folder_to_domain(guest: &mut Guest, mut stopped: Guest, boot: &Boot) {
    stopped
        .nics
        .retain(|nic| !boot.macs.contains(&nic.mac) || guest.nics.iter().any(|live| live.mac == nic.mac));
    guest
        .nics
        .retain(|nic| stopped.nics.iter().all(|known| known.mac != nic.mac));
    guest.nics.extend(stopped.nics);
    for file in stopped.folder.iter().flat_map(|folder| &folder.files) {
        let is_used = guest
            .disks
            .iter()
            .any(|source| image_name(source) == format!("disk.{}", file.id));
        guest
            .disks
            .extend(file.link.as_deref().filter(|_| is_used).map(bounded));
    }
    guest.datastore = stopped.datastore;
    guest.last_disk = stopped.last_disk;
    guest.deployed = stopped.deployed;
    let is_attached = |disk: &&Disk| match &disk.store {
        Store::Volume(name) => guest.disks.contains(name),
        _ => guest.targets.contains(&disk.target),
    };
    let attached = boot.persistent_disks.iter().filter(is_attached);
    guest.persistent_images = attached.filter_map(|disk| disk.persistent_image).collect();
    guest.shareable_images = stopped.shareable_images;
    guest.folder = stopped.folder;
}

fn decode(encoded: &str) -> Result<String, BoxError> {
    let bytes = BASE64_STANDARD.decode(encoded)?;
    match bytes.len() {
        0 => fail("it is missing or empty"),
        1..=MAX_DOCUMENT_BYTES => Ok(String::from_utf8(bytes)?),
        _ => fail("it is larger than 1 MiB"),
    }
}
