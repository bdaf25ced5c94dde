//! Makes the images agree with an adopted guest. Lost ones are registered again, because oned and the LVM driver need the image of every disk.

use std::collections::BTreeSet;

use jiff::Timestamp;
use one_objects::image::{DiskType, State, Type};
use one_objects::xml::{self, Edits, Node, element};
use onepod_os::error::{BoxError, fail};

use super::persistent_copies::NewImage;
use crate::FrontEnd;
use crate::front_end::among;
use crate::vm::Vm;
use crate::vm::disk::{is_persistent, snapshot_list};

/// `onedb fsck` corrects the state and the counts.
const FIXED: &str = "<RUNNING_VMS>0</RUNNING_VMS><CLONING_OPS>0</CLONING_OPS>\
    <CLONING_ID>-1</CLONING_ID><TARGET_SNAPSHOT>-1</TARGET_SNAPSHOT><PATH/><FS/><VMS/><CLONES/><APP_CLONES/>\
    <SNAPSHOTS><ALLOW_ORPHANS>NO</ALLOW_ORPHANS><CURRENT_BASE>-1</CURRENT_BASE><NEXT_SNAPSHOT>0</NEXT_SNAPSHOT></SNAPSHOTS>\
    <BACKUP_INCREMENTS/><BACKUP_DISK_IDS/><PERMISSIONS><OWNER_U>1</OWNER_U><OWNER_M>1</OWNER_M><OWNER_A>0</OWNER_A>\
    <GROUP_U>0</GROUP_U><GROUP_M>0</GROUP_M><GROUP_A>0</GROUP_A><OTHER_U>0</OTHER_U><OTHER_M>0</OTHER_M><OTHER_A>0</OTHER_A></PERMISSIONS>";

/// Each with its id and its name.
pub(super) struct Owner {
    pub(super) user: (i32, String),
    pub(super) group: (i32, String),
}

/// A lost image belongs to oneadmin, because a disk does not tell whose it was. One that is made from the guest's own file belongs to
/// the guest's owner.
pub(super) async fn statements(
    vm: Node<'_>,
    new_images: &[NewImage],
    guests_owner: &Owner,
    front_end: FrontEnd<'_>,
) -> Result<Vec<String>, BoxError> {
    let oneadmin = Owner {
        user: (0, "oneadmin".to_owned()),
        group: (0, "oneadmin".to_owned()),
    };
    let mut images = BTreeSet::new();
    let datastores = front_end.ids("datastore_pool", "TRUE").await?;
    let mut statements = Vec::new();
    for disk in vm.all("TEMPLATE/DISK") {
        let Some(id) = disk.number("IMAGE_ID").filter(|id| images.insert(*id)) else {
            continue;
        };
        if let Some(old) = front_end.body("image_pool", id).await? {
            let new = xml::edit(&old, |image, edits| correct(image, disk, vm, edits))?;
            if new != old {
                statements.push(front_end.rows.compare_and_swap("image_pool", id, &old, &new));
            }
            continue;
        }
        if !disk
            .number("DATASTORE_ID")
            .is_some_and(|id| datastores.contains(&id))
        {
            return fail(format!(
                "the datastore of its image {id} does not exist. Stop the guest, and import its disks as images"
            ));
        }
        let name = format!("recovered-{id}");
        let is_guests_file = |new: &NewImage| !new.is_in_place && disk.number("DISK_ID") == Some(new.disk);
        let owner = if new_images.iter().any(is_guests_file) {
            guests_owner
        } else {
            &oneadmin
        };
        let (user, group) = (owner.user.0, owner.group.0);
        statements.push(format!(
            "INSERT INTO image_pool (oid, name, body, uid, gid, owner_u, group_u, other_u) VALUES ({id}, '{name}', {}, {user}, {group}, 1, 0, 0)",
            front_end.rows.literal(&xml::edit(&document(id, &name, owner, disk), |image, edits| correct(image, disk, vm, edits))?)
        ));
    }
    Ok(statements)
}

