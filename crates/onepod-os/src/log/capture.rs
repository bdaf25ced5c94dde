//! Captures what a service prints: reads its pipes and turns the bytes into records of the stream.
//!
//! The last record waits briefly for lines that may belong to it. A silent service has no timer.

use std::borrow::Cow;
use std::io::{self, ErrorKind};
use std::os::fd::OwnedFd;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::net::unix::pipe::Receiver;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use super::payloads::Payloads;
use super::probe_lines::ProbeLines;
use super::record::{RecordParser, Sink};
pub use super::tail::Tail;
use super::{Batch, Log, Severity, tail};
use crate::wakeups::until;

/// How long a record waits for the next line that may belong to it.
const LINE_TIMEOUT: Duration = Duration::from_millis(100);

/// How long a record waits for all its lines.
const RECORD_TIMEOUT: Duration = Duration::from_secs(1);

/// The number of bytes that are read at once.
const CHUNK: usize = 16 * 1024;

/// The maximum number of chunks that are read after a service has exited: processes that it left behind may still write.
const MAX_DRAINED_CHUNKS: usize = 64;

/// The output of a service from one pipe or file, on its way into the stream.
#[derive(Debug)]
pub struct Lines {
    name: Arc<str>,
    log: Log,
    tail: Tail,
    parser: RecordParser,
    probes: ProbeLines,
    payloads: Payloads,
    pending: Option<Pending>,
}

/// A record that waits for further lines.
#[derive(Debug)]
struct Pending {
    /// The time of its first line, formatted for the stream.
    time: String,
    line_deadline: Instant,
    record_deadline: Instant,
}

impl Lines {
    /// Records get the name `name`, and their last lines also go into `tail`.
    pub fn new(name: Arc<str>, log: Log, tail: Tail) -> Self {
        Self {
            name,
            log,
            tail,
            parser: RecordParser::default(),
            probes: ProbeLines::default(),
            payloads: Payloads::default(),
            pending: None,
        }
    }

    /// Another source of the same service.
    pub(super) fn sibling(&self) -> Self {
        Self::new(Arc::clone(&self.name), self.log.clone(), self.tail.clone())
    }

    pub(super) fn feed(&mut self, chunk: &[u8]) {
        let time = self.parse(|parser, records| parser.feed(chunk, records));
        if !self.parser.has_pending() {
            self.pending = None;
            return;
        }
        let now = Instant::now();
        match &mut self.pending {
            Some(pending) if time.is_none() => {
                pending.line_deadline = pending.record_deadline.min(now + LINE_TIMEOUT);
            }
            // The record that was pending is complete. The new one started in this chunk.
            pending => {
                *pending = Some(Pending {
                    time: time.unwrap_or_default(),
                    line_deadline: now + LINE_TIMEOUT,
                    record_deadline: now + RECORD_TIMEOUT,
                });
            }
        }
    }

    /// When to call [`Lines::flush`]. `None` if no record is pending.
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.pending.as_ref().map(|pending| pending.line_deadline)
    }

    /// Logs the pending record.
    pub(super) fn flush(&mut self) {
        self.parse(|parser, records| parser.flush(records));
        self.pending = None;
    }

    /// Logs everything at the end of the source, including a last line without a newline.
    pub(super) fn finish(&mut self) {
        self.parse(|parser, records| parser.finish(records));
        self.pending = None;
    }

    /// Runs the parser. Returns the current time, unless the record that was pending before is still pending.
    fn parse(&mut self, work: impl FnOnce(&mut RecordParser, &mut Records<'_>)) -> Option<String> {
        let mut records = Records {
            batch: self.log.batch(&self.name),
            tail: self.tail.lock(),
            probes: &mut self.probes,
            payloads: &mut self.payloads,
            pending_since: self.pending.as_ref().map(|pending| pending.time.as_str()),
        };
        work(&mut self.parser, &mut records);
        records
            .pending_since
            .is_none()
            .then(|| records.batch.time.clone())
    }
}

