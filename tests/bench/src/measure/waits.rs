//! What users and the database wait for, beside oned with the packages' defaults: the scheduler, and the expiry of monitoring data.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use rustix::process::Signal;
use support::container::Container;
use support::opennebula::Value::{Bool, Int, Text};
use support::testbed::TestBed;
use support::wait::{pause, until_every};

use super::Bench;
use super::cloud::{self, Cloud};
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::plot::PREFIX;
use crate::table::{Line, Table, print};
use crate::usage::cpu_seconds;

const RUNS: u32 = 3;
const HOSTS: u32 = 20;
const BURST: u32 = 200;

/// Plain oned can deadlock in a burst: see `image/scheduler_input.rb`.
const BURST_LIMIT: Duration = Duration::from_secs(90);

/// Lets each run begin like the first, also after a deadlock.
const FORGET_VMS: &str = "USE opennebula; DELETE FROM vm_pool; DELETE FROM history;
    UPDATE plan_pool SET state = -1, body = '<PLAN><ID>-1</ID><STATE>-1</STATE></PLAN>' WHERE cid = -1";

/// monitord's `MANAGER_TIMER`.
const EXPIRY_PERIOD: Duration = Duration::from_secs(15);

const PLAIN: &str = "plain";
/// It shows what onepod's defaults cost in a burst, because it does not deadlock.
const PACKAGED: &str = "packaged";
const SETUPS: [(&str, &str); 3] = [
    ("plain oned", PLAIN),
    ("onepod", "onepod"),
    ("onepod with the packages' defaults", PACKAGED),
];

/// Name of the figure, title, unit, goal and method.
#[rustfmt::skip]
const TABLES: [(&str, &str, &str, &str, &str); 4] = [
    ("one", "a new virtual machine", "s", "≤ 0.1 ×", "From `one.vm.allocate` to RUNNING."),
    ("burst", "200 new virtual machines", "s", "≤ 1 ×", "From the first call until all run, on 20 hosts. A burst that has not ended after 90 s counts as 90 s."),
    ("host", "a pending virtual machine whose host becomes ready", "s", "≤ 5 s", "The host is enabled 0, 1.5 and 3 s after the scheduler has found none; until RUNNING."),
    ("expiry", "an idle database with a monitoring history", "ms/s", "≤ 0.1 ×", "MariaDB's processor time, with 12 hours of 333 virtual machines: 480,000 rows."),
];

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the scheduler and the expiry, which need ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = isolated("waits", rootfs, bench)?;
    let table = |(name, title, unit, goal, method): (&str, &str, &'static str, &str, &str)| Table {
        title: format!("{PREFIX}{title}"),
        method: format!(
            "Real OpenNebula with dummy drivers; plain oned has the packages' defaults; median of {RUNS}. {method}"
        ),
        unit,
        goal: Some(goal.to_owned()),
        lines: SETUPS
            .iter()
            .filter_map(|(program, setup)| {
                Some(Line::of_sample(
                    program,
                    Some(figures.get(&format!("{name}-{setup}"))?),
                ))
            })
            .collect(),
    };
    Ok(TABLES.map(table).into())
}

/// Runs in the namespaces, and records figures.
pub(crate) fn compare(args: &Args) -> Result<()> {
    let mut front_end = FrontEnd::new(args)?;
    let packaged = cloud::CONFIGURATION.replace(
        "oned:\n",
        "oned:\n  SCHED_MAX_WND_LENGTH: 7\n  SCHED_RETRY_TIME: 60\n",
    );
    for setup in [PLAIN, PACKAGED] {
        front_end
            .bed
            .image
            .write(&format!("etc/{setup}.yaml"), &packaged, 0o644)?;
    }
    front_end
        .bed
        .image
        .write("etc/onepod.yaml", cloud::CONFIGURATION, 0o644)?;
    let datastore = with(&mut front_end, "onepod", |bed| {
        let mut cloud = Cloud::new(bed)?;
        cloud.add_hosts(bed, HOSTS)?;
        cloud::wait_for(
            bed,
            "datastore_pool WHERE oid = 100 AND body NOT LIKE '%<TOTAL_MB>0<%'",
            1,
        )?;
        Ok(cloud.datastore)
    })?;
    let template = format!("CPU = 0.1\nMEMORY = 64\nSCHED_DS_REQUIREMENTS = \"ID = {datastore}\"\n");
    for run in 0..RUNS {
        for (_, setup) in SETUPS {
            with(&mut front_end, setup, |bed| {
                if setup != PACKAGED {
                    schedule(bed, setup, &template, run)?;
                }
                burst(bed, setup, &template)
            })?;
            front_end.bed.database.query(FORGET_VMS)?;
        }
    }
    let rows = "INSERT INTO opennebula.vm_monitoring SELECT seq DIV 1440, UNIX_TIMESTAMP() - (1439 - seq MOD 1440) * 30, \
                CONCAT('<MONITORING><X>', REPEAT('x', 700), '</X></MONITORING>') FROM opennebula.seq_0_to_479999";
    front_end.bed.database.query(rows)?;
    with(&mut front_end, "onepod", |bed| expire(bed, "onepod"))?;
    let tables =
        ["vm", "host"].map(|kind| format!("DROP INDEX onepod_expiry ON opennebula.{kind}_monitoring;"));
    front_end.bed.database.query(&tables.concat())?;
    with(&mut front_end, PLAIN, |bed| expire(bed, PLAIN))
}

