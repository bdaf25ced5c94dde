//! Keeps the logs in `/var/log/one` and `/var/lib/one/vms` small: the built-in timers `rotate-logs` and `rotate-vm-logs`.
//!
//! * A daemon's log is copied to `NAME.1` … `NAME.3` and then truncated, because the daemon keeps it open. `follow` reads what it
//!   has missed from the copy.
//! * The logs of virtual machines and of OneFlow's services, which users read in the UI, are replaced by their own end. Their
//!   writers open them again for every line (`FileLog::log` in `Log.cc`, `Log.add` in OneFlow's `log.rb`).
//! * FireEdge continues in `fireedge1.log` and so on after 5 MB (`logger.js`) and never deletes one. The last ones stay.
//!
//! Out of scope: compression, and files in other directories.

use std::cmp::Reverse;
use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use rustix::fs::OFlags;

use crate::error::{BoxError, Explain as _, fail};
use crate::files::regular::{self, Links};

/// A daemon's log is rotated at this size, in bytes.
const DAEMON_LOG_SIZE: u64 = 8 * 1024 * 1024;

/// A daemon's log is also rotated after this time, and a copy is deleted after it. The packages rotate weekly too.
const MAX_AGE: Duration = Duration::from_hours(7 * 24);

/// The number of copies of a daemon's log.
const COPIES: u32 = 3;

/// The log of a virtual machine is shortened at this size, in bytes.
const MACHINE_LOG_SIZE: u64 = 4 * 1024 * 1024;

/// The size of its end that stays, in bytes.
const SHORTENED_SIZE: u64 = 1024 * 1024;

/// The number of files such as `fireedge1.log` that stay.
const MAX_CONTINUATIONS: usize = 2;

/// What the rotation did with one file.
enum Outcome {
    /// With the sentence for the log.
    Changed(String),
    NothingToReport,
}

/// The changes and the failures, as sentences.
#[derive(Debug, Default)]
pub(super) struct RotationReport {
    pub(super) changes: Vec<String>,
    pub(super) failures: Vec<String>,
}

impl RotationReport {
    fn add(&mut self, path: &Path, outcome: io::Result<Outcome>) {
        match outcome {
            Ok(Outcome::Changed(sentence)) => self.changes.push(sentence),
            Ok(Outcome::NothingToReport) => {}
            // Another process has deleted it.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => self.failures.push(format!("{}: {error}", path.display())),
        }
    }
}

/// The timer `rotate-logs`: rotates the logs and reports what it did.
pub async fn run(directory: PathBuf) -> Result<(), String> {
    let rotated = run_timer("rotate-logs", directory, |directory| {
        rotate(directory, SystemTime::now())
    });
    rotated.await.map_err(|error| error.to_string())
}

/// The timer `rotate-vm-logs`: shortens the file `vm.log` in each folder of a directory.
pub async fn shorten_vm_logs(directory: PathBuf) -> Result<(), BoxError> {
    run_timer("rotate-vm-logs", directory, |directory| {
        let mut report = RotationReport::default();
        for entry in fs::read_dir(directory)? {
            let log = entry?.path().join("vm.log");
            if log
                .symlink_metadata()
                .is_ok_and(|log| log.is_file() && log.len() >= MACHINE_LOG_SIZE)
            {
                report.add(&log, shorten(&log));
            }
        }
        Ok(report)
    })
    .await
}

async fn run_timer(
    timer: &str,
    directory: PathBuf,
    work: fn(&Path) -> io::Result<RotationReport>,
) -> Result<(), BoxError> {
    let name = directory.display().to_string();
    // Copying several megabytes must not block the event loop.
    let report = tokio::task::spawn_blocking(move || work(&directory))
        .await
        .map_err(io::Error::other)
        .flatten()
        .explain(|error| format!("{name}: {error}"))?;
    for change in report.changes {
        tracing::info!("{timer}: {change}");
    }
    if report.failures.is_empty() {
        Ok(())
    } else {
        fail(report.failures.join("; "))
    }
}

