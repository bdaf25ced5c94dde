//! Real OpenNebula with a hundredth, a tenth and all of the cloud that the vendor reports for one front-end.

use std::time::{Duration, Instant, SystemTime};
use std::{fs, thread};

use anyhow::{Context as _, Result, anyhow, ensure};
use rustix::process::Signal;
use support::container::{Container, Stdout};
use support::opennebula::Value::{Bool, Int};
use support::pod::Pod;
use support::testbed::TestBed;
use support::wait::until_every;

use super::Bench;
use super::cloud::{self, Cloud, VMS_PER_HOST};
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::stats::{median, percentile};
use crate::table::{Line, Table, print};
use crate::usage::{cost_of_process, cpu_seconds, cpu_seconds_of_family, mebibytes_of_family, peak_kb};

pub(crate) const VENDORS_VMS: u32 = 20_000;
const TIMEOUT: Duration = Duration::from_mins(10);

struct Measurement {
    /// The name under which the figure is recorded.
    name: &'static str,
    title: &'static str,
    unit: &'static str,
    method: &'static str,
}

const MEASUREMENTS: [Measurement; 17] = [
    Measurement {
        name: "stored",
        title: "monitoring data that is stored in time",
        unit: "%",
        method: "Hosts report each guest once in 30 s, by UDP; the rows at the end of this period.",
    },
    Measurement {
        name: "cores",
        title: "processor time of the pod while hosts report",
        unit: "cores",
        method: "Over the same period, with the calls of the next three tables; without MariaDB.",
    },
    Measurement {
        name: "server",
        title: "processor time of the database while hosts report",
        unit: "cores",
        method: "Over the same period, with a full history: 12 hours, and 2 at the largest size.",
    },
    Measurement {
        name: "call",
        title: "one.vm.info",
        unit: "ms",
        method: "99 in 100 of 300 calls take less.",
    },
    Measurement {
        name: "page",
        title: "the last page of the virtual machines",
        unit: "ms",
        method: "200 of them, by `one.vmpool.info`; median of 5.",
    },
    Measurement {
        name: "hosts",
        title: "the list of all hosts",
        unit: "ms",
        method: "`one.hostpool.info`; median of 5.",
    },
    Measurement {
        name: "latest",
        title: "the latest monitoring data of all virtual machines",
        unit: "ms",
        method: "`one.vmpool.monitoring` with a full history, as OneFlow calls it every 90 s; median of 5.",
    },
    Measurement {
        name: "exporter",
        title: "a reading of the exporter",
        unit: "s",
        method: "From a ready API to the first complete metrics.",
    },
    Measurement {
        name: "memory",
        title: "memory of the pod",
        unit: "MiB",
        method: "PSS of all processes, after these calls.",
    },
    Measurement {
        name: "onepod",
        title: "memory of PID 1",
        unit: "MiB",
        method: "Its largest resident set, with the exporter.",
    },
    Measurement {
        name: "database",
        title: "the database without monitoring data",
        unit: "MiB",
        method: "Tables and indexes.",
    },
    Measurement {
        name: "history",
        title: "the full monitoring history",
        unit: "MiB",
        method: "With its indexes. Its rows were inserted in the order of their keys, so their pages are fuller than those of a real history.",
    },
    Measurement {
        name: "row",
        title: "a virtual machine's row of monitoring data",
        unit: "bytes",
        method: "With its indexes.",
    },
    Measurement {
        name: "backup",
        title: "a backup",
        unit: "s",
        method: "`onepod backup now`, into a repository in memory, without the monitoring history.",
    },
    Measurement {
        name: "handover",
        title: "a planned handover",
        unit: "s",
        method: "From SIGTERM to the standby's first write.",
    },
    Measurement {
        name: "start",
        title: "a start",
        unit: "s",
        method: "From runc's start to the first call that succeeds.",
    },
    Measurement {
        name: "drill",
        title: "a drill",
        unit: "s",
        method: "It restores the backup, runs `onedb fsck` and starts oned.",
    },
];

