//! The files in datastores of the driver `fs` that belong to no image.
//!
//! onepod removes a file only if a marker proves that the file never became an image. Every other file is only named: after the
//! restore of an older database, or on storage that another cloud uses too, an unknown file may be the only copy of an image.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use one_xmlrpc::{Endpoint, Object, Pool, fields};
use onepod_os::error::BoxError;
use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;
use onepod_settings::auth;
use onepod_status::StatusBoard;
use tokio::task::spawn_blocking;

pub mod guard;
mod marker;
pub mod references;

use marker::Marker;

/// A file or a marker that has changed within this many seconds may belong to a running import.
const IDLE_SECONDS: i64 = 120;

fields! {
    mod datastore {
        ID = "ID",
        DS_MAD = "DS_MAD",
        BASE_PATH = "BASE_PATH",
    }
}

const DATASTORES: Pool = Pool::datastores(datastore::PATHS);

fields! {
    mod image {
        ID = "ID",
        SOURCE = "SOURCE",
    }
}

const IMAGES: Pool = Pool::images(image::PATHS);

/// The timer `check-image-files`: removes the partial files of interrupted imports, and puts other unused files into the status.
pub async fn check(oned: &Endpoint, paths: &Paths, board: &StatusBoard) -> Result<(), BoxError> {
    // The time is from before oned's answer, so that an image that becomes ready meanwhile is not reported.
    let idle_before = Timestamp::now().as_second() - IDLE_SECONDS;
    // Without an answer the last findings stay: oned's own probe reports that.
    let Ok((directories, used)) = read_cloud(oned, paths).await else {
        return Ok(());
    };
    let board = board.clone();
    let sweep_all = move || {
        let mut unused = BTreeMap::new();
        let mut outcome = Ok(());
        for directory in directories {
            outcome = outcome.and(remove_interrupted(&directory, &used, idle_before));
            unused.extend(find_unused(&directory, &used, idle_before));
        }
        board.set_unused_image_files(unused);
        outcome
    };
    Ok(spawn_blocking(sweep_all).await??)
}

/// The directories of the datastores, and the hashes that images use. Paths are not compared, because links give a file several.
async fn read_cloud(oned: &Endpoint, paths: &Paths) -> Result<(Vec<PathBuf>, BTreeSet<String>), BoxError> {
    let client = auth::log_in(oned, None, paths).await?;
    let mut directories = Vec::new();
    let mut used = BTreeSet::new();
    let add_directory = |datastore: &Object| {
        if let (Some("fs"), Some(path)) = (
            datastore.get(datastore::DS_MAD),
            datastore.get(datastore::BASE_PATH),
        ) {
            directories.push(Path::new(path).components().collect());
        }
    };
    client.objects(&DATASTORES, add_directory).await?;
    let add_hashes = |image: &Object| {
        let source = image.get(image::SOURCE).unwrap_or_default();
        used.extend(source.split('/').filter_map(hash_of).map(str::to_owned));
    };
    client.objects(&IMAGES, add_hashes).await?;
    Ok((directories, used))
}

