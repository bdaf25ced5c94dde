//! Asks hosts and pools what they have, tells that from this cloud's own, and skips the ids.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use one_objects::xml::Node;
use onepod_database::counters;
use onepod_database::ids::{self, Evidence, VMS};
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::BoxError;
use onepod_status::strangers::StrangerKind::{Foreign, Terminated};

use super::census::{Answers, Census, Data, Due, Finding};
use crate::FrontEnd;
use crate::front_end::among;
use crate::guest::{Guest, Whereabouts};
use crate::scan::{self, Question, Timeouts};
use crate::storage::volumes;
use crate::vm::Vm;

const TIMEOUTS: Timeouts = Timeouts {
    places: Duration::from_mins(2),
    pools: Duration::from_mins(15),
};

/// Ceph's driver names an image's volume after its id too.
const IMAGES: &str = "image_pool";

/// The database's side of the comparison.
struct Own {
    /// The VMs that lived before the places were asked. One that has ended since has taken its data along.
    were_live: BTreeSet<i32>,
    are_live: BTreeSet<i32>,
    /// The VMs with the ids that were seen, also terminated ones.
    vms: BTreeMap<i32, Guest>,
}

pub(super) async fn all(due: &Due, census: &Census, front_end: FrontEnd<'_>) -> Result<Answers, BoxError> {
    if due.is_empty() {
        return Ok(Answers::default());
    }
    let were_live = front_end.ids(VMS, LIVE_VMS).await?;
    // A large cloud's own folders are not read again for each host that mounts them.
    let mut skipped = if due.has_new_datastore {
        BTreeSet::new()
    } else {
        were_live.clone()
    };
    skipped.retain(|id| census.findings().all(|finding| finding.id != *id));
    let ask = async |skipped: &BTreeSet<i32>, pools: &BTreeSet<String>| {
        let question = Question {
            places: due.hosts.iter().cloned().map(Whereabouts::Host).collect(),
            wanted: &[],
            skipped: skipped.clone(),
            timeouts: TIMEOUTS,
        };
        scan::all(question, |pool| pools.contains(pool), front_end).await
    };
    let (mut hosts, pools) = ask(&skipped, &due.pools).await?;
    let misplaced = misplaced(&hosts, front_end).await?;
    if !misplaced.is_empty() {
        (hosts, _) = ask(&(&skipped - &misplaced), &BTreeSet::new()).await?;
    }

    let guests = hosts.values().flatten().flat_map(|answer| &answer.guests);
    let names = pools.values().flatten().flat_map(BTreeMap::keys);
    let mut evidence = Evidence::default();
    let mut seen: BTreeSet<i32> = guests.map(|guest| guest.id).collect();
    for name in names {
        seen.extend(volumes::vm_id(name));
        evidence.include(IMAGES, volumes::image_id(name).unwrap_or(-1));
    }
    for id in &seen {
        evidence.include(VMS, *id);
    }
    skip(evidence, front_end).await?;

    let read = |vm: Node<'_>| Some(Vm::read(vm).ok()?.guest);
    let own = Own {
        were_live,
        vms: front_end.read(VMS, &among(&seen), read).await?,
        are_live: front_end.ids(VMS, LIVE_VMS).await?,
    };
    let mut answers = Answers::default();
    for (place, answer) in hosts {
        if let Some(answer) = answer.ok().filter(|answer| answer.unread.is_empty()) {
            let findings = answer.guests.iter().filter_map(|guest| own.judge_guest(guest));
            answers.hosts.insert(place.to_string(), findings.collect());
        }
    }
    for (pool, listing) in pools {
        if let Ok(listing) = listing {
            let findings = listing.keys().filter_map(|name| own.judge_volume(name, census));
            answers.pools.insert(pool, findings.collect());
        }
    }
    Ok(answers)
}

