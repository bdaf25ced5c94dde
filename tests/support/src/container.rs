//! A container of a pod, run by runc, and what can be asked of it from outside.

use std::fs::{self, File, Permissions};
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{ChildStdout, Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::Value;

use crate::http::{self, Answer};
use crate::image::Image;
use crate::namespaces;
use crate::pod::{Pod, Timeouts};
use crate::process::{self, Output, Running};
use crate::text::expect;
use crate::wait::{GiveUp, INTERVAL, until, until_every};

/// How long a service that was killed may take until it is ready again.
const RESTART_TIMEOUT: Duration = Duration::from_secs(20);

/// Where the container's standard output goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stdout {
    /// A file, as with a container runtime that keeps up.
    File,
    /// A pipe that the test reads or does not.
    Pipe,
}

/// A container. It is killed when this is dropped, so that no two share a volume by mistake.
#[derive(Debug)]
pub struct Container {
    id: String,
    runc: Running,
    state: PathBuf,
    pid_file: PathBuf,
    output_file: PathBuf,
    health: SocketAddr,
    timeouts: Timeouts,
}

/// A service in `/status`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Service {
    /// Its name in services.toml.
    pub name: String,
    /// `ready`, `backoff`, …
    pub state: String,
    /// Its process id in the container.
    pub pid: Option<u32>,
    /// How often it was restarted.
    pub restarts: u64,
}

impl Service {
    /// The services in the JSON of `/status`.
    pub fn list(status: &Value) -> Result<Vec<Self>> {
        let services = status["services"].as_array().context("/status has no services")?;
        let service = |service: &Value| {
            Ok(Self {
                name: service["name"]
                    .as_str()
                    .context("a service without a name")?
                    .to_owned(),
                state: service["state"].as_str().unwrap_or_default().to_owned(),
                pid: service["pid"].as_u64().map(u32::try_from).transpose()?,
                restarts: service["restarts"].as_u64().unwrap_or_default(),
            })
        };
        services.iter().map(service).collect()
    }
}

impl Container {
    /// Starts the image in the pod.
    pub fn start(image: &Image, pod: &mut Pod, stdout: Stdout) -> Result<Self> {
        pod.containers += 1;
        let dir = pod.path(&format!("container-{}", pod.containers));
        fs::create_dir_all(&dir)?;
        let message = pod.path("termination-log");
        fs::write(&message, "")?;
        fs::set_permissions(&message, Permissions::from_mode(0o666))?;
        let id = namespaces::control_group();
        fs::write(
            dir.join("config.json"),
            pod.oci_config(image.root(), &id).to_string(),
        )?;
        let output_file = dir.join("output");
        let pid_file = dir.join("pid");
        let state = pod.path("runc");
        let output = File::create(&output_file)?;
        let listen = pod
            .environment
            .get("ONEPOD_LISTEN")
            .map_or("127.0.0.1:8080", String::as_str);
        let mut command = runc(&state);
        command
            .args(["run", "--bundle"])
            .arg(&dir)
            .arg("--pid-file")
            .arg(&pid_file)
            .arg(&id)
            .stdin(Stdio::null())
            .stderr(output.try_clone()?);
        match stdout {
            Stdout::File => command.stdout(output),
            Stdout::Pipe => command.stdout(Stdio::piped()),
        };
        Ok(Self {
            runc: Running::start(&mut command)?,
            id,
            state,
            pid_file,
            output_file,
            health: listen.replace("0.0.0.0", "127.0.0.1").parse()?,
            timeouts: pod.timeouts,
        })
    }

    /// Its standard output, if that is a pipe; only the first call returns it.
    pub fn stdout(&mut self) -> Option<ChildStdout> {
        self.runc.stdout()
    }

    /// The process id of its PID 1 on this side, once runc has started it.
    pub fn pid(&self) -> Result<u32> {
        until("the container's process", self.timeouts.stop, || {
            let text = fs::read_to_string(&self.pid_file)?;
            text.trim().parse().with_context(|| self.output())
        })
    }

    /// Sends a signal to its PID 1.
    pub fn signal(&self, signal: Signal) -> Result<()> {
        process::signal(self.pid()?, signal)
    }

    /// Lets all of its processes stand still, or continue.
    pub fn freeze(&self, is_frozen: bool) -> Result<()> {
        let verb = if is_frozen { "pause" } else { "resume" };
        process::run(runc(&self.state).args([verb, &self.id])).map(drop)
    }

    /// Its exit code once it has exited.
    pub fn exit_code(&mut self) -> Result<Option<i32>> {
        self.runc.exit_code()
    }

    /// Waits until it exits; returns the exit code.
    pub fn wait(&mut self) -> Result<i32> {
        until("the end of the container", self.timeouts.stop, || {
            self.runc.exit_code()?.with_context(|| self.last_line())
        })
    }

    /// Sends SIGTERM, and fails unless it exits with 0.
    pub fn stop(&mut self) -> Result<()> {
        self.signal(Signal::TERM)?;
        let code = self.wait()?;
        ensure!(code == 0, "exit code {code} after SIGTERM");
        Ok(())
    }

    /// Sends SIGKILL and waits until it exits; returns the exit code.
    pub fn kill(&mut self) -> Result<i32> {
        self.signal(Signal::KILL)?;
        self.wait()
    }

