//! Faults of several front-ends, while clients write: how long nobody can, and whether what they were told stays true.
//!
//! ```text
//! cargo xtask failover                          each fault once
//! cargo xtask failover --runs 20 killed         one fault, 20 times
//! cargo xtask failover --minutes 60             random faults for an hour
//! cargo xtask failover --compare                stalls of the database, beside a plain oned
//! cargo xtask failover --raft                   the same clients on OpenNebula's own Raft
//! ```
//!
//! Real are the image, onepod with its sidecar, `MariaDB` and the kernel. The kubelet, the Kubernetes API and the Service are played by this
//! program: it follows the label of the pods at once, and a cluster a moment later.

mod clients;
mod comparison;
mod dns;
mod download;
mod faults;
mod front_ends;
mod galera;
mod history;
mod kubernetes;
mod raft;
mod report;
mod single;
mod stalls;
mod system;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use clap::Parser;
use support::image::Image;
use support::testbed::TestBed;
use support::wait::until;
use support::{image, mariadb, namespaces, process, wait};

use clients::{Clients, Service};
use download::Download;
use faults::Fault;
use front_ends::FrontEnds;
use galera::Galera;
use history::History;
use kubernetes::Kubernetes;
use raft::Raft;
use report::{FailoverReport, print};
use single::Single;
use system::System;

const CLIENTS: usize = 8;

/// How many writes must succeed between two faults.
const QUIET_WRITES: usize = 50;

const HISTORY: &str = "history.jsonl";

const SECONDS: &str = "seconds.json";

const ANSWER_TIMEOUT: Duration = Duration::from_mins(2);

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Setup {
    Plain,
    One,
    Two,
}

impl Setup {
    const ALL: [&str; 3] = ["plain", "one", "two"];
}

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
    /// Stalls of the database with a plain oned, with one front-end and with two
    #[arg(long, conflicts_with_all = ["raft", "minutes"])]
    compare: bool,
    /// The first front-end is of an earlier release, whose `onepod` and `services.toml` are in this folder
    #[arg(long, value_name = "FOLDER", conflicts_with_all = ["raft", "compare"])]
    earlier: Option<PathBuf>,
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
    inside: Option<Setup>,
}

