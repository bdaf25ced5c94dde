//! Runs programs. A method for each use of the output: a log file, the caller, or the terminal. No shell is involved.
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the bans protect onepod's reaper; xtask is not PID 1"
)]

use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Write as _, pipe};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};

use crate::progress;

/// How often a long command is reported.
pub(crate) const REPORT_INTERVAL: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Lines of a failed command's output that its error shows.
const SHOWN_LINES: usize = 40;

#[derive(Debug)]
pub(crate) struct Cmd {
    command: Command,
    shown: String,
}

pub(crate) fn cmd(program: impl AsRef<OsStr>) -> Cmd {
    let shown = Path::new(program.as_ref())
        .file_name()
        .unwrap_or(program.as_ref())
        .to_string_lossy()
        .into_owned();
    let mut command = Command::new(program);
    // `cargo run` sets these for xtask. ring's build script watches them, so another cargo would compile it and its dependents again.
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            command.env_remove(&name);
        }
    }
    Cmd { command, shown }
}

impl Cmd {
    pub(crate) fn arg(mut self, arg: impl AsRef<OsStr>) -> Self {
        self.shown = format!("{} {}", self.shown, arg.as_ref().to_string_lossy());
        self.command.arg(arg);
        self
    }

    pub(crate) fn args<T: AsRef<OsStr>>(self, args: impl IntoIterator<Item = T>) -> Self {
        args.into_iter().fold(self, Self::arg)
    }

    pub(crate) fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.command.env(name, value);
        self
    }

    pub(crate) fn envs(
        mut self,
        variables: impl IntoIterator<Item = (impl AsRef<OsStr>, impl AsRef<OsStr>)>,
    ) -> Self {
        self.command.envs(variables);
        self
    }

    pub(crate) fn dir(mut self, dir: impl AsRef<Path>) -> Self {
        self.command.current_dir(dir);
        self
    }

    /// Runs it with its output in `log`. The error has the output's last lines.
    pub(crate) fn run(self, log: &Path) -> Result<()> {
        let shown = self.shown.clone();
        let status = self.logged(log)?;
        require_success(&shown, status, log)
    }

    /// Runs it with its output in `log`, and returns its status.
    pub(crate) fn logged(mut self, log: &Path) -> Result<ExitStatus> {
        let (out, err) = log_file(log)?;
        let since = Instant::now();
        let mut child = self.spawn(Stdio::null(), out, err)?;
        let (sender, ended) = channel();
        thread::spawn(move || sender.send(child.wait()));
        loop {
            match ended.recv_timeout(REPORT_INTERVAL) {
                Ok(status) => return status.context(self.shown),
                Err(RecvTimeoutError::Timeout) => progress::still_running(&self.shown, since.elapsed(), log),
                Err(RecvTimeoutError::Disconnected) => {
                    bail!("`{}`: the thread that waits for it is gone", self.shown)
                }
            }
        }
    }

    /// Runs it with its output on the terminal and in `log`.
    pub(crate) fn tee(self, log: &Path) -> Result<ExitStatus> {
        self.tee_some(log, |_| true)
    }

    /// The same, with only these lines on the terminal.
    pub(crate) fn tee_some(
        mut self,
        log: &Path,
        mut is_shown: impl FnMut(&str) -> bool,
    ) -> Result<ExitStatus> {
        let (mut copy, _) = log_file(log)?;
        let (read, write) = pipe().context("pipe")?;
        let second = write.try_clone().context("pipe")?;
        let mut child = self.spawn(Stdio::null(), write, second)?;
        drop(self.command); // closes our writing ends, so that reading ends with the program
        for line in BufReader::new(read).lines().map_while(Result::ok) {
            if is_shown(&line) {
                progress::aside(&line);
            }
            writeln!(copy, "{line}").with_context(|| log.display().to_string())?;
        }
        child.wait().context(self.shown)
    }

    /// Starts it in the background, and waits for its first line. It must end when its standard input is closed.
    pub(crate) fn serve(mut self, log: &Path) -> Result<Service> {
        let (err, _) = log_file(log)?;
        let mut child = self.spawn(Stdio::piped(), Stdio::piped(), err)?;
        let stdout = child.stdout.take().map(BufReader::new);
        let mut service = Service {
            first_line: String::new(),
            child,
        };
        if let Some(mut stdout) = stdout {
            stdout.read_line(&mut service.first_line).context(self.shown)?;
        }
        service.first_line.truncate(service.first_line.trim_end().len());
        Ok(service)
    }

    /// Runs it and returns its standard output without the final line break.
    pub(crate) fn read(mut self) -> Result<String> {
        let output = self
            .command
            .stdin(Stdio::null())
            .output()
            .with_context(|| self.shown.clone())?;
        if !output.status.success() {
            let errors = String::from_utf8_lossy(&output.stderr);
            bail!(
                "`{}` failed ({}): {}",
                self.shown,
                output.status,
                tail(&errors, SHOWN_LINES)
            );
        }
        Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
    }

    /// Runs it without output. False also when it cannot be started.
    pub(crate) fn succeeds(mut self) -> bool {
        self.spawn(Stdio::null(), Stdio::null(), Stdio::null())
            .is_ok_and(|mut child| child.wait().is_ok_and(|status| status.success()))
    }

    /// The same with a time limit, after which it is killed. macOS has no `timeout`.
    pub(crate) fn succeeds_within(mut self, limit: Duration) -> bool {
        let Ok(mut child) = self.spawn(Stdio::null(), Stdio::null(), Stdio::null()) else {
            return false;
        };
        poll(limit, POLL_INTERVAL, || !matches!(child.try_wait(), Ok(None)));
        let _ = child.kill();
        child.wait().is_ok_and(|status| status.success())
    }

    /// Runs it on this terminal.
    pub(crate) fn show(mut self) -> Result<ExitStatus> {
        self.command.status().with_context(|| self.shown)
    }

    /// Runs it with `input` on its standard input and its output in `log`.
    pub(crate) fn feed(mut self, input: &str, log: &Path) -> Result<()> {
        let (out, err) = log_file(log)?;
        let mut child = self.spawn(Stdio::piped(), out, err)?;
        if let Some(mut pipe) = child.stdin.take() {
            pipe.write_all(input.as_bytes())
                .with_context(|| self.shown.clone())?;
        }
        let status = child.wait().with_context(|| self.shown.clone())?;
        require_success(&self.shown, status, log)
    }

    fn spawn(&mut self, input: Stdio, out: impl Into<Stdio>, err: impl Into<Stdio>) -> Result<Child> {
        let command = self.command.stdin(input).stdout(out).stderr(err);
        command.spawn().with_context(|| self.shown.clone())
    }
}

