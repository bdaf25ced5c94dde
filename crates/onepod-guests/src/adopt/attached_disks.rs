//! Describes the disks that were attached after a guest's last known description, as oned would have (7.4.0, `disk_attribute` of
//! `Image.cc` and `Datastore.cc`).

use std::collections::BTreeSet;

use one_objects::datastore::COPYING_DRIVERS;
use one_objects::xml::{self, Document, Node, element};
use one_objects::{datastore, image};
use onepod_os::error::BoxError;

use super::persistent_copies::NewImage;
use super::unknown_images;
use super::values::{self, Values};
use crate::FrontEnd;
use crate::disks::Change;
use crate::disks::found::Found;
use crate::guest::Guest;
use crate::storage::folder::image_name;
use crate::storage::volumes;
use crate::vm::Vm;
use crate::vm::disk::pool_or_default;

#[derive(Default)]
pub(super) struct Attached {
    /// Their elements `DISK`.
    pub(super) xml: String,
    /// The files whose image is not known, and which may have been persistent.
    pub(super) new_images: Vec<NewImage>,
    /// The ids of the other files without a known image.
    pub(super) volatile: Vec<u32>,
}

pub(super) async fn describe(
    changes: &[Change<'_>],
    vm: &Vm,
    guest: &Guest,
    front_end: FrontEnd<'_>,
) -> Result<Attached, BoxError> {
    let found: Vec<&Found<'_>> = changes
        .iter()
        .filter_map(|change| match change {
            Change::Attached(found) => Some(found),
            _ => None,
        })
        .collect();
    let kept: Vec<_> = vm
        .disks
        .iter()
        .filter(|disk| !changes.contains(&Change::Detached(disk.id)))
        .collect();
    let mut targets: BTreeSet<String> = kept.iter().map(|disk| disk.target.clone()).collect();
    let mut last_id = kept
        .iter()
        .map(|disk| disk.id)
        .chain(found.iter().filter_map(|found| found.id()))
        .max()
        .unwrap_or_default();
    let prefix = kept.first().and_then(|disk| disk.target.get(..2)).unwrap_or("vd");
    let inherited = [front_end.inherited("DATASTORE")?, front_end.inherited("IMAGE")?];
    let mut attached = Attached::default();
    for found in found {
        let by_hand = || {
            format!(
                "nothing describes its {found}, which was attached after its last boot. Run `onepod recover dismiss {}`, power it off, \
                 and copy that disk before you attach another one, which can erase it",
                guest.id
            )
        };
        let state = found.state(found.format()).ok_or_else(by_hand)?;
        let id = found.id().unwrap_or_else(|| {
            last_id += 1;
            last_id
        });
        let unused_target = || {
            ('a'..='z')
                .map(|letter| format!("{prefix}{letter}"))
                .find(|target| targets.insert(target.clone()))
        };
        let target = found
            .drive
            .map(|drive| drive.target.clone())
            .or_else(unused_target)
            .ok_or_else(by_hand)?;
        let mut image = image(found, front_end).await?;
        let mut is_new_copy = false;
        if let (None, Some(file), false) = (&image, found.file, is_read_only(found)) {
            image = unknown_images::describe(file, front_end).await?;
            is_new_copy = image.is_some() && file.link.is_none();
            attached.new_images.extend(image.as_ref().map(|_| NewImage {
                disk: id,
                is_in_place: !is_new_copy,
            }));
        }
        let image = image.as_deref().map(Document::parse).transpose()?;
        let image = image.as_ref().map(Document::root);
        let datastore = image
            .map_or(guest.datastore, |image| image.number("DATASTORE_ID"))
            .ok_or_else(by_hand)?;
        let datastore = front_end
            .body("datastore_pool", datastore)
            .await?
            .ok_or_else(by_hand)?;
        let datastore = Document::parse(&datastore)?;

        let mut values = of_datastore(datastore.root(), &inherited[0]);
        values.extend(of_disk(found, id, target, state.mebibytes));
        match image {
            Some(image) => {
                let is_clone = found.has_own_data() && !is_new_copy;
                values.extend(of_image(image, found, is_clone, &inherited[1]));
            }
            None => attached.volatile.extend(found.file.map(|_| id)),
        }
        if is_new_copy && !COPYING_DRIVERS.contains(&datastore.root().string("TM_MAD")) {
            // The driver of a shared datastore expects a link, and would write nothing back.
            values.insert("TM_MAD", COPYING_DRIVERS[0].to_owned());
        }
        attached.xml += &xml::vector("DISK", values);
    }
    Ok(attached)
}

/// The XML of the disk's image. A full copy of a file does not name its image.
async fn image(found: &Found<'_>, front_end: FrontEnd<'_>) -> Result<Option<String>, BoxError> {
    let of_volume = found.volume.map(|(name, _)| volumes::image(name));
    let Some(name) = of_volume
        .map(image_name)
        .or_else(|| found.file?.image())
        .filter(|name| *name != "one-sys")
    else {
        return Ok(None);
    };
    let is_it =
        |image: Node<'_>| (image_name(image.string("SOURCE")) == name).then(|| image.source().to_owned());
    let known = front_end
        .read("image_pool", "TRUE", is_it)
        .await?
        .into_values()
        .next();
    let (None, Some(source)) = (&known, of_volume) else {
        return Ok(known);
    };
    // Ceph's name has the id of a lost image, which `images` then registers again.
    let has_pool = |datastore: Node<'_>| {
        let is_it = datastore.number("TYPE") == Some(datastore::Type::Image)
            && datastore.string("TM_MAD") == "ceph"
            && pool_or_default(datastore.string("TEMPLATE/POOL_NAME")) == volumes::pool(source);
        is_it.then_some(())
    };
    let datastore = front_end
        .read("datastore_pool", "TRUE", has_pool)
        .await?
        .into_keys()
        .next();
    let id: Option<i32> = name.strip_prefix("one-").and_then(|id| id.parse().ok());
    let (id, datastore) = id
        .zip(datastore)
        .ok_or_else(|| format!("no datastore has its image {source:?}"))?;
    let content = [
        element("ID", &id),
        element("NAME", &format!("recovered-{id}")),
        element("SOURCE", source),
        element("DATASTORE_ID", &datastore),
    ];
    Ok(Some(format!("<IMAGE>{}</IMAGE>", content.concat())))
}

