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

use rustix::process::Signal;
use support::namespaces;
use support::process::{self, Output, Running};
use tempfile::{NamedTempFile, TempDir};

use crate::files::put;

/// How long a test waits for a condition.
pub(crate) const TIMEOUT: Duration = Duration::from_mins(2);

/// Waits until the condition returns a value. Panics with `what` at the timeout.
#[track_caller]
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
        support::wait::pause(Duration::from_millis(5));
    }
}

/// The same for a condition without a value.
#[track_caller]
pub(crate) fn until_true(what: &str, mut condition: impl FnMut() -> bool) {
    until(what, || condition().then_some(()));
}

/// Fails unless a text contains all parts.
#[track_caller]
pub(crate) fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

/// `unshare` with these options, for the command that is added to it. Without the privileges for namespaces, it adds a user namespace.
pub(crate) fn unshare(options: &[&str]) -> Command {
    let mut command = Command::new("unshare");
    command.args(options);
    if !namespaces::is_privileged() {
        command.arg("--map-root-user");
    }
    command
}

/// `unshare` for the command that is added to it, which becomes PID 1 of a new PID namespace.
pub(crate) fn in_namespace() -> Command {
    unshare(&["--pid", "--fork", "--mount-proc", "--kill-child"])
}

/// Makes a call of onepod supervise the `services.toml` of a directory, in an empty environment.
pub(crate) fn supervise<'a>(onepod: &'a mut Command, root: &Path) -> &'a mut Command {
    onepod
        .args(["supervise", "--services"])
        .arg(root.join("services.toml"))
        .arg("--root")
        .arg(root)
        .env_clear()
}

/// Runs a command to its end. Its output goes to files, because processes that it leaves behind would keep a pipe open.
#[track_caller]
pub(crate) fn run(command: &mut Command) -> Output {
    let [stdout, stderr] = [(); 2].map(|()| NamedTempFile::new().unwrap());
    command
        .stdout(stdout.reopen().unwrap())
        .stderr(stderr.reopen().unwrap());
    let code = Process::start(command).wait();
    let [stdout, stderr] =
        [stdout, stderr].map(|file| String::from_utf8_lossy(&fs::read(file).unwrap()).into_owned());
    Output { code, stdout, stderr }
}

/// Runs a command that must exit with this code.
#[track_caller]
pub(crate) fn exits_with(code: i32, command: &mut Command) -> Output {
    let output = run(command);
    assert_eq!(output.code, code, "{command:?}: {}", output.text());
    output
}

/// A process that a test has started. It is killed on drop.
#[derive(Debug)]
pub(crate) struct Process(Running);

impl Process {
    pub(crate) fn start(command: &mut Command) -> Self {
        Self(Running::start(command.stdin(Stdio::null())).unwrap())
    }

    /// Starts a command with both of its outputs in a new file.
    pub(crate) fn start_logged(command: &mut Command, log: &Path) -> Self {
        let log = fs::File::create(log).unwrap();
        Self::start(command.stdout(log.try_clone().unwrap()).stderr(log))
    }

    /// The exit code, or 128 plus the number of the signal that killed it. `None` while it runs.
    pub(crate) fn exit(&mut self) -> Option<i32> {
        self.0.exit_code().unwrap()
    }

    /// Waits for its exit code.
    #[track_caller]
    pub(crate) fn wait(&mut self) -> i32 {
        until("the end of the process", || self.exit())
    }

    /// The root directory with the mounts that this process sees.
    pub(crate) fn root(&self) -> PathBuf {
        PathBuf::from(format!("/proc/{}/root", self.0.pid()))
    }

    pub(crate) fn signal(&self, signal: Signal) {
        process::signal(self.0.pid(), signal).unwrap();
    }

    /// Signals its only child, such as PID 1 of the namespace that `unshare` has created.
    pub(crate) fn signal_only_child(&self, signal: Signal) {
        process::signal(until("its child", || self.child()), signal).unwrap();
    }