fn sizes(largest: u32) -> impl Iterator<Item = u32> {
    let smaller = [VENDORS_VMS / 100, VENDORS_VMS / 10].into_iter();
    smaller.filter(move |vms| *vms < largest).chain([largest])
}

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips scale, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = isolated("scale", rootfs, bench)?;
    let table = |measurement: Measurement| {
        let Measurement {
            name,
            title,
            unit,
            method,
        } = measurement;
        let line = |vms: u32| {
            let of = |name: &str| median(figures.get(&format!("{name}-{vms}")).map_or(&[], Vec::as_slice));
            let remark = (name == "memory").then(|| {
                let [oned, drivers, flow, peak, restarts] = ["oned", "drivers", "flow", "peak", "restarts"].map(of);
                format!(
                    "oned {oned:.0}, its drivers and monitord {drivers:.0}, OneFlow {flow:.0} (at most {peak:.0}); {restarts:.0} restarts of services"
                )
            });
            let size = format!("{} hosts, {vms} virtual machines", vms.div_ceil(VMS_PER_HOST));
            Line::new(size, of(name), remark.unwrap_or_default())
        };
        Table {
            title: format!("Scale: {title}"),
            method: format!("Real OpenNebula with dummy drivers; MariaDB's files are in memory. {method}"),
            unit,
            goal: None,
            lines: sizes(bench.vms).map(line).collect(),
        }
    };
    Ok(MEASUREMENTS.map(table).into())
}

/// Runs in the namespaces, and records figures.
pub(crate) fn grow(args: &Args) -> Result<()> {
    let mut front_end = FrontEnd::new(args)?;
    let mut standby = configure(&mut front_end)?;
    let (mut container, _) = front_end.start()?;
    container.wait_started()?;
    let mut cloud = Cloud::new(&front_end.bed)?;
    for vms in sizes(args.vms) {
        let record = |name: &str, value: f64| figure(&format!("{name}-{vms}"), value);
        cloud.grow(&front_end.bed, vms)?;
        cloud.report()?;
        // As in examples/large.yaml.
        cloud::fill_history(&front_end.bed, if vms < VENDORS_VMS { 12 } else { 2 })?;
        monitor(&front_end.bed, &container, &cloud, vms, &record)?;
        database(&front_end.bed, &record)?;
        memory(&container, &record)?;
        // The machine has no room for a drill's copy of it.
        cloud::clear_history(&front_end.bed)?;
        record(
            "backup",
            seconds(|| container.exec(&[], &["onepod", "backup", "now"])?.success())?,
        );

        let (mut next, handover) = front_end.fail_over(container, &mut standby, Signal::TERM)?;
        record("handover", handover);
        next.stop()?;
        drop(next);
        record("drill", seconds(|| drill(&front_end.bed))?);

        front_end.bed.pod.replace_empty_dirs()?;
        let start;
        (container, start) = front_end.start()?;
        record("start", start);
        record("exporter", seconds(|| wait_for_metrics(&container, vms))?);
        record("onepod", peak_kb(container.pid()?) / 1024.0);
        container.wait_started()?;
    }
    container.stop()
}

/// Returns the pod of the standby.
fn configure(front_end: &mut FrontEnd) -> Result<Pod> {
    let bed = &mut front_end.bed;
    let options = ["--innodb-buffer-pool-size=1G", "--innodb-log-file-size=96M"];
    bed.database.options.extend(options.map(str::to_owned));
    bed.image.write(
        "etc/scale.yaml",
        &cloud::DUMMY_DRIVERS.replace("oned:\n", "oned:\n  MAX_CONN: 240\n"),
        0o644,
    )?;
    bed.pod.set("ONEPOD_CONFIG", "/etc/scale.yaml");
    bed.pod.set("ONEPOD_METRICS_INTERVAL", "600");
    bed.pod.timeouts.ready = TIMEOUT;
    bed.pod.timeouts.stop = TIMEOUT;
    let mut standby = front_end.add_standby()?;
    standby.timeouts = front_end.bed.pod.timeouts;
    let pod = &mut front_end.bed.pod;
    pod.add_volume("/backup")?;
    pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
    pod.set("ONEPOD_BACKUP_PASSWORD", "only for the benchmark");
    Ok(standby)
}

fn seconds<T>(work: impl FnOnce() -> Result<T>) -> Result<f64> {
    let start = Instant::now();
    work()?;
    Ok(start.elapsed().as_secs_f64())
}

/// One period of monitoring, in which clients call the API.
fn monitor(
    bed: &TestBed,
    container: &Container,
    cloud: &Cloud,
    vms: u32,
    record: &impl Fn(&str, f64),
) -> Result<()> {
    let start = SystemTime::UNIX_EPOCH.elapsed()?.as_secs();
    let server = cpu_seconds(bed.database.pid()?);
    let cpu = cpu_seconds_of_family(container.pid()?);
    thread::scope(|scope| {
        let hosts = scope.spawn(|| cloud.report());
        calls(bed, vms, record)?;
        hosts.join().map_err(|_| anyhow!("the hosts panicked"))?
    })?;
    let cpu = cpu_seconds_of_family(container.pid()?) - cpu;
    record("cores", cpu / cloud::PERIOD.as_secs_f64());
    record(
        "server",
        (cpu_seconds(bed.database.pid()?) - server) / cloud::PERIOD.as_secs_f64(),
    );
    let stored = cloud::count(bed, &format!("vm_monitoring WHERE last_poll >= {start}"))?;
    record("stored", f64::from(stored) / f64::from(vms) * 100.0);
    let latest = (0..5).map(|_| Ok(seconds(|| bed.call("one.vmpool.monitoring", &[Int(-2), Int(0)]))? * 1e3));
    record("latest", median(&latest.collect::<Result<Vec<_>>>()?));
    Ok(())
}

