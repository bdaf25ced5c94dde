//! A pod for tests: `onepod` as PID 1 under `unshare`, with shell scripts as services.

use std::fmt::Write as _;
use std::fs;
use std::io::{self, BufRead as _, BufReader, Read as _};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, WaitOptions, getuid, kill_process};
use tempfile::TempDir;

/// How long a test waits for a condition.
pub(crate) const TIMEOUT: Duration = Duration::from_mins(2);

/// Waits until the condition returns a value. Panics with `what` at the timeout.
pub(crate) fn until<T>(what: &str, mut condition: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        if let Some(value) = condition() {
            return value;
        }
        assert!(
            Instant::now() < deadline,
            "{what}: not within {} s",
            TIMEOUT.as_secs()
        );
        pause();
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "the interval between two checks of a condition that has a deadline"
)]
fn pause() {
    std::thread::sleep(Duration::from_millis(5));
}

/// Fails unless a text contains all parts.
#[track_caller]
pub(crate) fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

/// `unshare` for the command that is added to it, which becomes PID 1 of a new PID namespace.
pub(crate) fn in_namespace() -> Command {
    let mut command = Command::new("unshare");
    command.args(["--pid", "--fork", "--mount-proc", "--kill-child"]);
    if !getuid().is_root() {
        command.arg("--map-root-user");
    }
    command
}

/// A process that a test has started. It is killed on drop.
#[derive(Debug)]
pub(crate) struct Process {
    pid: Pid,
    exit: Option<i32>,
}

impl Process {
    /// Starts a command. Returns its standard output if that is a pipe.
    #[expect(
        clippy::disallowed_methods,
        clippy::zombie_processes,
        reason = "tests have no reaper of their own; exit() waits"
    )]
    pub(crate) fn start(command: &mut Command) -> (Self, Option<ChildStdout>) {
        let mut child = command.stdin(Stdio::null()).spawn().unwrap();
        let stdout = child.stdout.take();
        (
            Self {
                pid: Pid::from_raw(i32::try_from(child.id()).unwrap()).unwrap(),
                exit: None,
            },
            stdout,
        )
    }

    /// The exit code, or 128 plus the number of the signal that killed it. `None` while it runs.
    #[expect(clippy::disallowed_methods, reason = "tests have no reaper of their own")]
    pub(crate) fn exit(&mut self) -> Option<i32> {
        if self.exit.is_none() {
            self.exit = rustix::process::waitpid(Some(self.pid), WaitOptions::NOHANG)
                .unwrap()
                .map(|(_, status)| {
                    status
                        .exit_status()
                        .unwrap_or_else(|| 128 + status.terminating_signal().unwrap())
                });
        }
        self.exit
    }

    /// The root directory with the mounts that this process sees.
    pub(crate) fn root(&self) -> PathBuf {
        PathBuf::from(format!("/proc/{}/root", self.pid.as_raw_nonzero()))
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(self.pid, signal).unwrap();
    }

    /// Signals PID 1 of the namespace that `unshare` has created: its only child.
    pub(crate) fn signal_only_child(&self, signal: Signal) {
        kill_process(until("PID 1", || self.child()), signal).unwrap();
    }

    /// The PID of its only child outside the namespace.
    pub(crate) fn child(&self) -> Option<Pid> {
        let pid = self.pid.as_raw_nonzero();
        let children = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).ok()?;
        Pid::from_raw(children.split_ascii_whitespace().next()?.parse().ok()?)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if self.exit().is_none() {
            let _ = kill_process(self.pid, Signal::KILL);
            until("the end of the killed process", || self.exit());
        }
    }
}

/// Builds a services.toml.
#[derive(Debug)]
pub(crate) struct Services {
    directory: TempDir,
    text: String,
    environment: Vec<(&'static str, &'static str)>,
}

impl Services {
    pub(crate) fn new() -> Self {
        Self {
            directory: tempfile::tempdir().unwrap(),
            text: "stop_within_seconds = 20\n".to_owned(),
            environment: Vec::new(),
        }
    }

    /// Sets an environment variable of onepod.
    pub(crate) fn environment(mut self, name: &'static str, value: &'static str) -> Self {
        self.environment.push((name, value));
        self
    }