/// The skipped VMs whose ids a host has although the database has them elsewhere.
async fn misplaced(hosts: &scan::Answers, front_end: FrontEnd<'_>) -> Result<BTreeSet<i32>, BoxError> {
    let mut found = BTreeSet::new();
    for (place, answer) in hosts {
        let ids: BTreeSet<i32> = answer
            .iter()
            .flat_map(|answer| &answer.skipped)
            .copied()
            .collect();
        if !ids.is_empty() {
            let mut vms = front_end.vms(&ids).await?;
            // A VM whose deployment the driver has refused is in that place too.
            vms.retain(|_, vm| vm.guest.place != *place || vm.operation.is_some());
            found.extend(vms.into_keys());
        }
    }
    Ok(found)
}

async fn skip(evidence: Evidence, front_end: FrontEnd<'_>) -> Result<(), BoxError> {
    let FrontEnd { settings, paths, .. } = front_end;
    let counters = counters::read(settings, paths).await?;
    let mut pools = vec![VMS, IMAGES];
    pools.retain(|pool| evidence.exceeds(&counters, &[pool]));
    ids::reserve(&pools, evidence, settings, paths).await
}

impl Own {
    fn judge_guest(&self, guest: &Guest) -> Option<Finding> {
        let has_disks = guest
            .folder
            .as_ref()
            .is_some_and(|folder| !folder.files.is_empty());
        // A guest that has never booted has written nothing.
        let created = guest.created.filter(|_| guest.is_running || has_disks)?;
        let data = Data::Guest {
            datastore: guest.datastore,
            is_running: guest.is_running,
        };
        self.judge(guest.id, data, |vm| vm.created != Some(created))
    }

    /// A volume does not say whose it is. It is a stranger's if it was there before the first deployment of the VM with its id.
    fn judge_volume(&self, name: &str, census: &Census) -> Option<Finding> {
        let was_foreign = || {
            let mut findings = census.findings();
            findings.any(|finding| finding.kind == Foreign && finding.is_volume(name))
        };
        let data = Data::Volume(name.to_owned());
        self.judge(volumes::vm_id(name)?, data, |vm| {
            vm.deployed.is_none() || was_foreign()
        })
    }

    /// `None` if the data is a living VM's. `is_anothers` gets the VM that has this id.
    fn judge(&self, id: i32, data: Data, is_anothers: impl Fn(&Guest) -> bool) -> Option<Finding> {
        let kind = match self.vms.get(&id) {
            Some(vm) if is_anothers(vm) => Foreign,
            // Also one whose XML is damaged.
            _ if self.were_live.contains(&id) || self.are_live.contains(&id) => return None,
            Some(_) => Terminated,
            None => Foreign,
        };
        Some(Finding {
            id,
            kind,
            has_namesake: self.are_live.contains(&id),
            data,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All were created at the time 1. VM 1 runs, VM 2 is pending, VM 3 has just ended, and VM 4 has ended earlier.
    fn own() -> Own {
        let vm = |id| Guest {
            created: Some(1),
            deployed: (id != 2).then_some(1),
            ..Guest::default()
        };
        Own {
            were_live: [1, 2, 3].into(),
            are_live: [1, 2].into(),
            vms: (1..=4).map(|id| (id, vm(id))).collect(),
        }
    }

    #[test]
    fn the_time_of_its_creation_tells_whose_a_guest_is() {
        for (id, created, expected) in [
            (1, Some(1), None),
            (1, Some(2), Some((Foreign, true))),
            (3, Some(1), None),
            (4, Some(1), Some((Terminated, false))),
            (4, Some(2), Some((Foreign, false))),
            (5, Some(1), Some((Foreign, false))),
            (5, None, None),
        ] {
            let guest = Guest {
                id,
                created,
                is_running: true,
                ..Guest::default()
            };
            let found = own().judge_guest(&guest);
            assert_eq!(
                found.map(|found| (found.kind, found.has_namesake)),
                expected,
                "{id} {created:?}"
            );
        }
    }

    #[test]
    fn a_volume_is_own_only_after_a_deployment() {
        for (name, expected) in [
            ("one/one-9-1-0", None),
            ("one/one-sys-2-0", Some(Foreign)),
            ("one/one-9-4-0", Some(Terminated)),
            ("one/one-9-5-0", Some(Foreign)),
            ("one/one-5", None),
            ("one/backup-5-0", None),
        ] {
            let found = own().judge_volume(name, &Census::default());
            assert_eq!(found.map(|found| found.kind), expected, "{name}");
        }
    }
}
