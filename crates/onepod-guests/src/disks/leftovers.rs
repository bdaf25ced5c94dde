//! Tells the copy of a detached persistent disk from an attached one, for a guest without a domain. The local drivers write such a disk
//! back to its image, and leave the file in the guest's folder (7.4.0, `mvds`).

use std::cmp::Ordering;

use super::found::Found;
use crate::guest::{Guest, Whereabouts};
use crate::record::Record;
use crate::storage::folder::DiskFile;
use crate::vm::Vm;
use crate::vm::disk::Disk;

pub(super) enum Leftover {
    SameAsImage,
    /// The image was written back by rsync, or used later, or only copied without its times. Either file can have the newest data.
    OlderThanImage,
}

/// For a disk that the virtual machine has.
pub(super) fn of_known_disk(found: &Found<'_>, disk: &Disk, vm: &Vm, record: &Record) -> Option<Leftover> {
    let copy = unused_copy(found)?.stamp?;
    let image = record.written_images.get(&disk.persistent_image?)?;
    // tar keeps whole seconds in both directions, so the file with a fraction is the original, unless it has moved since.
    let is_original = !image.has_fraction && (copy.has_fraction || copy.changed > vm.last_event);
    match image.modified.cmp(&copy.modified) {
        Ordering::Less => None,
        Ordering::Equal => is_original.then_some(Leftover::SameAsImage),
        Ordering::Greater => Some(Leftover::OlderThanImage),
    }
}

/// For a file that the virtual machine does not have: whether it was already there, as it is now, at the machine's last known event.
pub(super) fn predates(found: &Found<'_>, vm: &Vm, seen: &Guest, record: &Record) -> bool {
    // An operation on an unconfirmed guest started from the outdated list of disks, so it does not vouch for that list.
    if vm.last_event > *record.adopted.get(&vm.guest.id).unwrap_or(&record.since) {
        return false;
    }
    let is_id_free = |file: &&DiskFile| vm.disks.iter().all(|disk| disk.id != file.id);
    let stamp = unused_copy(found).filter(is_id_free).and_then(|file| file.stamp);
    // A new disk can have the modification time of its image. On the front-end, a restore renews the inodes.
    stamp.is_some_and(|stamp| match seen.place {
        Whereabouts::Host(_) => stamp.changed <= vm.last_event,
        _ => stamp.modified <= vm.last_event,
    })
}

fn unused_copy<'a>(found: &Found<'a>) -> Option<&'a DiskFile> {
    found
        .file
        .filter(|file| file.link.is_none() && found.drive.is_none())
}