    pub(crate) fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Adds a service that is ready at once, exits on SIGTERM, and writes `start NAME` and `stop NAME` to the file `events`. `more` is
    /// added to its section.
    pub(crate) fn good(self, name: &str, more: &str) -> Self {
        let script = "trap 'echo stop $NAME >> events; exit 0' TERM; echo start $NAME >> events; touch ready-$NAME; \
                      while :; do sleep 0.05 & wait $!; done";
        self.script(name, script, more)
    }

    /// Adds a service that runs a script in the test's directory. It is ready when it has created the file `ready-NAME`.
    pub(crate) fn script(mut self, name: &str, script: &str, more: &str) -> Self {
        let directory = self.directory().display().to_string();
        let path = self.write_script(name, script);
        write!(
            self.text,
            "[services.{name}]\ncommand = [\"/bin/sh\", \"{}\"]\nreadiness = {{ file = \"{directory}/ready-{name}\" }}\n\
             remove_before_start = [\"{directory}/ready-{name}\"]\n{more}\n",
            path.display(),
        )
        .unwrap();
        self
    }

    /// Adds a task or timer (`section` is `tasks` or `timers`) that runs a script in the test's directory.
    pub(crate) fn short(mut self, section: &str, name: &str, script: &str, more: &str) -> Self {
        let path = self.write_script(name, script);
        writeln!(
            self.text,
            "[{section}.{name}]\ncommand = [\"/bin/sh\", \"{}\"]\n{more}",
            path.display(),
        )
        .unwrap();
        self
    }

    /// A table of services.toml as it is.
    pub(crate) fn table(mut self, text: &str) -> Self {
        self.text += text;
        self
    }

    fn write_script(&self, name: &str, script: &str) -> PathBuf {
        let directory = self.directory().display();
        let path = self.directory().join(format!("{name}.sh"));
        fs::write(&path, format!("NAME={name}; cd {directory}\n{script}\n")).unwrap();
        path
    }

    /// Starts the pod and a thread that reads its output.
    pub(crate) fn start(self) -> Pod {
        let (mut pod, stdout) = self.start_unread();
        pod.read(stdout);
        pod
    }

    /// Starts the pod without reading its output.
    pub(crate) fn start_unread(self) -> (Pod, ChildStdout) {
        let services = self.directory().join("services.toml");
        fs::write(&services, &self.text).unwrap();
        let listen = support::ports::reserve().unwrap();
        let mut command = in_namespace();
        command
            .arg(env!("CARGO_BIN_EXE_onepod"))
            .arg("supervise")
            .arg("--services")
            .arg(services)
            .arg("--root")
            .arg(self.directory())
            .env_clear()
            .env("ONEPOD_LISTEN", listen.to_string())
            .envs(self.environment)
            .stdout(Stdio::piped());
        let (process, stdout) = Process::start(&mut command);
        let pod = Pod {
            directory: self.directory,
            process,
            listen,
            shown: Arc::default(),
            reader: None,
        };
        (pod, stdout.unwrap())
    }
}

/// A running pod.
#[derive(Debug)]
pub(crate) struct Pod {
    directory: TempDir,
    process: Process,
    pub(crate) listen: SocketAddr,
    shown: Arc<Mutex<String>>,
    reader: Option<JoinHandle<()>>,
}

impl Pod {
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Starts a thread that reads the pod's output.
    pub(crate) fn read(&mut self, stdout: ChildStdout) {
        let shown = Arc::clone(&self.shown);
        self.reader = Some(std::thread::spawn(move || {
            for line in BufReader::new(stdout).lines() {
                *shown.lock().unwrap() += &(line.unwrap() + "\n");
            }
        }));
    }

    /// The pod's output so far.
    pub(crate) fn output(&self) -> String {
        self.shown.lock().unwrap().clone()
    }

    /// The lines of a file in the test's directory.
    pub(crate) fn lines(&self, file: &str) -> Vec<String> {
        fs::read_to_string(self.path(file))
            .unwrap_or_default()
            .lines()
            .map(str::to_owned)
            .collect()
    }

    /// The status code and body of a GET. `None` if the endpoint is not up.
    pub(crate) fn get(&self, path: &str) -> Option<(u16, String)> {
        get(self.listen, path).ok()
    }

