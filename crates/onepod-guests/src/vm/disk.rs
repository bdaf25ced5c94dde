//! A disk in OpenNebula's XML of a virtual machine (7.4.0, `VirtualMachineDisk.cc` and `Snapshots.cc`).

use std::collections::BTreeSet;

use one_objects::xml::Node;

use crate::storage::folder::RAW;
use crate::text::bounded;

/// The transfer drivers whose files in a guest's folder have a known layout.
const FILE_DRIVERS: [&str; 5] = ["local", "ssh", "shared", "qcow2", "ceph"];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Store {
    File,
    /// Ceph's name, with the pool.
    Volume(String),
    /// The driver makes this disk again at each boot.
    Context,
    /// LVM, iSCSI and addons, whose disks are not compared.
    Other,
}

#[derive(Debug, Clone)]
pub(crate) struct Disk {
    pub(crate) id: u32,
    pub(crate) target: String,
    pub(crate) store: Store,
    pub(crate) source: String,
    pub(crate) format: String,
    pub(crate) is_read_only: bool,
    pub(crate) is_shareable: bool,
    pub(crate) persistent_image: Option<i32>,
    pub(crate) mebibytes: u64,
    /// Whether a resize has set its size. The size of an image can be an estimate from before its download.
    pub(crate) is_enlarged: bool,
    pub(crate) snapshots: BTreeSet<u32>,
    /// The snapshots of its image. oned lists them for a copy too, but only some drivers copy them.
    pub(crate) inherited_snapshots: BTreeSet<u32>,
    pub(crate) active_snapshot: Option<u32>,
    pub(crate) next_snapshot: u32,
}

impl Disk {
    pub(super) fn all(vm: Node<'_>) -> Vec<Self> {
        let nodes = vm
            .all("TEMPLATE/DISK")
            .into_iter()
            .chain(vm.find("TEMPLATE/CONTEXT"));
        nodes.filter_map(|disk| Self::read(disk, vm)).collect()
    }

    fn read(disk: Node<'_>, vm: Node<'_>) -> Option<Self> {
        let id = disk.number("DISK_ID")?;
        let list = snapshot_list(vm, id);
        let snapshots = |wanted: &dyn Fn(Node<'_>) -> bool| -> BTreeSet<u32> {
            let all = list.iter().flat_map(|list| list.all("SNAPSHOT"));
            all.filter(|snapshot| wanted(*snapshot))
                .filter_map(|snapshot| snapshot.number("ID"))
                .collect()
        };
        let is_copy = disk.string("CLONE") == "YES";
        let mebibytes = disk.number("SIZE").unwrap_or_default();
        let formats = [disk.string("DRIVER"), disk.string("FORMAT")];
        Some(Self {
            id,
            target: bounded(disk.string("TARGET")),
            store: store(disk, vm.string("ID")),
            source: bounded(disk.string("SOURCE")),
            format: formats
                .into_iter()
                .find(|name| !name.is_empty())
                .unwrap_or(RAW)
                .to_lowercase(),
            is_read_only: disk.string("READONLY") == "YES",
            is_shareable: disk.string("SHAREABLE") == "YES",
            persistent_image: disk.number("IMAGE_ID").filter(|_| is_persistent(disk)),
            mebibytes,
            is_enlarged: disk
                .number("ORIGINAL_SIZE")
                .is_some_and(|original: u64| original < mebibytes),
            snapshots: snapshots(&|_| true),
            inherited_snapshots: snapshots(&|snapshot| {
                is_copy && snapshot.number::<i64>("DATE") < vm.number("STIME")
            }),
            active_snapshot: snapshots(&|snapshot| snapshot.string("ACTIVE") == "YES").pop_last(),
            next_snapshot: list
                .and_then(|list| list.number("NEXT_SNAPSHOT"))
                .unwrap_or_default(),
        })
    }
}

/// Whether the disk's image is persistent. oned decides `SAVE` for the disk of each image, but keeps a `PERSISTENT` of the machine's
/// owner (`Image::disk_attribute`).
pub(crate) fn is_persistent(disk: Node<'_>) -> bool {
    disk.string("PERSISTENT") == "YES" && disk.string("SAVE") != "NO"
}

/// The element `SNAPSHOTS` of a disk.
pub(crate) fn snapshot_list(vm: Node<'_>, disk: u32) -> Option<Node<'_>> {
    vm.all("SNAPSHOTS")
        .into_iter()
        .find(|list| list.number("DISK_ID") == Some(disk))
}

/// As in `LibVirtDriverKVM.cc`.
fn store(disk: Node<'_>, vm: &str) -> Store {
    let [id, source, pool] = ["DISK_ID", "SOURCE", "POOL_NAME"].map(|name| disk.string(name));
    let volume = |name: &str| Store::Volume(bounded(name));
    match (disk.string("DISK_TYPE"), source, disk.string("CLONE")) {
        _ if disk.name() == "CONTEXT" => Store::Context,
        ("RBD", "", _) => volume(&format!("{}/one-sys-{vm}-{id}", pool_or_default(pool))),
        ("RBD", _, "YES") => volume(&format!("{source}-{vm}-{id}")),
        ("RBD", _, _) => volume(source),
        _ if FILE_DRIVERS.contains(&disk.string("TM_MAD")) => Store::File,
        _ => Store::Other,
    }
}

/// The pool of Ceph for an attribute `POOL_NAME`.
pub(crate) fn pool_or_default(name: &str) -> &str {
    if name.is_empty() { "one" } else { name }
}

/// The element `DISK` with this id.
pub(crate) fn element(vm: Node<'_>, id: u32) -> Option<Node<'_>> {
    vm.all("TEMPLATE/DISK")
        .into_iter()
        .find(|disk| disk.number("DISK_ID") == Some(id))
}

#[test]
fn only_oned_makes_the_image_of_a_disk_persistent() {
    for (save, expected) in [("YES", Some(3)), ("NO", None)] {
        let xml = format!(
            "<VM><TEMPLATE><DISK><DISK_ID>0</DISK_ID><IMAGE_ID>3</IMAGE_ID><PERSISTENT>YES</PERSISTENT><SAVE>{save}</SAVE></DISK></TEMPLATE></VM>"
        );
        let disks = Disk::all(one_objects::xml::Document::parse(&xml).unwrap().root());
        assert_eq!(disks[0].persistent_image, expected, "{save}");
    }
}
