//! Lists a tree, with the metadata by which a later start recognises an unchanged file without reading it.

use std::collections::BTreeMap;
use std::fs;
use std::io::{ErrorKind, Read as _};
use std::path::{Path, PathBuf};

use onepod_os::files::regular::{self, Links};
use onepod_os::files::{self, FileError, failed, mounts};
use onepod_os::format;
use rustix::fs::{AtFlags, FileType, Statx, StatxAttributes, StatxFlags};
use sha2::{Digest as _, Sha256};

use super::tree::Entry;

/// After this many paths the event loop gets a turn: a few milliseconds of work.
const PATHS_PER_TURN: usize = 64;

/// After this many digested bytes the event loop gets a turn.
const BYTES_PER_TURN: usize = 1 << 20;

/// Directories that the user may replace by links to other places.
const LINKABLE_DIRECTORIES: [&str; 2] = ["etc", "hooks"];

/// What is at a path, before any file is read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Found {
    File(Stamp),
    /// An empty file of root, which a container runtime has created to mount a file there.
    MountTarget,
    Other(Entry),
}

/// Metadata of a file. Files with equal stamps are taken for the same content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Stamp {
    /// In bytes.
    pub(super) size: u64,
    /// Time of the last change to the content, in nanoseconds since 1970.
    pub(super) modified: i128,
    /// Time of the last change to content or metadata, in nanoseconds since 1970.
    pub(super) changed: i128,
    /// Permission bits.
    pub(super) mode: u32,
}

impl Stamp {
    fn new(found: &Statx) -> Self {
        let nanoseconds =
            |at: rustix::fs::StatxTimestamp| i128::from(at.tv_sec) * 1_000_000_000 + i128::from(at.tv_nsec);
        Self {
            size: found.stx_size,
            modified: nanoseconds(found.stx_mtime),
            changed: nanoseconds(found.stx_ctime),
            mode: u32::from(found.stx_mode) & 0o7777,
        }
    }

    fn is_executable(&self) -> bool {
        self.mode & 0o100 != 0
    }

    /// Whether the content is the same. Other metadata may differ: the kubelet changes it when it opens the volume to the
    /// pod's group.
    pub(super) fn has_content_of(&self, other: &Self) -> bool {
        (self.size, self.modified, self.is_executable())
            == (other.size, other.modified, other.is_executable())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    /// All of it can be read, and nothing is mounted in it.
    Image,
    /// The user may have linked, mounted or closed parts of it, and a killed start may have left unfinished files.
    Volume,
}

/// Lists `root` and the directories that `enters` accepts, by relative path. Links are not followed, but for [`LINKABLE_DIRECTORIES`] of the volume.
/// Unfinished files there are removed.
pub(super) async fn scan(
    root: &Path,
    source: Source,
    enters: impl Fn(&Path) -> bool,
) -> Result<BTreeMap<PathBuf, Found>, FileError> {
    let mut tree = BTreeMap::new();
    let mut open = vec![PathBuf::new()];
    while let Some(directory) = open.pop() {
        let path = root.join(&directory);
        let entries = match fs::read_dir(&path) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::PermissionDenied && source == Source::Volume => {
                tree.insert(directory, Found::Other(Entry::Other));
                continue;
            }
            Err(error) => return Err(failed("list", &path)(error)),
        };
        for entry in entries {
            if tree.len() % PATHS_PER_TURN == 0 {
                tokio::task::yield_now().await;
            }
            let name = entry.map_err(failed("list", &path))?.file_name();
            let relative = directory.join(&name);
            let absolute = path.join(&name);
            let found = look(&absolute, source, &relative)?;
            if found == Found::Other(Entry::Directory) {
                if enters(&relative) {
                    open.push(relative.clone());
                }
            } else if source == Source::Volume && files::is_unfinished(&name) {
                fs::remove_file(&absolute).map_err(failed("remove", &absolute))?;
                continue;
            }
            tree.insert(relative, found);
        }
    }
    Ok(tree)
}

fn look(path: &Path, source: Source, relative: &Path) -> Result<Found, FileError> {
    let found = stat(path)?;
    let kind = FileType::from_raw_mode(u32::from(found.stx_mode));
    if source == Source::Volume {
        if found.stx_attributes.contains(StatxAttributes::MOUNT_ROOT) {
            return Ok(Found::Other(Entry::Mount));
        }
        if kind == FileType::RegularFile && found.stx_size == 0 && mounts::is_roots(found.stx_uid) {
            return Ok(Found::MountTarget);
        }
        let is_linkable = LINKABLE_DIRECTORIES
            .iter()
            .any(|name| relative == Path::new(name));
        if kind == FileType::Symlink && is_linkable && path.is_dir() {
            return Ok(Found::Other(Entry::Directory));
        }
    }
    Ok(match kind {
        FileType::RegularFile => Found::File(Stamp::new(&found)),
        FileType::Directory => Found::Other(Entry::Directory),
        FileType::Symlink => Found::Other(Entry::Link(fs::read_link(path).map_err(failed("read", path))?)),
        _ => Found::Other(Entry::Other),
    })
}

/// The stamp of a regular file.
pub(super) fn stamp(path: &Path) -> Result<Option<Stamp>, FileError> {
    let found = stat(path)?;
    let is_file = FileType::from_raw_mode(u32::from(found.stx_mode)) == FileType::RegularFile;
    Ok(is_file.then(|| Stamp::new(&found)))
}

fn stat(path: &Path) -> Result<Statx, FileError> {
    rustix::fs::statx(
        rustix::fs::CWD,
        path,
        AtFlags::SYMLINK_NOFOLLOW,
        StatxFlags::BASIC_STATS,
    )
    .map_err(|error| failed("look at", path)(error.into()))
}

/// Digests a file. One that may not be read is [`Entry::Other`].
pub(super) async fn read(path: &Path, stamp: &Stamp) -> Result<Entry, FileError> {
    let mut file = match regular::open(path, Links::Refuse) {
        Ok(file) => file,
        Err(error) if error.kind() == ErrorKind::PermissionDenied => return Ok(Entry::Other),
        Err(error) => return Err(failed("read", path)(error)),
    };
    let mut hash = Sha256::new();
    let mut buffer = vec![0; 64 * 1024];
    let mut bytes = 0;
    loop {
        let count = match file.read(&mut buffer) {
            Ok(0) => break,
            Ok(count) => count,
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            Err(error) => return Err(failed("read", path)(error)),
        };
        hash.update(buffer.get(..count).unwrap_or_default());
        bytes += count;
        if bytes >= BYTES_PER_TURN {
            bytes = 0;
            tokio::task::yield_now().await;
        }
    }
    Ok(Entry::File {
        digest: format::hexadecimal(&hash.finalize()),
        executable: stamp.is_executable(),
    })
}
