//! Runs programs, and finds processes in /proc.
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the bans protect onepod's reaper; tests wait for each program where they start it"
)]

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, ExitStatus, Stdio};
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, Signal, kill_process};

use crate::text::expect;

/// A process in the background. It is killed when this is dropped.
#[derive(Debug)]
pub struct Running {
    child: Child,
}

impl Running {
    /// Starts the program.
    pub fn start(command: &mut Command) -> Result<Self> {
        let child = command.spawn().with_context(|| shown(command))?;
        Ok(Self { child })
    }

    /// Starts the program without input, and appends both of its outputs to a file.
    pub fn start_logged(command: &mut Command, log: &Path) -> Result<Self> {
        let log = File::options().create(true).append(true).open(log)?;
        Self::start(command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log))
    }

    /// Its exit code once it has exited, as in [`Output`].
    pub fn exit_code(&mut self) -> Result<Option<i32>> {
        Ok(self.child.try_wait()?.map(exit_code))
    }

    /// Waits until it exits, however long that takes; returns its exit code.
    pub fn wait(&mut self) -> Result<i32> {
        Ok(exit_code(self.child.wait()?))
    }

    /// Sends SIGTERM unless it has exited, so that it can clean up, and waits for its exit code.
    pub fn terminate(&mut self) -> Result<i32> {
        if self.exit_code()?.is_none() {
            signal(self.pid(), Signal::TERM)?;
        }
        self.wait()
    }

    /// Its process id in the namespace of the test.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Its standard output, if that is a pipe; only the first call returns it.
    pub fn stdout(&mut self) -> Option<ChildStdout> {
        self.child.stdout.take()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn exit_code(status: ExitStatus) -> i32 {
    status
        .code()
        .unwrap_or_else(|| 128 + status.signal().unwrap_or_default())
}

/// How a program ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Output {
    /// Its exit code, or 128 plus the number of the signal that ended it, as shells have it.
    pub code: i32,
    /// Its standard output.
    pub stdout: String,
    /// Its standard error.
    pub stderr: String,
}

impl Output {
    /// Its standard output, when it exited with 0.
    pub fn success(self) -> Result<String> {
        ensure!(self.code == 0, "exit code {}: {}", self.code, self.text().trim());
        Ok(self.stdout)
    }

    /// Fails unless it exited with this code, and has all of these words in one of its outputs.
    pub fn expect_exit(&self, code: i32, words: &[&str]) -> Result<()> {
        ensure!(self.code == code, "exit code {}: {}", self.code, self.text());
        expect(&self.text(), words)
    }

    /// The same for words that must be in its standard error.
    pub fn expect_error(&self, code: i32, words: &[&str]) -> Result<()> {
        self.expect_exit(code, words)?;
        expect(&self.stderr, words)
    }

    /// Both outputs.
    #[must_use]
    pub fn text(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }
}

/// Runs a program to its end.
pub fn output(command: &mut Command) -> Result<Output> {
    output_of(command, "")
}

/// Runs a program that must succeed; returns its standard output.
pub fn run(command: &mut Command) -> Result<String> {
    feed(command, "")
}

/// The same with `input` on its standard input.
pub fn feed(command: &mut Command, input: &str) -> Result<String> {
    output_of(command, input)?
        .success()
        .with_context(|| shown(command))
}

/// Runs a command line that must succeed. Spaces separate its words, so paths, which may contain spaces, follow as arguments of their own.
pub fn run_line(line: &str, paths: &[&Path]) -> Result<()> {
    let (program, arguments) = line.split_once(' ').context("a line without arguments")?;
    run(Command::new(program).args(arguments.split(' ')).args(paths)).map(drop)
}

fn output_of(command: &mut Command, input: &str) -> Result<Output> {
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .with_context(|| shown(command))?;
    let stdin = child.stdin.take();
    let output = thread::scope(|scope| {
        // In a thread: a program may write more than a pipe holds before it has read all. One that ends early is no error.
        scope.spawn(|| stdin.map(|mut pipe| pipe.write_all(input.as_bytes())));
        child.wait_with_output()
    })?;
    Ok(Output {
        code: exit_code(output.status),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    })
}

fn shown(command: &Command) -> String {
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    words
        .map(|word| word.to_string_lossy())
        .collect::<Vec<_>>()
        .join(" ")
}

/// A command that coreutils' `timeout` ends after this time, with the processes that it started.
#[must_use]
pub fn with_timeout(timeout: Duration, program: impl AsRef<std::ffi::OsStr>) -> Command {
    let mut command = Command::new("timeout");
    command
        .arg("--kill-after=10")
        .arg(timeout.as_secs().to_string())
        .arg(program);
    command
}

/// Sends a signal to a process.
pub fn signal(pid: u32, signal: Signal) -> Result<()> {
    let pid = Pid::from_raw(i32::try_from(pid)?).context("there is no process 0")?;
    kill_process(pid, signal).with_context(|| format!("cannot send {signal:?} to {pid}"))
}

/// All process ids that /proc lists.
#[must_use]
pub fn pids() -> Vec<u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok())
        .collect()
}

/// Translates a process id of the PID namespace in which `init` is PID 1: `NSpid` of `proc_pid_status(5)`.
#[must_use]
pub fn outer_pid(init: u32, inner: u32) -> Option<u32> {
    let namespace = |pid: u32| fs::read_link(format!("/proc/{pid}/ns/pid")).ok();
    let wanted = Some(namespace(init)?);
    pids().into_iter().find(|&pid| {
        let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
        let ids = status.lines().find_map(|line| line.strip_prefix("NSpid:"));
        let innermost = ids.and_then(|ids| ids.split_ascii_whitespace().next_back()?.parse().ok());
        innermost == Some(inner) && namespace(pid) == wanted
    })
}

/// The short name of the program that a process runs.
#[must_use]
pub fn name(pid: u32) -> Option<String> {
    let text = fs::read_to_string(format!("/proc/{pid}/comm")).ok()?;
    Some(text.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sh(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[test]
    fn exit_codes_and_signals_are_those_of_shells() {
        assert_eq!(output(&mut sh("kill -9 $$")).unwrap().code, 137);
        let expected = Output {
            code: 4,
            stdout: "a\n".to_owned(),
            stderr: "b\n".to_owned(),
        };
        assert_eq!(output(&mut sh("echo a; echo b >&2; exit 4")).unwrap(), expected);
    }

    #[test]
    fn a_failure_names_the_command_and_its_output() {
        let error = run(&mut sh("echo no; exit 3")).unwrap_err();
        assert_eq!(format!("{error:#}"), "sh -c echo no; exit 3: exit code 3: no");
        let error = run(&mut Command::new("/nonexistent/helm")).unwrap_err();
        assert!(error.to_string().contains("/nonexistent/helm"), "{error}");
    }

    #[test]
    fn input_may_be_larger_than_a_pipe() {
        let input = "a\n".repeat(100_000);
        assert_eq!(feed(&mut Command::new("cat"), &input).unwrap(), input);
    }

    #[test]
    fn a_program_that_hangs_is_ended() {
        let mut command = with_timeout(Duration::from_secs(1), "sleep");
        assert_eq!(output(command.arg("600")).unwrap().code, 124);
    }

    #[test]
    fn finds_a_process_by_its_inner_id() {
        let own = std::process::id();
        assert_eq!(outer_pid(own, own), Some(own));
    }
}