    /// The PID of its only child outside the namespace.
    pub(crate) fn child(&self) -> Option<u32> {
        let pid = self.0.pid();
        let children = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).ok()?;
        children.split_ascii_whitespace().next()?.parse().ok()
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

    /// Creates a file in the test's directory.
    pub(crate) fn file(self, name: &str, content: &str) -> Self {
        put(&self.directory().join(name), content);
        self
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

    /// Starts the pod, and waits until all its services have started.
    pub(crate) fn started(self) -> Pod {
        let pod = self.start();
        pod.until_ok("/startupz");
        pod
    }

    /// Starts the pod, and waits until it is ready.
    pub(crate) fn ready(self) -> Pod {
        let pod = self.start();
        pod.until_ok("/readyz");
        pod
    }

    /// Starts the pod without reading its output.
    pub(crate) fn start_unread(self) -> (Pod, ChildStdout) {
        put(&self.directory().join("services.toml"), &self.text);
        let listen = support::ports::reserve().unwrap();
        let mut command = in_namespace();
        supervise(command.arg(env!("CARGO_BIN_EXE_onepod")), self.directory())
            .env("ONEPOD_LISTEN", listen.to_string())
            .envs(self.environment)
            .stdout(Stdio::piped());
        let mut process = Process::start(&mut command);
        let stdout = process.0.stdout().unwrap();
        let pod = Pod {
            directory: self.directory,
            process,
            listen,
            shown: Arc::default(),
            reader: None,
        };
        (pod, stdout)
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

    /// The text of a file in the test's directory.
    pub(crate) fn text(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap()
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

    /// Waits until a path of the endpoint returns 200.
    pub(crate) fn until_ok(&self, path: &str) {
        until(path, || self.get(path).filter(|(status, _)| *status == 200));
    }

    /// Waits until the pod's output contains a text.
    pub(crate) fn until_output(&self, text: &str) {
        until_true(text, || self.output().contains(text));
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
        fs::read_dir(format!("/proc/{init}/fd")).unwrap().count()
    }

    /// Signals a process by its PID inside the pod.
    pub(crate) fn signal_inside(&self, pid: u64, signal: Signal) {
        let init = until("PID 1", || self.process.child());
        let inside = u32::try_from(pid).unwrap();
        let outside = until("the process", || process::outer_pid(init, inside));
        process::signal(outside, signal).unwrap();
    }

    /// Waits until the pod exits. Returns its exit code and its output.
    pub(crate) fn end(&mut self) -> (i32, String) {
        let code = self.process.wait();
        if let Some(reader) = self.reader.take() {
            reader.join().unwrap();
        }
        (code, self.output())
    }

    /// Sends SIGTERM and waits until the pod exits.
    pub(crate) fn stop(&mut self) -> (i32, String) {
        self.signal(Signal::TERM);
        self.end()
    }

    /// Stops the pod, which must exit with 0. Returns its output.
    #[track_caller]
    pub(crate) fn stop_cleanly(&mut self) -> String {
        let (code, output) = self.stop();
        assert_eq!(code, 0, "{output}");
        output
    }
}

/// The status code and body of a GET.
pub(crate) fn get(address: SocketAddr, path: &str) -> io::Result<(u16, String)> {
    let answer = ask_raw(address, path)?;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or(io::ErrorKind::InvalidData)?;
    let status = head
        .split(' ')
        .nth(1)
        .and_then(|code| code.parse().ok())
        .ok_or(io::ErrorKind::InvalidData)?;
    Ok((status, body.to_owned()))
}

/// The whole response to a GET.
pub(crate) fn ask_raw(address: SocketAddr, path: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    let request = format!("GET {path} HTTP/1.1\r\nHost: pod\r\n\r\n");
    io::Write::write_all(&mut stream, request.as_bytes())?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    Ok(answer)
}
