//! The metrics of the cloud itself: what reading and scraping them costs for clouds of growing size, beside an exporter with `pyone` that
//! reads everything on each scrape.

use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use procfs::net::TcpState;
use support::container::Container;
use support::http;
use support::wait::{pause, until};

use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::fake_oned::free_address;
use crate::process::Running;
use crate::stats::{median, percentile};
use crate::table::{Line, Table, print};
use crate::usage::{self, cost_of_process, cpu_seconds, peak_kb, reset_peak};

/// A cloud: its virtual machines, hosts, datastores and networks.
#[derive(Clone, Copy)]
struct Size {
    vms: u32,
    hosts: u32,
    datastores: u32,
    networks: u32,
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} virtual machines", self.vms)
    }
}

const SIZES: [Size; 3] = [
    Size {
        vms: 100,
        hosts: 5,
        datastores: 10,
        networks: 2,
    },
    Size {
        vms: 1000,
        hosts: 50,
        datastores: 10,
        networks: 5,
    },
    Size {
        vms: 10_000,
        hosts: 500,
        datastores: 50,
        networks: 20,
    },
];

/// The shortest interval that onepod accepts.
const INTERVAL: Duration = Duration::from_secs(10);

/// Readings and scrapes of the peer that are watched.
const ROUNDS: u32 = 2;

const SCRAPES: usize = 300;

/// After that the start is over.
const SETTLE_TIME: Duration = Duration::from_secs(10);

const ENDPOINT: &str = "http://127.0.0.1:2633/RPC2";

/// For one reading of the largest cloud, also by the peer.
const TIMEOUT: Duration = Duration::from_mins(2);

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.rootfs else {
        print("bench: skips metrics, which need --rootfs");
        return Ok(Vec::new());
    };
    let figures = Figures(isolated("metrics", rootfs, bench)?);
    let each_time = "The peer, like most exporters, reads all objects on each scrape.";
    Ok(vec![
        figures.scrapes(),
        figures.memory(),
        figures.beside_peer(
            "time of a reading",
            "seconds",
            &format!("From the first call to the last answer. {each_time}"),
        ),
        figures.beside_peer(
            "processor time of a reading",
            "cpu",
            "User and system time of the exporter.",
        ),
        figures.beside_peer(
            "processor time of oned for a reading",
            "oned",
            "Above that of an idle front-end.",
        ),
    ])
}

const PEER: &str = "pyone and prometheus_client";

/// What the processes in the namespaces have measured, by name and number of virtual machines.
struct Figures(BTreeMap<String, Vec<f64>>);

impl Figures {
    fn all(&self, name: &str, size: Size) -> &[f64] {
        let found = self.0.get(&format!("{name}-{}", size.vms));
        found.map_or_default(Vec::as_slice)
    }

    fn median(&self, name: &str, size: Size) -> f64 {
        median(self.all(name, size))
    }

    fn scrapes(&self) -> Table {
        let [.., largest] = SIZES;
        let line = |size: Size| {
            let times = self.all("scrape", size);
            let remark = format!(
                "median {:.2}, {:.2} MB",
                median(times),
                self.median("bytes", size)
            );
            Line::new(size.to_string(), percentile(times, 99), remark)
        };
        Table {
            title: "Metrics of the cloud: a scrape".to_owned(),
            method: format!(
                "Simulated OpenNebula, a real MariaDB; {largest} are on {} hosts, with {} datastores. 99 in 100 of {SCRAPES} scrapes take less \
                 than this; some meet a reading.",
                largest.hosts, largest.datastores
            ),
            unit: "ms",
            goal: Some("≤ 50 ms".to_owned()),
            lines: SIZES.map(line).into(),
        }
    }

    fn memory(&self) -> Table {
        let [.., largest] = SIZES;
        let line = |size: Size| {
            let before = self.median("before", size);
            let above = |name: &str| (self.median(name, size) - before) / 1024.0;
            let remark = format!(
                "{:.1} MiB after it, {:.1} MiB after {SCRAPES} scrapes",
                above("after"),
                above("scraped")
            );
            Line::new(size.to_string(), above("peak"), remark)
        };
        let peer = self.median("peer-peak", largest) / 1024.0;
        let peer = (peer > 0.0).then(|| Line::new(format!("{PEER}, {largest}"), peer, "the whole process"));
        Table {
            title: "Metrics of the cloud: memory of PID 1 during a reading".to_owned(),
            method: "The largest resident set, less that of the same front-end without these metrics."
                .to_owned(),
            unit: "MiB",
            goal: Some("≤ 40 MiB, and ≤ 12 MiB after it".to_owned()),
            lines: SIZES.map(line).into_iter().chain(peer).collect(),
        }
    }

