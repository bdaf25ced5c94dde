//! Runs one of the vendor's programs to its end: in a process group of its own, with its output in the log, and with a timeout.
//! Dropping the future kills the group.
//!
//! It never restarts a program. Arguments and environment must not contain secrets, because every process can read them.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ffi::OsString;
use std::fmt::Write as _;
use std::io;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use rustix::process::{Pid, Signal};
use tokio::time;

use super::ENVIRONMENT;
use super::identity::Identity;
use super::reaper::{Exit, Reaper};
use crate::log::Log;
use crate::log::capture::{Capture, Lines, Tail};

/// What stages need to run the vendor's programs.
#[derive(Debug, Clone)]
pub struct Tools {
    /// Starts and reaps the processes.
    pub reaper: Reaper,
    /// Receives their output.
    pub log: Log,
    /// The user that they see.
    pub identity: Identity,
    /// Proxies, certificate authorities, time zone and language of the container.
    pub inherited: BTreeMap<OsString, OsString>,
}

/// The maximum length of a program's last lines in an error, in bytes.
const MAX_QUOTED_OUTPUT: usize = 1500;

const CLEANUP_AFTER_FAILURE: Duration = Duration::from_secs(30);
/// A handover waits for this.
const CLEANUP_AFTER_STOP: Duration = Duration::from_secs(5);

/// A program that could not be started, did not finish in time, or failed.
#[derive(Debug, thiserror::Error)]
pub enum ToolError {
    /// The kernel does not execute it.
    #[error("cannot start {}: {source}", program.display())]
    Start {
        /// The path of the program.
        program: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// It was killed at its timeout.
    #[error("{name} did not finish within {} s and was killed{output}", timeout.as_secs())]
    Timeout {
        /// Its name in the log.
        name: &'static str,
        /// The timeout.
        timeout: Duration,
        /// Its last lines.
        output: String,
    },
    /// It exited with an error.
    #[error("{name} failed with {exit}{output}")]
    Failed {
        /// Its name in the log.
        name: &'static str,
        /// The exit status.
        exit: Exit,
        /// Its last lines.
        output: String,
    },
}

#[derive(Debug)]
pub struct Tool {
    /// The name of its lines in the log.
    pub name: &'static str,
    pub program: PathBuf,
    pub arguments: Vec<OsString>,
    /// Variables in addition to [`ENVIRONMENT`].
    pub environment: Vec<(&'static str, OsString)>,
    pub limit: Duration,
    pub directory: Option<PathBuf>,
    /// Standard input. Without it, the program reads nothing.
    pub stdin: Option<OwnedFd>,
    /// Receives standard output instead of the log.
    pub stdout: Option<OwnedFd>,
    /// The same for standard error.
    pub stderr: Option<OwnedFd>,
    /// Recognizes a logged line after which the program can only fail. It is interrupted if it does not exit then.
    pub is_fatal: Option<fn(&str) -> bool>,
}

impl Tool {
    /// A program without arguments, in this directory, that writes to the log.
    pub fn new(name: &'static str, program: impl Into<PathBuf>, limit: Duration) -> Self {
        Self {
            name,
            program: program.into(),
            arguments: Vec::new(),
            environment: Vec::new(),
            limit,
            directory: None,
            stdin: None,
            stdout: None,
            stderr: None,
            is_fatal: None,
        }
    }

