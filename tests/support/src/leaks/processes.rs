//! Records the arguments and environments of processes while a test runs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::Read as _;
use std::os::unix::fs::FileExt as _;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use nix::sys::time::TimeSpec;
use nix::time::clock_getcpuclockid;
use nix::unistd::Pid;

use super::Text;
use crate::{process, wait};

/// A process that lives for less than this may be missed.
const SCAN_INTERVAL: Duration = Duration::from_millis(15);

/// Records arguments and environments of all processes of the PID namespace until it is dropped.
#[derive(Debug)]
pub struct ProcessWatcher {
    scanner: Arc<Mutex<Scanner>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl ProcessWatcher {
    /// Starts recording.
    #[must_use]
    pub fn start() -> Self {
        let scanner: Arc<Mutex<Scanner>> = Arc::default();
        let stop = Arc::new(AtomicBool::new(false));
        let thread = std::thread::spawn({
            let scanner = Arc::clone(&scanner);
            let stop = Arc::clone(&stop);
            move || {
                while !stop.load(Ordering::Relaxed) {
                    scanner.lock().unwrap_or_else(PoisonError::into_inner).scan();
                    wait::pause(SCAN_INTERVAL);
                }
            }
        });
        Self {
            scanner,
            stop,
            thread: Some(thread),
        }
    }

    /// What was recorded so far.
    #[must_use]
    pub fn texts(&self) -> BTreeSet<Text> {
        let mut scanner = self.scanner.lock().unwrap_or_else(PoisonError::into_inner);
        scanner.scan();
        scanner.seen.clone()
    }
}

impl Drop for ProcessWatcher {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// One runs beside every fault, so it lists processes only after a fork, and reads only those that have run.
#[derive(Debug, Default)]
struct Scanner {
    seen: BTreeSet<Text>,
    processes: BTreeMap<u32, Process>,
    /// [`newest_pid`] at the last two scans. A process has its id before `/proc` lists it, so a new id leads to two listings.
    newest_pids: [Option<u32>; 2],
    buffer: Vec<u8>,
}

#[derive(Debug, Default)]
struct Process {
    /// Its processor time at the last scan.
    time: Option<TimeSpec>,
    /// Opening the files costs several times as much as reading them.
    files: Option<[ProcFile; 2]>,
}

impl Scanner {
    fn scan(&mut self) {
        let newest = newest_pid();
        if newest.is_none() || self.newest_pids != [newest; 2] {
            for pid in process::pids() {
                self.processes.entry(pid).or_default();
            }
        }
        self.newest_pids = [self.newest_pids[1], newest];
        self.processes.retain(|&pid, process| {
            let Some(time) = processor_time(pid) else {
                return false;
            };
            let has_run = process.time.replace(time) != Some(time);
            let are_unchanged =
                |files: &[ProcFile; 2]| files.iter().all(|file| file.is_unchanged(&mut self.buffer));
            if has_run && !process.files.as_ref().is_some_and(are_unchanged) {
                process.files = record(pid, &mut self.seen);
            }
            true
        });
    }
}

/// The id that the PID namespace has given last, see `proc_loadavg(5)`.
fn newest_pid() -> Option<u32> {
    let load = fs::read_to_string("/proc/loadavg").ok()?;
    load.trim_end().rsplit(' ').next()?.parse().ok()
}

/// `None` for a process that is gone.
fn processor_time(pid: u32) -> Option<TimeSpec> {
    let clock = clock_getcpuclockid(Pid::from_raw(pid.try_into().ok()?)).ok()?;
    clock.now().ok()
}

/// An open `environ` stays with the memory from before an exec. It is opened last, so that an exec after it changes the arguments.
fn record(pid: u32, seen: &mut BTreeSet<Text>) -> Option<[ProcFile; 2]> {
    let name = process::name(pid).unwrap_or_default();
    let [arguments, environment] =
        [("cmdline", "arguments"), ("environ", "environment")].map(|(file, what)| {
            let file = ProcFile::read(pid, file)?;
            let text = String::from_utf8_lossy(&file.content).replace('\0', " ");
            seen.insert((format!("{what} of {name}"), text));
            Some(file).filter(|file| !file.content.is_empty())
        });
    Some([arguments?, environment?])
}

/// A file of a process. It is empty or unreadable after the process has ended, and `environ` also after an exec.
#[derive(Debug)]
struct ProcFile {
    file: File,
    content: Vec<u8>,
}

impl ProcFile {
    fn read(pid: u32, name: &str) -> Option<Self> {
        let mut file = File::open(format!("/proc/{pid}/{name}")).ok()?;
        let mut content = Vec::new();
        file.read_to_end(&mut content).ok()?;
        Some(Self { file, content })
    }

    fn is_unchanged(&self, buffer: &mut Vec<u8>) -> bool {
        let length = self.content.len() + 1;
        if buffer.len() < length {
            buffer.resize(length, 0);
        }
        let read = self.file.read_at(&mut buffer[..length], 0);
        read.is_ok_and(|read| buffer[..read] == self.content)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;
    use std::process::{Command, Stdio};

    use anyhow::ensure;

    use super::*;
    use crate::leaks::Secrets;

    fn wait_for(watcher: &ProcessWatcher, secret: &str) {
        let mut secrets = Secrets::default();
        secrets.add("secret", secret);
        wait::until(secret, Duration::from_secs(30), || {
            ensure!(secrets.expect_absent(watcher.texts()).is_err(), "not found");
            Ok(())
        })
        .unwrap();
    }

    #[test]
    fn a_secret_in_an_argument_is_found() {
        let mut secrets = Secrets::default();
        secrets.add("argument", "a-secret-in-an-argument");
        let watcher = ProcessWatcher::start();
        secrets.expect_absent(watcher.texts()).unwrap();
        let mut command = Command::new("sh");
        command
            .args(["-c", "read line", "sh", "a-secret-in-an-argument"])
            .stdin(Stdio::piped());
        let _reader = process::Running::start(&mut command).unwrap();
        wait_for(&watcher, "a-secret-in-an-argument");
    }

    #[test]
    fn an_exec_that_changes_only_the_environment_is_seen() {
        let watcher = ProcessWatcher::start();
        let (input, mut lines) = std::io::pipe().unwrap();
        let script = r#"read LINE; export LINE; exec sh -c "$0" "$0""#;
        let mut command = Command::new("sh");
        let _shell = process::Running::start(command.args(["-c", script, script]).stdin(input)).unwrap();
        for secret in ["the-first-environment", "the-other-environment"] {
            writeln!(lines, "{secret}").unwrap();
            wait_for(&watcher, secret);
        }
    }
}
