//! What OpenNebula's XML of a virtual machine and libvirt's XML of a domain say about a guest.
//!
//! The driver writes the former to `vm.xml` at each boot (7.4.0, `one_vmm_exec.rb`), so only the latter has what was attached since.

use std::collections::BTreeSet;
use std::fmt;
use std::net::Ipv4Addr;

use onepod_os::error::BoxError;
use roxmltree::Node;
use serde::{Deserialize, Serialize};

use crate::xml::{self, Path as _};

/// The driver of hosts that do not exist.
pub(crate) const DUMMY: &str = "dummy";

/// `enum VmState`.
pub(crate) const ACTIVE: u8 = 3;
const SUSPENDED: u8 = 5;
pub(crate) const POWEROFF: u8 = 8;
pub(crate) const UNDEPLOYED: u8 = 9;

/// `enum LcmState`.
const PROLOG: u8 = 1;
pub(crate) const RUNNING: u8 = 3;
const UNKNOWN: u8 = 16;

pub(crate) const HISTORY: &str = "HISTORY_RECORDS/HISTORY";

/// The transfer drivers that remove a guest's folder from a host when the guest leaves it.
const MOVING_DRIVERS: [&str; 5] = ["local", "ssh", "ceph", "lvm", "fs_lvm_ssh"];

/// Bounds what a host can add to the record and to the output.
const MAX_TEXT_LENGTH: usize = 256;

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Place {
    /// Not deployed, or known only from its deployment file.
    #[default]
    Nowhere,
    /// A directory of the front-end into which a restore has moved the datastores.
    Aside(String),
    FrontEnd,
    Host(String),
}

impl Place {
    pub(crate) fn host(&self) -> Option<&str> {
        match self {
            Self::Host(name) => Some(name),
            _ => None,
        }
    }
}

impl fmt::Display for Place {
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
    pub(crate) fn read(nic: Node<'_, '_>) -> Option<Self> {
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
            None => f.write_str(&self.mac.to_be_bytes().map(|byte| format!("{byte:02x}"))[2..].join(":")),
        }
    }
}

pub(crate) fn parse_mac(text: &str) -> Option<u64> {
    let bytes: [&str; 6] = text.split(':').collect::<Vec<_>>().try_into().ok()?;
    bytes.iter().try_fold(0, |mac, byte| {
        Some(mac << 8 | u64::from(u8::from_str_radix(byte, 16).ok()?))
    })
}

/// The elements of a virtual machine that can have a lease.
pub(crate) fn interfaces<'a>(vm: Node<'a, 'a>) -> Vec<Node<'a, 'a>> {
    ["TEMPLATE/NIC", "TEMPLATE/NIC_ALIAS", "TEMPLATE/PCI"]
        .map(|path| vm.all(path))
        .concat()
}

/// A guest in one place, as a host or a database has it.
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
    pub(crate) place: Place,
    /// The system datastore with its folder.
    pub(crate) datastore: Option<i32>,
    pub(crate) is_running: bool,
    pub(crate) nics: Vec<Nic>,
    /// The files and volumes with its data.
    pub(crate) disks: BTreeSet<String>,
    /// The names of the disks in the guest, such as `vda`.
    pub(crate) targets: BTreeSet<String>,
    /// The highest `DISK_ID`. The next attached disk gets the following one, and replaces a file with that number.
    pub(crate) last_disk: Option<u32>,
    pub(crate) persistent_images: BTreeSet<i32>,
}

impl Guest {
    /// `Err` has the name of a domain that OpenNebula has not made.
    pub(crate) fn of_domain(domain: Node<'_, '_>) -> Result<Self, String> {
        let name = domain.string("name");
        let id = name.strip_prefix("one-").and_then(|id| id.parse().ok());
        let attributes = |path, names: &[&str]| -> BTreeSet<String> {
            let value = |node: Node<'_, '_>| names.iter().find_map(|name| node.attribute(*name)).map(bounded);
            domain.all(path).into_iter().filter_map(value).collect()
        };
        let nic = |mac: String| {
            Some(Nic {
                mac: parse_mac(&mac)?,
                ..Nic::default()
            })
        };
        Ok(Self {
            id: id.ok_or_else(|| bounded(name))?,
            created: domain.number("metadata/vm/stime"),
            name: bounded(domain.string("metadata/vm/name")),
            owner: bounded(domain.string("metadata/vm/uname")),
            datastore: domain
                .string("metadata/vm/system_datastore")
                .rsplit('/')
                .nth(1)
                .and_then(|id| id.parse().ok()),
            nics: attributes("devices/interface/mac", &["address"])
                .into_iter()
                .filter_map(nic)
                .collect(),
            disks: attributes("devices/disk/source", &["file", "dev", "name"]),
            targets: attributes("devices/disk/target", &["dev"]),
            ..Self::default()
        })
    }
}

