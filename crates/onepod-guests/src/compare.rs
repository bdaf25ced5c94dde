//! Compares the guests that were seen with the virtual machines of the database. Pure.
//!
//! A virtual machine is confirmed if its guest is as the database has it (`judge`), and is the one user of all its disks (`writers`).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use crate::difference::{Difference, DifferenceKind, Objection};
use crate::guest::{Guest, Whereabouts};
use crate::host::Host;
use crate::images::PersistentImages;
use crate::record::Record;
use crate::storage::folder::Folder;
use crate::storage::volumes;
use crate::vm::Vm;
use crate::vm::disk::{Disk, Store};

pub(crate) mod judge;
mod writers;

use judge::{Verdict, has_booted_since, is_in_place, judge};
use writers::{Subject, Writers};

/// Keeps the record from growing with guests times hosts, also where hosts share a folder that the scan takes for their own.
const MAX_SIGHTINGS_OF_GUEST: usize = 3;

const DAMAGED: &str = "its XML there is damaged";

/// What the database has, as far as the record names it.
#[derive(Debug, Default)]
pub(crate) struct Known {
    pub(crate) unconfirmed: BTreeMap<i32, Vm>,
    /// The unconfirmed ones whose XML is damaged.
    pub(crate) unreadable: BTreeSet<i32>,
    pub(crate) live: BTreeSet<i32>,
    pub(crate) terminated: BTreeSet<i32>,
    pub(crate) hosts: BTreeMap<String, Host>,
    pub(crate) images: PersistentImages,
}

/// Renews the record's differences, and drops from the record what is confirmed. Returns the virtual machines that were confirmed earlier,
/// and that must be examined again because they share a disk with another guest.
pub(crate) fn update(record: &mut Record, known: &Known) -> BTreeSet<i32> {
    let mut by_id = take_sightings(record, known);
    by_id.retain(|id, seen| {
        let vm = known.unconfirmed.get(id);
        seen.retain(|guest| !vm.is_some_and(|vm| is_left_behind(guest, vm, record)));
        keep_likeliest(seen, vm);
        let is_unknown = seen.first().is_some_and(|best| is_unknown(best, record, known));
        !record.dismissed.contains(id) && (vm.is_some() || known.unreadable.contains(id) || is_unknown)
    });
    let subjects: Vec<Subject<'_>> = by_id
        .iter()
        .map(|(id, seen)| Subject {
            id: *id,
            vm: known.unconfirmed.get(id),
            seen: seen.first(),
        })
        .collect();
    let writers = Writers::find(&subjects, record, known);
    let verdicts: Vec<_> = subjects
        .iter()
        .map(|subject| {
            let objections = writers.objections(*subject);
            let verdict = overrule(alone(*subject, record, known), &objections, subject.seen);
            (verdict, objections)
        })
        .collect();
    let confirmed_users = writers.confirmed_users;

    record.unconfirmed.clear();
    record.unverified.clear();
    let earlier = mem::take(&mut record.differences).into_iter();
    let mut changed: BTreeMap<i32, Difference> = earlier
        .filter(|difference| difference.kind == DifferenceKind::Changed)
        .map(|difference| (difference.guest.id, difference))
        .collect();
    let mut open = BTreeSet::new();
    for ((id, seen), (verdict, objections)) in by_id.into_iter().zip(verdicts) {
        let vm = known.unconfirmed.get(&id);
        match verdict {
            Verdict::Confirmed => continue,
            // Only a new comparison ends a known change, and the holds of its addresses.
            Verdict::Unverified if let Some(known) = changed.remove(&id) => {
                record.differences.push(Difference { objections, ..known });
            }
            Verdict::Unverified => _ = record.unverified.insert(id),
            Verdict::Offline => {}
            Verdict::Differs(kind, reasons) => record.differences.push(Difference {
                kind,
                guest: describe(seen.first().filter(|_| kind != DifferenceKind::Missing), vm),
                expected: vm.map_or_default(|vm| vm.guest.place.clone()),
                reasons,
                objections,
            }),
        }
        open.insert(id);
        if vm.is_some() || known.unreadable.contains(&id) {
            record.unconfirmed.insert(id);
        }
        record.sightings.extend(seen);
    }
    record.volumes.retain(|id, _| open.contains(id));
    let kept: BTreeSet<&String> = record.volumes.values().flat_map(BTreeMap::keys).collect();
    record.watched.retain(|name, _| kept.contains(name));
    confirmed_users
}

/// The verdict without a look at other guests, or at the users of its disks.
fn alone(Subject { id, vm, seen }: Subject<'_>, record: &Record, known: &Known) -> Verdict {
    match (vm, seen) {
        (Some(vm), _) => judge(vm, seen, record),
        (None, Some(_)) if known.unreadable.contains(&id) => {
            Verdict::Differs(DifferenceKind::Changed, vec![DAMAGED.to_owned()])
        }
        (None, Some(_)) => Verdict::Differs(DifferenceKind::Unknown, Vec::new()),
        (None, None) => Verdict::Unverified,
    }
}

