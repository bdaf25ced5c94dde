//! What the status costs in a large cloud: when somebody asks for it, and while nobody does.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use support::opennebula::Value::Int;
use support::wait::pause;

use super::Bench;
use super::cloud::{self, Cloud};
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::table::{Line, Table, print};
use crate::usage::cpu_seconds;

const ROUNDS: usize = 5;

/// Longer than the pod's pause between two readings of this size, and than its checks' interval.
const REST: Duration = Duration::from_secs(40);

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the status, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = isolated("status", rootfs, bench)?;
    let line = |label, name: &str| Line::of_sample(label, figures.get(name));
    Ok(vec![
        Table {
            title: "The status of 10,000 virtual machines".to_owned(),
            method: format!("Real OpenNebula with copies of one running machine; median of {ROUNDS}. Each status has new counts."),
            unit: "s",
            goal: Some("≤ 2 ×".to_owned()),
            lines: vec![line("one `vmpool.info`", "list"), line("`onepod status`", "status")],
        },
        Table {
            title: "The checks of the status in an idle pod".to_owned(),
            method: "The same cloud. The checks run in PID 1, whose figure also has its probes, its log and its database proxy.".to_owned(),
            unit: "% of a core",
            goal: Some("≤ 1 for the checks".to_owned()),
            lines: vec![line("all of PID 1", "pod"), line("all of MariaDB", "database")],
        },
    ])
}

/// Runs in the namespaces, and records figures.
pub(crate) fn run(args: &Args) -> Result<()> {
    let FrontEnd { mut bed } = FrontEnd::new(args)?;
    bed.pod.set_config(cloud::DUMMY_DRIVERS)?;
    bed.encrypt_database()?;
    cloud::enlarge_buffer_pool(&bed)?;
    let container = bed.start_services()?;
    Cloud::new(&bed)?.grow(&bed, 1)?;
    cloud::copy_vm(&bed, 0, "seq_1_to_9999", "0")?;
    let processes = [("pod", container.pid()?), ("database", bed.database.pid()?)];
    for _ in 0..ROUNDS {
        let before = processes.map(|(_, pid)| cpu_seconds(pid));
        pause(REST);
        for ((name, pid), before) in processes.into_iter().zip(before) {
            figure(name, (cpu_seconds(pid) - before) / REST.as_secs_f64() * 100.0);
        }
        let start = Instant::now();
        bed.call("one.vmpool.info", &[-2, -1, -1, -1].map(Int))?;
        figure("list", start.elapsed().as_secs_f64());
        let start = Instant::now();
        let status = container.run(&["onepod", "status"])?;
        figure("status", start.elapsed().as_secs_f64());
        ensure!(
            status.contains("VMs: 10000 running\n"),
            "the counts are not new: {status}"
        );
    }
    Ok(())
}
