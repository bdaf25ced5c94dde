//! The programs that are measured, and the clock that times them.
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the bans protect onepod's reaper; the benchmarks wait for each program where they start it"
)]

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use rustix::process::Signal;
use rustix::time::{ClockId, clock_gettime};
use support::http::get;
use support::process::{output, run, signal};
use support::wait::until;

use crate::fake_oned::free_address;
use crate::usage::{cpu_ms_of_children, family, start_time};

/// The clock that all processes of the machine share, in nanoseconds.
pub(crate) fn monotonic_ns() -> i64 {
    let time = clock_gettime(ClockId::Monotonic);
    time.tv_sec * 1_000_000_000 + time.tv_nsec
}

/// A supervisor. It is stopped when this is dropped, and processes that it leaves behind are killed.
#[derive(Debug)]
pub(crate) struct Running {
    child: Child,
}

impl Running {
    /// Starts it without output.
    pub(crate) fn start(mut command: Command) -> Result<Self> {
        command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let child = command
            .spawn()
            .with_context(|| format!("cannot start {command:?}"))?;
        Ok(Self { child })
    }

    /// Starts onepod for the text of a `services.toml`. Returns when all services are ready, with its endpoint.
    pub(crate) fn supervise(onepod: &Path, root: &Path, services: &str) -> Result<(Self, SocketAddr)> {
        let file = root.join("services.toml");
        let listen = free_address()?;
        std::fs::write(&file, services)?;
        let mut command = Command::new(onepod);
        command.args(["supervise", "--services"]).arg(file);
        command.arg("--root").arg(root);
        command.env("ONEPOD_LISTEN", listen.to_string());
        let running = Self::start(command)?;
        until("onepod ready", Duration::from_mins(1), || {
            get(listen, "/readyz")?.success()
        })?;
        Ok((running, listen))
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let descendants = family(self.pid()).into_iter().skip(1);
        let descendants: Vec<_> = descendants.map(|pid| (pid, start_time(pid))).collect();
        let _ = signal(self.pid(), Signal::TERM);
        let _ = until("the end of the supervisor", Duration::from_secs(15), || {
            self.child.try_wait()?.context("it is still running")
        });
        let _ = self.child.kill();
        let _ = self.child.wait();
        for (pid, started) in descendants {
            // Another process may have the same id by now.
            if started.is_some() && start_time(pid) == started {
                let _ = signal(pid, Signal::KILL);
            }
        }
    }
}

/// The mean cost of one run of a program.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RunCost {
    pub(crate) wall_ms: f64,
    /// User and system time.
    pub(crate) cpu_ms: f64,
}

/// Runs a program several times; each run must succeed.
pub(crate) fn cost_of_run(times: u32, mut command: impl FnMut() -> Command) -> Result<RunCost> {
    let before = cpu_ms_of_children()?;
    let start = Instant::now();
    for _ in 0..times {
        run(&mut command())?;
    }
    let times = f64::from(times);
    Ok(RunCost {
        wall_ms: start.elapsed().as_secs_f64() * 1000.0 / times,
        cpu_ms: (cpu_ms_of_children()? - before) / times,
    })
}

/// The maximum resident memory of one run of a program in kB, by GNU time.
pub(crate) fn max_memory_kb(command: &Command) -> Result<f64> {
    let mut timed = Command::new("/usr/bin/time");
    timed
        .args(["-f", "%M"])
        .arg(command.get_program())
        .args(command.get_args());
    timed.envs(
        command
            .get_envs()
            .filter_map(|(name, value)| Some((name, value?))),
    );
    let text = output(&mut timed)?.stderr;
    let memory = text.lines().last().and_then(|line| line.trim().parse().ok());
    memory.with_context(|| format!("/usr/bin/time printed {text}"))
}