    /// The cost of a reading by onepod, and by the peer.
    fn beside_peer(&self, title: &str, name: &str, method: &str) -> Table {
        let [smallest, .., largest] = SIZES;
        let line = |program: &str, name: &str, size: Size| {
            let figure = self.median(name, size) * 1e3;
            Line::new(format!("{program}, {size}"), figure, "")
        };
        let of_peer = format!("peer-{name}");
        let has_peer = !self.all(&of_peer, largest).is_empty();
        let lines = SIZES.iter().flat_map(|size| {
            let peer = has_peer.then(|| line(PEER, &of_peer, *size));
            [Some(line("onepod", name, *size)), peer]
        });
        let growth = self.median(name, largest) / self.median(name, smallest);
        Table {
            title: format!("Metrics of the cloud: {title}"),
            method: format!(
                "{method} From {} to {} virtual machines, onepod's grows {growth:.0} times.",
                smallest.vms, largest.vms
            ),
            unit: "ms",
            goal: Some("less than the peer, linear growth".to_owned()),
            lines: lines.flatten().collect(),
        }
    }
}

/// Runs in the namespaces, and prints figures.
pub(crate) fn read(args: &Args) -> Result<()> {
    let mut front_end = FrontEnd::new(args)?;
    // The database of the tests is small, and would read each page from its files.
    let statement = "SET GLOBAL innodb_buffer_pool_size = 268435456";
    front_end.bed.database.query(statement)?;
    let mut previous = None;
    for size in SIZES {
        let report = |name: &str, value: f64| figure(&format!("{name}-{}", size.vms), value);
        front_end.bed.pod.environment.remove("ONEPOD_METRICS_INTERVAL");
        let (mut container, _) = front_end.start()?;
        container.wait_started()?;
        populate(&container, previous.replace(size), size)?;
        pause(SETTLE_TIME);
        let (idle, ()) = Costs::during(&container, || pause(INTERVAL * ROUNDS))?;
        report("before", cost_of_process(container.pid()?).rss_kb);
        if let Some(python) = &args.python {
            read_by_peer(&front_end, &container, python, &idle, &report)?;
        }
        container.stop()?;

        let interval = INTERVAL.as_secs().to_string();
        front_end.bed.pod.set("ONEPOD_METRICS_INTERVAL", &interval);
        let (mut container, _) = front_end.start()?;
        container.wait_started()?;
        read_by_onepod(&container, size, &idle, &report)?;
        container.stop()?;
    }
    Ok(())
}

/// Adds what the larger cloud has in addition.
fn populate(container: &Container, from: Option<Size>, to: Size) -> Result<()> {
    let mut command = vec!["/usr/lib/onesim/onesim".to_owned(), "populate".to_owned()];
    for (option, number) in [
        ("--vms", (|size| size.vms) as fn(Size) -> u32),
        ("--hosts", |size| size.hosts),
        ("--datastores", |size| size.datastores),
        ("--networks", |size| size.networks),
    ] {
        let new = number(to) - from.map_or(0, number);
        command.extend([option.to_owned(), new.to_string()]);
    }
    let command: Vec<&str> = command.iter().map(String::as_str).collect();
    container.exec(&[], &command)?.success().map(drop)
}

/// What PID 1 and oned take in some time.
struct Costs {
    seconds: f64,
    pid_1: f64,
    oned: f64,
}

impl Costs {
    fn during<T>(container: &Container, work: impl FnOnce() -> T) -> Result<(Self, T)> {
        let pid = container.pid()?;
        let oned = container.pid_of(&container.service("oned")?)?;
        let start = Instant::now();
        let pid_1_before = cpu_seconds(pid);
        let oned_before = cpu_seconds(oned);
        let result = work();
        let costs = Self {
            seconds: start.elapsed().as_secs_f64(),
            pid_1: cpu_seconds(pid) - pid_1_before,
            oned: cpu_seconds(oned) - oned_before,
        };
        Ok((costs, result))
    }

    /// The same without what an idle front-end takes anyway.
    fn above(&self, idle: &Self) -> Self {
        let share = self.seconds / idle.seconds;
        Self {
            seconds: self.seconds,
            pid_1: self.pid_1 - idle.pid_1 * share,
            oned: self.oned - idle.oned * share,
        }
    }
}

