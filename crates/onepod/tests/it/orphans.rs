//! The reaper as PID 1: it loses no exit status and leaves no zombie, even if thousands of processes exit at once.

use std::env;
use std::fs;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use onepod::process::reaper::{Exit, Reaper};
use rustix::fs::{CWD, FileType, Mode, OFlags};
use tokio::task::JoinSet;

use crate::pod::{Process, in_namespace};

/// Set in the environment of the copy of this program that is PID 1.
const IS_PID_1: &str = "ONEPOD_TEST_IS_PID_1";

const ORPHANS: u64 = 100_000;
const BATCH: u64 = 1_000;
const CONCURRENT: usize = 2_000;
const SHORT: usize = 2_000;

#[test]
fn reaps_every_process_and_loses_no_status() {
    if env::var_os(IS_PID_1).is_some() {
        return as_pid_1();
    }
    let mut command = in_namespace();
    command
        .arg(env::current_exe().unwrap())
        .args(["--exact", "--nocapture", "--test-threads=1"])
        .arg("orphans::reaps_every_process_and_loses_no_status")
        .env(IS_PID_1, "1")
        .stdout(Stdio::inherit());
    let mut process = Process::start(&mut command);
    // Only for a hang: on a busy machine, 100,000 processes take several minutes.
    let deadline = Instant::now() + Duration::from_mins(15);
    let code = loop {
        assert!(Instant::now() < deadline, "it does not exit");
        if let Some(code) = process.exit() {
            break code;
        }
        std::thread::park_timeout(Duration::from_millis(20));
    };
    assert_eq!(code, 0, "see the output of PID 1 above");
}

fn as_pid_1() {
    assert_eq!(std::process::id(), 1);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap();
    runtime.block_on(async {
        let reaper = Reaper::start().unwrap();
        let began = Instant::now();
        let (concurrent, short, batches) = tokio::join!(
            concurrent_children(&reaper),
            short_children(&reaper),
            orphans(&reaper)
        );
        println!(
            "correct status: {concurrent} of {CONCURRENT} concurrent and {short} of {SHORT} short children; \
             {} of {ORPHANS} orphans reaped; {:.1} s",
            reaper.orphans_reaped(),
            began.elapsed().as_secs_f64()
        );
        assert_eq!((concurrent, short, batches), (CONCURRENT, SHORT, ORPHANS / BATCH));
        assert_eq!(reaper.orphans_reaped(), ORPHANS);
        assert_eq!(zombies(), Vec::<String>::new());
    });
}

/// Starts children that run and exit at the same time, each with its own exit code. Returns how many codes were correct.
async fn concurrent_children(reaper: &Reaper) -> usize {
    let directory = tempfile::tempdir().unwrap();
    let gate = directory.path().join("gate");
    rustix::fs::mknodat(CWD, &gate, FileType::Fifo, Mode::from_raw_mode(0o600), 0).unwrap();
    let closed = fs::File::options().read(true).write(true).open(&gate).unwrap();
    let mut children = JoinSet::new();
    for number in 0..CONCURRENT {
        let code = i32::try_from(number % 256).unwrap();
        let script = format!("read line < {}; exit {code}", gate.display());
        let started = reaper
            .spawn(Command::new("/bin/sh").args(["-c", &script]))
            .unwrap();
        children.spawn(async move { started.exit.await.ok() == Some(Exit::Code(code)) });
        if number % 50 == 0 {
            // A program that does not exist must be an error, not an exit.
            assert!(reaper.spawn(&mut Command::new("/nowhere/to/be/found")).is_err());
            tokio::task::yield_now().await;
        }
    }
    drop(closed);
    let mut correct = 0;
    loop {
        tokio::select! {
            child = children.join_next() => match child {
                Some(child) => correct += usize::from(child.unwrap()),
                None => return correct,
            },
            // Opens the gate again for children that have reached it since.
            () = tokio::time::sleep(Duration::from_millis(20)) => open(&gate),
        }
    }
}

fn open(gate: &Path) {
    // Fails as long as no child waits.
    let nonblocking = i32::try_from(OFlags::NONBLOCK.bits()).unwrap();
    drop(
        fs::File::options()
            .write(true)
            .custom_flags(nonblocking)
            .open(gate),
    );
}

/// Starts children that exit at once, perhaps before they are registered. They start in another thread than the reaper's, alternating
/// with programs that do not exist, for which the standard library itself waits.
async fn short_children(reaper: &Reaper) -> usize {
    let reaper = reaper.clone();
    let start_all = move || {
        (0..SHORT)
            .filter(|number| {
                assert!(reaper.spawn(&mut Command::new("/nowhere/to/be/found")).is_err());
                let (program, code) = if number % 2 == 0 {
                    ("/bin/true", 0)
                } else {
                    ("/bin/false", 1)
                };
                let started = reaper.spawn(&mut Command::new(program)).unwrap();
                started.exit.blocking_recv().ok() == Some(Exit::Code(code))
            })
            .count()
    };
    tokio::task::spawn_blocking(start_all).await.unwrap()
}

/// Starts shells that leave [`BATCH`] orphans each. Returns how many of them exited with 0.
async fn orphans(reaper: &Reaper) -> u64 {
    // The inner shell exits without waiting for its ten children.
    let script = format!(
        "i=0; while [ $i -lt {BATCH} ]; do ( {} ); i=$((i+10)); done",
        ": & ".repeat(10)
    );
    let mut successful = 0;
    for _ in 0..ORPHANS / BATCH {
        let started = reaper
            .spawn(Command::new("/bin/sh").args(["-c", &script]))
            .unwrap();
        successful += u64::from(started.exit.await.ok() == Some(Exit::Code(0)));
    }
    let deadline = Instant::now() + Duration::from_secs(30);
    while reaper.orphans_reaped() < ORPHANS && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    successful
}

fn zombies() -> Vec<String> {
    fs::read_dir("/proc")
        .unwrap()
        .filter_map(|entry| fs::read_to_string(entry.ok()?.path().join("stat")).ok())
        .filter(|stat| stat.rsplit(')').next().unwrap().starts_with(" Z"))
        .collect()
}
