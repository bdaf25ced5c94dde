//! Backups and restores of databases of growing size, beside restic alone, and what the API notices of a backup.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use support::container::Container;
use support::opennebula::Value;
use support::process::{self, run};
use support::testbed::TestBed;
use support::wait::pause;

use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::stats::percentile;
use crate::table::{Line, Table, print};
use crate::usage::{cost_of_process, family};

/// Sizes of the dump in MB.
const SIZES: [u32; 3] = [1, 100, 1000];

/// How long the API is watched without a backup.
const IDLE_TIME: Duration = Duration::from_secs(10);

/// Between two calls.
const CALL_INTERVAL: Duration = Duration::from_millis(5);

const PASSWORD: &str = "only-for-the-benchmark";

const RESTIC: &str = "usr/share/onepod/data/remotes/datastore/restic/restic";

/// Virtual machines that no longer exist, with 10 kB of XML each, of which about a half is random.
const FILL: &str = "INSERT INTO opennebula.vm_pool (oid, name, body, uid, gid, owner_u, group_u, other_u, state, lcm_state, resched) \
    SELECT seq, 'old', CONCAT('<VM><ID>', seq, '</ID>', GROUP_CONCAT('<ATTRIBUTE><![CDATA[', MD5(RAND()), ']]></ATTRIBUTE>' \
    SEPARATOR ''), '</VM>'), 0, 0, 1, 0, 0, 6, 0, 0 FROM";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.rootfs else {
        print("bench: skips backups, which need --rootfs");
        return Ok(Vec::new());
    };
    Ok(tables(&isolated("backups", rootfs, bench)?))
}

fn tables(figures: &BTreeMap<String, Vec<f64>>) -> Vec<Table> {
    let of = |name: &str, size: u32| {
        let found = figures.get(&format!("{name}-{size}"));
        found
            .and_then(|values| values.first())
            .copied()
            .unwrap_or_default()
    };
    let title = |what: &str, size: u32| format!("{what}, a dump of {size} MB");
    let method = "Simulated OpenNebula, a real MariaDB, a repository in memory.";
    let mut tables = Vec::new();
    for size in SIZES {
        tables.push(Table {
            title: title("Backup", size),
            method: format!("{method} restic alone reads the same dump from a pipe, without limits."),
            unit: "s",
            goal: Some("≤ 1.1 × restic".to_owned()),
            lines: vec![
                Line::new(
                    "onepod",
                    of("first", size),
                    format!(
                        "{:.1} MB new; the second one after {:.1} s, {:.2} MB new; restored, migrated and ready after {:.1} s",
                        of("first-added", size),
                        of("second", size),
                        of("second-added", size),
                        of("restore", size)
                    ),
                ),
                Line::new("mysqldump and restic", of("alone", size), ""),
            ],
        });
    }
    let largest = SIZES[SIZES.len() - 1];
    tables.push(Table {
        title: title("A call of the API during a backup", largest),
        method: format!("{method} `one.user.info`, 99 in 100 calls take less than this."),
        unit: "ms",
        goal: Some("≤ 2 × without".to_owned()),
        lines: vec![
            Line::new("with a backup", of("call-busy", largest), ""),
            Line::new("without", of("call-idle", largest), ""),
        ],
    });
    tables.push(Table {
        title: title("Memory of a backup", largest),
        method: format!("{method} The largest resident set, seen every 100 ms."),
        unit: "kB",
        goal: Some("≤ 300 MiB, and PID 1 unchanged".to_owned()),
        lines: vec![
            Line::new("restic", of("memory-restic", largest), ""),
            Line::new(
                "onepod",
                of("memory-onepod", largest),
                format!("{:.0} kB before", of("memory-before", largest)),
            ),
        ],
    });
    tables
}

/// Runs in the namespaces, and prints figures.
pub(crate) fn back_up(args: &Args) -> Result<()> {
    let mut front_end = FrontEnd::new(args)?;
    let pod = &mut front_end.bed.pod;
    pod.add_volume("/backup")?;
    pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
    pod.set("ONEPOD_BACKUP_PASSWORD", PASSWORD);
    let (mut container, _) = front_end.start()?;
    container.wait_started()?;
    let mut filled = 0;
    for size in SIZES {
        fill(&front_end.bed, filled, size)?;
        filled = size;
        let report = |name: &str, value: f64| figure(&format!("{name}-{size}"), value);
        let before = cost_of_process(container.pid()?).rss_kb;
        report("memory-before", before);
        report(
            "call-idle",
            percentile(&calls_during(&front_end.bed, || pause(IDLE_TIME)).0, 99),
        );
        let (calls, peaks) = calls_during(&front_end.bed, || {
            peaks_during(&container, || backup(&container, "first", &report))
        });
        let (restic, onepod) = peaks?;
        report("call-busy", percentile(&calls, 99));
        report("memory-restic", restic);
        report("memory-onepod", onepod);
        front_end.bed.check_writable()?;
        backup(&container, "second", &report)?;
        report("alone", restic_alone(&front_end.bed)?);

        container.stop()?;
        drop(container);
        front_end.bed.database.clear()?;
        front_end.bed.pod.replace_volume()?;
        front_end.bed.pod.replace_empty_dirs()?;
        front_end.bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
        let (started, seconds) = front_end.start()?;
        container = started;
        container.wait_started()?;
        report("restore", seconds);
        for entry in fs::read_dir(front_end.bed.pod.path("-backup"))? {
            let path = entry?.path();
            let removed = if path.is_dir() {
                fs::remove_dir_all(&path)
            } else {
                fs::remove_file(&path)
            };
            removed.with_context(|| path.display().to_string())?;
        }
    }
    container.stop()
}

