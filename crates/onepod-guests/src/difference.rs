//! How a guest differs from the database. The record stores these types, so a new `DifferenceKind` would be a new format.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::guest::{Guest, Whereabouts};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum DifferenceKind {
    /// The database has no such virtual machine, or has terminated it.
    Unknown,
    /// The guest is elsewhere, or has booted although the database has it stopped or in an operation.
    Moved,
    /// The guest is in its place, with other disks or interfaces than in the database.
    Changed,
    /// Nothing proves that the virtual machine is where the database has it.
    Missing,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Difference {
    pub(crate) kind: DifferenceKind,
    /// As it was seen; a missing one as the database has it.
    pub(crate) guest: Guest,
    /// Where the database has it.
    pub(crate) expected: Whereabouts,
    /// Clauses such as "disk 0 has 256 MiB".
    #[serde(default)]
    pub(crate) reasons: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) objections: Vec<Objection>,
}

/// Why a guest was not seen to be the one user of all its disks. `image` is a persistent image, and `vm` the other guest.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Objection {
    /// The image has passed to the other guest.
    Successor { image: i32, vm: i32 },
    /// The image has passed to this guest, and the other one has not lost it yet.
    Predecessor { image: i32, vm: i32 },
    /// The domains of both write to the image.
    SecondDomain { image: i32, vm: i32 },
    /// The storage has a writer for the disk with this id, and no examined host has its domain.
    OpenDisk(u32),
    /// The same for a persistent image.
    OpenImage(i32),
    /// Its last boot was on this host, which is not registered.
    UnknownHost(String),
    /// This pool of Ceph has not said which volumes it has, or which of them are open.
    Unasked(String),
    /// Its volumes exist, and no place has its folder.
    LostFolder,
    /// No place has its folder, and the disk with this id is on storage that the examination cannot list, such as LVM.
    Unlisted(u32),
}

impl fmt::Display for Objection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Successor { image, vm } => write!(f, "its persistent image {image} has passed to VM {vm}"),
            Self::Predecessor { image, vm } => write!(f, "VM {vm} still has its persistent image {image}"),
            Self::SecondDomain { image, vm } => {
                write!(f, "VM {vm} writes to its persistent image {image} too")
            }
            Self::OpenDisk(id) => write!(f, "disk {id} is open on a host that has not been examined"),
            Self::OpenImage(id) => {
                write!(
                    f,
                    "its persistent image {id} is open on a host that has not been examined"
                )
            }
            Self::UnknownHost(name) => write!(f, "its last boot was on {name}, which is not registered"),
            Self::Unasked(pool) => write!(f, "Ceph's pool {pool} has not said who uses its disks"),
            Self::LostFolder => f.write_str("Ceph has its disks"),
            Self::Unlisted(id) => write!(f, "disk {id} is on storage that cannot be examined"),
        }
    }
}

impl Objection {
    /// Whether the guest, or the user of one of its images, may run where nobody has looked.
    pub(crate) fn is_unseen_writer(&self) -> bool {
        matches!(
            self,
            Self::OpenDisk(_) | Self::OpenImage(_) | Self::UnknownHost(_)
        )
    }

    pub(crate) fn is_successor(&self) -> bool {
        matches!(self, Self::Successor { .. })
    }

    pub(crate) fn is_predecessor(&self) -> bool {
        matches!(self, Self::Predecessor { .. })
    }

    pub(crate) fn is_unlisted(&self) -> bool {
        matches!(self, Self::Unlisted(_))
    }

    pub(crate) fn is_unasked(&self) -> bool {
        matches!(self, Self::Unasked(_))
    }
}

impl Difference {
    /// Whether neither a folder nor a volume of the guest was found.
    pub(crate) fn is_gone(&self) -> bool {
        self.kind == DifferenceKind::Missing && !self.has_lost_folder()
    }

    pub(crate) fn has_lost_folder(&self) -> bool {
        self.objections.contains(&Objection::LostFolder)
    }

    /// Whether this persistent image has passed to another guest.
    pub(crate) fn has_lost_image(&self, id: i32) -> bool {
        let is_it =
            |objection: &Objection| matches!(objection, Objection::Successor { image, .. } if *image == id);
        self.objections.iter().any(is_it)
    }
}
