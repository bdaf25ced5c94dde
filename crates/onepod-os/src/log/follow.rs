//! Follows log files, for services that do not log to standard output: new lines go into the stream under the service's name.
//!
//! Changes are noticed through inotify, or by polling where that is not available. After a rename the old file is read for as long
//! as its writer keeps it open. After a copy and truncation, unread lines come from the copy. Services can put anything into these
//! directories, so only regular files are read, a limited number of them, and no links that lead out of the directory. Rotation
//! is the job of `rotate`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use super::Log;
use super::capture::{Lines, Tail};
use crate::wakeups::until;

mod file;
mod watch;

use file::{FileId, OpenLog, file_id};
use watch::Watch;

/// The maximum number of chunks, of all files of a pattern together, that are read when a service has exited. Processes that it left
/// behind may still write.
const MAX_CATCH_UP_CHUNKS: usize = 64;

/// The maximum number of files that one pattern follows at a time.
const MAX_FILES: usize = 64;

/// The maximum number of directory entries that are searched. The directory may also contain the logs of virtual machines.
const MAX_ENTRIES: usize = 64 * 1024;

/// If listing a directory takes longer than this, the next listing waits [`SLOW_LISTING_PAUSE`] times as long.
const SLOW_LISTING: Duration = Duration::from_millis(5);
const SLOW_LISTING_PAUSE: u32 = 20;

/// Log files of one service.
#[derive(Debug, Clone)]
pub struct Source {
    /// The service's name.
    pub name: Arc<str>,
    /// The path. Its last component may contain one `*`.
    pub path: PathBuf,
    pub tail: Tail,
}

/// Follows files. Clones share the positions.
#[derive(Debug, Clone)]
pub struct Follower {
    sources: Arc<Mutex<Vec<FileSet>>>,
}

impl Follower {
    /// Skips what the files contain now. Files that appear later are read from their start.
    pub fn new(files: Vec<Source>, log: &Log) -> Self {
        let sources = files.into_iter().map(|files| FileSet::new(files, log)).collect();
        Self {
            sources: Arc::new(Mutex::new(sources)),
        }
    }

    /// Follows the files until the future is dropped.
    pub async fn follow(self) {
        let directories: BTreeSet<_> = self
            .lock()
            .iter()
            .map(|source| source.pattern.directory.clone())
            .collect();
        if directories.is_empty() {
            return;
        }
        let watch = Watch::new(directories).ok();
        loop {
            // Arm first: every change is either read below or reported by the watch.
            let armed = watch.as_ref().filter(|watch| watch.arm().is_ok());
            // One chunk of each file in turn.
            while self.read() {
                tokio::task::yield_now().await;
            }
            let deadline = self.deadline();
            tokio::select! {
                biased;
                () = watch::changed(armed) => {}
                () = until(deadline) => self.flush(Instant::now()),
            }
        }
    }

    /// Reads what a service has written up to now, for example its last lines after its exit.
    pub fn catch_up(&self, name: &str) {
        for source in self.lock().iter_mut().filter(|source| &*source.name == name) {
            source.catch_up();
        }
    }

    /// Reads what all services have written up to now.
    pub fn catch_up_all(&self) {
        self.lock().iter_mut().for_each(FileSet::catch_up);
    }

    /// Reads one chunk of each file. Returns whether there may be more.
    fn read(&self) -> bool {
        let read: usize = self.lock().iter_mut().map(|source| source.read(usize::MAX)).sum();
        read > 0
    }

    fn deadline(&self) -> Option<Instant> {
        let mut sources = self.lock();
        sources.iter_mut().filter_map(FileSet::deadline).min()
    }