/// Takes the records of one chunk.
struct Records<'a> {
    batch: Batch<'a>,
    tail: MutexGuard<'a, tail::TailLines>,
    probes: &'a mut ProbeLines,
    payloads: &'a mut Payloads,
    /// The time of the first record, if it started in an earlier chunk.
    pending_since: Option<&'a str>,
}

impl Sink for Records<'_> {
    fn begin_message(&mut self) {
        self.payloads.begin_message();
    }

    fn record(&mut self, severity: Severity, message: &[u8], headline: usize) {
        let time = self.pending_since.take();
        if self.probes.matches(message) {
            return;
        }
        let Some(message) = self.payloads.omit(message) else {
            return;
        };
        let message = self.batch.redact(&message);
        self.tail.push_record(severity, &message.0, headline);
        self.batch.push(time, severity, &message);
    }

    fn redact(&self, line: &mut Vec<u8>) {
        if let Cow::Owned(redacted) = self.batch.redact(line).0 {
            *line = redacted;
        }
    }
}

/// One pipe of a running service. Clones share it.
#[derive(Debug, Clone)]
pub struct Capture {
    source: Source,
    task: AbortHandle,
}

#[derive(Debug, Clone)]
struct Source {
    pipe: Arc<Receiver>,
    output: Arc<Mutex<Lines>>,
}

impl Capture {
    /// Starts a task that reads the pipe until no process has it open for writing.
    pub fn start(pipe: OwnedFd, output: Lines) -> io::Result<Self> {
        let source = Source {
            pipe: Arc::new(Receiver::from_owned_fd(pipe)?),
            output: Arc::new(Mutex::new(output)),
        };
        let task = tokio::spawn(source.clone().read_all()).abort_handle();
        Ok(Self { source, task })
    }

    /// Starts one for each pipe that a process has. A pipe that cannot be read is closed.
    pub fn start_all(pipes: [Option<OwnedFd>; 2], output: &Lines) -> Vec<Self> {
        let start = |pipe| Self::start(pipe, output.sibling()).ok();
        pipes.into_iter().flatten().filter_map(start).collect()
    }

    /// Whether a process can still write to the pipe.
    pub fn is_open(&self) -> bool {
        !self.task.is_finished()
    }

    /// Stops reading, which closes the pipe even if a process still writes to it.
    pub fn close(self) {
        self.task.abort();
    }

    /// Reads what is in the pipe now, without waiting: the last lines of a service that has exited.
    pub fn drain(&self) {
        for _ in 0..MAX_DRAINED_CHUNKS {
            // Not through the event loop, which may not know yet that the pipe is readable.
            let pipe = &*self.source.pipe;
            match self.source.read(|buffer| Ok(rustix::io::read(pipe, buffer)?)) {
                Ok(0) => break,
                Err(error) if error.kind() != ErrorKind::Interrupted => break,
                _ => {}
            }
        }
        self.source.output().finish();
    }
}

impl Source {
    async fn read_all(self) {
        loop {
            let deadline = self.output().deadline();
            tokio::select! {
                biased;
                readable = self.pipe.readable() => if readable.is_err() { break },
                () = until(deadline) => {
                    self.output().flush();
                    continue;
                }
            }
            match self.read(|buffer| self.pipe.try_read(buffer)) {
                Ok(0) => break,
                Err(error) if !matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                    break;
                }
                _ => {}
            }
            // `readable` never yields while the pipe has data: a flood would stop probes, signals and restarts.
            tokio::task::yield_now().await;
        }
        self.output().finish();
    }

    fn read(&self, read: impl FnOnce(&mut [u8]) -> io::Result<usize>) -> io::Result<usize> {
        let mut buffer = [0; CHUNK];
        let length = read(&mut buffer)?;
        self.output().feed(buffer.get(..length).unwrap_or_default());
        Ok(length)
    }

    fn output(&self) -> MutexGuard<'_, Lines> {
        self.output.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
