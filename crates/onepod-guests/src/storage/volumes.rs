//! The disks in a pool of Ceph, from `rbd ls --long`.
//!
//! A revert renames a volume to `NAME-1:2`, after the snapshots that it has, and clones one snapshot to `NAME` (7.4.0, `ceph_utils.sh`).

use std::collections::BTreeMap;

use serde::Deserialize;

use super::disk_state::{DiskState, Layout, Snapshot, id_after, mebibytes};

/// By names such as `POOL/one-3-7-0`.
pub(crate) type Volumes = BTreeMap<String, DiskState>;

/// A volume or one of its snapshots.
#[derive(Debug, Deserialize)]
pub(crate) struct Row {
    image: String,
    snapshot: Option<String>,
    size: u64,
    parent: Option<Parent>,
}

#[derive(Debug, Deserialize)]
struct Parent {
    image: String,
    snapshot: String,
}

pub(crate) fn of_pool(pool: &str, rows: &[Row]) -> Volumes {
    let disks = rows
        .iter()
        .filter(|row| row.snapshot.is_none() && disk_name(&row.image) == row.image);
    let state = |row: &Row| DiskState {
        mebibytes: mebibytes(row.size),
        layout: Layout::Clones,
        active_snapshot: row.parent_snapshot(),
        ..DiskState::default()
    };
    let mut volumes: Volumes = disks
        .map(|row| (format!("{pool}/{}", row.image), state(row)))
        .collect();
    for row in rows {
        let disk = volumes.get_mut(&format!("{pool}/{}", disk_name(&row.image)));
        let (Some(disk), Some(name)) = (disk, &row.snapshot) else {
            continue;
        };
        if let Ok(id) = name.parse() {
            disk.snapshots.insert(
                id,
                Snapshot {
                    parent: row.parent_snapshot(),
                    mebibytes: mebibytes(row.size),
                },
            );
            disk.next_snapshot = id_after(&disk.snapshots);
        } else if let Some(increment) = name.strip_prefix("one_backup_") {
            disk.backup_base = disk.backup_base.max(increment.parse().ok());
        }
    }
    volumes
}

impl Row {
    fn parent_snapshot(&self) -> Option<u32> {
        let parent = self.parent.as_ref()?;
        parent
            .snapshot
            .parse()
            .ok()
            .filter(|_| disk_name(&parent.image) == disk_name(&self.image))
    }
}

/// Without the suffix of a revert. A disk is `one-IMAGE`, `one-IMAGE-VM-DISK` or `one-sys-VM-DISK`.
fn disk_name(volume: &str) -> &str {
    let is_ids = |suffix: &str| suffix.split(':').all(|id| id.parse::<u32>().is_ok());
    match (volume.split('-').count(), volume.rsplit_once('-')) {
        (3 | 5, Some((disk, suffix))) if volume.starts_with("one-") && is_ids(suffix) => disk,
        _ => volume,
    }
}

/// The parts of a name `SOURCE-VM-DISK`, which a volume has that belongs to one virtual machine.
pub(crate) fn split(volume: &str) -> Option<(&str, i32, u32)> {
    let (rest, disk) = volume.rsplit_once('-')?;
    let (source, vm) = rest.rsplit_once('-')?;
    Some((source, vm.parse().ok()?, disk.parse().ok()?))
}

/// The id of the disk, if the volume is named after this virtual machine.
pub(crate) fn own_disk(volume: &str, vm: i32) -> Option<u32> {
    split(volume).and_then(|(_, owner, disk)| (owner == vm).then_some(disk))
}

/// The id of the virtual machine after which the driver has named this volume.
pub(crate) fn vm_id(volume: &str) -> Option<i32> {
    let (source, vm, _) = split(volume)?;
    (source.ends_with("/one-sys") || image_id(volume).is_some()).then_some(vm)
}

/// The id of the image that this volume is, or was cloned from.
pub(crate) fn image_id(volume: &str) -> Option<i32> {
    image(volume).rsplit_once("/one-")?.1.parse().ok()
}

/// The volume that this one is, or was cloned from.
pub(crate) fn image(volume: &str) -> &str {
    split(volume).map_or(volume, |(source, ..)| source)
}

pub(crate) fn pool(volume: &str) -> &str {
    volume.rsplit_once('/').map_or("", |(pool, _)| pool)
}
