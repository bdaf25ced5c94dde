//! Reads one log file, and notices when its content is replaced.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use crate::files::regular::{self, Links};
use crate::log::capture::Lines;

/// The number of bytes that are read before the next file has its turn.
pub(super) const CHUNK: usize = 16 * 1024;

/// The number of bytes before the position that are compared to see whether the file is still the same.
const FINGERPRINT: usize = 64;

/// The maximum number of chunks that are read from a copy.
const MAX_COPY_CHUNKS: usize = 64;

/// Device and inode.
pub(super) type FileId = (u64, u64);

#[derive(Debug)]
pub(super) struct OpenLog {
    file: File,
    pub(super) output: Lines,
    pub(super) id: FileId,
    position: u64,
    /// The last bytes before the position.
    fingerprint: Vec<u8>,
}

impl OpenLog {
    pub(super) fn at_start(path: &Path, output: Lines) -> io::Result<Self> {
        let file = open(path)?;
        let metadata = file.metadata()?;
        Ok(Self {
            file,
            output,
            id: (metadata.dev(), metadata.ino()),
            position: 0,
            fingerprint: Vec::new(),
        })
    }

    pub(super) fn at_end(path: &Path, output: Lines) -> io::Result<Self> {
        let mut log = Self::at_start(path, output)?;
        log.position = log.file.metadata()?.len();
        let length = log.position.min(FINGERPRINT as u64);
        log.fingerprint = vec![0; usize::try_from(length).unwrap_or(FINGERPRINT)];
        log.file
            .read_exact_at(&mut log.fingerprint, log.position - length)?;
        Ok(log)
    }

    /// Reads the next chunk. Returns whether there was one.
    pub(super) fn read(&mut self, path: &Path) -> bool {
        if !self.is_same() {
            self.read_rest_of_copy(path);
            self.output.finish();
            self.position = 0;
            self.fingerprint.clear();
        }
        let mut buffer = [0; CHUNK];
        let length = self.file.read_at(&mut buffer, self.position).unwrap_or(0);
        self.feed(buffer.get(..length).unwrap_or_default());
        length > 0
    }

    fn feed(&mut self, chunk: &[u8]) {
        self.position += chunk.len() as u64;
        let end = chunk.len().saturating_sub(FINGERPRINT);
        self.fingerprint.extend(chunk.iter().skip(end));
        self.fingerprint
            .drain(..self.fingerprint.len().saturating_sub(FINGERPRINT));
        self.output.feed(chunk);
    }

    /// Whether the file still has the content that was read. After a truncation it may have grown again beyond the position, but
    /// the content differs.
    pub(super) fn is_same(&self) -> bool {
        let length = self.file.metadata().map_or(0, |metadata| metadata.len());
        length >= self.position && self.has_fingerprint(&self.file)
    }

    fn has_fingerprint(&self, file: &File) -> bool {
        let mut buffer = [0; FINGERPRINT];
        let Some(found) = buffer.get_mut(..self.fingerprint.len()) else {
            return false;
        };
        let start = self.position - found.len() as u64;
        file.read_exact_at(found, start).is_ok() && *found == *self.fingerprint
    }

    /// Reads the lines that were copied to `NAME.1` before the truncation and are not read yet.
    fn read_rest_of_copy(&mut self, path: &Path) {
        let Ok(copy) = open(&path.with_added_extension("1")) else {
            return;
        };
        // Without a fingerprint, nothing shows that it is a copy of this file.
        if self.fingerprint.is_empty() || !self.has_fingerprint(&copy) {
            return;
        }
        let mut buffer = [0; CHUNK];
        for _ in 0..MAX_COPY_CHUNKS {
            let length = copy.read_at(&mut buffer, self.position).unwrap_or(0);
            if length == 0 {
                break;
            }
            self.feed(buffer.get(..length).unwrap_or_default());
        }
    }

    pub(super) fn is_deleted(&self) -> bool {
        self.file
            .metadata()
            .map_or(true, |metadata| metadata.nlink() == 0)
    }
}

fn open(path: &Path) -> io::Result<File> {
    regular::open(&resolve(path)?, Links::Refuse)
}

/// The path itself, or the target of a link to a file in the same directory. Fails if the link leads elsewhere.
fn resolve(path: &Path) -> io::Result<PathBuf> {
    let Ok(target) = fs::read_link(path) else {
        return Ok(path.to_owned());
    };
    let directory = path.parent().unwrap_or(path);
    match target.file_name() {
        Some(name) if directory.join(&target).parent() == Some(directory) => Ok(directory.join(name)),
        _ => Err(io::Error::new(
            ErrorKind::InvalidInput,
            "it is a link that leads out of its directory",
        )),
    }
}

/// The ID of the file behind a path.
pub(super) fn file_id(path: &Path) -> Option<FileId> {
    let metadata = fs::symlink_metadata(resolve(path).ok()?).ok()?;
    Some((metadata.dev(), metadata.ino()))
}