/// Does `work` while plain oned or the front-end runs.
fn with<T>(front_end: &mut FrontEnd, setup: &str, work: impl FnOnce(&TestBed) -> Result<T>) -> Result<T> {
    front_end
        .bed
        .pod
        .set("ONEPOD_CONFIG", &format!("/etc/{setup}.yaml"));
    let mut container: Container = if setup == PLAIN {
        front_end.start_plain()?.0
    } else {
        front_end.bed.pod.replace_empty_dirs()?;
        let (mut container, _) = front_end.start()?;
        container.wait_started()?;
        container
    };
    let result = work(&front_end.bed)?;
    container.signal(if setup == PLAIN {
        Signal::KILL
    } else {
        Signal::TERM
    })?;
    container.wait()?;
    Ok(result)
}

fn allocate(bed: &TestBed, template: &str) -> Result<i64> {
    Ok(bed
        .call("one.vm.allocate", &[Text(template), Bool(false)])?
        .parse()?)
}

fn schedule(bed: &TestBed, setup: &str, template: &str, run: u32) -> Result<()> {
    const RUNNING: &str = "<LCM_STATE>3<";
    let wait_for = |id: i64, text: &str| {
        until_every(Duration::from_millis(20), text, Duration::from_mins(3), || {
            ensure!(bed.call("one.vm.info", &[Int(id)])?.contains(text));
            Ok(())
        })
    };
    let time = |name: &str, work: &dyn Fn() -> Result<()>| {
        let start = Instant::now();
        work().map(|()| figure(&format!("{name}-{setup}"), start.elapsed().as_secs_f64()))
    };
    time("one", &|| wait_for(allocate(bed, template)?, RUNNING))?;

    bed.call("one.host.status", &[Int(0), Int(1)])?;
    let pending = allocate(bed, &format!("{template}SCHED_REQUIREMENTS = \"ID = 0\""))?;
    wait_for(pending, "SCHED_MESSAGE")?;
    pause(Duration::from_millis(1500) * run);
    time("host", &|| {
        bed.call("one.host.status", &[Int(0), Int(0)])?;
        wait_for(pending, RUNNING)
    })
}

fn burst(bed: &TestBed, setup: &str, template: &str) -> Result<()> {
    let start = Instant::now();
    (0..BURST).try_for_each(|_| allocate(bed, template).map(drop))?;
    let all_run = until_every(Duration::from_millis(250), "the burst", BURST_LIMIT, || {
        ensure!(cloud::count(bed, "vm_pool WHERE lcm_state <> 3")? == 0);
        Ok(())
    });
    let seconds = all_run.map_or(BURST_LIMIT, |()| start.elapsed()).as_secs_f64();
    figure(&format!("burst-{setup}"), seconds);
    Ok(())
}

fn expire(bed: &TestBed, setup: &str) -> Result<()> {
    // The first period has the start, and the rows that have expired since they were inserted.
    pause(EXPIRY_PERIOD);
    for _ in 0..RUNS {
        let before = cpu_seconds(bed.database.pid()?);
        pause(EXPIRY_PERIOD);
        let seconds = cpu_seconds(bed.database.pid()?) - before;
        figure(
            &format!("expiry-{setup}"),
            seconds * 1e3 / EXPIRY_PERIOD.as_secs_f64(),
        );
    }
    Ok(())
}
