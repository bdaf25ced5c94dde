//! The log stream on standard output, with the records of onepod and of every service.
//!
//! Callers put records into a bounded buffer, and a thread writes them. If nobody reads standard output, the buffer fills up:
//! further lines are dropped and counted, and the stream reports the count when the reader continues. So logging never blocks.
//! Records come from `capture` (pipes), `follow` (files) and `own` (onepod itself).

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, Write as _};
use std::os::fd::{AsFd as _, OwnedFd};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use jiff::Timestamp;
use rustix::event::{PollFd, PollFlags, poll};
use tokio::sync::Notify;

pub mod capture;
mod colour;
pub mod follow;
mod formats;
mod line;
pub mod own;
mod payloads;
mod probe_lines;
mod recent;
mod record;
pub mod redact;
pub mod rotate;
mod tail;
pub mod visible;

pub use line::Format;
pub use line::Severity;
pub use recent::{LogReader, NewRecords};

use recent::RecentRecords;
use redact::Redactor;

/// The maximum number of bytes that wait for the writer: 10,000 lines of 100 bytes.
const BUFFER_SIZE: usize = 1024 * 1024;

/// The writer releases a buffer with more capacity than this after writing it.
const MAX_IDLE_CAPACITY: usize = 64 * 1024;

/// The name of onepod's own records.
const OWN_NAME: &str = "onepod";

/// The stream. Clones write to the same one.
#[derive(Debug, Clone)]
pub struct Log {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    format: Format,
    queue: Mutex<Queue>,
    filled: Condvar,
    written: Condvar,
    /// Wakes the readers of recent records.
    recorded: Notify,
}

#[derive(Debug, Default)]
struct Queue {
    bytes: Vec<u8>,
    recent: RecentRecords,
    redactor: Redactor,
    /// The formatted record, a buffer for reuse.
    record: Vec<u8>,
    /// Dropped lines that the stream has not reported yet.
    unreported: u64,
    /// Dropped lines since the start.
    dropped: u64,
    /// The writer has taken bytes and not finished writing them.
    writing: bool,
}

impl Log {
    /// Starts the stream on standard output.
    pub fn on_stdout(format: Format) -> io::Result<Self> {
        Self::start(format, rustix::io::fcntl_dupfd_cloexec(io::stdout(), 3)?)
    }

    /// Starts the stream on an open file, pipe or socket.
    pub fn start(format: Format, output: OwnedFd) -> io::Result<Self> {
        let shared = Arc::new(Shared {
            format,
            queue: Mutex::default(),
            filled: Condvar::new(),
            written: Condvar::new(),
            recorded: Notify::new(),
        });
        let writer = Arc::clone(&shared);
        thread::Builder::new()
            .name("log".to_owned())
            .spawn(move || write_queue(&writer, &File::from(output)))?;
        Ok(Self { shared })
    }

    /// Logs one record.
    pub fn line(&self, name: &str, severity: Severity, message: &[u8]) {
        let mut batch = self.batch(name);
        let message = batch.redact(message);
        batch.push(None, severity, &message);
    }

    /// Starts a batch of records of one service, which get the same time and are written together.
    fn batch<'a>(&'a self, name: &'a str) -> Batch<'a> {
        Batch {
            queue: Some(self.queue()),
            log: self,
            name,
            time: now(),
        }
    }

    /// Replaces these texts in all further records, and in [`Log::without_secrets`].
    pub fn hide(&self, secrets: impl IntoIterator<Item = String>) {
        self.queue().redactor.add(secrets);
    }

    /// Replaces the secrets in a text that does not go into the stream.
    pub fn without_secrets(&self, text: &str) -> String {
        String::from_utf8_lossy(&self.queue().redactor.redact(text.as_bytes())).into_owned()
    }

    /// The number of lines dropped since the start because nobody read standard output.
    pub fn dropped(&self) -> u64 {
        self.queue().dropped
    }

    /// The names of all services with records.
    pub fn services(&self) -> Vec<String> {
        self.queue().recent.names()
    }

    /// The number of records of each service since the start, including dropped ones.
    pub fn totals(&self) -> Vec<(String, u64)> {
        self.queue().recent.totals()
    }

