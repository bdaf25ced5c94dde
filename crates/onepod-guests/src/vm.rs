//! What OpenNebula's XML of a virtual machine says, in a database or in a `vm.xml`.
//!
//! The driver writes `vm.xml` at each boot (7.4.0, `one_vmm_exec.rb`), so that file lacks what has changed since.

use std::collections::BTreeSet;

use one_objects::vm::{Action, DUMMY_DRIVER, LcmState, State, last_history};
use one_objects::xml::{Document, Node};
use onepod_os::error::BoxError;

use crate::guest::{Guest, Nic, Whereabouts, interfaces};
use crate::text::{bounded, parse_mac};

pub(crate) mod disk;

use disk::{Disk, Store};

pub(crate) const BACKUP_CONFIG: &str = "BACKUPS/BACKUP_CONFIG";

/// The transfer drivers that remove a guest's folder from a host when the guest leaves it.
pub(crate) const MOVING_DRIVERS: [&str; 5] = ["local", "ssh", "ceph", "lvm", "fs_lvm_ssh"];

/// An operation that has not ended well. No driver continues it after a restore, and a retry can replace disks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operation {
    /// The copy of the first disks.
    Prolog,
    Other,
}

#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Vm {
    pub(crate) guest: Guest,
    pub(crate) is_dummy: bool,
    pub(crate) operation: Option<Operation>,
    /// The latest Unix time at which its history vouches for its list of disks, or 0.
    pub(crate) last_event: i64,
    /// Whether it resumes from saved memory.
    pub(crate) needs_memory: bool,
    /// Whether its folder on a host proves that it is there. Every host sees a folder on a shared file system.
    pub(crate) has_moving_folder: bool,
    /// Whether its template gives libvirt devices that OpenNebula does not know.
    pub(crate) has_raw_devices: bool,
    /// With the context's disk.
    pub(crate) disks: Vec<Disk>,
    /// The MAC addresses that its domain must have: without aliases and PCI devices.
    pub(crate) macs: Vec<u64>,
    pub(crate) system_snapshots: BTreeSet<u32>,
    /// The increment on which its next backup builds.
    pub(crate) backup_base: Option<u32>,
    /// Whether its incremental backups collect changes in the top file of a chain, and not in a bitmap.
    pub(crate) has_backup_overlays: bool,
}

impl Vm {
    pub(crate) fn parse(text: &str) -> Result<Self, BoxError> {
        Self::read(Document::parse(text)?.root())
    }

    /// Whether this is a later description of the same guest, with other devices.
    pub(crate) fn supersedes(&self, other: &Self) -> bool {
        let disks = |vm: &Self| {
            vm.disks
                .iter()
                .map(|disk| (disk.id, disk.source.clone()))
                .collect::<BTreeSet<_>>()
        };
        let is_later =
            self.guest.created == other.guest.created && self.guest.deployed > other.guest.deployed;
        is_later && (disks(self) != disks(other) || self.guest.nics != other.guest.nics)
    }

    pub(crate) fn read(vm: Node<'_>) -> Result<Self, BoxError> {
        let of_backups = |name: &str| vm.string(&format!("{BACKUP_CONFIG}/{name}"));
        let is_incremental = of_backups("MODE") == "INCREMENT";
        let disks = Disk::all(vm);
        let guest = guest(vm, &disks).ok_or("it has no ID")?;
        let is_stopped = guest.place == Whereabouts::FrontEnd && last_action(vm) == Some(Action::Stop);
        Ok(Self {
            guest,
            is_dummy: of_history(vm, "VM_MAD") == DUMMY_DRIVER,
            operation: operation(vm),
            last_event: last_event(vm),
            needs_memory: is_stopped || vm.number("STATE") == Some(State::Suspended),
            has_moving_folder: MOVING_DRIVERS.contains(&of_history(vm, "TM_MAD")),
            has_raw_devices: vm
                .all("TEMPLATE/RAW")
                .iter()
                .any(|raw| raw.string("DATA").contains("<devices")),
            disks,
            macs: vm
                .all("TEMPLATE/NIC")
                .iter()
                .filter_map(|nic| parse_mac(nic.string("MAC")))
                .collect(),
            system_snapshots: vm
                .all("TEMPLATE/SNAPSHOT")
                .into_iter()
                .filter_map(system_snapshot_id)
                .collect(),
            backup_base: of_backups("LAST_INCREMENT_ID")
                .parse()
                .ok()
                .filter(|_| is_incremental),
            has_backup_overlays: is_incremental && of_backups("INCREMENT_MODE") == "SNAPSHOT",
        })
    }
}

