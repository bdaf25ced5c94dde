//! Compares persistent images with their files and volumes, which a guest may have changed and detached since the backup.

use std::collections::BTreeMap;

use onepod_os::error::BoxError;

use crate::FrontEnd;
use crate::storage::folder::{DiskFile, Stamps};
use crate::storage::volumes::Volumes;

const POOL: &str = "image_pool";
const PERSISTENT: &str = "body LIKE '%<PERSISTENT>1<%'";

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
