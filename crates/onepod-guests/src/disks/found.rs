//! The disks that a guest has: the drives of its domain, or else its files and volumes.

use std::fmt;

use crate::guest::Guest;
use crate::storage::disk_state::DiskState;
use crate::storage::domain::Drive;
use crate::storage::folder::{DiskFile, RAW, image_name};
use crate::storage::volumes::{self, Volumes};
use crate::vm::disk::{Disk, Store};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Found<'a> {
    pub(crate) drive: Option<&'a Drive>,
    pub(crate) file: Option<&'a DiskFile>,
    pub(crate) volume: Option<(&'a String, &'a DiskState)>,
}

pub(crate) fn all<'a>(seen: &'a Guest, volumes: &'a Volumes) -> Vec<Found<'a>> {
    let files = seen.folder.as_ref().map_or(&[][..], |folder| &folder.files);
    let Some(domain) = &seen.domain else {
        let files = files.iter().map(|file| Found {
            file: Some(file),
            ..Found::default()
        });
        let volumes = volumes.iter().map(|volume| Found {
            volume: Some(volume),
            ..Found::default()
        });
        return files.chain(volumes).collect();
    };
    let of_drive = |drive: &'a Drive| {
        // After a snapshot, the drive names the image's file and no longer the link. Of two links, the lower one is stale.
        let name = image_name(&drive.source);
        let is_used = |file: &&DiskFile| {
            name == format!("disk.{}", file.id) || file.link.as_deref().map(image_name) == Some(name)
        };
        Found {
            drive: Some(drive),
            file: files.iter().filter(is_used).max_by_key(|file| file.id),
            volume: volumes.get_key_value(&drive.source),
        }
    };
    domain.drives.iter().map(of_drive).collect()
}

impl Found<'_> {
    /// The `DISK_ID` in its name.
    pub(crate) fn id(&self) -> Option<u32> {
        let of_volume = self.volume.and_then(|(name, _)| volumes::split(name));
        self.file.map(|file| file.id).or(of_volume.map(|(_, _, id)| id))
    }

    pub(crate) fn format(&self) -> &str {
        let of_drive = self.drive.map(|drive| drive.format.as_str());
        of_drive
            .or(self.file.map(DiskFile::apparent_format))
            .unwrap_or(RAW)
    }

    pub(crate) fn state(&self, format: &str) -> Option<DiskState> {
        let of_volume = self.volume.map(|(_, state)| state.clone());
        of_volume.or_else(|| self.file?.state(format))
    }

    /// Whether a new disk with its id would replace its data. An image that is used in place would only lose a link.
    pub(crate) fn has_own_data(&self) -> bool {
        match self.file {
            Some(file) => file.link.as_ref().is_none_or(|link| link.starts_with("/dev/")),
            None => self.id().is_some(),
        }
    }

    /// The id and the target of a detached disk are given out again, so they alone do not prove this.
    pub(super) fn is(&self, disk: &Disk) -> bool {
        let has_target = self.drive.is_some_and(|drive| drive.target == disk.target);
        match (&disk.store, self.file) {
            (Store::Volume(name), _) => {
                self.drive
                    .map(|drive| &drive.source)
                    .or(self.volume.map(|(name, _)| name))
                    == Some(name)
            }
            (Store::File, Some(file)) => file.id == disk.id && !self.contradicts(file, disk),
            // During a backup, the drive names a temporary overlay.
            (Store::File, None) => {
                has_target && self.drive.is_some_and(|drive| drive.source.starts_with('/'))
            }
            (Store::Context | Store::Other, _) => has_target || self.id() == Some(disk.id),
        }
    }

    fn contradicts(&self, file: &DiskFile, disk: &Disk) -> bool {
        let has_other_image = !disk.source.is_empty()
            && file
                .link
                .as_ref()
                .is_some_and(|link| image_name(link) != image_name(&disk.source));
        let has_other_drive = self
            .drive
            .is_some_and(|drive| drive.target != disk.target || drive.format != disk.format);
        let has_other_format = !file.can_be(&disk.format);
        let has_lost_its_image = file.is_dangling && file.link.is_some() && self.drive.is_none();
        has_other_image || (!disk.is_read_only && (has_other_drive || has_other_format || has_lost_its_image))
    }
}

impl fmt::Display for Found<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.id(), self.drive) {
            (Some(id), _) => write!(f, "disk {id}"),
            (None, drive) => write!(f, "the image {}", drive.map_or("", |drive| &drive.source)),
        }
    }
}
