//! Looks for the images and disks that the database expects on this front-end, and adds up those that no backup has.

use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use onepod_database::local_files::{self, DEFAULT_LOCATION, LocalFile};
use onepod_os::error::BoxError;
use onepod_os::files::mounts;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_status::checks::{FilesView, MissingFile};
use onepod_status::{BackupView, StatusBoard};
use tokio::task::spawn_blocking;

/// The default datastores for images and for files. Others may be read-only on purpose.
const DEFAULT_DATASTORES: [&str; 2] = ["1", "2"];

pub(super) async fn watch(settings: impl Fn() -> Settings, paths: &Paths, board: &StatusBoard) {
    let mut has_failed = false;
    loop {
        let started = Instant::now();
        board.update_checks(|checks| _ = checks.files.unchecked_since.get_or_insert_with(Timestamp::now));
        match check(&settings(), paths, board.backup()).await {
            Ok(view) => {
                board.update_checks(|checks| checks.files = view);
                has_failed = false;
                super::pause(started, Duration::from_mins(2)).await;
            }
            Err(error) => {
                if !std::mem::replace(&mut has_failed, true) {
                    tracing::warn!("status: cannot check the files of images and virtual machines: {error}");
                }
                super::pause(started, super::INTERVAL).await;
            }
        }
    }
}

async fn check(
    settings: &Settings,
    paths: &Paths,
    backup: Option<BackupView>,
) -> Result<FilesView, BoxError> {
    let location = local_files::location(settings, paths)?;
    let files = local_files::list(&location, settings, paths).await?;
    let backup = backup.filter(|_| {
        settings
            .backup()
            .is_some_and(|backup| backup.include.contains("datastores"))
    });
    let (directory, own_paths) = (location.clone(), paths.clone());
    let mut view = spawn_blocking(move || inspect(files, &directory, backup.as_ref(), &own_paths)).await?;
    if !view.missing.is_empty() {
        // Meanwhile a user may have deleted the image, or resumed the guest.
        let files = local_files::list(&location, settings, paths).await?;
        let expected: BTreeSet<&Path> = files
            .iter()
            .filter(|file| file.is_settled)
            .map(|file| file.path.as_path())
            .collect();
        view.missing
            .retain(|file| expected.contains(Path::new(&file.path)));
    }
    Ok(view)
}

/// `backup` is the last one, if backups include the datastores.
fn inspect(files: Vec<LocalFile>, location: &Path, backup: Option<&BackupView>, paths: &Paths) -> FilesView {
    let mut view = FilesView::default();
    let saved_at = backup
        .and_then(|backup| backup.last_success)
        .map(Timestamp::as_second);
    let mut saved = 0;
    for file in files {
        for part in parts(&file.path) {
            // A thin disk has fewer blocks than bytes.
            let bytes = part.len().min(part.blocks() * 512);
            // The transfer of a guest keeps the time of its last write, but not that of the inode.
            if file.path.starts_with(DEFAULT_LOCATION) && Some(part.ctime()) <= saved_at {
                saved += bytes;
            } else {
                view.bytes_without_backup += bytes;
            }
        }
        if file.is_missing(paths) {
            view.missing.push(MissingFile::new(
                file.object,
                file.id,
                file.name,
                file.path.display().to_string(),
            ));
        }
    }
    // A smaller backup was made before the datastores were included.
    if backup.is_some_and(|backup| backup.total_bytes < saved) {
        view.bytes_without_backup += saved;
    }
    for directory in DEFAULT_DATASTORES.map(|id| location.join(id)) {
        if !directory
            .ancestors()
            .find(|path| path.exists())
            .is_some_and(mounts::is_writable)
        {
            view.read_only.push(directory.display().to_string());
        }
    }
    view
}

/// A disk's file, and those of its snapshots.
fn parts(disk: &Path) -> impl Iterator<Item = Metadata> {
    let snapshots = fs::read_dir(format!("{}.snap", disk.display()))
        .into_iter()
        .flatten()
        .flatten();
    let all = snapshots
        .flat_map(|entry| entry.metadata())
        .chain(fs::symlink_metadata(disk));
    all.filter(Metadata::is_file)
}