fn main() -> ExitCode {
    let args = Args::parse();
    let result = match args.inside {
        Some(setup) => run(&args, setup),
        None if args.compare => compare(&args),
        None => isolate(&args, "two"),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print(&format!("failover: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn compare(args: &Args) -> Result<()> {
    let mut seconds = <[Vec<f64>; 3]>::default();
    for (setup, seconds) in Setup::ALL.into_iter().zip(&mut seconds) {
        print(&format!("---- {setup}"));
        isolate(args, setup)?;
        *seconds = serde_json::from_slice(&std::fs::read(args.output.join(SECONDS))?)?;
    }
    let (table, is_met) = comparison::compare(&kinds(args), &seconds);
    print(&table);
    std::fs::write(args.output.join("comparison.md"), table)?;
    ensure!(is_met, "clients wait more than 2 s longer than with a plain oned");
    Ok(())
}

/// Names the folder of the pods and the database. It has sockets, whose paths would be too long below the checkout.
const FILES: &str = "FAILOVER_FILES";

/// Runs this program again in namespaces of its own.
fn isolate(args: &Args, setup: &str) -> Result<()> {
    std::fs::create_dir_all(&args.output)?;
    mariadb::template(&args.output.join("mariadb"))?;
    let files = tempfile::tempdir()?;
    let mut command = namespaces::command();
    command
        .env(FILES, files.path())
        .arg(std::env::current_exe()?)
        .args(std::env::args_os().skip(1))
        .args(["--inside", setup]);
    let code = namespaces::run_attached(&mut command)?;
    ensure!(code == 0, "exit code {code}");
    Ok(())
}

fn run(args: &Args, setup: Setup) -> Result<()> {
    if args.raft {
        raft::check(&args.faults)?;
    }
    let rootfs = args
        .rootfs
        .canonicalize()
        .with_context(|| args.rootfs.display().to_string())?;
    wait::scale_timeouts(image::timeout_factor(&rootfs));
    let folder = PathBuf::from(std::env::var(FILES).context(FILES)?);
    namespaces::mount_memory(&folder, "size=8g,mode=755")?;
    namespaces::loopback()?;
    let template = args.output.join("mariadb");
    let mut bed = TestBed::new(&rootfs, &folder, &template)?;
    bed.image.scale_time("1.0")?;
    for replacement in &args.replace {
        bed.image.replace_by_option(replacement)?;
    }
    let session = &bed.session();
    if args.raft {
        return finish(args, &mut Raft::start(bed)?, session);
    }
    if setup == Setup::Two {
        bed.encrypt_database()?;
    }
    let galera = if args.galera {
        Some(Galera::start(&mut bed.database, &folder, &template)?)
    } else {
        bed.database.move_to_own_disk(512)?;
        bed.database.options.push(stalls::SERVER_OPTION.to_owned());
        bed.database.move_to("0.0.0.0")?;
        None
    };
    let earlier = args.earlier.as_ref().map(|release| {
        let image = Image::mount(&rootfs, &folder.join("earlier"))?;
        image.replace("usr/local/bin/onepod", &release.join("onepod"))?;
        image.replace("usr/share/onepod/services.toml", &release.join("services.toml"))?;
        anyhow::Ok(image)
    });
    let has_fuse = args.faults.contains(&Fault::VolumeStalls);
    if setup == Setup::Two {
        let mut two = FrontEnds::start(bed, galera, args.clock, earlier.transpose()?, has_fuse)?;
        return finish(args, &mut two, session);
    }
    let mut one = Single::start(bed, galera, setup == Setup::Plain, has_fuse)?;
    finish(args, &mut one, session)
}

fn finish(args: &Args, all: &mut impl System, session: &str) -> Result<()> {
    let report = measure(args, all, session);
    all.copy_logs(&args.output.join("logs"))?;
    judge(args, &report?)
}

/// Lets the faults happen, and writes the history.
fn measure(args: &Args, all: &mut impl System, session: &str) -> Result<FailoverReport> {
    let history = Arc::new(History::new());
    let interval = Duration::from_millis(args.interval);
    let clients = Clients::start(
        CLIENTS,
        interval,
        all.service(),
        session.to_owned(),
        Arc::clone(&history),
    );
    let answers = |count: usize| {
        let since = history.now();
        until("acknowledged writes", ANSWER_TIMEOUT, || {
            let found = history.acknowledged(since).len();
            ensure!(found >= count, "{found} of {count}");
            Ok(())
        })
    };
    let service = all.service();
    let api = || service.address().context("no front-end is active");
    let mut report = FailoverReport::default();
    for fault in faults(args) {
        answers(QUIET_WRITES)?;
        all.writers()?;
        let download = (fault.outlasts_the_lease() && !image::is_simulated(&args.rootfs))
            .then(|| Download::begin(api()?, session))
            .transpose()?;
        let since = history.now();
        let former_start = all.start_time()?;
        answers(1)?;
        all.happen(fault, &|| answers(1)).context(fault.title())?;
        let start = all.start_time()?.filter(|start| Some(*start) != former_start);
        ensure!(
            start.is_none() || !fault.is_of_database(),
            "{}: oned was restarted",
            fault.title()
        );
        report.add(fault, history.longest_gap(since), start, &all.writers()?);
        if let Some(download) = download {
            report.stranded.push(download.is_stranded(api()?, session));
        }
    }
    answers(QUIET_WRITES)?;
    clients.finish()?;
    history.write(&args.output.join(HISTORY))?;
    Ok(report)
}

/// Writes the report with the checker's verdict.
fn judge(args: &Args, report: &FailoverReport) -> Result<()> {
    let mut checker = Command::new(&args.checker);
    checker
        .arg(args.output.join(HISTORY))
        .arg(args.output.join("history.html"));
    let verdict = process::output(&mut checker)?;
    let text = format!("{report}\n{}", verdict.text());
    print(&text);
    std::fs::write(args.output.join("report.md"), &text)?;
    let seconds: Vec<_> = kinds(args)
        .into_iter()
        .map(|fault| report.longest(fault))
        .collect();
    std::fs::write(args.output.join(SECONDS), serde_json::to_vec(&seconds)?)?;
    // It is only measured.
    if args.inside == Some(Setup::Plain) {
        return Ok(());
    }
    ensure!(
        !report.stranded.contains(&true),
        "a download across a stall has never ended"
    );
    ensure!(verdict.code == 0, "clients were told what is not true");
    ensure!(report.two_writers() == 0, "two front-ends wrote at the same time");
    Ok(())
}

fn kinds(args: &Args) -> Vec<Fault> {
    let stalls = if args.galera {
        &[Fault::ClusterAlters][..]
    } else {
        &Fault::STALLS
    };
    if !args.faults.is_empty() {
        args.faults.clone()
    } else if args.raft {
        raft::FAULTS.to_vec()
    } else if args.compare {
        stalls.to_vec()
    } else {
        let of_galera = args.galera.then_some(Fault::DatabaseFailsOver);
        Fault::ALL
            .into_iter()
            .chain(of_galera)
            .chain(stalls.iter().copied())
            .collect()
    }
}

/// The faults in their order.
fn faults(args: &Args) -> Box<dyn Iterator<Item = Fault>> {
    let kinds = kinds(args);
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

/// The data of these mutexes are consistent at every moment, so a panic of another thread does not spoil them.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Service for Kubernetes {
    fn address(&self) -> Option<SocketAddr> {
        self.service()
    }

    fn settled(&self) -> Result<Vec<SocketAddr>> {
        Ok(vec![self.service().context("no API at the end")?])
    }
}
