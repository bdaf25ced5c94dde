//! The files of a release or of the volume, in the form in which they are compared.

use std::collections::BTreeMap;
use std::path::PathBuf;

/// Entries by their paths relative to the tree's root. A directory comes before its contents.
pub(super) type Tree = BTreeMap<PathBuf, Entry>;

/// A path of a tree, as far as releases are compared. Owners, times and other permissions do not count: the kubelet opens
/// files to the pod's group, and that is not a change by the user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Entry {
    Directory,
    File {
        /// SHA-256 in hexadecimal digits.
        digest: String,
        executable: bool,
    },
    Link(PathBuf),
    /// A socket, a device, or a file that may not or need not be read. It belongs to no release.
    Other,
    /// A mount point, which stays because the user has mounted it on purpose.
    Mount,
}

impl Entry {
    pub(super) fn digest(&self) -> Option<&str> {
        match self {
            Self::File { digest, .. } => Some(digest),
            _ => None,
        }
    }

    /// Whether both are files with the same content, executable or not.
    pub(super) fn has_content_of(&self, other: &Self) -> bool {
        self.digest().is_some() && self.digest() == other.digest()
    }
}
