//! The one next step of a guest that differs. The report prints it, and the commands refuse any other.

use std::collections::BTreeSet;

use onepod_database::ids::VMS;
use onepod_os::format;

use crate::difference::{Difference, DifferenceKind, Objection};
use crate::guest::Whereabouts;
use crate::record::Record;

pub(crate) const REPAIR_PAGE: &str = "docs/troubleshooting.md#an-object-cannot-be-read";

/// In the order in which the steps of several guests must be taken.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    RepairXml,
    Remove,
    /// Only the administrator can tell whether its disks still exist.
    RemoveIfGone,
    /// The same for so many hosts, which were offline in the backup and have not answered.
    RemoveUnlessOn(usize),
    Adopt,
    /// The database gives an address or an image of the guest to these virtual machines, which differ too.
    AdoptAfter(BTreeSet<i32>),
    /// The guest is as the database has it, but these guests still have one of its images.
    WaitFor(BTreeSet<i32>),
    /// The database does not know the guest, and its host also has those of other installations.
    AdoptIfOwn,
    /// The database gives an address of the guest to these virtual machines, and they do have it.
    FreeAddress(BTreeSet<i32>),
    StopCopies,
    /// The domains of these guests write to one of its images too.
    StopWriters(BTreeSet<i32>),
    MoveFolder,
    FindHost,
    FindWriter,
    RepairHosts,
    RepairCeph,
}

impl Step {
    pub(crate) fn of(difference: &Difference, record: &Record) -> Self {
        if record.unreadable.of(VMS).contains(&difference.guest.id) {
            return Self::RepairXml;
        }
        Self::to_see_all_writers(difference, record).unwrap_or_else(|| Self::to_repair(difference, record))
    }

    /// `None` if the guest was seen in at most one place, and nobody else can be writing to its disks.
    fn to_see_all_writers(difference: &Difference, record: &Record) -> Option<Self> {
        let Difference {
            kind,
            guest,
            objections,
            ..
        } = difference;
        let is_missing = *kind == DifferenceKind::Missing;
        let is_on_silent_host = guest
            .place
            .host()
            .is_some_and(|host| record.silent.contains_key(host));
        let may_run_elsewhere = !record.silent.is_empty() && (is_missing || !guest.is_running);
        let domains = record
            .sightings_of(guest.id)
            .iter()
            .filter(|seen| seen.is_running);
        let writers = others(difference, |objection| match objection {
            Objection::SecondDomain { vm, .. } => Some(*vm),
            _ => None,
        });
        match &guest.place {
            Whereabouts::Nowhere if !is_missing => Some(Self::FindHost),
            Whereabouts::Aside(_) => Some(Self::MoveFolder),
            _ if is_on_silent_host || may_run_elsewhere => Some(Self::RepairHosts),
            _ if objections.iter().any(Objection::is_unseen_writer) => Some(Self::FindWriter),
            _ if objections.iter().any(Objection::is_unasked) => Some(Self::RepairCeph),
            _ if domains.count() > 1 => Some(Self::StopCopies),
            _ if !writers.is_empty() => Some(Self::StopWriters(writers)),
            _ => None,
        }
    }

    fn to_repair(difference: &Difference, record: &Record) -> Self {
        if difference.is_gone() {
            let is_doubtful = difference.objections.iter().any(Objection::is_unlisted);
            return if is_doubtful {
                Self::RemoveIfGone
            } else if record.offline_in_backup.is_empty() {
                Self::Remove
            } else {
                Self::RemoveUnlessOn(record.offline_in_backup.len())
            };
        }
        if difference.kind == DifferenceKind::Unknown && record.is_on_shared_host(&difference.guest) {
            return Self::AdoptIfOwn;
        }
        let mut earlier = match record.protections.conflicts.get(&difference.guest.id) {
            Some(others) if others.iter().any(|id| record.difference(*id).is_err()) => {
                return Self::FreeAddress(others.clone());
            }
            others => others.cloned().unwrap_or_default(),
        };
        let predecessors = others(difference, |objection| match objection {
            Objection::Predecessor { vm, .. } => Some(*vm),
            _ => None,
        });
        let is_only_waiting = difference.kind == DifferenceKind::Changed
            && difference.reasons.is_empty()
            && !predecessors.is_empty()
            && difference.objections.iter().all(Objection::is_predecessor);
        if is_only_waiting {
            return Self::WaitFor(predecessors);
        }
        // The removal of a virtual machine frees its images, even if another one has them by then.
        let is_gone = |id: &i32| record.difference(*id).is_ok_and(Difference::is_gone);
        earlier.extend(predecessors.into_iter().filter(is_gone));
        if earlier.is_empty() {
            Self::Adopt
        } else {
            Self::AdoptAfter(earlier)
        }
    }

    /// Whether `onepod recover repair` takes it, at once or after the steps of other guests.
    pub(crate) fn is_safe(&self) -> bool {
        matches!(
            self,
            Self::Remove | Self::Adopt | Self::AdoptAfter(_) | Self::WaitFor(_)
        )
    }

    pub(crate) fn describe(&self, id: i32) -> String {
        let adopt = format!("`onepod recover adopt {id}`");
        match self {
            Self::RepairXml => format!("Repair its XML as {REPAIR_PAGE} says"),
            Self::Remove => format!("Run `onepod recover remove {id}`"),
            Self::RemoveIfGone => format!(
                "Look for its disks on their storage. If they are gone, run `onepod recover remove {id}`"
            ),
            Self::RemoveUnlessOn(hosts) => format!(
                "It may have moved to an offline host. Switch on the {} noted below, or else run `onepod recover remove {id}`",
                format::count(*hosts, "host", "hosts")
            ),
            Self::Adopt => format!("Run {adopt}"),
            Self::AdoptAfter(others) => format!(
                "VM {} has the same address or image in the database: take its next step, and then run {adopt}",
                list(others)
            ),
            Self::WaitFor(others) => format!("The next step of VM {} unlocks it", list(others)),
            Self::AdoptIfOwn => format!(
                "Its host is shared. If the guest is this cloud's, run {adopt}, and otherwise `onepod recover dismiss {id}`"
            ),
            Self::FreeAddress(others) => format!(
                "VM {} has the same address: detach that interface, and run {adopt}",
                list(others)
            ),
            Self::StopCopies => format!(
                "It runs on several hosts: stop all but one of its domains with virsh, and run {adopt}"
            ),
            Self::StopWriters(others) => format!(
                "Stop either its domain or that of VM {} with virsh. The one that runs on keeps the image",
                list(others)
            ),
            Self::MoveFolder => {
                format!("Move its folder back into the front-end's datastores, and run {adopt}")
            }
            Self::FindHost => format!(
                "Repair or register its host. If the guest no longer exists, run `onepod recover dismiss {id}`"
            ),
            Self::FindWriter => "Register the hosts that were added after the backup".to_owned(),
            Self::RepairHosts => "Repair the hosts that have not been examined".to_owned(),
            Self::RepairCeph => {
                "Wait for the next examination, or repair what the last one has noted".to_owned()
            }
        }
    }
}

fn others(difference: &Difference, vm: impl Fn(&Objection) -> Option<i32>) -> BTreeSet<i32> {
    difference.objections.iter().filter_map(vm).collect()
}

pub(crate) fn list(ids: &BTreeSet<i32>) -> String {
    format::list(&ids.iter().map(i32::to_string).collect::<Vec<_>>())
}
