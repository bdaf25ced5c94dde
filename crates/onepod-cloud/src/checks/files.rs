//! Looks for the images and disks that the database expects on this front-end, and adds up those that no backup has.

use std::collections::BTreeSet;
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
    let has_all_datastores = settings
        .backup()
        .is_some_and(|backup| backup.include.contains("datastores"));
    let saved = backup.map_or(Saved::Nothing, |backup| {
        match (has_all_datastores, backup.disks_saved) {
            (true, _) => Saved::Datastores(Box::new(backup)),
            (false, time) => time.map_or(Saved::Nothing, Saved::OwnVolumes),
        }
    });
    let (directory, own_paths) = (location.clone(), paths.clone());
    let mut view = spawn_blocking(move || inspect(files, &directory, &saved, &own_paths)).await?;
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

/// What the last backup has.
enum Saved {
    Nothing,
    OwnVolumes(Timestamp),
    Datastores(Box<BackupView>),
}

impl Saved {
    fn has(&self, file: &LocalFile, paths: &Paths) -> bool {
        let changed = file.changed(paths);
        match self {
            Self::Nothing => false,
            Self::OwnVolumes(time) => file.is_only_on_own_volume(paths) && changed <= Some(time.as_second()),
            Self::Datastores(backup) => {
                file.path.starts_with(DEFAULT_LOCATION)
                    && changed <= backup.last_success.map(Timestamp::as_second)
            }
        }
    }
}

fn inspect(files: Vec<LocalFile>, location: &Path, saved: &Saved, paths: &Paths) -> FilesView {
    let mut view = FilesView::default();
    let mut saved_bytes = 0;
    for file in files {
        if saved.has(&file, paths) {
            saved_bytes += file.bytes(paths);
        } else {
            view.bytes_without_backup += file.bytes(paths);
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
    if matches!(saved, Saved::Datastores(backup) if backup.total_bytes < saved_bytes) {
        view.bytes_without_backup += saved_bytes;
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
