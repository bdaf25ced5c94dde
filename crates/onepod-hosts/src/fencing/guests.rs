//! The guests of a dead host, and which of them can start elsewhere.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use one_objects::vm::LcmState::{self, Boot, LcmInit, PrologMigrateUnknown, Running, Unknown};
use one_xmlrpc::{Client, Element};
use onepod_os::error::{BoxError, fail};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_status::{ObjectKind, OperationView};

use super::requirements;
use crate::pool::Member;

pub(crate) const NONE_LEFT: &str = "no guest is left to move";

pub(super) struct Guests {
    pub(super) resident: Vec<Guest>,
    /// Those whose way from the dead host to another one was cut off with an earlier oned.
    pub(super) interrupted: Vec<Guest>,
}

pub(super) struct Guest {
    pub(super) id: i32,
    vm: Element,
    /// The clusters that share its system datastore. `None` for a local one.
    clusters: Option<Vec<i32>>,
    /// oned migrates a guest with a PCI device only with a `COLD_MIGRATE_MODE` that powers it off.
    is_tied_to_device: bool,
}

impl Guests {
    pub(super) async fn read(
        member: &Member,
        operations: &[OperationView],
        client: &Client,
        paths: &Paths,
    ) -> Result<Self, BoxError> {
        let host = member.host.id.to_string();
        let mode: u8 = crate::number(&crate::configuration(&paths.oned_conf())?, "COLD_MIGRATE_MODE", 0);
        let mut datastores = BTreeMap::new();
        let (mut resident, mut interrupted) = (Vec::new(), Vec::new());
        for id in &member.vms {
            let Some(mut guest) = Guest::read(*id, client)
                .await?
                .filter(|guest| guest.history(0, "HID") == host)
            else {
                continue;
            };
            guest.clusters = match datastores.entry(guest.history(0, "DS_ID").parse()?) {
                Entry::Occupied(known) => Option::clone(known.get()),
                Entry::Vacant(new) => {
                    let clusters = sharing_clusters(&client.datastore_document(*new.key()).await?);
                    new.insert(clusters).clone()
                }
            };
            guest.is_tied_to_device = mode == 0 && guest.vm.find("TEMPLATE/PCI").is_some();
            resident.push(guest);
        }
        for operation in operations
            .iter()
            .filter(|operation| operation.object == ObjectKind::Vm)
        {
            let is_on_its_way = |guest: &Guest| {
                let is_unchanged = matches!(guest.state(), Boot | PrologMigrateUnknown)
                    && guest.state().name() == Some(&operation.state);
                is_unchanged
                    && guest.history(1, "HID") == host
                    && guest.history(0, "HID") != host
                    && !guest.is_locked()
            };
            interrupted.extend(Guest::read(operation.id, client).await?.filter(is_on_its_way));
        }
        Ok(Self {
            resident,
            interrupted,
        })
    }

    pub(super) fn need_action(&self) -> bool {
        !self.interrupted.is_empty() || self.resident.iter().any(Guest::must_be_rescheduled)
    }

    /// A guest that the scheduler has had already is no reason: its host may be booting after a repair.
    pub(super) fn expect_movable(&self, targets: &[&Member]) -> Result<(), BoxError> {
        if self
            .resident
            .iter()
            .any(|guest| guest.must_be_rescheduled() && guest.fits(targets))
        {
            return Ok(());
        }
        fail(format!(
            "no guest could start elsewhere ({})",
            self.summary(targets)
        ))
    }

    pub(super) fn summary(&self, targets: &[&Member]) -> String {
        let mut groups: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for guest in &self.resident {
            let fate = guest.obstacle().unwrap_or(if guest.fits(targets) {
                "waiting for the scheduler"
            } else {
                "without another suitable host"
            });
            groups.entry(fate).or_default().push(guest.id.to_string());
        }
        let parts: Vec<_> = groups
            .iter()
            .map(|(fate, ids)| format!("VM {} {fate}", format::list(ids)))
            .collect();
        if parts.is_empty() {
            NONE_LEFT.to_owned()
        } else {
            format!("it has {}", parts.join("; "))
        }
    }
}

impl Guest {
    pub(super) async fn read(id: i32, client: &Client) -> Result<Option<Self>, one_xmlrpc::Error> {
        match client.vm_document(id).await {
            Err(one_xmlrpc::Error::NoExists(_)) => Ok(None),
            vm => Ok(Some(Self {
                id,
                vm: vm?,
                clusters: None,
                is_tied_to_device: false,
            })),
        }
    }

    pub(super) fn state(&self) -> LcmState {
        self.vm.number("LCM_STATE").unwrap_or(LcmInit)
    }

    /// A value of its last history record, or of an earlier one.
    pub(super) fn history(&self, back: usize, name: &str) -> &str {
        self.vm
            .children_at("HISTORY_RECORDS")
            .iter()
            .rev()
            .nth(back)
            .map_or("", |record| record.text_at(name))
    }

    pub(super) fn must_be_rescheduled(&self) -> bool {
        self.obstacle().is_none() && !(self.state() == Unknown && self.vm.text_at("RESCHED") == "1")
    }

    /// The ids of the disks that no other guest may have open.
    pub(super) fn exclusive_disks(&self) -> impl Iterator<Item = u32> {
        let is_shared = |disk: &Element| {
            let mut flags = ["READONLY", "SHAREABLE"].iter();
            flags.any(|flag| disk.text_at(flag).eq_ignore_ascii_case("YES"))
        };
        let attributes = self.vm.children_at("TEMPLATE").iter();
        attributes
            .filter(move |attribute| attribute.name == "DISK" && !is_shared(attribute))
            .filter_map(|disk| disk.text_at("DISK_ID").parse().ok())
    }

    pub(super) fn is_locked(&self) -> bool {
        self.vm.find("LOCK").is_some()
    }

    fn obstacle(&self) -> Option<&'static str> {
        match self.state() {
            LcmInit => Some("powered off or suspended"),
            Running | Unknown if self.clusters.is_none() => Some("on local disks"),
            Running | Unknown if self.is_tied_to_device => Some("with a PCI device"),
            Running | Unknown => self.is_locked().then_some("locked"),
            _ => Some("in an operation or failed"),
        }
    }

    fn fits(&self, targets: &[&Member]) -> bool {
        let number = |path| self.vm.text_at(path).parse::<f64>().unwrap_or_default();
        let fits = |target: &&Member| {
            let is_allowed = [
                "TEMPLATE/AUTOMATIC_REQUIREMENTS",
                "USER_TEMPLATE/SCHED_REQUIREMENTS",
            ]
            .iter()
            .all(|path| requirements::may_allow(self.vm.text_at(path), &target.host));
            let has_datastore = self
                .clusters
                .as_ref()
                .is_some_and(|clusters| clusters.contains(&target.host.cluster));
            let has_room = (number("TEMPLATE/CPU") * 100.0).floor() <= target.free_cpu
                && number("TEMPLATE/MEMORY") * 1024.0 <= target.free_memory_kib;
            is_allowed && has_datastore && has_room
        };
        targets.iter().any(fits)
    }
}

fn sharing_clusters(datastore: &Element) -> Option<Vec<i32>> {
    let clusters = datastore
        .children_at("CLUSTERS")
        .iter()
        .filter_map(|id| id.text.parse().ok());
    datastore
        .text_at("TEMPLATE/SHARED")
        .eq_ignore_ascii_case("YES")
        .then(|| clusters.collect())
}
