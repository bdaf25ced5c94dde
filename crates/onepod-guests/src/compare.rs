//! Compares the guests that were seen with the virtual machines of the database. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use serde::{Deserialize, Serialize};

use crate::guest::{Guest, Place, Vm};
use crate::record::Record;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Kind {
    /// The database has no such virtual machine, or has terminated it.
    Unknown,
    /// The guest is elsewhere, or has booted although the database has it stopped or in an operation.
    Moved,
    /// The guest is in its place, with an interface or a disk that the database lacks.
    Changed,
    /// Nothing proves that the virtual machine is where the database has it.
    Missing,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Difference {
    pub(crate) kind: Kind,
    /// As it was seen; a missing one as the database has it.
    pub(crate) guest: Guest,
    /// Where the database has it.
    pub(crate) expected: Place,
}

/// What the database has, as far as the record names it.
#[derive(Debug, Default)]
pub(crate) struct Known {
    pub(crate) unconfirmed: BTreeMap<i32, Vm>,
    pub(crate) live: BTreeSet<i32>,
    pub(crate) terminated: BTreeSet<i32>,
}

enum Verdict<'a> {
    Confirmed,
    /// Its own host has not answered, and nothing speaks against the database.
    Open,
    Differs(Kind, &'a Guest),
}

/// Renews the record's differences, and drops from the record what is confirmed.
pub(crate) fn update(record: &mut Record, known: &Known) {
    let mut by_id: BTreeMap<i32, Vec<Guest>> = known.unconfirmed.keys().map(|id| (*id, Vec::new())).collect();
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
            by_id.entry(guest.id).or_default().push(guest);
        }
    }
    record.unconfirmed.clear();
    record.differences.clear();
    for (id, mut seen) in by_id {
        if seen.iter().any(|guest| guest.place != Place::Nowhere) {
            seen.retain(|guest| guest.place != Place::Nowhere);
        }
        let vm = known.unconfirmed.get(&id);
        let verdict = match (vm, likeliest(&seen, vm)) {
            _ if record.dismissed.contains(&id) => continue,
            (Some(vm), best) => judge(vm, best, record),
            (None, Some(best))
                if !known.live.contains(&id) && (best.is_running || !known.terminated.contains(&id)) =>
            {
                Verdict::Differs(Kind::Unknown, best)
            }
            (None, _) => continue,
        };
        match verdict {
            Verdict::Confirmed => continue,
            Verdict::Open => {}
            Verdict::Differs(kind, guest) => record.differences.push(Difference {
                kind,
                guest: guest.clone(),
                expected: vm.map(|vm| vm.guest.place.clone()).unwrap_or_default(),
            }),
        }
        record.unconfirmed.extend(vm.map(|_| id));
        record.sightings.extend(seen);
    }
}

/// A domain counts more than a folder, and a later folder more than a leftover. Of two domains, the unexpected one matters.
fn likeliest<'a>(seen: &'a [Guest], vm: Option<&Vm>) -> Option<&'a Guest> {
    seen.iter().max_by_key(|guest| {
        let is_expected = vm.is_some_and(|vm| is_in_place(guest, vm));
        (
            guest.is_running,
            guest.is_running && !is_expected,
            guest.deployed,
            is_expected,
            &guest.place,
        )
    })
}

fn is_in_place(seen: &Guest, vm: &Vm) -> bool {
    let own = &vm.guest;
    // A folder on a shared file system is in every place, and a later `vm.xml` then shows only a boot that has ended.
    let is_shared =
        !seen.is_running && !vm.has_moving_folder && matches!(seen.place, Place::Host(_) | Place::FrontEnd);
    (seen.place == own.place || is_shared) && seen.datastore.is_none_or(|id| Some(id) == own.datastore)
}

fn judge<'a>(vm: &'a Vm, seen: Option<&'a Guest>, record: &Record) -> Verdict<'a> {
    let own = &vm.guest;
    let have_all_answered = record.silent.is_empty();
    match seen {
        _ if vm.is_dummy => Verdict::Confirmed,
        Some(seen)
            if !is_in_place(seen, vm)
                || seen.is_running && !own.is_running
                || vm.is_in_prolog && seen.deployed.is_some()
                || record.adopting.contains(&own.id) =>
        {
            Verdict::Differs(Kind::Moved, seen)
        }
        Some(seen) if has_more_devices(seen, vm) => Verdict::Differs(Kind::Changed, seen),
        _ if own
            .place
            .host()
            .is_some_and(|host| !record.examined.contains(host)) =>
        {
            Verdict::Open
        }
        // A folder on the front-end proves less, because it can have come from the backup.
        Some(seen)
            if seen.is_running
                || have_all_answered
                || vm.has_moving_folder && seen.place.host().is_some() =>
        {
            Verdict::Confirmed
        }
        None if own.place == Place::Nowhere && have_all_answered => Verdict::Confirmed,
        _ => Verdict::Differs(Kind::Missing, own),
    }
}

pub(crate) fn has_more_devices(seen: &Guest, vm: &Vm) -> bool {
    let own = &vm.guest;
    // What only an older `vm.xml` has was detached before the backup. An interface with a network is from that file.
    let is_newer = seen.deployed > own.deployed;
    let mut nics = seen
        .nics
        .iter()
        .filter(|nic| is_newer || seen.is_running && nic.network.is_none());
    let has_more_nics = nics.any(|nic| own.nics.iter().all(|known| known.mac != nic.mac));
    let has_more_disks = (is_newer || seen.is_running) && !seen.targets.is_subset(&own.targets);
    seen.last_disk > own.last_disk || !vm.has_raw_devices && (has_more_nics || has_more_disks)
}

#[cfg(test)]
mod tests;