    /// What it has written so far.
    #[must_use]
    pub fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.output_file).unwrap_or_default()).into_owned()
    }

    fn last_line(&self) -> String {
        let output = self.output();
        let of_runc = |line: &&str| line.starts_with("time=");
        output
            .trim_end()
            .lines()
            .rfind(|line| !of_runc(line))
            .unwrap_or_default()
            .to_owned()
    }

    /// Ends a wait when the container has exited.
    pub fn expect_running(&mut self) -> Result<()> {
        match self.exit_code()? {
            None => Ok(()),
            Some(code) => Err(GiveUp(format!("exit code {code}: {}", self.last_line())).into()),
        }
    }

    /// Requests a path of the health endpoint.
    pub fn get(&self, path: &str) -> Result<Answer> {
        http::get(self.health, path)
    }

    /// Fails unless `/livez` answers with 200.
    pub fn expect_alive(&self) -> Result<()> {
        self.get("/livez")?.success().map(drop).context("/livez")
    }

    /// Waits until the pod is ready.
    pub fn wait_ready(&mut self) -> Result<()> {
        until("the front-end ready", self.timeouts.ready, || self.expect_ready())
    }

    /// The same without back-off, for a test of what works as soon as the front-end reports ready.
    pub fn wait_just_ready(&mut self) -> Result<()> {
        until_every(INTERVAL, "the front-end ready", self.timeouts.ready, || {
            self.expect_ready()
        })
    }

    fn expect_ready(&mut self) -> Result<()> {
        self.expect_running()?;
        self.get("/readyz")?.success().map(drop)
    }

    /// Waits until all services have started.
    pub fn wait_started(&mut self) -> Result<()> {
        self.wait_ready()?;
        until("all services started", self.timeouts.ready, || {
            self.get("/startupz")?.success().map(drop)
        })
    }

    /// Waits until the pod is not ready for a reason that contains all of these words; returns the reason.
    pub fn wait_unready(&mut self, words: &[&str]) -> Result<String> {
        let what = format!("/readyz 503 with {words:?}");
        until(&what, self.timeouts.ready, || {
            self.expect_running()?;
            let Answer { status, body, .. } = self.get("/readyz")?;
            ensure!(status == 503, "{status} {body}");
            expect(&body, words)?;
            Ok(body)
        })
    }

    /// Waits until its output contains a text, and returns soon enough to interrupt what follows it.
    pub fn wait_output(&mut self, text: &str) -> Result<()> {
        let what = format!("\"{text}\" in the log");
        until_every(INTERVAL, &what, self.timeouts.ready, || {
            if self.output().contains(text) {
                return Ok(());
            }
            self.expect_running()?;
            Err(anyhow::Error::msg(self.last_line()))
        })
    }

    /// `/status`.
    pub fn status(&self) -> Result<Value> {
        let body = self.get("/status")?.success()?;
        serde_json::from_str(&body).with_context(|| format!("/status is {body}"))
    }

    /// The services in `/status`.
    pub fn services(&self) -> Result<Vec<Service>> {
        Service::list(&self.status()?)
    }

    /// One service in `/status`.
    pub fn service(&self, name: &str) -> Result<Service> {
        let service = self.services()?.into_iter().find(|service| service.name == name);
        service.with_context(|| format!("/status has no service {name}"))
    }

    /// Fails when a service was restarted since `before`.
    pub fn expect_not_restarted(&self, before: &Service) -> Result<()> {
        let now = self.service(&before.name)?;
        ensure!(
            (now.pid, now.restarts) == (before.pid, before.restarts),
            "{} was restarted",
            before.name
        );
        Ok(())
    }

    /// Waits until a service is ready again in another process.
    pub fn wait_restarted(&self, before: &Service) -> Result<()> {
        until(&format!("{} ready again", before.name), RESTART_TIMEOUT, || {
            let now = self.service(&before.name)?;
            let restarted = now.state == "ready" && now.pid != before.pid && now.restarts > before.restarts;
            ensure!(restarted, "{}, {} restarts", now.state, now.restarts);
            Ok(())
        })
    }

    /// The process id of a service on this side.
    pub fn pid_of(&self, service: &Service) -> Result<u32> {
        let pid = service
            .pid
            .and_then(|pid| process::outer_pid(self.pid().ok()?, pid));
        pid.with_context(|| format!("{} is not running", service.name))
    }

    /// Sends a signal to a service's process.
    pub fn signal_service(&self, service: &Service, signal: Signal) -> Result<()> {
        process::signal(self.pid_of(service)?, signal)
    }

    /// Runs a timer now, or after its scheduled run if that is in progress.
    pub fn run_timer(&self, name: &str) -> Result<Output> {
        self.exec(&[], &["onepod", "restart", name])
    }

    /// Runs a program in the container that must succeed; returns its standard output.
    pub fn run(&self, arguments: &[&str]) -> Result<String> {
        self.exec(&[], arguments)?.success()
    }

    /// Runs a program in the container, as `kubectl exec` does, with variables beside the container's own.
    pub fn exec(&self, environment: &[(&str, &str)], arguments: &[&str]) -> Result<Output> {
        let mut command = runc(&self.state);
        command.arg("exec");
        for (name, value) in environment {
            command.arg("--env").arg(format!("{name}={value}"));
        }
        process::output(command.arg(&self.id).args(arguments))
    }
}

fn runc(state: &Path) -> Command {
    let mut command = Command::new("runc");
    command.arg("--root").arg(state);
    command
}

impl Drop for Container {
    fn drop(&mut self) {
        if matches!(self.exit_code(), Ok(None)) {
            let _ = self.signal(Signal::KILL);
            // With the first version of cgroups, no signal reaches a process that stands still.
            let _ = self.freeze(false);
            let _ = self.wait();
        }
    }
}
