//! Registers the lost images of an adopted guest again, because oned and the LVM driver need the image of every disk.

use jiff::Timestamp;
use onepod_os::error::{BoxError, fail};
use roxmltree::Node;

use crate::FrontEnd;
use crate::xml::{Path as _, element};

/// `enum DiskType` of `include/Image.h`.
const DISK_TYPES: [&str; 4] = ["FILE", "CDROM", "BLOCK", "RBD"];

/// `onedb fsck` sets the state and the counts.
const FIXED: &str = "<STATE>1</STATE><PREV_STATE>1</PREV_STATE><RUNNING_VMS>0</RUNNING_VMS><CLONING_OPS>0</CLONING_OPS>\
    <CLONING_ID>-1</CLONING_ID><TARGET_SNAPSHOT>-1</TARGET_SNAPSHOT><PATH/><FS/><VMS/><CLONES/><APP_CLONES/>\
    <SNAPSHOTS><ALLOW_ORPHANS>NO</ALLOW_ORPHANS><CURRENT_BASE>-1</CURRENT_BASE><NEXT_SNAPSHOT>0</NEXT_SNAPSHOT></SNAPSHOTS>\
    <BACKUP_INCREMENTS/><BACKUP_DISK_IDS/><PERMISSIONS><OWNER_U>1</OWNER_U><OWNER_M>1</OWNER_M><OWNER_A>0</OWNER_A>\
    <GROUP_U>0</GROUP_U><GROUP_M>0</GROUP_M><GROUP_A>0</GROUP_A><OTHER_U>0</OTHER_U><OTHER_M>0</OTHER_M><OTHER_A>0</OTHER_A></PERMISSIONS>";

/// The images belong to oneadmin, because a disk does not tell whose its image was.
pub(super) async fn statements(vm: Node<'_, '_>, front_end: FrontEnd<'_>) -> Result<Vec<String>, BoxError> {
    let mut images = front_end.ids("image_pool", "TRUE").await?;
    let datastores = front_end.ids("datastore_pool", "TRUE").await?;
    let mut statements = Vec::new();
    for disk in vm.all("TEMPLATE/DISK") {
        let Some(id) = disk.number("IMAGE_ID").filter(|id| images.insert(*id)) else {
            continue;
        };
        if !disk
            .number("DATASTORE_ID")
            .is_some_and(|id| datastores.contains(&id))
        {
            return fail(format!(
                "the datastore of its image {id} does not exist. Stop the guest, and import its disks as images"
            ));
        }
        let name = format!("recovered-{id}");
        statements.push(format!(
            "INSERT INTO image_pool (oid, name, body, uid, gid, owner_u, group_u, other_u) VALUES ({id}, '{name}', {}, 0, 0, 1, 0, 0)",
            front_end.rows.literal(&document(id, &name, disk))
        ));
    }
    Ok(statements)
}

fn document(id: i32, name: &str, disk: Node<'_, '_>) -> String {
    let now = Timestamp::now().as_second();
    let copied = |names: &[&str]| {
        names
            .iter()
            .map(|name| element(name, disk.string(name)))
            .collect::<String>()
    };
    let elements = [
        element("ID", &id),
        "<UID>0</UID><GID>0</GID><UNAME>oneadmin</UNAME><GNAME>oneadmin</GNAME>".to_owned(),
        element("NAME", name),
        element("TYPE", &u8::from(disk.string("TYPE").ends_with("CDROM"))),
        element(
            "DISK_TYPE",
            &DISK_TYPES
                .iter()
                .position(|kind| *kind == disk.string("DISK_TYPE"))
                .unwrap_or_default(),
        ),
        element("PERSISTENT", &u8::from(disk.string("PERSISTENT") == "YES")),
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