/// The number in libvirt's name of a system snapshot.
pub(crate) fn system_snapshot_id(snapshot: Node<'_>) -> Option<u32> {
    snapshot
        .string("HYPERVISOR_ID")
        .trim()
        .strip_prefix("snap-")?
        .parse()
        .ok()
}

pub(crate) fn of_history<'a>(vm: Node<'a>, name: &str) -> &'a str {
    last_history(vm).map_or("", |history| history.string(name))
}

fn last_action(vm: Node<'_>) -> Option<Action> {
    last_history(vm)?.number("ACTION")
}

fn last_event(vm: Node<'_>) -> i64 {
    // oned also notices a stopped guest after a restore, and learns nothing about its disks by that.
    if last_action(vm) == Some(Action::Monitor) {
        return 0;
    }
    let times = ["STIME", "PETIME", "RETIME", "EETIME", "ETIME"].map(|name| of_history(vm, name).parse());
    times.into_iter().flatten().max().unwrap_or_default()
}

fn operation(vm: Node<'_>) -> Option<Operation> {
    if vm.number("STATE") != Some(State::Active) {
        return None;
    }
    match vm.number::<LcmState>("LCM_STATE")? {
        state if state.may_be_running() => None,
        // The retry of a failed boot changes no disk.
        state if state.is_boot() && state.is_failure() => None,
        LcmState::Prolog | LcmState::PrologFailure => Some(Operation::Prolog),
        _ => Some(Operation::Other),
    }
}

fn guest(vm: Node<'_>, disks: &[Disk]) -> Option<Guest> {
    let id = vm.number("ID")?;
    let state: Option<State> = vm.number("STATE");
    let place = match (of_history(vm, "HOSTNAME"), state) {
        ("", _) => Whereabouts::Nowhere,
        (host, Some(state)) if state.is_on_host() => Whereabouts::Host(bounded(host)),
        // It has lost its disks, and waits for new ones.
        _ if last_action(vm) == Some(Action::DeleteRecreate) => Whereabouts::Nowhere,
        _ => Whereabouts::FrontEnd,
    };
    let datastore = of_history(vm, "DS_ID").parse().ok();
    let location = |disk: &Disk| match &disk.store {
        Store::Volume(name) => Some(name.clone()),
        Store::File | Store::Other => Some(format!("{}/{id}/disk.{}", datastore?, disk.id)),
        Store::Context => None,
    };
    Some(Guest {
        id,
        created: vm.number("STIME"),
        deployed: of_history(vm, "STIME").parse().ok(),
        name: bounded(vm.string("NAME")),
        owner: bounded(vm.string("UNAME")),
        place,
        datastore,
        is_running: state == Some(State::Active)
            && vm.number("LCM_STATE").is_some_and(LcmState::may_be_running),
        nics: interfaces(vm).into_iter().filter_map(Nic::read).collect(),
        disks: disks.iter().filter_map(location).collect(),
        targets: disks.iter().map(|disk| disk.target.clone()).collect(),
        persistent_images: disks.iter().filter_map(|disk| disk.persistent_image).collect(),
        shareable_images: disks
            .iter()
            .filter(|disk| disk.is_shareable || disk.is_read_only)
            .filter_map(|disk| disk.persistent_image)
            .collect(),
        ..Guest::default()
    })
}