/// A program in the background, which ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Service {
    /// The first line of its output.
    pub(crate) first_line: String,
    child: Child,
}

impl Drop for Service {
    fn drop(&mut self) {
        drop(self.child.stdin.take());
        let _ = self.child.wait();
    }
}

/// Checks a condition at an interval. False if it is not true within the limit.
pub(crate) fn poll(limit: Duration, interval: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let since = Instant::now();
    while !condition() {
        if since.elapsed() > limit {
            return false;
        }
        thread::sleep(interval);
    }
    true
}

/// curl for a download: it follows redirects, fails for an error of the server, and prints no progress.
pub(crate) fn curl() -> Cmd {
    cmd("curl").args(["--fail", "--silent", "--show-error", "--location"])
}

/// Writes `tls.key` and the self-signed `tls.crt` into a folder, and returns both. `valid_for` is such as `DNS:NAME` or `IP:ADDRESS`.
pub(crate) fn self_signed(folder: &Path, name: &str, valid_for: &str, log: &Path) -> Result<[PathBuf; 2]> {
    cmd("openssl")
        .args(["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "365"])
        .args(["-subj", &format!("/CN={name}")])
        .args(["-addext", &format!("subjectAltName={valid_for}")])
        .args(["-keyout", "tls.key", "-out", "tls.crt"])
        .dir(folder)
        .run(log)?;
    Ok(["tls.key", "tls.crt"].map(|file| folder.join(file)))
}

/// Finds a program in `PATH`.
pub(crate) fn which(program: &str) -> Option<PathBuf> {
    let path: OsString = std::env::var_os("PATH")?;
    // Many logins do not have the system's folders in PATH.
    std::env::split_paths(&path)
        .chain(["/usr/local/sbin", "/usr/sbin", "/sbin", "/usr/local/go/bin"].map(PathBuf::from))
        .map(|dir| dir.join(program))
        .find(|file| file.is_file())
}

fn require_success(command: &str, status: ExitStatus, log: &Path) -> Result<()> {
    ensure!(
        status.success(),
        "`{command}` failed ({status}); the end of {}:\n{}",
        log.display(),
        tail(&fs::read_to_string(log).unwrap_or_default(), SHOWN_LINES)
    );
    Ok(())
}

/// Creates a log file with its folder, for standard output and standard error.
fn log_file(log: &Path) -> Result<(File, File)> {
    let create = || {
        fs::create_dir_all(log.parent().unwrap_or(Path::new(".")))?;
        let file = File::create(log)?;
        Ok::<_, std::io::Error>((file.try_clone()?, file))
    };
    create().with_context(|| format!("cannot write {}", log.display()))
}

/// The last `count` lines.
pub(crate) fn tail(text: &str, count: usize) -> String {
    let lines: Vec<&str> = text.trim_end().lines().collect();
    lines[lines.len().saturating_sub(count)..].join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_has_the_end_of_the_output() {
        let dir = tempfile::tempdir().unwrap();
        let log = dir.path().join("log/it");
        let error = cmd("sh")
            .arg("-c")
            .arg("seq 1 50; echo last >&2; exit 3")
            .run(&log)
            .unwrap_err()
            .to_string();
        assert!(error.contains("exit status: 3"), "{error}");
        assert!(error.ends_with("49\n50\nlast"), "{error}");
        assert!(
            !error.contains("\n11\n"),
            "more than {SHOWN_LINES} lines: {error}"
        );
    }

    #[test]
    fn a_service_ends_when_it_is_dropped() {
        let dir = tempfile::tempdir().unwrap();
        let service = cmd("sh")
            .arg("-c")
            .arg("echo here; exec cat")
            .serve(&dir.path().join("log"))
            .unwrap();
        assert_eq!(service.first_line, "here");
        drop(service);
    }

    #[test]
    fn a_time_limit_needs_no_other_program() {
        let limit = Duration::from_mins(1);
        let without_path = |script| cmd("/bin/sh").args(["-c", script]).env("PATH", "/nowhere");
        assert!(without_path("exit 0").succeeds_within(limit));
        assert!(!without_path("exit 1").succeeds_within(limit));
        assert!(!without_path("kill -STOP $$").succeeds_within(Duration::from_millis(50)));
    }

    #[test]
    fn read_removes_the_final_line_break() {
        assert_eq!(cmd("printf").arg(r"a\nb\n").read().unwrap(), "a\nb");
    }

    #[test]
    fn errors_name_a_missing_program() {
        let error = cmd("no-such-program").read().unwrap_err();
        assert!(format!("{error:#}").starts_with("no-such-program: "), "{error:#}");
        assert!(!cmd("no-such-program").succeeds());
    }
}
