//! Compares persistent images with their files and volumes, which a guest may have changed and detached since the backup.

use std::collections::BTreeMap;

use one_objects::xml::Node;
use onepod_database::ids::VMS;
use onepod_database::rows::LIVE_VMS;
use onepod_os::error::BoxError;

use crate::FrontEnd;
use crate::front_end::among;
use crate::storage::folder::{DiskFile, Stamps, image_name};
use crate::storage::volumes::Volumes;

const POOL: &str = "image_pool";
const PERSISTENT: &str = "body LIKE '%<PERSISTENT>1<%'";

/// What decides who may write to the persistent images of the database.
#[derive(Debug, Default)]
pub(crate) struct PersistentImages {
    /// By the last part of their paths, or by their volumes without the pool.
    ids: BTreeMap<String, i32>,
    by_id: BTreeMap<i32, PersistentImage>,
}

#[derive(Debug)]
pub(crate) struct PersistentImage {
    pub(crate) source: String,
    pub(crate) is_exclusive: bool,
    pub(crate) users: Vec<i32>,
}

impl PersistentImage {
    fn read(image: Node<'_>) -> Option<Self> {
        let kind = image.string("TEMPLATE/PERSISTENT_TYPE").to_uppercase();
        (image.string("PERSISTENT") == "1").then(|| Self {
            source: image.string("SOURCE").to_owned(),
            is_exclusive: !["SHAREABLE", "IMMUTABLE"].contains(&kind.as_str()),
            users: image.numbers("VMS/ID"),
        })
    }
}

impl PersistentImages {
    pub(crate) async fn read(front_end: FrontEnd<'_>) -> Result<Self, BoxError> {
        let mut images = front_end.read(POOL, PERSISTENT, PersistentImage::read).await?;
        let users = among(images.values().flat_map(|image| &image.users));
        let live = front_end.ids(VMS, &format!("{users} AND {LIVE_VMS}")).await?;
        for image in images.values_mut() {
            image.users.retain(|id| live.contains(id));
        }
        Ok(Self::new(images))
    }

    pub(crate) fn new(by_id: BTreeMap<i32, PersistentImage>) -> Self {
        let mut ids = BTreeMap::new();
        for (id, image) in by_id.iter().filter(|(_, image)| !image.source.is_empty()) {
            ids.insert(image_name(&image.source).to_owned(), *id);
        }
        Self { ids, by_id }
    }

    /// The image that is this file or volume. Ceph's names also tell the ids of images that the database has lost.
    pub(crate) fn named(&self, source: &str) -> Option<i32> {
        let name = image_name(source);
        let of_volume = || name.strip_prefix("one-")?.parse().ok();
        self.ids.get(name).copied().or_else(of_volume)
    }

    /// `None` unless the database has it as a persistent image.
    pub(crate) fn is_exclusive(&self, id: i32) -> Option<bool> {
        self.by_id.get(&id).map(|image| image.is_exclusive)
    }

    /// The virtual machines to which the database gives it.
    pub(crate) fn users(&self, id: i32) -> &[i32] {
        self.by_id.get(&id).map_or(&[], |image| &image.users)
    }
}

/// The paths of those that are files, by their ids.
pub(crate) async fn paths(front_end: FrontEnd<'_>) -> Result<BTreeMap<i32, String>, BoxError> {
    front_end
        .read(POOL, PERSISTENT, |image| {
            Some(image.string("SOURCE").to_owned()).filter(|source| source.starts_with('/'))
        })
        .await
}

/// Those whose files are newer than their last detachment. `files` have the ids of their images.
pub(crate) async fn written(files: &[DiskFile], front_end: FrontEnd<'_>) -> Result<Stamps, BoxError> {
    let files = by_id(files);
    front_end
        .read(POOL, PERSISTENT, |image| {
            let stamp = files.get(&image.number("ID")?)?.stamp?;
            (Some(stamp.modified) > image.number("MODTIME")).then_some(stamp)
        })
        .await
}

/// A resize that starts from an outdated size would cut the image off.
pub(crate) async fn raise_sizes(
    files: &[DiskFile],
    pools: &[&Volumes],
    front_end: FrontEnd<'_>,
) -> Result<(), BoxError> {
    let files = by_id(files);
    front_end
        .rewrite(POOL, PERSISTENT, |image, edits| {
            let of_file = || files.get(&image.number("ID")?)?.state(image.string("FORMAT"));
            let state = pools
                .iter()
                .find_map(|pool| pool.get(image.string("SOURCE")).cloned())
                .or_else(of_file);
            if let Some(state) = state.filter(|state| Some(state.mebibytes) > image.number("SIZE")) {
                edits.set(image, "SIZE", &state.mebibytes);
            }
        })
        .await
}

fn by_id(files: &[DiskFile]) -> BTreeMap<u32, &DiskFile> {
    files.iter().map(|file| (file.id, file)).collect()
}
