//! Compares the disks of a virtual machine with those of its guest. Pure. The examination lists the changes, and an adoption applies them.

use std::collections::BTreeSet;
use std::fmt;

use crate::guest::Guest;
use crate::record::Record;
use crate::storage::disk_state::{DiskState, Layout};
use crate::storage::volumes;
use crate::vm::Vm;
use crate::vm::disk::{Disk, Store};

pub(crate) mod found;
mod leftovers;

use found::Found;
use leftovers::Leftover;

/// What has happened to a guest that its virtual machine does not show. The numbers are ids of disks.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Change<'a> {
    Attached(Found<'a>),
    Detached(u32),
    OlderThanImage(u32),
    Resized { id: u32, mebibytes: u64 },
    Snapshots(u32, DiskState),
    SystemSnapshots(BTreeSet<u32>),
    BackedUp(u32),
}

impl fmt::Display for Change<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Attached(found) => write!(f, "{found} was attached"),
            Self::Detached(id) => write!(f, "disk {id} was detached"),
            Self::OlderThanImage(id) => write!(f, "disk {id} is older than its persistent image"),
            Self::Resized { id, mebibytes } => write!(f, "disk {id} has {mebibytes} MiB"),
            Self::Snapshots(id, _) => write!(f, "disk {id} has other snapshots"),
            Self::SystemSnapshots(_) => f.write_str("it has other system snapshots"),
            Self::BackedUp(id) => write!(f, "disk {id} has an incremental backup that the database lacks"),
        }
    }
}

/// Whether everything that [`changes`] needs has been read. `pools` are the listed pools of Ceph.
pub(crate) fn are_known(vm: &Vm, seen: &Guest, pools: &BTreeSet<String>) -> bool {
    let is_known = |disk: &Disk| match &disk.store {
        Store::Volume(name) => pools.contains(volumes::pool(name)),
        Store::File => seen.folder.as_ref().is_some_and(|folder| {
            !folder
                .files
                .iter()
                .any(|file| file.id == disk.id && file.is_unreadable())
        }),
        Store::Context | Store::Other => true,
    };
    let is_unreadable = seen.folder.as_ref().is_some_and(|folder| folder.is_unreadable);
    seen.is_observed() && !is_unreadable && vm.disks.iter().all(is_known)
}

pub(crate) fn changes<'a>(vm: &Vm, seen: &'a Guest, record: &'a Record) -> Vec<Change<'a>> {
    let mut unclaimed = found::all(seen, record.volumes_of(vm.guest.id));
    let mut changes = Vec::new();
    for disk in &vm.disks {
        let own: Vec<Found<'_>> = unclaimed.extract_if(.., |found| found.is(disk)).collect();
        match own
            .first()
            .and_then(|found| leftovers::of_known_disk(found, disk, vm, record))
        {
            Some(Leftover::SameAsImage) => {
                changes.push(Change::Detached(disk.id));
                continue;
            }
            Some(Leftover::OlderThanImage) => changes.push(Change::OlderThanImage(disk.id)),
            None => {}
        }
        match own.first() {
            None if must_be_found(disk, seen) => changes.push(Change::Detached(disk.id)),
            Some(found) if !disk.is_read_only && matches!(disk.store, Store::File | Store::Volume(_)) => {
                changes.extend(
                    found
                        .state(&disk.format)
                        .into_iter()
                        .flat_map(|state| of_disk(disk, state, vm, seen)),
                );
            }
            _ => {}
        }
    }
    // A detachment leaves the link to an image behind (OpenNebula/one#8000), so only a domain proves that such a disk is in use.
    unclaimed.retain(|found| found.has_own_data() || (found.drive.is_some() && !vm.has_raw_devices));
    unclaimed.retain(|found| !leftovers::predates(found, vm, seen, record));
    changes.extend(unclaimed.into_iter().map(Change::Attached));
    changes.extend(system_snapshots(vm, seen));
    changes
}

/// Nothing shows whether a stopped guest has an image of Ceph that it uses in place.
fn must_be_found(disk: &Disk, seen: &Guest) -> bool {
    match &disk.store {
        Store::File => true,
        Store::Volume(name) => seen.is_running || *name != disk.source,
        Store::Context | Store::Other => false,
    }
}

fn of_disk<'a>(
    disk: &Disk,
    state: DiskState,
    vm: &Vm,
    seen: &Guest,
) -> impl Iterator<Item = Change<'a>> + use<'a> {
    let (id, mebibytes) = (disk.id, state.mebibytes);
    let is_resized = mebibytes > disk.mebibytes || (mebibytes < disk.mebibytes && disk.is_enlarged);
    // After the increment N, such a chain has the files 0 and N + 1 (7.4.0, `backup_kvm.rb`).
    let is_backup_overlay =
        vm.has_backup_overlays && state.layout == Layout::Chain && state.snapshots.keys().eq(&[0]);
    let base = if is_backup_overlay {
        state.next_snapshot.checked_sub(1)
    } else {
        seen.domain
            .as_ref()
            .and_then(|domain| domain.checkpoint)
            .or(state.backup_base)
    };
    let is_backed_up = base
        .zip(vm.backup_base)
        .is_some_and(|(found, known)| found != known);
    // A detachment leaves `disk.N.snap` to the next disk with that id, and a volatile disk has no snapshots of its own.
    let is_leftover = disk.source.is_empty() && state.layout == Layout::Copies;
    let has_other_snapshots = !is_backup_overlay && !is_leftover && !has_same_snapshots(disk, &state);
    [
        is_resized.then_some(Change::Resized { id, mebibytes }),
        has_other_snapshots.then_some(Change::Snapshots(id, state)),
        is_backed_up.then_some(Change::BackedUp(id)),
    ]
    .into_iter()
    .flatten()
}

fn has_same_snapshots(disk: &Disk, state: &DiskState) -> bool {
    let must_exist = |id: &u32| state.snapshots.contains_key(id) || !disk.inherited_snapshots.contains(id);
    let has_same_ids = disk
        .snapshots
        .iter()
        .filter(|id| must_exist(id))
        .eq(state.snapshots.keys());
    let has_same_base =
        state.layout == Layout::Copies || disk.active_snapshot.filter(must_exist) == state.active_snapshot;
    has_same_ids && has_same_base && disk.next_snapshot >= state.next_snapshot
}

fn system_snapshots<'a>(vm: &Vm, seen: &Guest) -> Option<Change<'a>> {
    let folder = seen.folder.as_ref()?;
    let mut found = folder.system_snapshots.clone();
    found.retain(|id| vm.system_snapshots.contains(id) || folder.has_internal_snapshots());
    (found != vm.system_snapshots).then_some(Change::SystemSnapshots(found))
}

#[cfg(test)]
mod tests;
