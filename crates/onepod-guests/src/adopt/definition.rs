//! The XML under which a guest is adopted: its latest description, corrected by what the guest really has.

use one_objects::xml::{self, Document, Edits, Node};
use onepod_os::error::{BoxError, fail};

use super::persistent_copies::NewImage;
use super::{attached_disks, interfaces, persistent_copies, snapshots, values};
use crate::disks::{self, Change};
use crate::guest::Guest;
use crate::record::Record;
use crate::storage::folder::QCOW2;
use crate::vm::disk::{Disk, Store, element as disk, snapshot_list};
use crate::vm::{BACKUP_CONFIG, Vm};
use crate::{FrontEnd, backups};

/// The attributes by which oned finds the device of a running operation. The next operation would act on that device instead of its own.
const MARKS_OF_OPERATIONS: [(&str, &[&str]); 6] = [
    (
        "TEMPLATE/DISK",
        &[
            "ATTACH",
            "CLONING",
            "RESIZE",
            "SIZE_PREV",
            "DISK_SNAPSHOT_ACTIVE",
            "DISK_SNAPSHOT_ID",
            "HOTPLUG_SAVE_AS",
            "HOTPLUG_SAVE_AS_ACTIVE",
            "HOTPLUG_SAVE_AS_SNAPSHOT_ID",
            "HOTPLUG_SAVE_AS_SOURCE",
        ],
    ),
    ("TEMPLATE/NIC", &["ATTACH"]),
    ("TEMPLATE/NIC_ALIAS", &["ATTACH"]),
    ("TEMPLATE/PCI", &["ATTACH"]),
    ("TEMPLATE/SNAPSHOT", &["ACTIVE", "ACTION"]),
    ("TEMPLATE", &["RESIZE", "VNET_UPDATE"]),
];

#[derive(Debug)]
pub(super) struct Definition {
    pub(super) text: String,
    /// What the owner must know about it.
    pub(super) notes: Vec<String>,
    pub(super) new_images: Vec<NewImage>,
}

/// `own` is the XML in the database.
pub(super) async fn of(
    guest: &Guest,
    latest: &str,
    own: Option<&str>,
    record: &Record,
    front_end: FrontEnd<'_>,
) -> Result<Definition, BoxError> {
    let text = xml::edit(&with_known_backups(latest, own)?, end_operation)?;
    let vm = Vm::parse(&text)?;
    if !disks::are_known(&vm, guest, &record.pools) {
        return fail("its disks cannot be read. `onepod recover` ends with the reason");
    }
    let mut changes = disks::changes(&vm, guest, record);
    let mut notes = give_up_passed_images(&mut changes, &vm, guest, record);
    let mut new_images = Vec::new();
    for change in &mut changes {
        let Change::OlderThanImage(id) = *change else {
            continue;
        };
        if !guest.is_running && persistent_copies::is_in_image(id, &vm, guest, front_end).await? {
            *change = Change::Detached(id);
            notes.push(format!("disk {id} is detached, and its image has all its data"));
        } else {
            new_images.push(NewImage {
                disk: id,
                is_in_place: false,
            });
            notes.push(format!(
                "disk {id} has a new persistent image, because its old one has other data"
            ));
        }
    }
    let attached = attached_disks::describe(&changes, &vm, guest, front_end).await?;
    for new in &attached.new_images {
        notes.push(format!(
            "disk {} has a new persistent image, because nothing tells from which image it came",
            new.disk
        ));
    }
    new_images.extend(&attached.new_images);
    let text = xml::edit(&text, |vm, edits| {
        replace_disks(vm, &changes, &attached.xml, edits);
    })?;
    // The attached disks can have snapshots too.
    let changes = disks::changes(&Vm::parse(&text)?, guest, record);
    let text = xml::edit(&text, |vm, edits| {
        for change in &changes {
            correct(vm, change, edits);
        }
        for new in &new_images {
            edits.remove(disk(vm, new.disk).and_then(|disk| disk.find("IMAGE_ID")));
        }
    })?;
    let text = interfaces::correct(&text, guest, front_end).await?;
    let mut definition = Definition {
        text,
        notes,
        new_images,
    };
    definition.keep_backups_working(&attached.volatile)?;
    Ok(definition)
}

