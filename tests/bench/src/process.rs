//! The programs that are measured, and the clock that times them.
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the bans protect onepod's reaper; the benchmarks wait for each program where they start it"
)]

use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use rustix::process::Signal;
use rustix::time::{ClockId, clock_gettime};
use support::process::{output, run, signal};
use support::wait::until;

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
    stop_signal: Signal,
}

impl Running {
    /// Starts it without output.
    pub(crate) fn start(command: Command) -> Result<Self> {
        Self::with_output(command, Stdio::null())
    }

    /// Starts it with its standard output in a pipe.
    pub(crate) fn start_piped(command: Command) -> Result<(Self, ChildStdout)> {
        let mut running = Self::with_output(command, Stdio::piped())?;
        let stdout = running.child.stdout.take().context("no pipe")?;
        Ok((running, stdout))
    }

    fn with_output(mut command: Command, output: Stdio) -> Result<Self> {
        command.stdin(Stdio::null()).stdout(output).stderr(Stdio::null());
        Ok(Self {
            child: command
                .spawn()
                .with_context(|| format!("cannot start {command:?}"))?,
            stop_signal: Signal::TERM,
        })
    }

    /// Changes the signal that stops it.
    pub(crate) fn stopped_by(mut self, signal: Signal) -> Self {
        self.stop_signal = signal;
        self
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let descendants = family(self.pid()).into_iter().skip(1);
        let descendants: Vec<_> = descendants.map(|pid| (pid, start_time(pid))).collect();
        let _ = signal(self.pid(), self.stop_signal);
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

/// Whether PATH has a program.
pub(crate) fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(program).is_file())
}