/// Watches readings and scrapes of a front-end that has these metrics.
fn read_by_onepod(
    container: &Container,
    size: Size,
    idle: &Costs,
    report: &impl Fn(&str, f64),
) -> Result<()> {
    let total = format!("\nopennebula_vm_total {}\n", size.vms);
    until("the first metrics", TIMEOUT, || {
        let text = container.get("/metrics/opennebula")?.success()?;
        ensure!(text.contains(&total), "not all virtual machines");
        Ok(())
    })?;
    pause(SETTLE_TIME);
    let pid = container.pid()?;
    watch_calls(pid, Duration::ZERO);
    reset_peak(pid)?;
    let (costs, mut series) = Costs::during(container, || watch_calls(pid, INTERVAL * ROUNDS))?;
    report("peak", peak_kb(pid));
    report("after", cost_of_process(pid).rss_kb);
    let costs = costs.above(idle);
    report("cpu", costs.pid_1 / f64::from(ROUNDS));
    report("oned", costs.oned / f64::from(ROUNDS));
    // The shorter ones are probes.
    series.sort_by(f64::total_cmp);
    for seconds in series.iter().rev().take(ROUNDS as usize) {
        report("seconds", *seconds);
    }
    // Some scrapes meet a reading.
    let between = INTERVAL / u32::try_from(SCRAPES)?;
    for _ in 0..SCRAPES {
        let start = Instant::now();
        let text = container.get("/metrics/opennebula")?.success()?;
        report("scrape", start.elapsed().as_secs_f64() * 1e3);
        #[expect(clippy::cast_precision_loss, reason = "some megabytes")]
        report("bytes", text.len() as f64 / 1e6);
        pause(between);
    }
    watch_calls(pid, Duration::ZERO);
    report("scraped", cost_of_process(pid).rss_kb);
    Ok(())
}

/// Watches for some time, and until nobody has called oned for a second. Returns the seconds of each series of calls.
fn watch_calls(pid: u32, time: Duration) -> Vec<f64> {
    const SILENCE: Duration = Duration::from_secs(1);
    const STEP: Duration = Duration::from_millis(1);
    let start = Instant::now();
    let mut series: Vec<(Instant, Instant)> = Vec::new();
    loop {
        let now = Instant::now();
        let end = series.last().map_or(start, |(_, end)| *end);
        if is_called(pid) {
            match series.last_mut() {
                Some((_, end)) if now - *end < SILENCE => *end = now,
                _ => series.push((now, now)),
            }
        } else if now - end > SILENCE && now - start > time {
            let seconds = |(start, end)| Instant::duration_since(&end, start).as_secs_f64();
            return series.into_iter().map(seconds).collect();
        }
        pause(STEP);
    }
}

/// Whether a client in the network namespace of a process is connected with oned.
fn is_called(pid: u32) -> bool {
    let sockets = usage::process(pid).and_then(|process| process.tcp());
    let mut sockets = sockets.into_iter().flatten();
    sockets.any(|socket| socket.remote_address.port() == 2633 && socket.state == TcpState::Established)
}

/// The exporter in Python. Its login is in the file `ONE_AUTH`.
const EXPORTER: &str = include_str!("../../exporter/exporter.py");

fn read_by_peer(
    front_end: &FrontEnd,
    container: &Container,
    python: &Path,
    idle: &Costs,
    report: &impl Fn(&str, f64),
) -> Result<()> {
    let address = free_address()?;
    let auth = front_end.bed.pod.path("peer_auth");
    fs::write(&auth, front_end.bed.session())?;
    let mut command = Command::new(python);
    command
        .args(["-c", EXPORTER, ENDPOINT, &address.port().to_string()])
        .env("ONE_AUTH", auth);
    let peer = Running::start(command)?;
    until("the peer", TIMEOUT, || {
        TcpStream::connect(address).map(drop).map_err(Into::into)
    })?;
    for _ in 0..ROUNDS {
        let before = cpu_seconds(peer.pid());
        let (costs, answer) = Costs::during(container, || http::get(address, "/metrics"))?;
        let text = answer?.success()?;
        ensure!(text.contains("opennebula_vm_total"), "no metrics of the peer");
        report("peer-seconds", costs.seconds);
        report("peer-cpu", cpu_seconds(peer.pid()) - before);
        report("peer-oned", costs.above(idle).oned);
    }
    report("peer-peak", peak_kb(peer.pid()));
    Ok(())
}
