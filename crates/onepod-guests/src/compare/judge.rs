//! Decides about one virtual machine of the database, given the likeliest news of its guest. Pure.

use crate::difference::DifferenceKind;
use crate::disks;
use crate::guest::{Guest, Whereabouts};
use crate::record::Record;
use crate::vm::{Operation, Vm};

pub(super) enum Verdict {
    Confirmed,
    /// Nothing speaks against the database, but the disks have not been compared.
    Unverified,
    /// The same on a host that the administrator has set offline. No answer is expected, so the virtual machine is not locked.
    Offline,
    Differs(DifferenceKind, Vec<String>),
}

pub(super) fn judge(vm: &Vm, seen: Option<&Guest>, record: &Record) -> Verdict {
    if vm.is_dummy {
        return Verdict::Confirmed;
    }
    let Some(seen) = seen else {
        let was_never_deployed = vm.guest.place == Whereabouts::Nowhere && record.silent.is_empty();
        return if was_never_deployed {
            Verdict::Confirmed
        } else {
            without_proof(vm, record)
        };
    };
    if !is_in_place(seen, vm) || record.adopting.contains(&seen.id) {
        return Verdict::Differs(DifferenceKind::Moved, Vec::new());
    }
    if let Some(reason) = other_state(seen, vm) {
        return Verdict::Differs(DifferenceKind::Moved, vec![reason.to_owned()]);
    }
    // Development build 6 has stored its sightings without their disks.
    if !seen.is_observed() && seen.place != Whereabouts::Nowhere && unexamined_host(vm, record).is_none() {
        return Verdict::Unverified;
    }
    if !proves_its_place(seen, vm, record) {
        return without_proof(vm, record);
    }
    // The guest has never booted, so its disks hold nothing, and the retry of the operation is safe.
    if vm.operation == Some(Operation::Prolog) {
        return Verdict::Confirmed;
    }
    if !disks::are_known(vm, seen, &record.pools) {
        return Verdict::Unverified;
    }
    match other_devices(seen, vm, record) {
        reasons if reasons.is_empty() => Verdict::Confirmed,
        reasons => Verdict::Differs(DifferenceKind::Changed, reasons),
    }
}

pub(crate) fn is_in_place(seen: &Guest, vm: &Vm) -> bool {
    let own = &vm.guest;
    let is_deployed = |place: &Whereabouts| matches!(place, Whereabouts::Host(_) | Whereabouts::FrontEnd);
    // A folder on a shared file system is in every place, and a later `vm.xml` then shows only a boot that has ended.
    let is_shared =
        !seen.is_running && !vm.has_moving_folder && is_deployed(&seen.place) && is_deployed(&own.place);
    (seen.place == own.place || is_shared) && seen.datastore.is_none_or(|id| Some(id) == own.datastore)
}

/// Whether the guest's `vm.xml` is newer than the database. What only an older one has was detached before the backup.
pub(crate) fn has_booted_since(seen: &Guest, vm: &Vm) -> bool {
    seen.deployed > vm.guest.deployed
}

/// oned itself notices a guest that was only powered off.
fn other_state(seen: &Guest, vm: &Vm) -> Option<&'static str> {
    let has_lost_memory = vm.needs_memory && seen.folder.as_ref().is_some_and(|folder| !folder.has_memory);
    match vm.operation {
        Some(Operation::Prolog) if !seen.has_booted() => None,
        Some(_) => Some("the backup has caught it in an operation"),
        None if seen.is_running && !vm.guest.is_running => Some("it was started after the backup"),
        None => has_lost_memory.then_some("its saved memory is gone"),
    }
}

/// Whether the guest cannot also run on a silent host. A folder on the front-end proves less, because it can come from the backup.
fn proves_its_place(seen: &Guest, vm: &Vm, record: &Record) -> bool {
    let is_on_local_disk = vm.has_moving_folder && seen.place.host().is_some();
    let have_all_answered = record.silent.is_empty() && unexamined_host(vm, record).is_none();
    seen.is_observed() && (seen.is_running || is_on_local_disk || have_all_answered)
}

fn unexamined_host<'a>(vm: &'a Vm, record: &Record) -> Option<&'a str> {
    vm.guest
        .place
        .host()
        .filter(|host| !record.examined.contains(*host))
}

fn without_proof(vm: &Vm, record: &Record) -> Verdict {
    match unexamined_host(vm, record) {
        Some(host) if record.silent.contains_key(host) || vm.operation.is_some() => Verdict::Unverified,
        Some(_) => Verdict::Offline,
        None => Verdict::Differs(DifferenceKind::Missing, Vec::new()),
    }
}

fn other_devices(seen: &Guest, vm: &Vm, record: &Record) -> Vec<String> {
    let own = &vm.guest;
    let mut reasons: Vec<String> = disks::changes(vm, seen, record)
        .iter()
        .map(ToString::to_string)
        .collect();
    let is_new = |mac: u64| own.nics.iter().all(|known| known.mac != mac);
    let has_other_interfaces = seen.domain.as_ref().is_some_and(|domain| {
        let has_more = domain.interfaces.iter().any(|interface| is_new(interface.mac));
        (has_more && !vm.has_raw_devices) || !vm.macs.iter().all(|mac| domain.has_interface(*mac))
    });
    if has_other_interfaces {
        reasons.push("it has other interfaces".to_owned());
    }
    let has_new_leases = seen
        .nics
        .iter()
        .any(|nic| nic.network.is_some() && is_new(nic.mac));
    let has_other_images = seen.persistent_images != own.persistent_images;
    let has_other_targets = !seen.is_running && seen.targets != own.targets;
    let has_booted_with_others =
        has_booted_since(seen, vm) && (has_new_leases || has_other_images || has_other_targets);
    if reasons.is_empty() && (has_booted_with_others || record.superseded.contains(&own.id)) {
        reasons.push("its devices have changed".to_owned());
    }
    reasons
}
