//! What a backup every five minutes costs, and how long the examination of the hosts delays a restore.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use support::container::Container;
use support::opennebula::Value::Int;
use support::stand_in_hosts::{self, StandIn};
use support::testbed::TestBed;
use support::wait::until_every;

use super::Bench;
use super::cloud::{Cloud, DUMMY_DRIVERS};
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::table::{Line, Table, print};
use crate::usage::{cpu_seconds, cpu_seconds_of_family};

const VMS: u32 = 1000;
const HOSTS: u32 = 200;
const INTERVAL_SECONDS: f64 = 300.0;

/// Each round doubles the snapshots, which gives more backups than three days have.
const MULTIPLY_BACKUPS: &str = "export RESTIC_REPOSITORY=/backup RESTIC_PASSWORD=$ONEPOD_BACKUP_PASSWORD
    for round in $(seq 10); do /var/lib/one/remotes/datastore/restic/restic --no-cache --quiet rewrite --new-host copy-$round; done";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the recovery, which needs --real-rootfs");
        return Ok(Vec::new());
    };
    let figures = isolated("recovery", rootfs, bench)?;
    let lines = |rows: &[(&str, &str)]| {
        rows.iter()
            .map(|(label, name)| Line::of_sample(label, figures.get(*name)))
            .collect()
    };
    let method = "Real OpenNebula with 1,000 dummy VMs; the database and the repository are in memory.";
    Ok(vec![
        Table {
            title: "A backup every five minutes".to_owned(),
            method: format!(
                "{method} The repository has 1,024 copies of one backup, and the stand-in hosts are offline. The processor time of the \
                 whole pod and of MariaDB during a backup, divided by five minutes."
            ),
            unit: "% of a core",
            goal: Some("≤ 2".to_owned()),
            lines: lines(&[
                ("a scheduled backup", "scheduled"),
                ("a backup with the hourly retention", "with-retention"),
            ]),
        },
        Table {
            title: "The examination of 200 hosts after a restore".to_owned(),
            method: format!(
                "{method} Each stand-in host has five guests, and is a process of sshd on the same two cores. Repairs of hosts are off."
            ),
            unit: "s",
            goal: None,
            lines: lines(&[
                ("the stage recovery", "recovery"),
                ("the stage restore", "restore"),
            ]),
        },
        Table {
            title: "Hosts that are examined before oned starts".to_owned(),
            method: "The same run. The other hosts are examined after the start.".to_owned(),
            unit: "hosts",
            goal: None,
            lines: lines(&[("of 200", "examined")]),
        },
        Table {
            title: "The list of three days of frequent backups".to_owned(),
            method: "The same repository.".to_owned(),
            unit: "s",
            goal: None,
            lines: lines(&[("`backup list`", "list")]),
        },
    ])
}

/// Runs in the namespaces, and prints figures.
pub(crate) fn run(args: &Args) -> Result<()> {
    let mut front_end = FrontEnd::new(args)?;
    let bed = &mut front_end.bed;
    stand_in_hosts::prepare(bed)?;
    bed.pod.set_config(DUMMY_DRIVERS)?;
    // All stand-ins share one directory for the drivers, so their repairs would never end, and would leave restic no processor time.
    bed.pod.set("ONEPOD_DISABLE", "sync-hosts");
    bed.pod.add_volume("/backup")?;
    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
    bed.pod.set("ONEPOD_BACKUP_PASSWORD", "only-for-the-benchmark");
    let mut container = bed.start_services()?;
    Cloud::new(bed)?.grow(bed, VMS)?;
    let mut hosts = Vec::new();
    for number in 0..HOSTS {
        let host = StandIn::add(bed, number)?;
        for id in (number..VMS).step_by(HOSTS as usize).map(i64::from) {
            host.add_guest(id, &bed.call("one.vm.info", &[Int(id)])?)?;
        }
        hosts.push(host);
    }
    container.run(&["onepod", "backup", "now"])?;
    container.run(&["sh", "-ec", MULTIPLY_BACKUPS])?;
    container.stop()?;

    bed.database.clear()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.pod.set("ONEPOD_BACKUP_SCHEDULE", "* * * * *");
    let mut container = bed.start_services()?;
    let status = container.status()?;
    for stage in status["stages"].as_array().context("no stages")? {
        if let (Some(name @ ("restore" | "recovery")), Some(seconds)) =
            (stage["name"].as_str(), stage["seconds"].as_f64())
        {
            figure(name, seconds);
        }
    }
    let silent_hosts = || {
        let report = container.run(&["onepod", "recover", "guests", "--json"])?;
        anyhow::Ok(u32::try_from(report.matches("\"stand-in-").count())?)
    };
    figure("examined", f64::from(HOSTS - silent_hosts()?));
    until_every(
        Duration::from_secs(2),
        "the other hosts",
        Duration::from_mins(5),
        || {
            ensure!(silent_hosts()? == 0);
            Ok(())
        },
    )?;
    // The front-end keeps checking hosts that have never been monitored. The stand-ins answer inside the pod, whose processor time is measured.
    for host in &hosts {
        host.set_offline(bed)?;
    }
    for _ in 0..3 {
        wait_for_backup(&container, false)?;
        wait_for_backup(&container, true)?;
        figure(
            "scheduled",
            share_of_a_core(bed, &container, || wait_for_backup(&container, false))?,
        );
        figure(
            "with-retention",
            share_of_a_core(bed, &container, || {
                container.run(&["onepod", "backup", "now"]).map(drop)
            })?,
        );
        let start = Instant::now();
        container.run(&["onepod", "backup", "list"])?;
        figure("list", start.elapsed().as_secs_f64());
    }
    let kept = container
        .run(&["onepod", "backup", "list", "--all"])?
        .lines()
        .count();
    ensure!(kept > 1024, "the figures are those of only {kept} backups");
    container.stop()
}

fn wait_for_backup(container: &Container, is_running: bool) -> Result<()> {
    until_every(
        Duration::from_millis(50),
        "the backup",
        Duration::from_mins(2),
        || {
            let backup = &container.status()?["backup"];
            ensure!(backup["running"].is_string() == is_running, "{backup}");
            Ok(())
        },
    )
}

fn share_of_a_core(bed: &TestBed, container: &Container, work: impl FnOnce() -> Result<()>) -> Result<f64> {
    let (pod, database) = (container.pid()?, bed.database.pid()?);
    let used = || cpu_seconds_of_family(pod) + cpu_seconds(database);
    let before = used();
    work()?;
    Ok((used() - before) / INTERVAL_SECONDS * 100.0)
}
