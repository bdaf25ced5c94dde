//! Faults of several front-ends, while clients write: how long nobody can, and whether what they were told stays true.
//!
//! ```text
//! cargo xtask failover                          each fault once
//! cargo xtask failover --runs 20 killed         one fault, 20 times
//! cargo xtask failover --minutes 60             random faults for an hour
//! cargo xtask failover --raft                   the same clients on OpenNebula's own Raft
//! ```
//!
//! Real are the image, onepod with its sidecar, `MariaDB` and the kernel. The kubelet, the Kubernetes API and the Service are played by this
//! program: it follows the label of the pods at once, and a cluster a moment later.

mod clients;
mod faults;
mod front_ends;
mod galera;
mod history;
mod kubernetes;
mod raft;
mod report;
mod system;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use clap::Parser;
use support::testbed::TestBed;
use support::wait::until;
use support::{image, mariadb, namespaces, process, wait};

use clients::{Clients, Service};
use faults::Fault;
use front_ends::FrontEnds;
use galera::Galera;
use history::History;
use kubernetes::Kubernetes;
use raft::Raft;
use report::{Report, print};
use system::System;

const CLIENTS: usize = 8;

/// How many writes must succeed between two faults.
const QUIET_WRITES: usize = 50;

const HISTORY: &str = "history.jsonl";

const ANSWER_TIMEOUT: Duration = Duration::from_mins(2);

#[derive(Debug, Parser)]
struct Args {
    /// Which faults, all by default
    faults: Vec<Fault>,
    /// How often each of them happens
    #[arg(long, default_value_t = 1)]
    runs: usize,
    /// Faults in random order for this time instead
    #[arg(long, value_name = "NUMBER")]
    minutes: Option<u64>,
    /// The mean pause between two calls of a client
    #[arg(long, value_name = "MILLISECONDS", default_value_t = 50)]
    interval: u64,
    /// Two servers as the database
    #[arg(long)]
    galera: bool,
    /// How far the clock of the second front-end is ahead
    #[arg(long, value_name = "SECONDS", default_value_t = 0)]
    clock: u32,
    /// Three front-ends with OpenNebula's own Raft instead; this needs an image with the vendor's packages
    #[arg(long, conflicts_with_all = ["galera", "clock"])]
    raft: bool,
    /// The unpacked image
    #[arg(long, value_name = "FOLDER")]
    rootfs: PathBuf,
    /// The compiled program of `tests/failover/checker`
    #[arg(long, value_name = "PROGRAM")]
    checker: PathBuf,
    /// A file of the image to replace, as PLACE=FILE
    #[arg(long, value_name = "PLACE=FILE")]
    replace: Vec<String>,
    /// Gets the history and the verdict
    #[arg(long, value_name = "FOLDER")]
    output: PathBuf,
    /// Set in the namespaces that the program creates for itself
    #[arg(long, hide = true)]
    inside: bool,
}