    /// Reads the records of one service, or of all: first the kept ones, then every new one.
    pub fn reader(&self, service: Option<&str>) -> LogReader {
        LogReader::new(self, service)
    }

    /// Waits until everything is written, up to `timeout`.
    pub fn finish(&self, timeout: Duration) {
        let busy = |queue: &mut Queue| queue.writing || !queue.is_empty();
        drop(
            self.shared
                .written
                .wait_timeout_while(self.queue(), timeout, busy),
        );
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.shared.queue()
    }
}

impl Shared {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn now() -> String {
    format!("{:.3}", Timestamp::now())
}

/// Text without secrets: the stream accepts nothing else.
struct Redacted<'a>(Cow<'a, [u8]>);

/// Records of one service, written together on drop.
struct Batch<'a> {
    /// `Some` until the drop.
    queue: Option<MutexGuard<'a, Queue>>,
    log: &'a Log,
    name: &'a str,
    time: String,
}

impl Batch<'_> {
    fn redact<'a>(&self, text: &'a [u8]) -> Redacted<'a> {
        Redacted(match &self.queue {
            Some(queue) => queue.redactor.redact(text),
            None => Cow::Borrowed(text),
        })
    }

    /// Adds one record, or counts its lines as dropped if the buffer is full. `time` defaults to that of the batch.
    fn push(&mut self, time: Option<&str>, severity: Severity, message: &Redacted<'_>) {
        let Some(queue) = self.queue.as_deref_mut() else {
            return;
        };
        queue.record.clear();
        line::append(
            &mut queue.record,
            self.log.shared.format,
            time.unwrap_or(&self.time),
            severity,
            self.name,
            &message.0,
        );
        let record = queue.record.strip_suffix(b"\n").unwrap_or(&queue.record);
        queue.recent.push(self.name, record);
        // After the first drop, everything is dropped until the writer continues: so the report is where the gap is.
        if queue.unreported > 0 || queue.bytes.len() + queue.record.len() > BUFFER_SIZE {
            let lines = message.0.split(|byte| *byte == b'\n').count() as u64;
            queue.unreported += lines;
            queue.dropped += lines;
            return;
        }
        queue.bytes.extend_from_slice(&queue.record);
    }
}

impl Drop for Batch<'_> {
    fn drop(&mut self) {
        // The guard is dropped first: whoever wakes up needs the lock.
        if self.queue.take().is_some_and(|queue| !queue.is_empty()) {
            self.log.shared.filled.notify_one();
        }
        self.log.shared.recorded.notify_waiters();
    }
}

impl Queue {
    fn is_empty(&self) -> bool {
        self.bytes.is_empty() && self.unreported == 0
    }
}

/// The writer thread, which runs until the process exits.
fn write_queue(shared: &Shared, output: &File) {
    let mut bytes = Vec::new();
    loop {
        let mut queue = shared.queue();
        queue.writing = false;
        shared.written.notify_all();
        let mut queue = shared
            .filled
            .wait_while(queue, |queue| queue.is_empty())
            .unwrap_or_else(PoisonError::into_inner);
        std::mem::swap(&mut queue.bytes, &mut bytes);
        let dropped = std::mem::take(&mut queue.unreported);
        queue.writing = true;
        drop(queue);
        if dropped > 0 {
            let message = format!("{dropped} log lines were dropped because standard output was not read");
            let format = shared.format;
            let severity = Severity::Warning;
            line::append(&mut bytes, format, &now(), severity, OWN_NAME, message.as_bytes());
        }
        // If standard output is closed, the services still keep running.
        let _ = write_all(output, &bytes);
        bytes.clear();
        if bytes.capacity() > MAX_IDLE_CAPACITY {
            bytes = Vec::new();
        }
    }
}

/// Writes everything, even if another process has made the output non-blocking.
fn write_all(mut output: &File, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match output.write(bytes) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(written) => bytes = bytes.get(written..).unwrap_or_default(),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                poll(
                    &mut [PollFd::from_borrowed_fd(output.as_fd(), PollFlags::OUT)],
                    None,
                )?;
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