/// A virtual machine of a database, or of a `vm.xml`.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Vm {
    pub(crate) guest: Guest,
    pub(crate) is_dummy: bool,
    /// Whether it waits for its first disks. A retry of that step would replace the present ones.
    pub(crate) is_in_prolog: bool,
    /// Whether its folder on a host proves that it is there. Every host sees a folder on a shared file system.
    pub(crate) has_moving_folder: bool,
    /// Whether its template gives libvirt devices that OpenNebula does not know.
    pub(crate) has_raw_devices: bool,
}

impl Vm {
    pub(crate) fn parse(text: &str) -> Result<Self, BoxError> {
        Self::read(xml::parse(text)?.root_element())
    }

    pub(crate) fn read(vm: Node<'_, '_>) -> Result<Self, BoxError> {
        let id = vm.number("ID").ok_or("it has no ID")?;
        let of_history = |name: &str| vm.string(&format!("{HISTORY}/{name}"));
        let state = vm.number("STATE");
        let place = match (of_history("HOSTNAME"), state) {
            ("", _) => Place::Nowhere,
            (host, Some(ACTIVE | SUSPENDED | POWEROFF)) => Place::Host(bounded(host)),
            _ => Place::FrontEnd,
        };
        let datastore = of_history("DS_ID").parse().ok();
        let disks = vm.all("TEMPLATE/DISK");
        let persistent = disks.iter().filter(|disk| disk.string("PERSISTENT") == "YES");
        let targets = disks.iter().map(|disk| disk.string("TARGET"));
        let guest = Guest {
            id,
            created: vm.number("STIME"),
            deployed: of_history("STIME").parse().ok(),
            name: bounded(vm.string("NAME")),
            owner: bounded(vm.string("UNAME")),
            place,
            datastore,
            is_running: state == Some(ACTIVE) && matches!(vm.number("LCM_STATE"), Some(RUNNING | UNKNOWN)),
            last_disk: disks
                .iter()
                .chain(&vm.at("TEMPLATE/CONTEXT"))
                .filter_map(|disk| disk.number("DISK_ID"))
                .max(),
            nics: interfaces(vm).into_iter().filter_map(Nic::read).collect(),
            disks: disks
                .iter()
                .filter_map(|disk| Some(bounded(&location(*disk, id, datastore?))))
                .collect(),
            targets: targets
                .chain([vm.string("TEMPLATE/CONTEXT/TARGET")])
                .map(bounded)
                .collect(),
            persistent_images: persistent.filter_map(|disk| disk.number("IMAGE_ID")).collect(),
        };
        Ok(Self {
            guest,
            is_in_prolog: vm.number("LCM_STATE") == Some(PROLOG),
            is_dummy: of_history("VM_MAD") == DUMMY,
            has_moving_folder: MOVING_DRIVERS.contains(&of_history("TM_MAD")),
            has_raw_devices: vm
                .all("TEMPLATE/RAW")
                .iter()
                .any(|raw| raw.string("DATA").contains("<devices")),
        })
    }
}

/// A volume of Ceph, or a path below `DATASTORE_LOCATION` (7.4.0, `LibVirtDriverKVM.cc`).
fn location(disk: Node<'_, '_>, vm: i32, datastore: i32) -> String {
    let [id, source, pool] = ["DISK_ID", "SOURCE", "POOL_NAME"].map(|name| disk.string(name));
    match (disk.string("DISK_TYPE"), source, disk.string("CLONE")) {
        ("RBD", "", _) => format!("{pool}/one-sys-{vm}-{id}"),
        ("RBD", _, "YES") => format!("{source}-{vm}-{id}"),
        ("RBD", _, _) => source.to_owned(),
        _ => format!("{datastore}/{vm}/disk.{id}"),
    }
}

pub(crate) fn bounded(text: &str) -> String {
    text[..text.floor_char_boundary(MAX_TEXT_LENGTH)].to_owned()
}
