//! Writes the snapshots that a guest has into its XML (7.4.0, `Snapshots.cc` and `VirtualMachineSystemSnapshot.cc`).

use std::collections::BTreeSet;

use jiff::Timestamp;
use one_objects::xml::{self, Edits, Node, element};

use crate::storage::disk_state::{DiskState, Layout, Snapshot};
use crate::vm::disk::snapshot_list;
use crate::vm::system_snapshot_id;

/// Known snapshots keep their names and dates.
pub(super) fn set_of_disk(vm: Node<'_>, disk: Node<'_>, id: u32, state: &DiskState, edits: &mut Edits) {
    let list = snapshot_list(vm, id);
    let known = list.map_or_default(|list| list.all("SNAPSHOT"));
    let or_none = |id: Option<u32>| id.map_or(-1, i64::from).to_string();
    let snapshot = |(id, snapshot): (&u32, &Snapshot)| {
        let known = known.iter().find(|known| known.number("ID") == Some(*id));
        let children = state
            .snapshots
            .iter()
            .filter(|(_, other)| other.parent == Some(*id));
        xml::vector(
            "SNAPSHOT",
            [
                (
                    "ACTIVE",
                    if state.active_snapshot == Some(*id) {
                        "YES"
                    } else {
                        ""
                    }
                    .to_owned(),
                ),
                (
                    "CHILDREN",
                    children
                        .map(|(child, _)| child.to_string())
                        .collect::<Vec<_>>()
                        .join(","),
                ),
                (
                    "DATE",
                    known.map_or_else(now, |known| known.string("DATE").to_owned()),
                ),
                ("ID", id.to_string()),
                (
                    "NAME",
                    known.map_or_else(|| recovered(*id), |known| known.string("NAME").to_owned()),
                ),
                ("PARENT", or_none(snapshot.parent)),
                ("SIZE", snapshot.mebibytes.to_string()),
            ],
        )
    };
    let unused_id = state.next_snapshot.max(
        list.and_then(|list| list.number("NEXT_SNAPSHOT"))
            .unwrap_or_default(),
    );
    let (orphans, base, next) = match state.layout {
        Layout::Copies => ("YES", None, unused_id),
        // The top file becomes the next snapshot, which the driver finds by its id.
        Layout::Chain => ("NO", None, state.next_snapshot),
        Layout::Clones => ("MIXED", state.active_snapshot, unused_id),
    };
    let content = [
        element("ALLOW_ORPHANS", orphans),
        element("CURRENT_BASE", &or_none(base)),
        element("DISK_ID", &id),
        element("NEXT_SNAPSHOT", &next),
        state.snapshots.iter().map(snapshot).collect(),
    ];
    edits.remove(list);
    edits.append(vm, format!("<SNAPSHOTS>{}</SNAPSHOTS>", content.concat()));
    let total: u64 = state.snapshots.values().map(|snapshot| snapshot.mebibytes).sum();
    edits.set(disk, "DISK_SNAPSHOT_TOTAL_SIZE", &total);
}

pub(super) fn set_of_system(vm: Node<'_>, ids: &BTreeSet<u32>, edits: &mut Edits) {
    let Some(template) = vm.find("TEMPLATE") else {
        return;
    };
    let mut forgotten = ids.clone();
    let known = template.all("SNAPSHOT").into_iter();
    edits.remove(
        known.filter(|snapshot| system_snapshot_id(*snapshot).is_some_and(|id| !forgotten.remove(&id))),
    );
    for id in forgotten {
        edits.append(
            template,
            xml::vector(
                "SNAPSHOT",
                [
                    ("HYPERVISOR_ID", format!("snap-{id}")),
                    ("NAME", recovered(id)),
                    ("SNAPSHOT_ID", id.to_string()),
                    ("SYSTEM_DISK_SIZE", template.string("MEMORY").to_owned()),
                    ("TIME", now()),
                ],
            ),
        );
    }
}

fn recovered(id: u32) -> String {
    format!("recovered-{id}")
}

fn now() -> String {
    Timestamp::now().as_second().to_string()
}
