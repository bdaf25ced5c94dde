//! The field `storage` of `/status`: how full the pod's volumes are, and what takes space without a use.

use std::collections::BTreeMap;

use jiff::Timestamp;
use onepod_os::files::space::Space;
use onepod_os::format;
use serde::{Deserialize, Serialize};

use crate::StatusBoard;
use crate::inventory::MAX_MEASUREMENT_AGE;
use crate::words::words;

const LOG_DIRECTORY: &str = "/var/log/one";

/// With fewer free bytes than this, the services may have failed to write a line since the last measurement.
const MIN_LOG_BYTES: u64 = 64 << 10;

/// What happens when the volume of a directory has no space left. A warning has the first two, which are the worst.
const IMPACTS: [(&str, &str); 4] = [
    ("/var/lib/one/vms", "virtual machines cannot start or move"),
    ("/var/lib/one/datastores", "new images fail"),
    (LOG_DIRECTORY, "log lines are lost"),
    ("/var/tmp", "uploads fail"),
];

words! {
    /// How much of a volume's bytes or inodes is left, whichever is less.
    #[non_exhaustive]
    VolumeState {
        Ok "ok"
        NearlyFull "nearly-full"
        Full "full"
    }
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StorageView {
    /// By mount path.
    pub volumes: BTreeMap<String, VolumeView>,
    /// When `/var/log/one` last had no space. The services drop their lines silently then, so nobody can count those lines.
    pub log_lines_lost_at: Option<Timestamp>,
    /// The size in bytes of each file in an image datastore that no image uses, by path.
    pub unused_image_files: BTreeMap<String, u64>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[non_exhaustive]
pub struct VolumeView {
    pub state: VolumeState,
    /// The device number, which the mounts of one file system share.
    pub device: u64,
    pub measured_at: Timestamp,
    #[serde(flatten)]
    pub space: Space,
}

impl VolumeView {
    fn new(device: u64, space: Space) -> Self {
        let state = if space.bytes.is_full() || space.inodes.is_full() {
            VolumeState::Full
        } else if space.bytes.is_nearly_full() || space.inodes.is_nearly_full() {
            VolumeState::NearlyFull
        } else {
            VolumeState::Ok
        };
        Self {
            state,
            device,
            measured_at: Timestamp::now(),
            space,
        }
    }

    /// A volume keeps its last values while its file server hangs.
    pub(crate) fn is_stale(self, now: Timestamp) -> bool {
        now.duration_since(self.measured_at) > MAX_MEASUREMENT_AGE
    }

    fn describe(self) -> String {
        let Space { bytes, inodes, .. } = self.space;
        let state = match self.state {
            VolumeState::Ok => "has space",
            VolumeState::NearlyFull => "is nearly full",
            VolumeState::Full => "is full",
        };
        let inodes = if inodes.is_nearly_full() {
            format!(" and {} of {} inodes", inodes.free, inodes.total)
        } else {
            String::new()
        };
        format!(
            "{state}: {} of {}{inodes} are free",
            format::bytes(bytes.free),
            format::bytes(bytes.total)
        )
    }
}

impl StorageView {
    /// A message for each file system that is full or nearly full, with all of its mount paths. Full ones come first.
    pub fn warnings(&self) -> Vec<(VolumeState, String)> {
        let mut systems = BTreeMap::new();
        for (path, volume) in self
            .volumes
            .iter()
            .filter(|(_, volume)| volume.state != VolumeState::Ok)
        {
            // Directories with quotas share a device, but not their size.
            let key = (
                volume.state != VolumeState::Full,
                volume.device,
                volume.space.bytes.total,
            );
            systems
                .entry(key)
                .or_insert((*volume, Vec::new()))
                .1
                .push(path.as_str());
        }
        let warning = |(volume, paths): (VolumeView, Vec<&str>)| {
            let is_affected = |directory| {
                self.mount_of(directory)
                    .is_some_and(|mount| paths.contains(&mount))
            };
            let impacts = IMPACTS
                .into_iter()
                .filter_map(|(directory, impact)| is_affected(directory).then_some(impact));
            let impacts = match impacts.take(2).collect::<Vec<_>>().join(", and ") {
                impacts if impacts.is_empty() => impacts,
                impacts => format!(" Without space, {impacts}."),
            };
            let text = format!(
                "The volume of {} {}.{impacts} Enlarge the volume or free space on it.",
                paths.join(", "),
                volume.describe()
            );
            (volume.state, text)
        };
        systems.into_values().map(warning).collect()
    }

    /// Says why the number of dropped log lines is unknown, if it is.
    pub fn log_loss(&self, now: Timestamp) -> Option<String> {
        let ago = format::span(now.duration_since(self.log_lines_lost_at?));
        Some(format!("unknown, because {LOG_DIRECTORY} had no space {ago} ago"))
    }

    pub(crate) fn mount_of(&self, directory: &str) -> Option<&str> {
        let mut mounts = self.volumes.keys().map(String::as_str);
        mounts.rfind(|mount| std::path::Path::new(directory).starts_with(mount))
    }
}

impl StatusBoard {
    pub fn storage(&self) -> StorageView {
        self.lock().storage.clone()
    }

    /// Records a measurement, and logs when the volume becomes full or ceases to be full.
    pub fn set_volume(&self, path: &str, device: u64, space: Space) {
        let volume = VolumeView::new(device, space);
        let mut shared = self.lock();
        if path == LOG_DIRECTORY && (space.bytes.is_below(MIN_LOG_BYTES) || space.inodes.is_below(1)) {
            shared.storage.log_lines_lost_at = Some(Timestamp::now());
        }
        let before = shared.storage.volumes.insert(path.to_owned(), volume);
        drop(shared);
        let is_full = |volume: VolumeView| volume.state == VolumeState::Full;
        match (before.is_some_and(is_full), is_full(volume)) {
            (false, true) => tracing::warn!("volumes: {path} {}", volume.describe()),
            (true, false) => tracing::info!("volumes: {path} {}", volume.describe()),
            _ => {}
        }
    }

    pub fn set_unused_image_files(&self, files: BTreeMap<String, u64>) {
        self.lock().storage.unused_image_files = files;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: u64 = 1 << 30;

    #[test]
    fn bytes_or_inodes_decide_the_state() {
        for (bytes, inodes, state) in [
            ([2 * GIB, 20 * GIB], [100, 1000], VolumeState::Ok),
            ([0, 0], [0, 0], VolumeState::Ok),
            ([u64::MAX; 2], [u64::MAX; 2], VolumeState::Ok),
            ([GIB, 20 * GIB], [0, 0], VolumeState::NearlyFull),
            ([20 * GIB, 2000 * GIB], [0, 0], VolumeState::NearlyFull),
            ([GIB, GIB], [99, 1000], VolumeState::NearlyFull),
            ([GIB / 2, 20 * GIB], [0, 0], VolumeState::Full),
            ([GIB, GIB], [0, 10], VolumeState::Full),
        ] {
            assert_eq!(
                VolumeView::new(0, Space::new(bytes, inodes)).state,
                state,
                "{bytes:?} {inodes:?}"
            );
        }
    }

    #[test]
    fn a_shared_volume_has_one_warning_with_its_own_impact() {
        let board = StatusBoard::new();
        board.set_volume("/var/lib/one", 1, Space::new([GIB, GIB], [50, 1000]));
        for path in ["/var/lib/one/datastores", "/var/lib/one/vms"] {
            board.set_volume(path, 2, Space::new([0, GIB], [0, 0]));
        }
        let warnings: Vec<_> = board
            .storage()
            .warnings()
            .into_iter()
            .map(|(_, text)| text)
            .collect();
        assert_eq!(
            warnings,
            [
                "The volume of /var/lib/one/datastores, /var/lib/one/vms is full: 0 B of 1.0 GiB are free. Without space, virtual \
             machines cannot start or move, and new images fail. Enlarge the volume or free space on it.",
                "The volume of /var/lib/one is nearly full: 1.0 GiB of 1.0 GiB and 50 of 1000 inodes are free. Enlarge the volume or \
             free space on it.",
            ]
        );
    }
}