/// The driver names an image with 32 hexadecimal digits, and adds `.tmp`, `.snap` or `.md5sum` for the files that go with it.
fn hash_of(name: &str) -> Option<&str> {
    let hash = name.split('.').next()?;
    (hash.len() == 32 && hash.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(hash)
}

fn remove_interrupted(directory: &Path, used: &BTreeSet<String>, idle_before: i64) -> Result<(), FileError> {
    for marker in Marker::list(directory) {
        if marker.last_heartbeat() < idle_before {
            for path in marker.remove_with_files(used)? {
                tracing::info!(
                    "check-image-files: removed {}, the partial file of an interrupted import",
                    path.display()
                );
            }
        }
    }
    Ok(())
}

fn find_unused(directory: &Path, used: &BTreeSet<String>, idle_before: i64) -> BTreeMap<String, u64> {
    let importing: BTreeSet<String> = Marker::list(directory).iter().flat_map(Marker::hashes).collect();
    let unused = |name: String| {
        hash_of(&name).filter(|hash| !used.contains(*hash) && !importing.contains(*hash))?;
        let path = directory.join(name);
        let metadata = path.symlink_metadata().ok()?;
        (metadata.mtime() < idle_before).then(|| (path.display().to_string(), disk_usage(&path, &metadata)))
    };
    // The pod has no directory for a datastore that only its bridge hosts reach.
    files::names(directory)
        .unwrap_or_default()
        .into_iter()
        .filter_map(unused)
        .collect()
}

/// In bytes. An image from an archive is a directory.
fn disk_usage(path: &Path, metadata: &Metadata) -> u64 {
    let entries = metadata.is_dir().then(|| fs::read_dir(path).ok()).flatten();
    let sizes = entries
        .into_iter()
        .flatten()
        .flatten()
        .filter_map(|entry| Some(disk_usage(&entry.path(), &entry.metadata().ok()?)));
    metadata.blocks() * 512 + sizes.sum::<u64>()
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    /// A datastore with the marker and the partial file of an import, and the name of that file.
    fn importing() -> (TempDir, Marker, String) {
        let datastore = tempfile::tempdir().unwrap();
        let marker = Marker::create(datastore.path(), 7).unwrap();
        let name = marker.hashes().next().unwrap();
        fs::write(datastore.path().join(&name), "partial").unwrap();
        (datastore, marker, name)
    }

    /// Runs the timer's work much later. Returns the numbers of files that remain, and of those that are reported.
    fn sweep(datastore: &TempDir, used: &BTreeSet<String>) -> (usize, usize) {
        remove_interrupted(datastore.path(), used, i64::MAX).unwrap();
        (
            files::names(datastore.path()).unwrap().len(),
            find_unused(datastore.path(), used, i64::MAX).len(),
        )
    }

    #[test]
    fn a_stalled_import_is_neither_removed_nor_reported() {
        let (datastore, marker, name) = importing();
        remove_interrupted(datastore.path(), &[].into(), marker.last_heartbeat()).unwrap();
        assert!(datastore.path().join(name).exists());
        assert!(find_unused(datastore.path(), &[].into(), i64::MAX).is_empty());
    }

    #[test]
    fn an_import_cannot_succeed_after_its_files_were_removed() {
        let (datastore, marker, name) = importing();
        fs::create_dir_all(datastore.path().join(name + ".tmp/unpacked")).unwrap();
        assert_eq!(sweep(&datastore, &[].into()), (0, 0));
        assert!(marker.remove().is_err());
    }

    #[test]
    fn a_complete_file_that_the_database_does_not_know_stays() {
        let (datastore, marker, _) = importing();
        marker.remove().unwrap();
        assert_eq!(sweep(&datastore, &[].into()), (1, 1));
    }

    #[test]
    fn the_source_of_an_image_stays() {
        let (datastore, _, name) = importing();
        fs::create_dir(datastore.path().join(format!("{name}.snap"))).unwrap();
        assert_eq!(sweep(&datastore, &[name].into()), (2, 0));
    }

    #[test]
    fn a_restored_marker_proves_nothing() {
        let (datastore, ..) = importing();
        let restored = tempfile::tempdir().unwrap();
        for name in files::names(datastore.path()).unwrap() {
            fs::copy(datastore.path().join(&name), restored.path().join(&name)).unwrap();
        }
        assert_eq!(sweep(&restored, &[].into()), (1, 1));
    }

    #[test]
    fn files_stay_if_two_clouds_have_imported_the_same_id() {
        let (datastore, marker, _) = importing();
        fs::write(datastore.path().join(marker.hashes().nth(1).unwrap()), "other").unwrap();
        assert_eq!(sweep(&datastore, &[].into()), (2, 2));
    }
}
