//! The one next step of a guest that differs. The report prints it, and the commands refuse any other.

use std::collections::BTreeSet;

use onepod_database::ids::VMS;
use onepod_os::format;

use crate::difference::{Difference, DifferenceKind};
use crate::guest::Whereabouts;
use crate::record::Record;

pub(crate) const REPAIR_PAGE: &str = "docs/troubleshooting.md#an-object-cannot-be-read";

/// In the order in which the steps of several guests must be taken.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    RepairXml,
    Remove,
    Adopt,
    /// The database gives an address of the guest to these virtual machines, which differ too.
    AdoptAfter(BTreeSet<i32>),
    /// The same, but those virtual machines do have the address.
    FreeAddress(BTreeSet<i32>),
    StopCopies,
    MoveFolder,
    FindHost,
    RepairHosts,
}

impl Step {
    pub(crate) fn of(Difference { kind, guest, .. }: &Difference, record: &Record) -> Self {
        let is_on_silent_host = guest
            .place
            .host()
            .is_some_and(|host| record.silent.contains_key(host));
        let may_run_elsewhere =
            !record.silent.is_empty() && (*kind == DifferenceKind::Missing || !guest.is_running);
        let runs_twice = record
            .sightings_of(guest.id)
            .iter()
            .filter(|seen| seen.is_running)
            .count()
            > 1;
        match (kind, &guest.place, record.protections.conflicts.get(&guest.id)) {
            _ if record.unreadable.of(VMS).contains(&guest.id) => Self::RepairXml,
            (DifferenceKind::Missing, ..) if may_run_elsewhere => Self::RepairHosts,
            (DifferenceKind::Missing, ..) => Self::Remove,
            (.., Some(others)) if others.iter().all(|id| record.difference(*id).is_ok()) => {
                Self::AdoptAfter(others.clone())
            }
            (.., Some(others)) => Self::FreeAddress(others.clone()),
            (_, Whereabouts::Nowhere, _) => Self::FindHost,
            (_, Whereabouts::Aside(_), _) => Self::MoveFolder,
            _ if is_on_silent_host || may_run_elsewhere => Self::RepairHosts,
            _ if runs_twice => Self::StopCopies,
            _ => Self::Adopt,
        }
    }

    pub(crate) fn describe(&self, id: i32) -> String {
        let adopt = format!("`onepod recover adopt {id}`");
        match self {
            Self::RepairXml => format!("Repair its XML as {REPAIR_PAGE} says"),
            Self::Remove => format!(
                "Register any host that was added after the backup. If the guest was terminated, run `onepod recover remove {id}`"
            ),
            Self::Adopt => format!("Run {adopt}"),
            Self::AdoptAfter(others) => format!(
                "VM {} has the same address in the database: take its next step, and then run {adopt}",
                list(others)
            ),
            Self::FreeAddress(others) => format!(
                "VM {} has the same address: detach that interface, and run {adopt}",
                list(others)
            ),
            Self::StopCopies => format!(
                "It runs on several hosts: stop all but one of its domains with virsh, and run {adopt}"
            ),
            Self::MoveFolder => {
                format!("Move its folder back into the front-end's datastores, and run {adopt}")
            }
            Self::FindHost => format!(
                "Repair or register its host. If the guest no longer exists, run `onepod recover dismiss {id}`"
            ),
            Self::RepairHosts => "Repair the hosts that have not been examined".to_owned(),
        }
    }
}

pub(crate) fn list(ids: &BTreeSet<i32>) -> String {
    format::list(&ids.iter().map(i32::to_string).collect::<Vec<_>>())
}
