//! A guest's folder, as `scan.rb` describes it.
//!
//! A qcow2 disk is a link to the top of a chain in `disk.N.snap`, and the other files there are its snapshots. Any other disk has
//! copies of itself there (7.4.0, `snap_create` and `snap_delete` of `tm/local` and `tm/shared`).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Not;

use serde::{Deserialize, Serialize};

use super::disk_state::{DiskState, Layout, Snapshot, id_after, mebibytes};

pub(crate) const QCOW2: &str = "qcow2";
pub(crate) const RAW: &str = "raw";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Folder {
    /// Whether it has a file that the driver writes just before a boot.
    pub(crate) has_booted: bool,
    /// Whether it has the saved memory of a suspended or stopped guest.
    pub(crate) has_memory: bool,
    pub(crate) system_snapshots: BTreeSet<u32>,
    pub(crate) files: Vec<DiskFile>,
    /// Whether reading it has failed, so that it may have any files.
    #[serde(skip_serializing_if = "Not::not")]
    pub(crate) is_unreadable: bool,
    /// On a shared file system, the host of the last boot, unless that host has reported the file system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) booted_on: Option<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct DiskFile {
    pub(crate) id: u32,
    /// The target of a link that leaves the folder: an image that is used in place, or a block device.
    pub(crate) link: Option<String>,
    pub(crate) is_dangling: bool,
    /// Whether a QEMU on any host has it open for writing.
    #[serde(skip_serializing_if = "Not::not")]
    pub(crate) is_open: bool,
    pub(crate) stamp: Option<Stamp>,
    /// `None` unless it is a regular file that oneadmin can read.
    layer: Option<Layer>,
    /// The name of a chain's top file.
    top: Option<u32>,
    /// The other files, with their names.
    snapshots: Vec<(u32, Layer)>,
    /// Pairs of a file's name and the snapshot that a deletion has merged into that file.
    aliases: Vec<(u32, u32)>,
}

/// The length and the Unix times of a disk's top file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stamp {
    pub(crate) bytes: u64,
    pub(crate) modified: i64,
    /// Whether that time has a fraction of a second.
    pub(crate) has_fraction: bool,
    /// The last change of its inode.
    pub(crate) changed: i64,
}

/// By the ids of images.
pub(crate) type Stamps = BTreeMap<i32, Stamp>;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Layer {
    bytes: u64,
    /// A guest can write such a header to a raw disk, so it does not prove the format.
    qcow2: Option<Header>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Header {
    bytes: u64,
    backing: Option<String>,
    bitmap: Option<u32>,
    has_snapshots: bool,
    has_data_file: bool,
}

impl Folder {
    /// The length of all files of its disks.
    pub(crate) fn bytes(&self) -> u64 {
        self.layers()
            .fold(0, |sum, layer| sum.saturating_add(layer.bytes))
    }

    /// A restore of the guest's disks leaves the descriptions of their system snapshots behind.
    pub(crate) fn has_internal_snapshots(&self) -> bool {
        self.layers()
            .flat_map(|layer| &layer.qcow2)
            .any(|header| header.has_snapshots)
    }

    fn layers(&self) -> impl Iterator<Item = &Layer> {
        self.files.iter().flat_map(DiskFile::layers)
    }
}

impl DiskFile {
    pub(crate) fn state(&self, format: &str) -> Option<DiskState> {
        let top = self.layer.as_ref().filter(|_| [QCOW2, RAW].contains(&format))?;
        let size = |layer: &Layer| mebibytes(layer.header(format).map_or(layer.bytes, |header| header.bytes));
        let parent = |layer: &Layer| {
            let name = layer.header(format)?.backing.as_ref()?;
            self.top.and(self.snapshot_in(name))
        };
        let snapshot = |(name, layer): &(u32, Layer)| {
            (
                self.snapshot_id(*name),
                Snapshot {
                    parent: parent(layer),
                    mebibytes: size(layer),
                },
            )
        };
        // A file of another format is no copy of this disk, but is left from a detached one.
        let is_own =
            |(_, layer): &&(u32, Layer)| self.top.is_some() || layer.qcow2.is_some() == top.qcow2.is_some();
        let snapshots = self.snapshots.iter().filter(is_own).map(snapshot).collect();
        Some(DiskState {
            mebibytes: size(top),
            layout: self.top.map_or(Layout::Copies, |_| Layout::Chain),
            active_snapshot: parent(top),
            next_snapshot: id_after(&snapshots).max(self.top.unwrap_or_default()),
            snapshots,
            backup_base: top.header(format).and_then(|header| header.bitmap),
        })
    }

    pub(crate) fn is_unreadable(&self) -> bool {
        self.layer.is_none() && self.link.is_none()
    }

    pub(crate) fn can_be(&self, format: &str) -> bool {
        match &self.layer {
            Some(Layer { qcow2: None, .. }) => format != QCOW2,
            Some(_) => format == QCOW2 || self.top.is_none(),
            None => true,
        }
    }

    /// For a disk that nothing else describes. Only a driver makes a chain; any other header counts only if it opens no further file.
    pub(crate) fn apparent_format(&self) -> &'static str {
        match self.layer.as_ref().and_then(|layer| layer.qcow2.as_ref()) {
            Some(_) if self.top.is_some() => QCOW2,
            Some(header) if header.backing.is_none() && !header.has_data_file => QCOW2,
            _ => RAW,
        }
    }

    /// The name of the image that the disk uses in place, or at the bottom of its chain.
    pub(crate) fn image(&self) -> Option<&str> {
        let mut backing_files = self
            .layers()
            .filter_map(|layer| layer.qcow2.as_ref()?.backing.as_deref());
        let bottom = self
            .top
            .and(backing_files.find(|name| self.snapshot_in(name).is_none()));
        self.link.as_deref().or(bottom).map(image_name)
    }

    fn layers(&self) -> impl Iterator<Item = &Layer> {
        self.layer
            .iter()
            .chain(self.snapshots.iter().map(|(_, layer)| layer))
    }

    /// The snapshot that a backing file is.
    fn snapshot_in(&self, path: &str) -> Option<u32> {
        let name = path.rsplit('/').next()?.parse().ok()?;
        self.snapshots
            .iter()
            .any(|(other, _)| *other == name)
            .then(|| self.snapshot_id(name))
    }

    fn snapshot_id(&self, name: u32) -> u32 {
        self.aliases
            .iter()
            .find(|(file, _)| *file == name)
            .map_or(name, |(_, id)| *id)
    }
}

impl Layer {
    fn header(&self, format: &str) -> Option<&Header> {
        self.qcow2.as_ref().filter(|_| format == QCOW2)
    }
}

/// The last part of an image's path. The drivers spell the directory in several ways, and keep a chain in `NAME.snap`.
pub(crate) fn image_name(path: &str) -> &str {
    image_path(path).rsplit('/').next().unwrap_or_default()
}

/// The path of an image, given that of any file in its chain.
pub(crate) fn image_path(path: &str) -> &str {
    path.rsplit_once(".snap/").map_or(path, |(image, _)| image)
}
