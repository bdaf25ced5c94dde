//! The free space and the free inodes of a file system, and how much of them is too little.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use rustix::fs::StatVfsMountFlags;
use serde::{Deserialize, Serialize};

use super::{FileError, failed};
use crate::paths::Paths;

/// The reserve has at least this many bytes, so that a fast writer cannot use it up between two measurements.
const MIN_RESERVED_BYTES: u64 = 16 << 20;
const MAX_RESERVED_BYTES: u64 = 1 << 30;
const MAX_RESERVED_INODES: u64 = 10_000;

/// Bytes or inodes. A file system without a limit reports a total of 0, and never runs short.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Capacity {
    pub total: u64,
    /// Without what only root may use.
    pub free: u64,
    /// The part of the data volume that images must leave free for oned's own files.
    pub reserve: u64,
}

impl Capacity {
    pub fn is_below(self, amount: u64) -> bool {
        self.total > 0 && self.free < amount
    }

    /// The percentage is that of the alert `OpenNebulaVolumeNearlyFull`.
    pub fn nearly_full_below(self) -> u64 {
        self.total / 10
    }

    pub fn is_nearly_full(self) -> bool {
        self.is_below(self.nearly_full_below())
    }

    /// The percentage is that of the alert `OpenNebulaVolumeFull`, but a large disk with gigabytes left is not full.
    pub fn is_full(self) -> bool {
        self.is_below((self.total.div_ceil(100) * 3).min(self.reserve))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Space {
    pub bytes: Capacity,
    pub inodes: Capacity,
}

impl Space {
    /// Blocks while a file server does not answer.
    pub fn of(directory: &Path) -> Result<Self, FileError> {
        let system = rustix::fs::statvfs(directory)
            .map_err(|error| failed("find the free space of", directory)(error.into()))?;
        let bytes = [system.f_bavail, system.f_blocks].map(|blocks| blocks.saturating_mul(system.f_frsize));
        Ok(Self::new(bytes, [system.f_favail, system.f_files]))
    }

    pub fn new([free_bytes, bytes]: [u64; 2], [free_inodes, inodes]: [u64; 2]) -> Self {
        Self {
            bytes: Capacity {
                total: bytes,
                free: free_bytes,
                reserve: (bytes / 20).clamp(MIN_RESERVED_BYTES, MAX_RESERVED_BYTES),
            },
            inodes: Capacity {
                total: inodes,
                free: free_inodes,
                reserve: inodes.div_ceil(20).min(MAX_RESERVED_INODES),
            },
        }
    }
}

/// Whether a directory is on a volume of oned's own files. Any other may become full, because that harms nothing else.
pub fn has_reserve(directory: &Path, paths: &Paths) -> bool {
    let device = |path: &Path| path.metadata().ok().map(|metadata| metadata.dev());
    [paths.data(), paths.vms()]
        .iter()
        .any(|own| device(own) == device(directory))
}

/// The bytes that disks may take in a directory, which need not exist yet. Blocks like [`Space::of`].
pub fn room(directory: &Path, paths: &Paths) -> Result<u64, FileError> {
    let existing = directory
        .ancestors()
        .find(|path| path.exists())
        .unwrap_or(directory);
    let Space { bytes, inodes } = Space::of(existing)?;
    let reserve = |capacity: Capacity| {
        if has_reserve(existing, paths) {
            capacity.reserve
        } else {
            0
        }
    };
    let is_read_only =
        rustix::fs::statvfs(existing).is_ok_and(|system| system.f_flag.contains(StatVfsMountFlags::RDONLY));
    Ok(if is_read_only || inodes.is_below(reserve(inodes) + 1) {
        0
    } else if bytes.total == 0 {
        u64::MAX
    } else {
        bytes.free.saturating_sub(reserve(bytes))
    })
}