/// No virtual machine stays unlocked against an objection, except that the disks of a host that is offline may be open.
fn overrule(verdict: Verdict, objections: &[Objection], seen: Option<&Guest>) -> Verdict {
    let has_lost_image = objections
        .iter()
        .any(|objection| matches!(objection, Objection::Successor { .. }));
    let kind = match verdict {
        Verdict::Offline if has_lost_image => return Verdict::Unverified,
        Verdict::Confirmed if objections.is_empty() => return verdict,
        Verdict::Confirmed if objections.iter().all(Objection::is_unasked) => return Verdict::Unverified,
        Verdict::Confirmed if seen.is_none() => DifferenceKind::Missing,
        Verdict::Confirmed if objections.iter().any(Objection::is_unseen_writer) => DifferenceKind::Moved,
        Verdict::Confirmed => DifferenceKind::Changed,
        _ => return verdict,
    };
    Verdict::Differs(kind, Vec::new())
}

/// A restore brings the folder of an undeployed guest back to the front-end, also if a termination has deleted all its volumes since.
fn is_left_behind(seen: &Guest, vm: &Vm, record: &Record) -> bool {
    let is_empty = |folder: &Folder| folder.files.is_empty() && !folder.is_unreadable;
    if seen.place != Whereabouts::FrontEnd || !seen.folder.as_ref().is_some_and(is_empty) {
        return false;
    }
    let existing = record.volumes_of(seen.id);
    let is_deleted = |disk: &&Disk| match &disk.store {
        Store::Volume(name) => record.pools.contains(volumes::pool(name)) && !existing.contains_key(name),
        _ => false,
    };
    let has_data = |disk: &&Disk| disk.store != Store::Context && !disk.is_read_only;
    let disks: Vec<&Disk> = vm.disks.iter().filter(has_data).collect();
    let has_later_volume = existing
        .keys()
        .any(|name| volumes::own_disk(name, seen.id).is_some());
    !disks.is_empty() && disks.iter().all(is_deleted) && !has_later_volume
}

/// The sightings of each guest and of each unconfirmed virtual machine. A guest of another cloud becomes a remark.
fn take_sightings(record: &mut Record, known: &Known) -> BTreeMap<i32, Vec<Guest>> {
    let ids = known.unconfirmed.keys().chain(&known.unreadable);
    let mut by_id: BTreeMap<i32, Vec<Guest>> = ids.map(|id| (*id, Vec::new())).collect();
    for guest in mem::take(&mut record.sightings) {
        let created = known.unconfirmed.get(&guest.id).and_then(|vm| vm.guest.created);
        if created
            .zip(guest.created)
            .is_some_and(|(own, other)| own != other)
        {
            let remark = format!(
                "one-{} ({:?}) is another cloud's, or an earlier guest with this id",
                guest.id, guest.name
            );
            record
                .remarks
                .entry(guest.place.to_string())
                .or_default()
                .insert(remark);
        } else {
            by_id
                .entry(guest.id)
                .or_insert_with(|| Vec::with_capacity(1))
                .push(guest);
        }
    }
    by_id
}

/// The folder of a terminated virtual machine is a leftover, unless the recovery has terminated it because it could not see that folder.
fn is_unknown(seen: &Guest, record: &Record, known: &Known) -> bool {
    let has_files = seen
        .folder
        .as_ref()
        .is_some_and(|folder| !folder.files.is_empty());
    let was_overlooked = record.removed.contains(&seen.id) && (has_files || seen.place.host().is_some());
    let is_leftover = known.terminated.contains(&seen.id) && !seen.is_running && !was_overlooked;
    !known.live.contains(&seen.id) && !is_leftover
}

/// Puts the likeliest sighting first. A domain counts more than a folder, and a later folder more than a leftover. Of two domains, the
/// unexpected one matters. A move that was cut off has left a whole folder and a smaller one.
fn keep_likeliest(seen: &mut Vec<Guest>, vm: Option<&Vm>) {
    if seen.iter().any(|guest| guest.place != Whereabouts::Nowhere) {
        seen.retain(|guest| guest.place != Whereabouts::Nowhere);
    }
    let is_at_rest = vm.is_some_and(|vm| vm.operation.is_none());
    seen.sort_by_cached_key(|guest| {
        let is_expected = vm.is_some_and(|vm| is_in_place(guest, vm));
        Reverse((
            guest.is_running,
            guest.is_running && !is_expected,
            guest.deployed,
            is_expected && is_at_rest,
            guest.folder.as_ref().map(Folder::bytes),
            is_expected,
            guest.place.clone(),
        ))
    });
    seen.truncate(MAX_SIGHTINGS_OF_GUEST);
}

/// The guest with what it may use. An old `vm.xml` names addresses and images that others have by now.
fn describe(seen: Option<&Guest>, vm: Option<&Vm>) -> Guest {
    let mut guest = seen.or(vm.map(|vm| &vm.guest)).cloned().unwrap_or_default();
    if let Some(vm) = vm.filter(|vm| guest.is_observed() && !has_booted_since(&guest, vm)) {
        guest
            .persistent_images
            .retain(|image| vm.guest.persistent_images.contains(image));
        if !guest.is_running {
            guest.nics.clone_from(&vm.guest.nics);
        }
    }
    guest.unobserved()
}

#[cfg(test)]
mod tests;
