//! Idle front-ends, an active one and a standby: the memory of PID 1 with the probes of the kubelet.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use support::container::{Container, Stdout};
use support::wait::pause;

use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::stats::percentile;
use crate::table::{Line, Table, print};
use crate::usage::{anonymous_kb, cost_of_process};

/// The kubelet's default.
const PROBE_INTERVAL: Duration = Duration::from_secs(10);
/// After that the start is over.
const SETTLE_TIME: Duration = Duration::from_secs(30);

/// How the tables name them, and the figures.
const FRONT_ENDS: [(&str, &str); 3] = [
    ("onepod", "alone"),
    ("onepod, active with a standby", "active"),
    ("onepod, standby", "standby"),
];

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some((rootfs, packages)) = bench.most_real() else {
        print("bench: skips the idle front-end, which needs --rootfs");
        return Ok(Vec::new());
    };
    let figures = isolated("idle", rootfs, bench)?;
    let of = |name: &str| figures.get(name).map_or_default(Vec::as_slice);
    let method = format!(
        "{packages} OpenNebula with all services, a real MariaDB, /livez and /readyz every {} s; {} minutes. With a standby, \
         the lease is renewed each second.",
        PROBE_INTERVAL.as_secs(),
        bench.minutes
    );
    let memory = |program: &str, name: &str| {
        let rss = of(&format!("rss-{name}"));
        let first = rss.first().copied().unwrap_or_default();
        let own = percentile(of(&format!("anonymous-{name}")), 100);
        let remark = format!(
            "at the end; {first:.0} kB half a minute after the start; {own:.0} kB are not pages of files"
        );
        Line::new(program, rss.last().copied().unwrap_or_default(), remark)
    };
    Ok(vec![Table {
        title: "Idle front-end: memory of PID 1".to_owned(),
        method,
        unit: "kB",
        goal: Some("≤ 32 MiB, and no growth".to_owned()),
        lines: FRONT_ENDS.map(|(program, name)| memory(program, name)).into(),
    }])
}

/// Runs in the namespaces, and prints figures.
pub(crate) fn watch(args: &Args) -> Result<()> {
    let mut front_end = FrontEnd::new(args)?;
    let (mut alone, _) = front_end.start()?;
    alone.wait_started()?;
    watch_all(&[("alone", &alone)], args.minutes)?;
    alone.stop()?;

    let mut other = front_end.add_standby()?;
    let (mut active, _) = front_end.start()?;
    active.wait_started()?;
    let mut standby = Container::start(&front_end.bed.image, &mut other, Stdout::File)?;
    standby.wait_unready(&["is active"])?;
    watch_all(&[("active", &active), ("standby", &standby)], args.minutes)?;
    standby.stop()?;
    active.stop()
}

fn watch_all(containers: &[(&str, &Container)], minutes: u32) -> Result<()> {
    pause(SETTLE_TIME);
    for (name, container) in containers {
        let cost = cost_of_process(container.pid()?);
        figure(&format!("rss-{name}"), cost.rss_kb);
    }
    for _ in 0..minutes {
        let start = Instant::now();
        while start.elapsed() < Duration::from_mins(1) {
            for (_, container) in containers {
                for path in ["/livez", "/readyz?standbyok"] {
                    container.get(path)?.success().context(path)?;
                }
            }
            pause(PROBE_INTERVAL);
        }
        for (name, container) in containers {
            let now = cost_of_process(container.pid()?);
            figure(&format!("rss-{name}"), now.rss_kb);
            figure(&format!("anonymous-{name}"), anonymous_kb(container.pid()?));
        }
    }
    Ok(())
}