/// Rotates the logs in a directory. Fails only if the directory cannot be read; a failure with one file does not affect the others.
pub(super) fn rotate(directory: &Path, now: SystemTime) -> io::Result<RotationReport> {
    let mut report = RotationReport::default();
    let mut names = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        let path = entry.path();
        if kind.is_dir() {
            // The logs of OneFlow's services, OneForm's provisions and OneKS's clusters.
            for entry in fs::read_dir(&path)?.flatten() {
                let path = entry.path();
                if path.extension().is_some_and(|extension| extension == "log")
                    && entry.file_type().is_ok_and(|kind| kind.is_file())
                {
                    report.add(&path, shorten(&path));
                }
            }
        } else if kind.is_file()
            && let Some(name) = entry.file_name().to_str()
        {
            names.push(name.to_owned());
        }
    }
    for name in &names {
        let path = directory.join(name);
        let outcome = match role(name, &names) {
            Role::Machine => shorten(&path),
            Role::Daemon => copy_and_truncate(&path, now),
            Role::Copy => remove_if_old(&path, now),
            Role::Continuation(_) | Role::Other => Ok(Outcome::NothingToReport),
        };
        report.add(&path, outcome);
    }
    remove_continuations(directory, &names, &mut report);
    Ok(report)
}

#[derive(Debug, PartialEq, Eq)]
enum Role<'a> {
    /// The log of a virtual machine: `42.log`.
    Machine,
    /// The log of a daemon: `oned.log`.
    Daemon,
    /// An older copy: `oned.log.1`.
    Copy,
    /// The continuation of the log with this name: `fireedge1.log` next to `fireedge.log`.
    Continuation(&'a str),
    Other,
}

fn role<'a>(name: &'a str, all: &[String]) -> Role<'a> {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let copied = name.rsplit_once('.').filter(|(_, number)| is_number(number));
    let log = copied.map_or(name, |(log, _)| log);
    let Some((stem, extension @ ("log" | "error"))) = log.rsplit_once('.') else {
        return Role::Other;
    };
    if copied.is_some() {
        return Role::Copy;
    }
    if extension == "error" {
        return Role::Daemon;
    }
    if is_number(stem) {
        return Role::Machine;
    }
    let first = stem.trim_end_matches(|character: char| character.is_ascii_digit());
    if first.len() < stem.len() && all.iter().any(|other| other.strip_suffix(".log") == Some(first)) {
        return Role::Continuation(first);
    }
    Role::Daemon
}

/// Opens a regular file, never the target of a link.
fn open(path: &Path) -> io::Result<File> {
    regular::open_with(path, Links::Refuse, OFlags::RDWR)
}

/// Creates `NAME.new` with the mode of the log.
fn create_new(log: &Path, metadata: &Metadata) -> io::Result<(PathBuf, File)> {
    let path = log.with_added_extension("new");
    match fs::remove_file(&path) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let file = OpenOptions::new()
        .append(true)
        .create_new(true)
        .mode(0o600)
        .open(&path)?;
    file.set_permissions(fs::Permissions::from_mode(metadata.mode() & 0o777))?;
    Ok((path, file))
}

fn copy_path(log: &Path, number: u32) -> PathBuf {
    log.with_added_extension(number.to_string())
}

fn file_name(path: &Path) -> std::ffi::os_str::Display<'_> {
    path.file_name().unwrap_or_default().display()
}

/// Rotates the log of a daemon.
fn copy_and_truncate(path: &Path, now: SystemTime) -> io::Result<Outcome> {
    let mut log = open(path)?;
    let metadata = log.metadata()?;
    let length = metadata.len();
    let last_rotation = fs::metadata(copy_path(path, 1))
        .and_then(|copy| copy.modified())
        .or_else(|_| metadata.created());
    let is_old = last_rotation.is_ok_and(|time| is_old(time, now));
    if length < DAEMON_LOG_SIZE && !(is_old && length > 0) {
        return Ok(Outcome::NothingToReport);
    }
    let copied = copy(path, &mut log, &metadata);
    if copied.is_err() {
        // The file system is full. All lines were on standard output, and a growing log would take the space of other files.
        for number in 1..=COPIES {
            let _ = fs::remove_file(copy_path(path, number));
        }
    }
    log.set_len(0)?;
    let name = file_name(path);
    match copied {
        Ok(()) => Ok(Outcome::Changed(format!(
            "{name}: {length} bytes moved to {name}.1"
        ))),
        Err(error) => Err(io::Error::other(format!(
            "truncated without a copy, older copies removed: {error}"
        ))),
    }
}

