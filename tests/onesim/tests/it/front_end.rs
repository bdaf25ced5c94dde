//! A simulated front-end in a folder of its own, with free ports. Dropping the values ends its processes.
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "a test starts the daemon and is its only parent"
)]

use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use rustix::process::Signal;
use support::http::{Answer, send_within};
use support::process;

/// The limit of every wait in these tests.
const TIMEOUT: Duration = Duration::from_secs(90);
pub(crate) const PASSWORD: &str = "secret";
pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_onesim");
const MADS: [&str; 10] = [
    "onemonitord",
    "one_hm",
    "one_vmm_exec",
    "one_vmm_dummy",
    "one_tm",
    "one_auth_mad",
    "one_datastore",
    "one_market",
    "one_ipam",
    "one_sched",
];

/// The dummy drivers of oned.conf and monitord.conf.
pub(crate) const DUMMY_HYPERVISOR: &str = "VM_MAD = [ NAME = \"dummy\", SUNSTONE_NAME = \"Testing\", EXECUTABLE = \"one_vmm_dummy\", TYPE = \"xml\" ]\n";
const DUMMY_MONITOR: &str = "IM_MAD = [ NAME = \"dummy\", SUNSTONE_NAME = \"Dummy\", EXECUTABLE = \"one_im_sh\", ARGUMENTS = \"-r 3 -t 15 -w 90 dummy\", THREADS = 0 ]\n";

/// Commands that several tests run.
pub(crate) const CREATE_HOST: &str = "onehost create dummy1 -i dummy -v dummy";
pub(crate) const CREATE_VM: &str = "onevm create --name t1 --cpu 0.1 --memory 64";

pub(crate) fn assets() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("assets")
}

pub(crate) fn free_port() -> u16 {
    support::ports::reserve().unwrap().port()
}

/// Polls until `holds`; fails after [`TIMEOUT`].
pub(crate) fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let begin = Instant::now();
    while !holds() {
        assert!(begin.elapsed() < TIMEOUT, "timeout: {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Fails unless the text contains all of these parts.
#[track_caller]
pub(crate) fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in: {text}");
    }
}

/// A folder laid out for `ONE_LOCATION`.
pub(crate) struct FrontEnd {
    folder: tempfile::TempDir,
    pub(crate) port: u16,
    pub(crate) hook_port: u16,
    pub(crate) monitor_port: u16,
    pub(crate) scale: &'static str,
    pub(crate) release: &'static str,
    dummy: bool,
}

impl FrontEnd {
    /// With the drivers of the packages, which need a hypervisor.
    pub(crate) fn new() -> Self {
        Self::laid_out(false)
    }

    /// With the dummy drivers, which are comments in the packages' files.
    pub(crate) fn with_dummy_drivers() -> Self {
        Self::laid_out(true)
    }

    pub(crate) fn of_release(release: &'static str) -> Self {
        Self {
            release,
            ..Self::new()
        }
    }

    fn laid_out(dummy: bool) -> Self {
        let front = Self {
            folder: tempfile::tempdir().unwrap(),
            port: free_port(),
            hook_port: free_port(),
            monitor_port: free_port(),
            scale: "0.02",
            release: "7.0.0",
            dummy,
        };
        for inside in ["etc", "var/.one", "var/lock", "lib/mads"] {
            fs::create_dir_all(front.path(inside)).unwrap();
        }
        for mad in MADS {
            symlink(PROGRAM, front.path("lib/mads").join(mad)).unwrap();
        }
        front.configure("DB = [ BACKEND = \"sqlite\" ]");
        let monitor = fs::read_to_string(assets().join("etc/monitord.conf")).unwrap();
        let mut monitor = monitor.replace("4124", &front.monitor_port.to_string());
        if dummy {
            monitor += DUMMY_MONITOR;
        }
        fs::write(front.path("etc/monitord.conf"), monitor).unwrap();
        front.write_auth("one_auth", &format!("oneadmin:{PASSWORD}\n"));
        front
    }

    /// Writes the packaged oned.conf behind these lines: the first value of a name wins.
    pub(crate) fn configure(&self, first: &str) {
        let packaged = fs::read_to_string(assets().join("etc/oned.conf")).unwrap();
        let hook_manager =
            "HM_MAD = [\n  EXECUTABLE = \"one_hm\",\n  ARGUMENTS  = \"-p 2101 -l 2102 -b 127.0.0.1\"\n]";
        let text = format!(
            "{first}\nPORT = {}\nLISTEN_ADDRESS = \"127.0.0.1\"\nHOSTNAME = \"localhost\"\nLOG = [ SYSTEM = \"std\", DEBUG_LEVEL = 3 ]\n\
             HM_MAD = [ EXECUTABLE = \"one_hm\", ARGUMENTS = \"-p {} -l {} -b 127.0.0.1\" ]\n{}{}",
            self.port,
            self.hook_port,
            free_port(),
            packaged.replace(hook_manager, ""),
            if self.dummy { DUMMY_HYPERVISOR } else { "" }
        );
        fs::write(self.path("etc/oned.conf"), text).unwrap();
    }

    pub(crate) fn path(&self, inside: &str) -> PathBuf {
        self.folder.path().join(inside)
    }

    /// Writes a file and returns its path as an argument.
    pub(crate) fn file(&self, name: &str, text: &str) -> String {
        fs::write(self.path(name), text).unwrap();
        self.path(name).display().to_string()
    }

