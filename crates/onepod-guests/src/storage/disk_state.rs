//! A disk in the terms of OpenNebula's database, whatever stores it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DiskState {
    pub(crate) mebibytes: u64,
    pub(crate) layout: Layout,
    pub(crate) snapshots: BTreeMap<u32, Snapshot>,
    /// The snapshot on which the disk's content is based.
    pub(crate) active_snapshot: Option<u32>,
    /// The lowest id with which a new snapshot replaces nothing.
    pub(crate) next_snapshot: u32,
    /// The increment of the guest's backup since which the disk tracks its changes.
    pub(crate) backup_base: Option<u32>,
}

/// How a driver stores snapshots.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Layout {
    /// Independent files, of which none is the disk's base.
    #[default]
    Copies,
    /// The backing files of qcow2.
    Chain,
    /// Ceph's snapshots, and a clone for each revert.
    Clones,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Snapshot {
    pub(crate) parent: Option<u32>,
    pub(crate) mebibytes: u64,
}

/// Rounds down, because the drivers make a raw disk one byte larger than ordered.
pub(crate) fn mebibytes(bytes: u64) -> u64 {
    bytes >> 20
}

pub(super) fn id_after(snapshots: &BTreeMap<u32, Snapshot>) -> u32 {
    snapshots
        .last_key_value()
        .map_or(0, |(id, _)| id.saturating_add(1))
}