/// Copies a log to `NAME.1` after renaming the older copies.
fn copy(path: &Path, log: &mut File, metadata: &Metadata) -> io::Result<()> {
    let (new, mut copy) = create_new(path, metadata)?;
    // Limited, because the daemon may write as fast as this copies.
    if let Err(error) = io::copy(&mut (&*log).take(metadata.len()), &mut copy) {
        let _ = fs::remove_file(&new);
        return Err(error);
    }
    for number in (1..COPIES).rev() {
        let _ = fs::rename(copy_path(path, number), copy_path(path, number + 1));
    }
    fs::rename(&new, copy_path(path, 1))?;
    // What the daemon has written since. Only two system calls separate this from the truncation.
    io::copy(&mut (&*log).take(DAEMON_LOG_SIZE), &mut copy)?;
    Ok(())
}

/// Replaces a log by its own end. Its writer must open it again for every line.
fn shorten(path: &Path) -> io::Result<Outcome> {
    let mut log = open(path)?;
    let metadata = log.metadata()?;
    let length = metadata.len();
    if length < MACHINE_LOG_SIZE {
        return Ok(Outcome::NothingToReport);
    }
    log.seek(SeekFrom::Start(length - SHORTENED_SIZE))?;
    let mut end = Vec::new();
    (&log).take(2 * SHORTENED_SIZE).read_to_end(&mut end)?;
    let newline = end.iter().position(|byte| *byte == b'\n');
    let first_line = newline.map_or(0, |index| index + 1);
    let (new, mut file) = create_new(path, &metadata)?;
    let replaced = file
        .write_all(end.get(first_line..).unwrap_or_default())
        .and_then(|()| fs::rename(&new, path));
    if let Err(error) = replaced {
        let _ = fs::remove_file(&new);
        return Err(error);
    }
    // A line of a writer that had opened the old file before the rename.
    io::copy(&mut log.take(SHORTENED_SIZE), &mut file)?;
    Ok(Outcome::Changed(format!(
        "{}: shortened from {length} bytes to its end",
        path.display()
    )))
}

fn is_old(time: SystemTime, now: SystemTime) -> bool {
    now.duration_since(time).is_ok_and(|age| age >= MAX_AGE)
}

fn remove_if_old(path: &Path, now: SystemTime) -> io::Result<Outcome> {
    if is_old(fs::symlink_metadata(path)?.modified()?, now) {
        fs::remove_file(path)?;
    }
    Ok(Outcome::NothingToReport)
}

/// Removes all but the latest continuations of each log. FireEdge writes to the latest.
fn remove_continuations(directory: &Path, names: &[String], report: &mut RotationReport) {
    let mut found: Vec<(&str, SystemTime, PathBuf)> = names
        .iter()
        .filter_map(|name| match role(name, names) {
            Role::Continuation(first) => {
                let path = directory.join(name);
                Some((first, fs::symlink_metadata(&path).ok()?.modified().ok()?, path))
            }
            _ => None,
        })
        .collect();
    found.sort_by_key(|&(log, modified, _)| (log, Reverse(modified)));
    for of_one_log in found.chunk_by(|(log, ..), (other, ..)| log == other) {
        for (_, _, path) in of_one_log.iter().skip(MAX_CONTINUATIONS) {
            report.add(path, fs::remove_file(path).map(|()| Outcome::NothingToReport));
        }
    }
}

#[cfg(test)]
mod tests;
