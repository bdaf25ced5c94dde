//! The cost of a readiness probe, and how many calls of oned many probes cause.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Result;
use support::http::get;
use support::wait::pause;
use tempfile::TempDir;

use super::Bench;
use crate::fake_oned::FakeOned;
use crate::process::{Running, cost_of_run, max_memory_kb};
use crate::stats::{median, percentile};
use crate::table::{Line, Table};

const PROBES: usize = 10_000;
const RUNS: u32 = 20;
/// onepod's interval between two probes of a ready service.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);

/// A call by Ruby's own XML-RPC library, which all commands of the vendor need at least.
const RUBY: &str = "require 'xmlrpc/client'; \
    exit(XMLRPC::Client.new2(ARGV[0]).call('one.user.info', 'oneadmin:x', -1)[0] ? 0 : 1)";

/// onepod with a fake oned.
struct Pod {
    oned: FakeOned,
    listen: SocketAddr,
    _running: Running,
    _directory: TempDir,
}

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let pod = Pod::start(&bench.onepod)?;
    let (times, calls) = pod.probe()?;
    let exec = || {
        let mut command = Command::new(&bench.onepod);
        command
            .args(["probe", "ready"])
            .env("ONEPOD_LISTEN", pod.listen.to_string());
        command
    };
    let ruby = || {
        let mut command = Command::new("ruby");
        command
            .args(["-e", RUBY])
            .arg(format!("http://{}/RPC2", pod.oned.address));
        command
    };
    let exec_run = cost_of_run(RUNS, exec)?;
    let ruby_run = cost_of_run(RUNS, ruby)?;
    let exec_memory = max_memory_kb(&exec())?;
    let ruby_memory = max_memory_kb(&ruby())?;
    Ok(vec![
        Table {
            title: "A probe of the API's health: time".to_owned(),
            method: format!(
                "From connecting to the whole answer, one after the other: {PROBES} of /readyz, {RUNS} of each program. \
                 The vendor's `oneuser show 0`, seen with OpenNebula 7.0.2 on another machine: 270 ms of processor time \
                 and 40 MiB each time."
            ),
            unit: "ms",
            goal: Some("p99 of /readyz ≤ 2 ms, no process".to_owned()),
            lines: vec![
                Line::new(
                    "onepod, GET /readyz",
                    percentile(&times, 99),
                    format!("p99; median {:.3}", median(&times)),
                ),
                Line::new(
                    "onepod probe ready",
                    exec_run.wall_ms,
                    "for exec probes and Docker's HEALTHCHECK",
                ),
                Line::new(
                    "Ruby, one XML-RPC call",
                    ruby_run.wall_ms,
                    "less than what oneuser does",
                ),
            ],
        },
        Table {
            title: "A probe of the API's health: processor time".to_owned(),
            method: format!("User and system, mean of {RUNS}. A probe by HTTP starts no process."),
            unit: "ms",
            goal: None,
            lines: vec![
                Line::new(
                    "onepod probe ready",
                    exec_run.cpu_ms,
                    format!("{exec_memory:.0} kB"),
                ),
                Line::new(
                    "Ruby, one XML-RPC call",
                    ruby_run.cpu_ms,
                    format!("{ruby_memory:.0} kB"),
                ),
            ],
        },
        Table {
            title: format!("Calls that reach oned in {} s", PROBE_INTERVAL.as_secs()),
            method: format!(
                "While {PROBES} probes arrived as fast as they were answered, over two periods at least."
            ),
            unit: "calls",
            goal: Some("≤ 1".to_owned()),
            lines: vec![Line::new(
                "onepod",
                calls,
                "a peer that runs oneuser for each probe makes one call each",
            )],
        },
    ])
}

impl Pod {
    fn start(onepod: &Path) -> Result<Self> {
        let oned = FakeOned::start()?;
        let directory = TempDir::new()?;
        let auth = directory.path().join("var/lib/one/.one");
        fs::create_dir_all(&auth)?;
        fs::write(auth.join("one_auth"), "oneadmin:x\n")?;
        let services = format!(
            "[services.oned]\ncommand = [\"/bin/sleep\", \"1000000\"]\nessential = true\n\
             readiness = {{ xmlrpc = \"http://{}/RPC2\" }}\n",
            oned.address
        );
        let (running, listen) = Running::supervise(onepod, directory.path(), &services)?;
        Ok(Self {
            oned,
            listen,
            _running: running,
            _directory: directory,
        })
    }

    /// Probes many times; returns the milliseconds of each, and the calls of oned in one interval.
    fn probe(&self) -> Result<(Vec<f64>, f64)> {
        let before = self.oned.calls();
        let start = Instant::now();
        let mut times = Vec::with_capacity(PROBES);
        for _ in 0..PROBES {
            let sent = Instant::now();
            get(self.listen, "/readyz")?.success()?;
            times.push(sent.elapsed().as_secs_f64() * 1000.0);
        }
        pause((PROBE_INTERVAL * 2).saturating_sub(start.elapsed()));
        let intervals = start.elapsed().as_secs_f64() / PROBE_INTERVAL.as_secs_f64();
        #[expect(clippy::cast_precision_loss, reason = "a handful")]
        let calls = (self.oned.calls() - before) as f64 / intervals;
        Ok((times, calls))
    }
}
