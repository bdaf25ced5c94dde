//! Starts, memory and failovers of the front-end with real OpenNebula, beside oned from the same packages without onepod.

use std::time::Duration;

use anyhow::Result;
use rustix::process::Signal;
use support::container::Container;
use support::wait::pause;

use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::table::{Line, Table, print};
use crate::usage::mebibytes_of_family;

const RUNS: usize = 5;
/// After that the servers have finished their starts.
const SETTLE_TIME: Duration = Duration::from_secs(2);
const DRIVERS: &str = "OPENNEBULA_HYPERVISOR_DRIVERS";

#[derive(Clone, Copy, PartialEq)]
struct Variant {
    title: &'static str,
    /// Ends the names of the variant's figures.
    suffix: &'static str,
}

const PLAIN: Variant = Variant {
    title: "plain oned",
    suffix: "plain",
};
const DEFAULT: Variant = Variant {
    title: "onepod",
    suffix: "default",
};
const KVM: Variant = Variant {
    title: "onepod, only KVM",
    suffix: "kvm",
};

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the comparison with plain oned, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = isolated("plain", rootfs, bench)?;
    let line = |program: &str, name: &str| Line::of_sample(program, figures.get(name));
    let lines = |name: &str, variants: &[Variant]| {
        let of = |variant: &Variant| line(variant.title, &format!("{name}-{}", variant.suffix));
        variants.iter().map(of).collect()
    };
    let table = |title: &str, method: &str, unit, goal: Option<&str>, lines| Table {
        title: format!("Beside plain oned: {title}"),
        method: format!(
            "Real OpenNebula, with all services under onepod; median of {RUNS} runs in turn. {method}"
        ),
        unit,
        goal: goal.map(str::to_owned),
        lines,
    };
    let all = [PLAIN, DEFAULT, KVM];
    let start = "From runc's start to the first authenticated call that succeeds, with an existing database.";
    let failover = vec![
        line("start of plain oned", "start-plain"),
        line("planned handover", "handover"),
        line("lost node", "lost"),
    ];
    Ok(vec![
        table(
            "time of a start",
            start,
            "s",
            Some("≤ 0.85 ×"),
            lines("start", &all),
        ),
        table(
            "memory",
            "PSS of oned and its drivers.",
            "MiB",
            Some("≤ 0.7 × with only KVM"),
            lines("memory", &all),
        ),
        table(
            "failover",
            "From SIGTERM or SIGKILL for an idle front-end to the standby's first write; all drivers, TLS, a lease of 7 s, no Kubernetes.",
            "s",
            Some("handover ≤ 1.2 ×; lost node ≤ 7 s + 0.9 ×"),
            failover,
        ),
    ])
}

/// Runs in the namespaces, and records figures.
pub(crate) fn compare(args: &Args) -> Result<()> {
    let mut front_end = FrontEnd::new(args)?;
    front_end.bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
    let (mut first, _) = front_end.start()?;
    first.wait_started()?;
    first.stop()?;
    for _ in 0..RUNS {
        // Plain oned gets the files of the run before it, with all drivers.
        for variant in [KVM, DEFAULT, PLAIN] {
            run(&mut front_end, variant)?;
        }
    }
    fail_over(&mut front_end)
}

fn run(front_end: &mut FrontEnd, variant: Variant) -> Result<()> {
    let record = |name: &str, value| figure(&format!("{name}-{}", variant.suffix), value);
    front_end
        .bed
        .pod
        .set(DRIVERS, if variant == KVM { "kvm" } else { "" });
    let is_plain = variant == PLAIN;
    // A machine starts programs faster right after other work, so each start follows the same rest.
    pause(SETTLE_TIME);
    let (mut container, seconds) = if is_plain {
        front_end.start_plain()?
    } else {
        front_end.bed.pod.replace_empty_dirs()?;
        front_end.start()?
    };
    let oned = if is_plain {
        container.pid()?
    } else {
        let oned = container.pid_of(&container.service("oned")?)?;
        container.wait_started()?;
        oned
    };
    record("start", seconds);
    pause(SETTLE_TIME);
    record("memory", mebibytes_of_family(oned));
    if is_plain {
        container.signal(Signal::KILL)?;
        return container.wait().map(drop);
    }
    container.stop()
}

fn fail_over(front_end: &mut FrontEnd) -> Result<()> {
    let mut other = front_end.add_standby()?;
    let mut third = other.sibling("third")?;
    third.set("ONEPOD_LISTEN", "0.0.0.0:8082");
    front_end.bed.pod.replace_empty_dirs()?;
    let mut active: Container = front_end.start()?.0;
    active.wait_started()?;
    for _ in 0..RUNS {
        for (name, signal, standby) in [
            ("handover", Signal::TERM, &mut other),
            ("lost", Signal::KILL, &mut third),
        ] {
            let seconds;
            (active, seconds) = front_end.fail_over(active, standby, signal)?;
            figure(name, seconds);
        }
    }
    active.stop()
}