    /// The whole response to a GET with additional header lines.
    pub(crate) fn ask_raw(&self, path: &str, head: &str) -> String {
        ask_raw(self.listen, path, head).unwrap()
    }

    /// Waits until a path of the endpoint returns 200.
    pub(crate) fn until_ok(&self, path: &str) {
        until(path, || self.get(path).filter(|(status, _)| *status == 200));
    }

    /// Waits until the pod's output contains a text.
    pub(crate) fn until_output(&self, text: &str) {
        until(text, || self.output().contains(text).then_some(()));
    }

    /// The entry of a service in `/status`. Waits until there is one.
    pub(crate) fn service(&self, name: &str) -> serde_json::Value {
        until("the services", || {
            let status = self.status();
            let services = status["services"].as_array()?;
            services.iter().find(|service| service["name"] == name).cloned()
        })
    }

    pub(crate) fn status(&self) -> serde_json::Value {
        let (_, body) = until("/status", || self.get("/status"));
        serde_json::from_str(&body).unwrap()
    }

    /// Signals PID 1 of the pod from outside, as a container engine does.
    pub(crate) fn signal(&self, signal: Signal) {
        self.process.signal_only_child(signal);
    }

    /// The number of open file descriptors of PID 1.
    pub(crate) fn descriptors(&self) -> usize {
        let init = until("PID 1", || self.process.child());
        fs::read_dir(format!("/proc/{}/fd", init.as_raw_nonzero()))
            .unwrap()
            .count()
    }

    /// Signals a process by its PID inside the pod.
    pub(crate) fn signal_inside(&self, pid: u64, signal: Signal) {
        let init = until("PID 1", || self.process.child());
        let outside = until("the process", || outside_number(init, pid));
        kill_process(outside, signal).unwrap();
    }

    /// Waits until the pod exits. Returns its exit code and its output.
    pub(crate) fn end(mut self) -> (i32, String) {
        let code = until("the pod's end", || self.process.exit());
        if let Some(reader) = self.reader.take() {
            reader.join().unwrap();
        }
        (code, self.output())
    }

    /// Sends SIGTERM and waits until the pod exits.
    pub(crate) fn stop(self) -> (i32, String) {
        self.signal(Signal::TERM);
        self.end()
    }

    /// Stops the pod, which must exit with 0. Returns its output.
    #[track_caller]
    pub(crate) fn stop_cleanly(self) -> String {
        let (code, output) = self.stop();
        assert_eq!(code, 0, "{output}");
        output
    }
}

/// The PID outside of the process that has the PID `inside` in the namespace of `init`, see `NSpid` in `proc_pid_status(5)`.
fn outside_number(init: Pid, inside: u64) -> Option<Pid> {
    let namespace = |pid: &str| fs::read_link(format!("/proc/{pid}/ns/pid")).ok();
    let wanted = namespace(&init.as_raw_nonzero().to_string())?;
    fs::read_dir("/proc")
        .ok()?
        .filter_map(Result::ok)
        .find_map(|entry| {
            let pid = entry
                .file_name()
                .into_string()
                .ok()
                .filter(|name| name.bytes().all(|byte| byte.is_ascii_digit()))?;
            let status = fs::read_to_string(entry.path().join("status")).ok()?;
            let numbers = status.lines().find_map(|line| line.strip_prefix("NSpid:"))?;
            let same = numbers.split_ascii_whitespace().next_back()?.parse() == Ok(inside);
            (same && namespace(&pid)? == wanted).then(|| Pid::from_raw(pid.parse().ok()?))?
        })
}

/// The status code and body of a GET.
pub(crate) fn get(address: SocketAddr, path: &str) -> io::Result<(u16, String)> {
    let answer = ask_raw(address, path, "")?;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or(io::ErrorKind::InvalidData)?;
    let status = head
        .split(' ')
        .nth(1)
        .and_then(|code| code.parse().ok())
        .ok_or(io::ErrorKind::InvalidData)?;
    Ok((status, body.to_owned()))
}

/// The whole response to a GET with additional header lines.
fn ask_raw(address: SocketAddr, path: &str, head: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    io::Write::write_all(
        &mut stream,
        format!("GET {path} HTTP/1.1\r\nHost: pod\r\n{head}\r\n").as_bytes(),
    )?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    Ok(answer)
}