/// Takes the persistent images away that have passed to another guest. A disk that uses its image in place is detached, and a copy is
/// left for the comparison with its image. Returns notes for the owner.
fn give_up_passed_images(
    changes: &mut Vec<Change<'_>>,
    vm: &Vm,
    guest: &Guest,
    record: &Record,
) -> Vec<String> {
    let has_passed = |image: &i32| {
        let difference = record.difference(guest.id);
        difference.is_ok_and(|difference| difference.has_lost_image(*image))
    };
    let mut notes = Vec::new();
    for disk in &vm.disks {
        let Some(image) = disk.persistent_image.filter(has_passed) else {
            continue;
        };
        if changes.contains(&Change::Detached(disk.id)) || changes.contains(&Change::OlderThanImage(disk.id))
        {
            continue;
        }
        let mut files = guest.folder.iter().flat_map(|folder| &folder.files);
        if files.any(|file| file.id == disk.id && file.link.is_none()) {
            changes.push(Change::OlderThanImage(disk.id));
        } else {
            changes.push(Change::Detached(disk.id));
            notes.push(format!(
                "disk {} is detached, because another guest has its image {image}",
                disk.id
            ));
        }
    }
    notes
}

/// The images and jobs of later backups are lost, and a retention that waits must go on waiting.
fn with_known_backups(latest: &str, own: Option<&str>) -> Result<String, BoxError> {
    let own = own.map(Document::parse).transpose()?;
    let known = own.as_ref().and_then(|own| own.root().find("BACKUPS"));
    Ok(xml::edit(latest, |vm, edits| {
        if let Some(known) = known {
            edits.replace(vm, "BACKUPS", known.source().to_owned());
        } else {
            edits.remove(vm.all("BACKUPS/BACKUP_IDS/ID"));
            edits.remove(vm.all(&format!("{BACKUP_CONFIG}/BACKUP_JOB_ID")));
        }
    })?)
}

fn end_operation(vm: Node<'_>, edits: &mut Edits) {
    for (path, marks) in MARKS_OF_OPERATIONS {
        for device in vm.all(path) {
            if device.name() == "SNAPSHOT" && device.string("HYPERVISOR_ID").is_empty() {
                edits.remove([device]);
            } else {
                edits.remove(marks.iter().filter_map(|mark| device.find(mark)));
            }
        }
    }
    backups::start_new_chain(vm, edits);
}

fn replace_disks(vm: Node<'_>, changes: &[Change<'_>], attached: &str, edits: &mut Edits) {
    for change in changes {
        if let Change::Detached(id) = change {
            edits.remove(disk(vm, *id).into_iter().chain(snapshot_list(vm, *id)));
        }
    }
    if let Some(template) = vm.find("TEMPLATE") {
        edits.append(template, attached.to_owned());
    }
}

fn correct(vm: Node<'_>, change: &Change<'_>, edits: &mut Edits) {
    match change {
        Change::Resized { id, mebibytes } if let Some(disk) = disk(vm, *id) => {
            edits.set(disk, "SIZE", mebibytes);
        }
        Change::Snapshots(id, state) if let Some(disk) = disk(vm, *id) => {
            snapshots::set_of_disk(vm, disk, *id, state, edits);
        }
        Change::SystemSnapshots(ids) => snapshots::set_of_system(vm, ids, edits),
        _ => {}
    }
}

impl Definition {
    /// `volatile` are the attached files that cannot have had an image. Backups leave volatile disks out by default.
    fn keep_backups_working(&mut self, volatile: &[u32]) -> Result<(), BoxError> {
        let Vm {
            disks,
            system_snapshots,
            ..
        } = Vm::parse(&self.text)?;
        self.text = xml::edit(&self.text, |vm, edits| {
            let Some(backups) = vm.find("BACKUPS") else { return };
            let mut values = backups.find("BACKUP_CONFIG").map_or_default(values::of);
            if !volatile.is_empty() {
                values.insert("BACKUP_VOLATILE", "YES".to_owned());
                values.entry("MODE").or_insert_with(|| "FULL".to_owned());
            }
            let has = |name, value| values.get(name).is_some_and(|other| other == value);
            let is_backed_up =
                |disk: &&Disk| !disk.is_read_only && (!disk.source.is_empty() || volatile.contains(&disk.id));
            // As in `VirtualMachineDisks::backup_increment`.
            let prevents_increments = |disk: &Disk| {
                disk.store == Store::File && (disk.format != QCOW2 || !disk.snapshots.is_empty())
            };
            if has("MODE", "INCREMENT")
                && (!system_snapshots.is_empty()
                    || disks.iter().filter(is_backed_up).any(prevents_increments))
            {
                values.insert("MODE", "FULL".to_owned());
                self.notes
                    .push("its backups are full ones, because it has snapshots or a raw disk".to_owned());
            }
            edits.replace(backups, "BACKUP_CONFIG", xml::vector("BACKUP_CONFIG", values));
        })?;
        Ok(())
    }
}