    pub(crate) fn read(&self, inside: &str) -> String {
        fs::read_to_string(self.path(inside)).unwrap()
    }

    pub(crate) fn auth(&self, name: &str) -> PathBuf {
        self.path("var/.one").join(name)
    }

    pub(crate) fn write_auth(&self, name: &str, text: &str) {
        fs::write(self.auth(name), text).unwrap();
    }

    pub(crate) fn lock(&self) -> PathBuf {
        self.path("var/lock/.lock")
    }

    /// A command in this front-end's environment.
    pub(crate) fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command
            .env("ONE_LOCATION", self.folder.path())
            .env("ONE_AUTH", self.auth("one_auth"))
            .env("ONE_XMLRPC", format!("http://127.0.0.1:{}/RPC2", self.port))
            .env("ONESIM_TIME_SCALE", self.scale)
            .env("ONESIM_RELEASE", self.release)
            .env("ONESIM_CLOUD", assets().join("lib/cloud.rb"))
            .stdin(Stdio::null());
        command
    }

    /// Runs a program of the simulator to its end, with the words of the line as arguments; returns exit code and output.
    pub(crate) fn run(&self, line: &str) -> (i32, String) {
        self.run_with(&line.split(' ').collect::<Vec<_>>(), &[])
    }

    pub(crate) fn run_with(&self, arguments: &[&str], environment: &[(&str, &str)]) -> (i32, String) {
        let mut command = self.command(PROGRAM);
        command.args(arguments).envs(environment.iter().copied());
        outcome(&mut command)
    }

    /// Runs a command that must succeed and returns its output.
    pub(crate) fn ok(&self, line: &str) -> String {
        let (code, output) = self.run(line);
        assert_eq!(code, 0, "{line}: {output}");
        output
    }

    /// Runs a command that must fail with 255 and print all of these parts; returns its output.
    pub(crate) fn fails(&self, line: &str, parts: &[&str]) -> String {
        let (code, output) = self.run(line);
        assert_eq!(code, 255, "{line}: {output}");
        assert_contains(&output, parts);
        output
    }

    /// Starts a program; its stderr goes to the file `stderr`.
    pub(crate) fn spawn(&self, command: &mut Command) -> Daemon {
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.path("stderr"));
        let spawned = command.stdout(Stdio::null()).stderr(log.unwrap()).spawn();
        let missing = "a program is missing: apt-get install ruby nodejs mariadb-server (make test does)";
        Daemon {
            child: spawned.expect(missing),
        }
    }

    pub(crate) fn start(&self) -> Daemon {
        self.spawn(self.command(PROGRAM).args(["oned", "-f"]))
    }

    /// Starts oned and waits until it answers.
    pub(crate) fn up(&self) -> Daemon {
        let mut daemon = self.start();
        until("oned answers", || {
            let ended = daemon.child.try_wait().unwrap();
            assert!(ended.is_none(), "oned ended with {ended:?}:\n{}", self.log());
            self.session_is_valid(PASSWORD)
        });
        daemon
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(self.path("stderr")).unwrap_or_default()
    }

    /// The body of an answer; empty when nothing answers. Parameters are typed values such as `<i4>0</i4>`.
    pub(crate) fn call(&self, method: &str, session: &str, parameters: &[&str]) -> String {
        let session = format!("<string>{session}</string>");
        let values = [&[session.as_str()], parameters].concat();
        let values: Vec<String> = values
            .iter()
            .map(|value| format!("<param><value>{value}</value></param>"))
            .collect();
        let body = format!(
            "<?xml version=\"1.0\"?><methodCall><methodName>{method}</methodName><params>{}</params></methodCall>",
            values.concat()
        );
        http(self.port, "POST /RPC2", "Content-Type: text/xml\r\n", &body)
            .map_or_else(String::new, |a| a.body)
    }

    pub(crate) fn session_is_valid(&self, password: &str) -> bool {
        let answer = self.call("one.user.info", &format!("oneadmin:{password}"), &["<i4>-1</i4>"]);
        answer.contains("<boolean>1</boolean>")
    }
}

/// A running child, killed when the value is dropped.
pub(crate) struct Daemon {
    pub(crate) child: Child,
}

impl Daemon {
    pub(crate) fn signal(&self, signal: Signal) {
        process::signal(self.child.id(), signal).unwrap();
    }

    /// Waits for the exit status.
    pub(crate) fn ended(&mut self) -> ExitStatus {
        let mut status = None;
        until("the process ends", || {
            status = self.child.try_wait().unwrap();
            status.is_some()
        });
        status.unwrap()
    }

    pub(crate) fn stop(&mut self) -> ExitStatus {
        self.signal(Signal::TERM);
        self.ended()
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// One request on its own connection; `None` when nothing listens.
pub(crate) fn http(port: u16, request: &str, headers: &str, body: &str) -> Option<Answer> {
    let (method, path) = request.split_once(' ')?;
    let headers: Vec<_> = headers.lines().filter_map(|line| line.split_once(": ")).collect();
    send_within(
        TIMEOUT,
        ([127, 0, 0, 1], port).into(),
        method,
        path,
        &headers,
        body,
    )
    .ok()
}

/// Runs a program to its end; returns its exit code, and stdout with stderr.
pub(crate) fn outcome(command: &mut Command) -> (i32, String) {
    let output = process::output(command).unwrap();
    (output.code, output.text())
}