    /// Logs the pending records whose deadline has passed.
    fn flush(&self, now: Instant) {
        for log in self.lock().iter_mut().flat_map(FileSet::logs) {
            if log.output.deadline().is_some_and(|deadline| deadline <= now) {
                log.output.flush();
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, Vec<FileSet>> {
        self.sources.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The files that match one pattern.
#[derive(Debug)]
struct FileSet {
    name: Arc<str>,
    pattern: Pattern,
    /// Creates the outputs of new files.
    output: Lines,
    files: BTreeMap<PathBuf, Followed>,
    skipped: Skipped,
    next_listing: Option<Instant>,
    /// Whether a listing was left out. The watch does not report a new file twice, so the listing needs a timer.
    is_listing_postponed: bool,
}

impl FileSet {
    fn new(Source { name, path, tail }: Source, log: &Log) -> Self {
        let mut source = Self {
            output: Lines::new(Arc::clone(&name), log.clone(), tail),
            skipped: Skipped {
                service: Arc::clone(&name),
                paths: BTreeSet::new(),
            },
            name,
            pattern: Pattern::new(&path),
            files: BTreeMap::new(),
            next_listing: None,
            is_listing_postponed: false,
        };
        for path in source.paths() {
            source.open(path, OpenLog::at_end);
        }
        source
    }

    fn open(&mut self, path: PathBuf, open: fn(&Path, Lines) -> io::Result<OpenLog>) {
        let output = self.output.sibling();
        let current = self.skipped.check(&path, open(&path, output));
        if current.is_some() {
            self.files.insert(
                path,
                Followed {
                    current,
                    replaced: None,
                },
            );
        }
    }

    /// The paths that match and may exist. Empty if it is too early to list a slow directory again.
    fn paths(&mut self) -> Vec<PathBuf> {
        let start = Instant::now();
        self.is_listing_postponed = self.next_listing.is_some_and(|next| start < next);
        if self.is_listing_postponed {
            return Vec::new();
        }
        let (paths, complete) = self.pattern.paths();
        let duration = start.elapsed();
        self.next_listing = (duration >= SLOW_LISTING).then(|| start + duration * SLOW_LISTING_PAUSE);
        if !complete {
            let reason = format!("it has more than {MAX_ENTRIES} entries, or {MAX_FILES} such files");
            self.skipped.add(&self.pattern.directory, &reason);
        }
        paths
    }

    /// Reads one chunk of each file, but at most `max` in total. Returns how many files may have more.
    fn read(&mut self, max: usize) -> usize {
        for path in self.paths() {
            // A renamed file is open already.
            if self.files.len() < MAX_FILES
                && !self.files.contains_key(&path)
                && !file_id(&path).is_some_and(|id| self.has_open(id))
            {
                self.open(path, OpenLog::at_start);
            }
        }
        let mut read = 0;
        self.files.retain(|path, file| {
            if read < max {
                read += usize::from(file.read(path, &self.output, &mut self.skipped));
            }
            file.current.is_some() || file.replaced.is_some()
        });
        read
    }

    /// When a pending record or a postponed listing is due.
    fn deadline(&mut self) -> Option<Instant> {
        let listing = self.next_listing.filter(|_| self.is_listing_postponed);
        self.logs()
            .filter_map(|log| log.output.deadline())
            .chain(listing)
            .min()
    }

    fn has_open(&mut self, id: FileId) -> bool {
        self.logs().any(|log| log.id == id)
    }

    fn catch_up(&mut self) {
        // On a busy node any listing can be slow, and no later one would find a new file.
        self.next_listing = None;
        let mut left = MAX_CATCH_UP_CHUNKS;
        while left > 0 {
            match self.read(left) {
                0 => break,
                read => left = left.saturating_sub(read),
            }
        }
        self.logs().for_each(|log| log.output.flush());
    }

    fn logs(&mut self) -> impl Iterator<Item = &mut OpenLog> {
        self.files
            .values_mut()
            .flat_map(|file| [&mut file.current, &mut file.replaced])
            .flatten()
    }
}

/// Paths that are not followed although they match. Each is reported once, and again if it was deleted in between.
#[derive(Debug)]
struct Skipped {
    service: Arc<str>,
    paths: BTreeSet<PathBuf>,
}

impl Skipped {
    /// Reports why a file could not be opened, unless it does not exist.
    fn check<T>(&mut self, path: &Path, opened: io::Result<T>) -> Option<T> {
        match &opened {
            Err(error) if error.kind() != ErrorKind::NotFound => self.add(path, &error.to_string()),
            _ => {
                self.paths.remove(path);
            }
        }
        opened.ok()
    }

    fn add(&mut self, path: &Path, reason: &str) {
        if self.paths.len() < MAX_FILES && self.paths.insert(path.to_owned()) {
            tracing::warn!("{}: {} is not followed: {reason}", self.service, path.display());
        }
    }
}

#[derive(Debug)]
struct Pattern {
    directory: PathBuf,
    /// The start of the name, and its end if there is a `*` in between.
    name: (String, Option<String>),
}

impl Pattern {
    fn new(path: &Path) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        Self {
            directory: path.parent().unwrap_or(path).to_owned(),
            name: match name.split_once('*') {
                Some((start, end)) => (start.to_owned(), Some(end.to_owned())),
                None => (name.into_owned(), None),
            },
        }
    }

    /// The paths that match and may exist, and whether the list is complete.
    fn paths(&self) -> (Vec<PathBuf>, bool) {
        let (start, end) = &self.name;
        let Some(end) = end else {
            return (vec![self.directory.join(start)], true);
        };
        let Ok(mut entries) = self.directory.read_dir() else {
            return (Vec::new(), true);
        };
        let matches = |name: &String| name.strip_prefix(start).is_some_and(|rest| rest.ends_with(end));
        let mut paths: Vec<PathBuf> = entries
            .by_ref()
            .take(MAX_ENTRIES)
            .filter_map(|entry| entry.ok()?.file_name().into_string().ok())
            .filter(matches)
            .map(|name| self.directory.join(name))
            .collect();
        let complete = paths.len() <= MAX_FILES && entries.next().is_none();
        paths.sort_unstable();
        paths.truncate(MAX_FILES);
        (paths, complete)
    }
}

/// The files behind one path.
#[derive(Debug)]
struct Followed {
    current: Option<OpenLog>,
    /// The file that was there before. Its writer may not have noticed the rename yet.
    replaced: Option<OpenLog>,
}

impl Followed {
    /// Reads one chunk. Returns whether there may be more.
    fn read(&mut self, path: &Path, output: &Lines, skipped: &mut Skipped) -> bool {
        let mut more = false;
        if let Some(replaced) = &mut self.replaced {
            let is_same = replaced.is_same();
            if is_same && replaced.read(path) {
                // Its lines are older than those of the new file.
                replaced.output.flush();
                more = true;
            } else if !is_same || replaced.is_deleted() {
                // Nobody can open a deleted file, and a file with other content is no longer this log.
                replaced.output.finish();
                self.replaced = None;
            }
        }
        if let Some(current) = &mut self.current {
            if current.read(path) {
                return true;
            }
            if file_id(path) == Some(current.id) {
                return more;
            }
            current.output.flush();
            if let Some(mut oldest) = std::mem::replace(&mut self.replaced, self.current.take()) {
                oldest.output.finish();
            }
        }
        self.current = skipped.check(path, OpenLog::at_start(path, output.sibling()));
        more || self.current.is_some()
    }
}

#[cfg(test)]
mod tests;