/// Adds virtual machines until the dump has this size in MB.
fn fill(bed: &TestBed, from: u32, to: u32) -> Result<()> {
    // Each size has its own range of ids, because a restore makes oned continue after the highest id.
    let first = to * 1_000_000 + 1;
    let last = to * 1_000_000 + (to - from) * 100;
    let statement = format!(
        "USE opennebula; SET group_concat_max_len = 100000; {FILL} seq_{first}_to_{last}, (SELECT seq AS part FROM seq_1_to_155) AS parts GROUP BY seq"
    );
    bed.database.query(&statement).map(drop)
}

/// Makes a backup, and reports its duration and the data that was new to the repository.
fn backup(container: &Container, name: &str, report: &impl Fn(&str, f64)) -> Result<()> {
    let start = Instant::now();
    container.exec(&[], &["onepod", "backup", "now"])?.success()?;
    report(name, start.elapsed().as_secs_f64());
    let added = container.status()?["backup"]["added_bytes"]
        .as_f64()
        .context("no size")?;
    report(&format!("{name}-added"), added / 1e6);
    Ok(())
}

/// Seconds of `mysqldump | restic backup --stdin` into a new repository.
fn restic_alone(bed: &TestBed) -> Result<f64> {
    let folder = tempfile::tempdir_in(bed.pod.path("-backup"))?;
    let restic = bed.image.root().join(RESTIC);
    let restic = |command: &str| {
        run(Command::new("sh")
            .args(["-c", command, "sh"])
            .arg(&restic)
            .env("RESTIC_REPOSITORY", folder.path().join("repository"))
            .env("RESTIC_CACHE_DIR", folder.path().join("cache"))
            .env("RESTIC_PASSWORD", PASSWORD)
            .env("SOCKET", bed.database.socket()))
    };
    restic("\"$1\" init")?;
    let start = Instant::now();
    restic(
        "mysqldump --no-defaults --user=root --socket=\"$SOCKET\" --single-transaction --quick opennebula | \"$1\" backup --stdin",
    )?;
    Ok(start.elapsed().as_secs_f64())
}

/// Calls the API until `work` is done; returns the milliseconds of each call, and the result of `work`.
fn calls_during<T>(bed: &TestBed, work: impl FnOnce() -> T) -> (Vec<f64>, T) {
    let done = AtomicBool::new(false);
    thread::scope(|scope| {
        let caller = scope.spawn(|| {
            let mut calls = Vec::new();
            while !done.load(Ordering::Relaxed) {
                let start = Instant::now();
                if bed.call("one.user.info", &[Value::Int(-1)]).is_ok() {
                    calls.push(start.elapsed().as_secs_f64() * 1e3);
                }
                pause(CALL_INTERVAL);
            }
            calls
        });
        let result = work();
        done.store(true, Ordering::Relaxed);
        (caller.join().unwrap_or_default(), result)
    })
}

/// The largest resident memory of restic and of PID 1 during `work`, in kB.
fn peaks_during(container: &Container, work: impl FnOnce() -> Result<()>) -> Result<(f64, f64)> {
    let pid = container.pid()?;
    let done = AtomicBool::new(false);
    thread::scope(|scope| {
        let watcher = scope.spawn(|| {
            let mut restic = 0.0_f64;
            let mut onepod = 0.0_f64;
            while !done.load(Ordering::Relaxed) {
                onepod = onepod.max(cost_of_process(pid).rss_kb);
                for child in family(pid) {
                    if process::name(child).as_deref() == Some("restic") {
                        restic = restic.max(cost_of_process(child).rss_kb);
                    }
                }
                pause(Duration::from_millis(100));
            }
            (restic, onepod)
        });
        let result = work();
        done.store(true, Ordering::Relaxed);
        let peaks = watcher.join().ok().context("the watcher of the memory")?;
        result.map(|()| peaks)
    })
}
