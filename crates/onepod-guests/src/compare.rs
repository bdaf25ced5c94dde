//! Compares the guests that were seen with the virtual machines of the database. Pure.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use crate::difference::{Difference, DifferenceKind};
use crate::guest::{Guest, Whereabouts};
use crate::record::Record;
use crate::storage::folder::Folder;
use crate::vm::Vm;

pub(crate) mod judge;

use judge::{Verdict, has_booted_since, is_in_place, judge};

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
}

/// Renews the record's differences, and drops from the record what is confirmed.
pub(crate) fn update(record: &mut Record, known: &Known) {
    let mut by_id = take_sightings(record, known);
    by_id.retain(|id, _| !record.dismissed.contains(id));
    record.unconfirmed.clear();
    record.unverified.clear();
    let earlier = mem::take(&mut record.differences).into_iter();
    let mut changed: BTreeMap<i32, Difference> = earlier
        .filter(|difference| difference.kind == DifferenceKind::Changed)
        .map(|difference| (difference.guest.id, difference))
        .collect();
    let mut open = BTreeSet::new();
    for (id, mut seen) in by_id {
        let vm = known.unconfirmed.get(&id);
        let is_unreadable = vm.is_none() && known.unreadable.contains(&id);
        keep_likeliest(&mut seen, vm);
        let verdict = match (vm, seen.first()) {
            (Some(vm), best) => judge(vm, best, record),
            (None, Some(_)) if is_unreadable => {
                Verdict::Differs(DifferenceKind::Changed, vec![DAMAGED.to_owned()])
            }
            (None, None) if is_unreadable => Verdict::Unverified,
            (None, Some(best)) if is_unknown(best, known) => {
                Verdict::Differs(DifferenceKind::Unknown, Vec::new())
            }
            (None, _) => continue,
        };
        match verdict {
            Verdict::Confirmed => continue,
            // Only a new comparison ends a known change, and the holds of its addresses.
            Verdict::Unverified if let Some(known) = changed.remove(&id) => record.differences.push(known),
            Verdict::Unverified => _ = record.unverified.insert(id),
            Verdict::Offline => {}
            Verdict::Differs(kind, reasons) => record.differences.push(Difference {
                kind,
                guest: describe(seen.first().filter(|_| kind != DifferenceKind::Missing), vm),
                expected: vm.map(|vm| vm.guest.place.clone()).unwrap_or_default(),
                reasons,
            }),
        }
        open.insert(id);
        if vm.is_some() || is_unreadable {
            record.unconfirmed.insert(id);
        }
        record.sightings.extend(seen);
    }
    record.volumes.retain(|id, _| open.contains(id));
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

/// The folder of a terminated virtual machine is a leftover.
fn is_unknown(seen: &Guest, known: &Known) -> bool {
    !known.live.contains(&seen.id) && (seen.is_running || !known.terminated.contains(&seen.id))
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