    /// For a run that may be repeated.
    pub fn try_clone(&self) -> io::Result<Self> {
        let duplicate = |file: &Option<OwnedFd>| file.as_ref().map(OwnedFd::try_clone).transpose();
        Ok(Self {
            program: self.program.clone(),
            arguments: self.arguments.clone(),
            environment: self.environment.clone(),
            directory: self.directory.clone(),
            stdin: duplicate(&self.stdin)?,
            stdout: duplicate(&self.stdout)?,
            stderr: duplicate(&self.stderr)?,
            ..*self
        })
    }
}

/// The result of a program that has exited.
#[derive(Debug)]
pub struct Ended {
    name: &'static str,
    pub exit: Exit,
    /// The last lines of standard output and standard error.
    pub lines: Vec<String>,
}

impl Ended {
    /// Fails unless the exit code is 0.
    pub fn success(self) -> Result<(), ToolError> {
        if self.exit == Exit::Code(0) {
            return Ok(());
        }
        Err(ToolError::Failed {
            name: self.name,
            exit: self.exit,
            output: quoted(&self.lines),
        })
    }
}

/// Both ends of a pipe between two programs: for reading, and for writing.
pub fn pipe() -> io::Result<(OwnedFd, OwnedFd)> {
    Ok(rustix::pipe::pipe_with(rustix::pipe::PipeFlags::CLOEXEC)?)
}

/// Runs the program and waits until it exits.
pub async fn run(tools: &Tools, tool: Tool) -> Result<Ended, ToolError> {
    run_until(tools, tool, |_| std::future::pending()).await
}

/// The same, but interrupts the program when `stop` is ready, and lets it clean up for a few seconds. `stop` gets its process id.
pub async fn run_until<F: Future<Output = ()>>(
    tools: &Tools,
    tool: Tool,
    stop: impl FnOnce(i32) -> F,
) -> Result<Ended, ToolError> {
    let Tool {
        name,
        program,
        limit: timeout,
        ..
    } = tool;
    let mut command = Command::new(&program);
    command
        .args(&tool.arguments)
        .env_clear()
        .envs(ENVIRONMENT)
        .envs(&tools.inherited)
        .envs(tools.identity.environment().iter().cloned())
        .envs(tool.environment)
        .stdout(tool.stdout.map_or_else(Stdio::piped, Stdio::from))
        .stderr(tool.stderr.map_or_else(Stdio::piped, Stdio::from));
    if let Some(directory) = tool.directory {
        command.current_dir(directory);
    }
    let started = tools
        .reaper
        .spawn_with_input(&mut command, tool.stdin.map_or_else(Stdio::null, Stdio::from))
        .map_err(|source| ToolError::Start { program, source })?;
    // It has the ends of pipes that belong to the program. The program at the other end would wait for them.
    drop(command);
    let group = ProcessGroup {
        reaper: &tools.reaper,
        pid: started.pid,
    };
    let tail = Tail::default();
    let output = Lines::new(Arc::from(name), tools.log.clone(), tail.clone());
    let captures = Capture::start_all([started.stdout, started.stderr], &output);
    let exit = tokio::select! {
        exit = time::timeout(timeout, started.exit) => exit,
        never = group.interrupt_after(fatal_line(tool.is_fatal, &tail), CLEANUP_AFTER_FAILURE) => match never {},
        never = group.interrupt_after(stop(group.pid.as_raw_nonzero().get()), CLEANUP_AFTER_STOP) => match never {},
    };
    drop(group);
    captures.iter().for_each(Capture::drain);
    let lines = tail.lines();
    match exit {
        Ok(exit) => Ok(Ended {
            name,
            // The reaper reports every process that it has started.
            exit: exit.unwrap_or(Exit::Code(-1)),
            lines,
        }),
        Err(_) => Err(ToolError::Timeout {
            name,
            timeout,
            output: quoted(&lines),
        }),
    }
}

/// Ready when the program should have ended by itself after such a line.
async fn fatal_line(is_fatal: Option<fn(&str) -> bool>, tail: &Tail) {
    let Some(is_fatal) = is_fatal else {
        return std::future::pending().await;
    };
    while !tail.lines().iter().any(|line| is_fatal(line)) {
        time::sleep(Duration::from_secs(1)).await;
    }
    time::sleep(Duration::from_secs(3)).await;
}

/// Kills the group on drop. If the program has been reaped, that does nothing.
struct ProcessGroup<'a> {
    reaper: &'a Reaper,
    pid: Pid,
}

impl ProcessGroup<'_> {
    async fn interrupt_after(&self, event: impl Future<Output = ()>, cleanup: Duration) -> Infallible {
        event.await;
        // It may need its children to clean up, as restic needs ssh.
        self.reaper.signal_member(self.pid, self.pid, Signal::INT);
        time::sleep(cleanup).await;
        self.reaper.signal(self.pid, Signal::KILL);
        std::future::pending().await
    }
}

impl Drop for ProcessGroup<'_> {
    fn drop(&mut self) {
        self.reaper.signal(self.pid, Signal::KILL);
    }
}

/// The last lines of a program, as the end of an error message. [`crate::quotations`] finds them by the words before them.
fn quoted(lines: &[String]) -> String {
    let mut text = String::new();
    for line in lines
        .iter()
        .map(|line| line.trim())
        .filter(|line| !line.is_empty())
    {
        // Writing to a String cannot fail.
        let _ = write!(text, "\n  {line}");
    }
    if text.is_empty() {
        return " without any output".to_owned();
    }
    let start = text.ceil_char_boundary(text.len().saturating_sub(MAX_QUOTED_OUTPUT));
    format!("; its last lines:{}", text.get(start..).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_quotes_the_end_of_the_output() {
        assert_eq!(quoted(&[]), " without any output");
        let lines = ["one".to_owned(), " ".to_owned(), "two".to_owned()];
        assert_eq!(quoted(&lines), "; its last lines:\n  one\n  two");
        let long: Vec<_> = (0..1000).map(|number| format!("line {number}")).collect();
        let text = quoted(&long);
        assert!(text.len() < MAX_QUOTED_OUTPUT + 30, "{text}");
        assert!(text.ends_with("line 999"), "{text}");
    }
}
