//! The file `.import-IMAGE-START` in a datastore, which exists from the start of an import until just before oned learns the result.
//!
//! The marker lies beside the image, so that every front-end sees it and a snapshot of the volume has both in the same state. Its
//! modification time is the import's heartbeat. Its content is its own inode number, so that a marker that a backup brings back
//! proves nothing about a file that has become complete since.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use jiff::Timestamp;
use onepod_os::files::{self, FileError, failed};

use super::hash_of;

pub(super) const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

const PREFIX: &str = ".import-";

/// A script chooses the name of its file within this many seconds after its start.
const MAX_NAMING_SECONDS: i64 = 120;

/// A script can have run for this many seconds after the last heartbeat.
const HEARTBEAT_MARGIN_SECONDS: i64 = 3;

#[derive(Debug, Clone)]
pub(super) struct Marker {
    directory: PathBuf,
    image: u32,
    /// In seconds since 1970.
    started: i64,
}

impl Marker {
    pub(super) fn create(directory: &Path, image: u32) -> Result<Self, FileError> {
        let marker = Self {
            directory: directory.to_owned(),
            image,
            started: Timestamp::now().as_second(),
        };
        let path = marker.path();
        let mut file = File::create(&path).map_err(failed("create", &path))?;
        let written = file
            .metadata()
            .and_then(|metadata| write!(file, "{}", metadata.ino()));
        written
            .and_then(|()| file.sync_all())
            .map_err(failed("write", &path))?;
        marker.beat();
        Ok(marker)
    }

    pub(super) fn list(directory: &Path) -> Vec<Self> {
        let parse = |name: &String| {
            let (image, started) = name.strip_prefix(PREFIX)?.split_once('-')?;
            Some(Self {
                directory: directory.to_owned(),
                image: image.parse().ok()?,
                started: started.parse().ok()?,
            })
        };
        files::names(directory)
            .unwrap_or_default()
            .iter()
            .filter_map(parse)
            .collect()
    }

    /// A heartbeat that fails can at worst fail the import, which [`Self::remove`] reports.
    pub(super) fn beat(&self) {
        let _ = File::open(self.path()).and_then(|file| file.set_modified(SystemTime::now()));
    }

    /// In seconds since 1970. A marker that cannot be read counts as alive.
    pub(super) fn last_heartbeat(&self) -> i64 {
        self.path()
            .metadata()
            .map_or(i64::MAX, |metadata| metadata.mtime())
    }

    /// The names that the script can have chosen for its file.
    pub(super) fn hashes(&self) -> impl Iterator<Item = String> + use<> {
        let ended = self.last_heartbeat().saturating_add(HEARTBEAT_MARGIN_SECONDS);
        let image = self.image;
        let last = ended.min(self.started.saturating_add(MAX_NAMING_SECONDS));
        // 7.0.2 to 7.4.0, `generate_image_hash` in libfs.sh.
        (self.started..=last).map(move |second| format!("{:x}", md5::compute(format!("{second}:{image}\n"))))
    }

    /// Fails if the marker is gone. So only one of two things happens: the import succeeds, or its files are removed.
    pub(super) fn remove(&self) -> Result<(), FileError> {
        let path = self.path();
        fs::remove_file(&path).map_err(failed("remove", &path))?;
        // A power failure must not bring the marker back. Some network file systems cannot sync a directory, and need not.
        let _ = File::open(&self.directory).and_then(|directory| directory.sync_all());
        Ok(())
    }

    /// Removes the marker and the import's files, unless their hash is `used`. Returns the paths of those files.
    pub(super) fn remove_with_files(&self, used: &BTreeSet<String>) -> Result<Vec<PathBuf>, FileError> {
        let possible: BTreeSet<String> = self.hashes().collect();
        let mut names = files::names(&self.directory)?;
        names.retain(|name| hash_of(name).is_some_and(|hash| possible.contains(hash)));
        let found: BTreeSet<&str> = names.iter().filter_map(|name| hash_of(name)).collect();
        // A second hash is from another cloud that has imported an image of the same id at the same time.
        let is_proven = found.len() == 1
            && !found.iter().any(|hash| used.contains(*hash))
            && self.is_original().unwrap_or(false);
        self.remove()?;
        if !is_proven {
            return Ok(Vec::new());
        }
        let remove = |name: &String| {
            let path = self.directory.join(name);
            let removed = if path.is_dir() {
                fs::remove_dir_all(&path)
            } else {
                fs::remove_file(&path)
            };
            removed.map_err(failed("remove", &path))?;
            Ok(path)
        };
        names.iter().map(remove).collect()
    }

    fn is_original(&self) -> io::Result<bool> {
        let path = self.path();
        Ok(fs::read_to_string(&path)? == path.metadata()?.ino().to_string())
    }

    fn path(&self) -> PathBuf {
        self.directory
            .join(format!("{PREFIX}{}-{}", self.image, self.started))
    }
}
