//! A guest in one place, as a host or a database has it.

use std::collections::BTreeSet;
use std::fmt;
use std::net::Ipv4Addr;

use one_objects::xml::Node;
use serde::{Deserialize, Serialize};

use crate::storage::domain::Domain;
use crate::storage::folder::{DiskFile, Folder, image_name};
use crate::storage::volumes;
use crate::text::{bounded, format_mac, parse_mac};

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Whereabouts {
    /// Not deployed, or known only from its deployment file.
    #[default]
    Nowhere,
    /// A directory of the front-end into which a restore has moved the datastores.
    Aside(String),
    FrontEnd,
    Host(String),
}

impl Whereabouts {
    pub(crate) fn host(&self) -> Option<&str> {
        match self {
            Self::Host(name) => Some(name),
            _ => None,
        }
    }
}

impl fmt::Display for Whereabouts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Nowhere => "no known host",
            Self::FrontEnd => "the front-end",
            Self::Aside(name) | Self::Host(name) => name,
        })
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Nic {
    pub(crate) mac: u64,
    pub(crate) ip: Option<Ipv4Addr>,
    pub(crate) network: Option<i32>,
    pub(crate) vlan: Option<usize>,
}

impl Nic {
    pub(crate) fn read(nic: Node<'_>) -> Option<Self> {
        Some(Self {
            mac: parse_mac(nic.string("MAC"))?,
            ip: nic.number("IP"),
            network: nic.number("NETWORK_ID"),
            vlan: nic.number("VLAN_ID"),
        })
    }
}

impl fmt::Display for Nic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.ip {
            Some(ip) => ip.fmt(f),
            None => f.write_str(&format_mac(self.mac)),
        }
    }
}

/// The elements of a virtual machine that can have a lease.
pub(crate) fn interfaces(vm: Node<'_>) -> Vec<Node<'_>> {
    ["TEMPLATE/NIC", "TEMPLATE/NIC_ALIAS", "TEMPLATE/PCI"]
        .map(|path| vm.all(path))
        .concat()
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Guest {
    pub(crate) id: i32,
    /// When it was created. It tells guests of different clouds with the same id apart.
    pub(crate) created: Option<i64>,
    /// When its last known deployment began.
    pub(crate) deployed: Option<i64>,
    pub(crate) name: String,
    pub(crate) owner: String,
    pub(crate) place: Whereabouts,
    /// The system datastore with its folder.
    pub(crate) datastore: Option<i32>,
    pub(crate) is_running: bool,
    pub(crate) nics: Vec<Nic>,
    /// The files and volumes with its data.
    pub(crate) disks: BTreeSet<String>,
    /// The names of the disks in the guest, such as `vda`.
    pub(crate) targets: BTreeSet<String>,
    /// The highest number of a disk in its folder. After a rollback, development build 6 compares it.
    pub(crate) last_disk: Option<u32>,
    pub(crate) persistent_images: BTreeSet<i32>,
    /// Those of them that other guests may have too.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) shareable_images: BTreeSet<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) folder: Option<Folder>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) domain: Option<Domain>,
}

impl Guest {
    /// `None` for a domain that OpenNebula has not made.
    pub(crate) fn of_domain(domain: Node<'_>) -> Option<Self> {
        let devices = Domain::read(domain);
        let sources = devices.drives.iter().map(|drive| drive.source.clone());
        Some(Self {
            id: domain.string("name").strip_prefix("one-")?.parse().ok()?,
            created: domain.number("metadata/one:vm/one:stime"),
            name: bounded(domain.string("metadata/one:vm/one:name")),
            owner: bounded(domain.string("metadata/one:vm/one:uname")),
            datastore: domain
                .string("metadata/one:vm/one:system_datastore")
                .rsplit('/')
                .nth(1)
                .and_then(|id| id.parse().ok()),
            nics: devices
                .interfaces
                .iter()
                .map(|interface| Nic {
                    mac: interface.mac,
                    ..Nic::default()
                })
                .collect(),
            disks: sources.filter(|source| !source.is_empty()).collect(),
            targets: devices.drives.iter().map(|drive| drive.target.clone()).collect(),
            domain: Some(devices),
            ..Self::default()
        })
    }

    /// Whether its place has reported it in this recovery. Other news comes from the volume, or from an earlier recovery.
    pub(crate) fn is_observed(&self) -> bool {
        self.folder.is_some() || self.domain.is_some()
    }

    /// The same news as hearsay, which confirms no disk.
    pub(crate) fn unobserved(self) -> Self {
        Self {
            folder: None,
            domain: None,
            ..self
        }
    }

    /// The names of the images that its disks are, or are based on.
    pub(crate) fn image_names(&self) -> impl Iterator<Item = &str> {
        let files = self.folder.iter().flat_map(|folder| &folder.files);
        let backing = files
            .filter(|file| file.link.is_none())
            .filter_map(DiskFile::image);
        self.disks
            .iter()
            .map(|disk| image_name(volumes::image(disk)))
            .chain(backing)
    }

    pub(crate) fn has_booted(&self) -> bool {
        self.is_running
            || self.deployed.is_some()
            || self.folder.as_ref().is_some_and(|folder| folder.has_booted)
    }
}