fn calls(bed: &TestBed, vms: u32, record: &impl Fn(&str, f64)) -> Result<()> {
    let times = |count: u32, call: &dyn Fn(u32) -> Result<String>| {
        let milliseconds = (0..count).map(|number| Ok(seconds(|| call(number))? * 1e3));
        milliseconds.collect::<Result<Vec<f64>>>()
    };
    let one = |number: u32| bed.call("one.vm.info", &[Int((number * 61 % vms).into()), Bool(false)]);
    record("call", percentile(&times(300, &one)?, 99));
    let page = [Int(-2), Int(vms.saturating_sub(200).into()), Int(-200), Int(-1)];
    record(
        "page",
        median(&times(5, &|_| bed.call("one.vmpool.info", &page))?),
    );
    record(
        "hosts",
        median(&times(5, &|_| bed.call("one.hostpool.info", &[]))?),
    );
    Ok(())
}

fn memory(container: &Container, record: &impl Fn(&str, f64)) -> Result<()> {
    record("memory", mebibytes_of_family(container.pid()?));
    let oned = container.pid_of(&container.service("oned")?)?;
    let own = cost_of_process(oned).pss_kb / 1024.0;
    record("oned", own);
    record("drivers", mebibytes_of_family(oned) - own);
    let flow = container.pid_of(&container.service("oneflow")?)?;
    record("flow", mebibytes_of_family(flow));
    record("peak", peak_kb(flow) / 1024.0);
    let restarts: u64 = container.services()?.iter().map(|service| service.restarts).sum();
    record("restarts", u32::try_from(restarts)?.into());
    Ok(())
}

fn database(bed: &TestBed, record: &impl Fn(&str, f64)) -> Result<()> {
    let value = |query: &str| -> Result<f64> {
        let analyze = "USE opennebula; ANALYZE TABLE vm_pool, history, host_pool, network_pool, vm_monitoring, host_monitoring";
        let output = bed.database.query(&format!("{analyze}; {query}"))?;
        Ok(output.lines().last().context("no result")?.parse()?)
    };
    let size = "SELECT SUM(data_length + index_length) FROM information_schema.tables WHERE table_schema = 'opennebula' AND table_name";
    record(
        "database",
        value(&format!("{size} NOT LIKE '%monitoring'"))? / 1024.0 / 1024.0,
    );
    record(
        "history",
        value(&format!("{size} LIKE '%monitoring'"))? / 1024.0 / 1024.0,
    );
    record(
        "row",
        value(&format!("{size} = 'vm_monitoring'"))? / value("SELECT COUNT(*) FROM vm_monitoring")?,
    );
    Ok(())
}

fn wait_for_metrics(container: &Container, vms: u32) -> Result<()> {
    until_every(Duration::from_millis(100), "the metrics", TIMEOUT, || {
        let text = container.get("/metrics/opennebula")?.success()?;
        ensure!(
            !text.contains("onepod_pool_success{pool=\"hosts\"} 0"),
            "the hosts were not read"
        );
        let found = text.matches("\nopennebula_vm_state{").count();
        ensure!(found == vms as usize, "{found} virtual machines");
        Ok(())
    })
}

/// In a pod with a database of its own, as the chart's Job has.
fn drill(bed: &TestBed) -> Result<()> {
    bed.database
        .query("DROP DATABASE IF EXISTS drill; CREATE DATABASE drill; GRANT ALL ON drill.* TO oneadmin")?;
    let mut pod = bed.pod.sibling("drill")?;
    pod.add_volume("/backup")?;
    fs::remove_dir(pod.path("-backup"))?;
    std::os::unix::fs::symlink(bed.pod.path("-backup"), pod.path("-backup"))?;
    pod.environment
        .retain(|name, _| !["ONEPOD_STANDBY", "ONEPOD_OWN_VOLUME"].contains(&name.as_str()));
    pod.set("DB_NAME", "drill");
    pod.command = ["/usr/local/bin/onepod", "drill"].map(str::to_owned).to_vec();
    pod.timeouts.stop = TIMEOUT;
    let mut container = Container::start(&bed.image, &mut pod, Stdout::File)?;
    ensure!(container.wait()? == 0, "{}", container.output());
    drop(container);
    Ok(fs::remove_dir_all(pod.path(""))?)
}