fn main() -> ExitCode {
    let args = Args::parse();
    let result = if args.inside { run(&args) } else { isolate(&args) };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print(&format!("failover: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

/// Runs this program again in namespaces of its own.
fn isolate(args: &Args) -> Result<()> {
    std::fs::create_dir_all(&args.output)?;
    mariadb::template(&args.output.join("mariadb"))?;
    let mut command = namespaces::command();
    command
        .arg(std::env::current_exe()?)
        .args(std::env::args_os().skip(1))
        .arg("--inside");
    let code = namespaces::run_attached(&mut command)?;
    ensure!(code == 0, "exit code {code}");
    Ok(())
}

fn run(args: &Args) -> Result<()> {
    if args.raft {
        raft::check(&args.faults)?;
    }
    let rootfs = args
        .rootfs
        .canonicalize()
        .with_context(|| args.rootfs.display().to_string())?;
    wait::scale_timeouts(image::timeout_factor(&rootfs));
    let folder = args.output.join("files");
    std::fs::create_dir_all(&folder)?;
    namespaces::mount_memory(&folder, "size=8g,mode=755")?;
    namespaces::loopback()?;
    let template = args.output.join("mariadb");
    let mut bed = TestBed::new(&rootfs, &folder, &template)?;
    bed.image.scale_time("1.0")?;
    for replacement in &args.replace {
        let (place, file) = replacement
            .split_once('=')
            .context("--replace must be PLACE=FILE")?;
        bed.image.replace(place, Path::new(file))?;
    }
    let session = bed.session();
    if args.raft {
        return finish(args, &mut Raft::start(bed)?, session);
    }
    bed.encrypt_database()?;
    let galera = if args.galera {
        Some(Galera::start(&mut bed.database, &folder, &template)?)
    } else {
        bed.database.move_to("0.0.0.0")?;
        None
    };
    finish(args, &mut FrontEnds::start(bed, galera, args.clock)?, session)
}

fn finish(args: &Args, all: &mut impl System, session: String) -> Result<()> {
    let report = measure(args, all, session);
    all.copy_logs(&args.output.join("logs"))?;
    judge(args, &report?)
}

/// Lets the faults happen, and writes the history.
fn measure(args: &Args, all: &mut impl System, session: String) -> Result<Report> {
    let history = Arc::new(History::new());
    let interval = Duration::from_millis(args.interval);
    let clients = Clients::start(CLIENTS, interval, all.service(), session, Arc::clone(&history));
    let answers = |count: usize| {
        let since = history.now();
        until("acknowledged writes", ANSWER_TIMEOUT, || {
            let found = history.acknowledged(since).len();
            ensure!(found >= count, "{found} of {count}");
            Ok(())
        })
    };
    let mut report = Report::default();
    for fault in faults(args) {
        answers(QUIET_WRITES)?;
        all.writers()?;
        let since = history.now();
        let former_start = all.start_time()?;
        answers(1)?;
        all.happen(fault, &|| answers(1)).context(fault.title())?;
        let start = all.start_time()?.filter(|start| Some(*start) != former_start);
        report.add(fault, history.longest_gap(since), start, &all.writers()?);
    }
    answers(QUIET_WRITES)?;
    clients.finish()?;
    history.write(&args.output.join(HISTORY))?;
    Ok(report)
}

/// Writes the report with the checker's verdict.
fn judge(args: &Args, report: &Report) -> Result<()> {
    let mut checker = Command::new(&args.checker);
    checker
        .arg(args.output.join(HISTORY))
        .arg(args.output.join("history.html"));
    let verdict = process::output(&mut checker)?;
    let text = format!("{report}\n{}", verdict.text());
    print(&text);
    std::fs::write(args.output.join("report.md"), &text)?;
    ensure!(verdict.code == 0, "clients were told what is not true");
    ensure!(report.two_writers() == 0, "two front-ends wrote at the same time");
    Ok(())
}

/// The faults in their order.
fn faults(args: &Args) -> Box<dyn Iterator<Item = Fault>> {
    let kinds = if !args.faults.is_empty() {
        args.faults.clone()
    } else if args.raft {
        raft::FAULTS.to_vec()
    } else {
        let of_galera = args.galera.then_some(Fault::DatabaseFailsOver);
        Fault::ALL.into_iter().chain(of_galera).collect()
    };
    if let Some(minutes) = args.minutes {
        let end = Instant::now() + Duration::from_secs(minutes * 60);
        let random = move || kinds.get(rand::random_range(0..kinds.len())).copied();
        return Box::new(std::iter::from_fn(random).take_while(move |_| Instant::now() < end));
    }
    let runs = args.runs;
    Box::new(
        kinds
            .into_iter()
            .flat_map(move |fault| std::iter::repeat_n(fault, runs)),
    )
}

impl Service for Kubernetes {
    fn address(&self) -> Option<SocketAddr> {
        self.service()
    }

    fn settled(&self) -> Result<Vec<SocketAddr>> {
        Ok(vec![self.service().context("no API at the end")?])
    }
}
