//! The declared cloud: what the first apply costs, and a pass when nothing has changed, for a large cloud and a tenth of it.

use std::fs;
use std::process::Command;
use std::time::Instant;

use anyhow::{Result, ensure};
use support::calls::{self, Kill};

use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::process::{cost_of_run, max_memory_kb};
use crate::stats::median;
use crate::table::{Line, Table, print};

/// Numbers of hosts. There are a fifth as many networks, and half as many users.
const SIZES: [u32; 3] = [0, 100, 1000];

/// Numbers of objects for the first apply.
const FIRST_SIZES: [u32; 2] = [200, 2000];

const RUNS: u32 = 5;

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some((rootfs, packages)) = bench.most_real() else {
        print("bench: skips declared, which needs --rootfs");
        return Ok(Vec::new());
    };
    let figures = isolated("declared", rootfs, bench)?;
    let table = |name: &str, unit, method: &str, goal: &str| {
        let line = |hosts: u32| {
            let values = figures.get(&format!("{name}-{hosts}")).map(Vec::as_slice);
            let size = format!("{hosts} hosts, {} networks, {} users", hosts / 5, hosts / 2);
            Line::new(size, median(values.unwrap_or_default()), "")
        };
        Table {
            title: format!("Declared cloud: {name} of an unchanged pass"),
            method: format!("{packages} OpenNebula, a real MariaDB; the hosts are not monitored. {method}"),
            unit,
            goal: Some(goal.to_owned()),
            lines: SIZES.map(line).into(),
        }
    };
    let first = |objects: u32| {
        let values = figures.get(&format!("first-{objects}")).map(Vec::as_slice);
        Line::new(
            format!("{objects} objects"),
            median(values.unwrap_or_default()),
            "",
        )
    };
    Ok(vec![
        Table {
            title: "Declared cloud: time of the first apply".to_owned(),
            method: format!(
                "{packages} OpenNebula, a real MariaDB; an empty cloud gets hosts, networks and users in the ratio 10 : 2 : 5."
            ),
            unit: "s",
            goal: Some("≤ 12 × for ten times the objects".to_owned()),
            lines: FIRST_SIZES.map(first).into(),
        },
        table("calls", "calls", "Counted by a proxy.", "≤ 20"),
        table(
            "memory",
            "MiB",
            "The largest resident set of its process.",
            "≤ 20 MiB above an empty cloud",
        ),
        table("time", "ms", &format!("Mean of {RUNS}."), "linear growth"),
    ])
}

/// Runs in the namespaces, and prints figures.
pub(crate) fn apply(args: &Args) -> Result<()> {
    for objects in FIRST_SIZES {
        let mut front_end = FrontEnd::new(args)?;
        let (mut container, _) = front_end.start()?;
        container.wait_started()?;
        fs::write(
            front_end.bed.pod.volume().join("cloud.yaml"),
            declaration(objects * 10 / 17 + 1),
        )?;
        let start = Instant::now();
        let run = calls::cloud(&container, "apply --file /var/lib/one/cloud.yaml", Kill::Never)?;
        ensure!(run.code == 0, "{}", run.output);
        figure(&format!("first-{objects}"), start.elapsed().as_secs_f64());
        container.stop()?;
    }
    let mut front_end = FrontEnd::new(args)?;
    let (mut container, _) = front_end.start()?;
    container.wait_started()?;
    let bed = &front_end.bed;
    let file = bed.pod.volume().join("cloud.yaml");
    let root = bed.pod.path("root-of-pass");
    fs::create_dir_all(root.join("run/onepod"))?;
    // Outside of the container, where its resources can be measured.
    let pass = || {
        let mut command = Command::new(bed.image.root().join("usr/local/bin/onepod"));
        command
            .args(["cloud", "apply", "--root"])
            .arg(&root)
            .arg("--file")
            .arg(&file);
        command.env("ONEADMIN_PASSWORD", &bed.oneadmin);
        command
    };
    for hosts in SIZES {
        fs::write(&file, declaration(hosts))?;
        support::process::run(&mut pass())?;
        let second = calls::cloud(&container, "apply --file /var/lib/one/cloud.yaml", Kill::Never)?;
        ensure!(second.code == 0, "wrong exit code: {second:?}");
        ensure!(second.writes().is_empty(), "unexpected writes: {second:?}");
        figure(
            &format!("calls-{hosts}"),
            u32::try_from(second.calls.len())?.into(),
        );
        figure(&format!("memory-{hosts}"), max_memory_kb(&pass())? / 1024.0);
        figure(&format!("time-{hosts}"), cost_of_run(RUNS, pass)?.wall_ms);
    }
    container.stop()
}

fn declaration(hosts: u32) -> String {
    let section = |count: u32, line: fn(u32) -> String| (0..count).map(line).collect::<Vec<_>>().join(", ");
    format!(
        "cloud: {{hosts: {{{}}}, networks: {{{}}}, users: {{{}}}}}",
        section(hosts, |n| format!(
            "host-{n}: {{IM_MAD: dummy, cluster: default, RACK: r{n}}}"
        )),
        section(hosts / 5, |n| format!(
            "net-{n}: {{VN_MAD: bridge, AR: {{TYPE: IP4, IP: 10.{n}.0.1, SIZE: 250}}}}"
        )),
        section(hosts / 2, |n| format!(
            "user-{n}: {{groups: [users], EMAIL: u{n}@example.org}}"
        )),
    )
}