/// Fails if a virtual machine that is not locked could write to a persistent image of this one.
pub(super) async fn expect_exclusive(
    vm: &Vm,
    locked: &BTreeSet<i32>,
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    let other_user = |image: Node<'_>| {
        let is_exclusive = image.string("PERSISTENT") == "1"
            && !image
                .string("TEMPLATE/PERSISTENT_TYPE")
                .eq_ignore_ascii_case("SHAREABLE");
        let mut users = image.numbers("VMS/ID").into_iter();
        users.find(|id| is_exclusive && *id != vm.guest.id && !locked.contains(id))
    };
    match front_end
        .read("image_pool", &among(&vm.guest.persistent_images), other_user)
        .await?
        .pop_first()
    {
        Some((image, other)) => fail(format!(
            "VM {other} has its persistent image {image} too. Detach that disk from VM {other}"
        )),
        None => Ok(()),
    }
}

fn correct(image: Node<'_>, disk: Node<'_>, vm: Node<'_>, edits: &mut Edits) {
    // The backup has caught the image's download or copy.
    if image.number("STATE").is_some_and(State::is_locked) && !disk.string("SOURCE").is_empty() {
        edits.set(image, "SOURCE", disk.string("SOURCE"));
        edits.set(image, "FORMAT", disk.string("FORMAT"));
        edits.set(image, "STATE", &State::Ready.number());
    }
    // The next guest of a persistent image takes its size and its snapshots from the image.
    if is_persistent(disk) {
        edits.set(image, "PERSISTENT", &1);
        edits.set(image, "SIZE", disk.string("SIZE"));
        if let Some(list) = disk.number("DISK_ID").and_then(|id| snapshot_list(vm, id)) {
            let content: String = list
                .children()
                .filter(|child| child.name() != "DISK_ID")
                .map(Node::source)
                .collect();
            edits.replace(image, "SNAPSHOTS", format!("<SNAPSHOTS>{content}</SNAPSHOTS>"));
        }
    } else if disk.string("CLONE") == "YES" && image.string("PERSISTENT") == "1" {
        // The disk may be based on the image's file, which the next guest of a persistent image would write to.
        edits.set(image, "PERSISTENT", &0);
    }
}

fn document(id: i32, name: &str, owner: &Owner, disk: Node<'_>) -> String {
    let now = Timestamp::now().as_second();
    let image_type = if disk.string("TYPE").ends_with("CDROM") {
        Type::Cdrom
    } else {
        Type::Os
    };
    let disk_type = DiskType::named(disk.string("DISK_TYPE")).unwrap_or(DiskType::File);
    let copied = |names: &[&str]| {
        names
            .iter()
            .map(|name| element(name, disk.string(name)))
            .collect::<String>()
    };
    let elements = [
        element("ID", &id),
        element("STATE", &State::Ready.number()),
        element("PREV_STATE", &State::Ready.number()),
        element("UID", &owner.user.0),
        element("GID", &owner.group.0),
        element("UNAME", &owner.user.1),
        element("GNAME", &owner.group.1),
        element("NAME", name),
        element("TYPE", &image_type.number()),
        element("DISK_TYPE", &disk_type.number()),
        element("PERSISTENT", &u8::from(is_persistent(disk))),
        element("REGTIME", &now),
        element("MODTIME", &now),
        element(
            "SIZE",
            &disk
                .number::<u64>("ORIGINAL_SIZE")
                .or(disk.number("SIZE"))
                .unwrap_or_default(),
        ),
        copied(&["SOURCE", "FORMAT", "DATASTORE_ID", "DATASTORE"]),
        format!(
            "<TEMPLATE>{}{}</TEMPLATE>",
            element("DESCRIPTION", disk.string("IMAGE")),
            copied(&["DEV_PREFIX"])
        ),
    ];
    format!("<IMAGE>{}{FIXED}</IMAGE>", elements.concat())
}

#[test]
fn an_image_is_persistent_as_the_adopted_disk_says() {
    for (before, disk, expected) in [
        (0, "<PERSISTENT>YES</PERSISTENT><CLONE>NO</CLONE>", 1),
        (1, "<CLONE>YES</CLONE>", 0),
        (
            1,
            "<PERSISTENT>YES</PERSISTENT><SAVE>NO</SAVE><CLONE>YES</CLONE>",
            0,
        ),
    ] {
        let vm = format!("<VM><DISK>{disk}</DISK></VM>");
        let vm = xml::Document::parse(&vm).unwrap();
        let disk = vm.root().all("DISK")[0];
        let image = format!("<IMAGE><PERSISTENT>{before}</PERSISTENT><SIZE/></IMAGE>");
        let image = xml::edit(&image, |image, edits| correct(image, disk, vm.root(), edits)).unwrap();
        assert!(image.contains(&element("PERSISTENT", &expected)), "{image}");
    }
}