/// As a volatile disk.
fn of_disk(found: &Found<'_>, id: u32, target: String, mebibytes: u64) -> Values<'static> {
    Values::from([
        ("DISK_ID", id.to_string()),
        ("DEV_PREFIX", target.chars().take(2).collect()),
        ("TARGET", target),
        ("SIZE", mebibytes.to_string()),
        ("DRIVER", found.format().to_owned()),
        ("FORMAT", found.format().to_owned()),
        ("TYPE", "fs".to_owned()),
        ("DISK_TYPE", found.volume.map_or("FILE", |_| "RBD").to_owned()),
        ("READONLY", yes_or_no(is_read_only(found))),
    ])
}

fn of_datastore<'a>(datastore: Node<'a>, inherited: &[String]) -> Values<'a> {
    let mut values = values::inherited(datastore.find("TEMPLATE"), inherited);
    values.extend(values::copied(
        datastore,
        [
            ("DATASTORE", "NAME"),
            ("DATASTORE_ID", "ID"),
            ("TM_MAD", "TM_MAD"),
            ("CLONE_TARGET", "TEMPLATE/CLONE_TARGET"),
            ("LN_TARGET", "TEMPLATE/LN_TARGET"),
            ("CLUSTER_ID", "CLUSTERS/ID"),
        ],
    ));
    values
}

fn of_image<'a>(image: Node<'a>, found: &Found<'_>, is_clone: bool, inherited: &[String]) -> Values<'a> {
    let is_persistent = !is_clone && !is_read_only(found);
    let is_cdrom = image.number("TYPE") == Some(image::Type::Cdrom);
    let kind = match found.volume {
        Some(_) if is_cdrom => "RBD_CDROM",
        Some(_) => "RBD",
        None if is_cdrom => "CDROM",
        None => "FILE",
    };
    let mut values = values::inherited(image.find("TEMPLATE"), inherited);
    values.extend(values::copied(
        image,
        [
            ("IMAGE", "NAME"),
            ("IMAGE_ID", "ID"),
            ("SOURCE", "SOURCE"),
            ("ORIGINAL_SIZE", "SIZE"),
        ],
    ));
    values.extend([
        ("TYPE", kind.to_owned()),
        ("CLONE", yes_or_no(is_clone)),
        ("SAVE", yes_or_no(is_persistent)),
        ("DISK_SNAPSHOT_TOTAL_SIZE", "0".to_owned()),
    ]);
    if is_persistent {
        values.insert("PERSISTENT", "YES".to_owned());
    }
    values
}

fn is_read_only(found: &Found<'_>) -> bool {
    found.drive.is_some_and(|drive| drive.is_read_only)
}

fn yes_or_no(value: bool) -> String {
    if value { "YES" } else { "NO" }.to_owned()
}
