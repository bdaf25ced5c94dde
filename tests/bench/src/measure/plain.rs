//! The front-end with real OpenNebula, beside oned from the same packages without onepod.

use std::time::Duration;

use anyhow::Result;
use rustix::process::Signal;
use support::container::Container;
use support::opennebula::Value::{Empty, Text};
use support::relay;
use support::testbed::TestBed;
use support::wait::pause;

use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::load::{self, CLIENTS};
use crate::plot::PREFIX;
use crate::stats::median;
use crate::table::{Line, Table, print};
use crate::usage::{cpu_seconds, cpu_seconds_of_family, mebibytes_of_family};

const RUNS: usize = 5;
const LOAD_TIME: Duration = Duration::from_secs(3);
/// After that the servers have finished their starts.
const SETTLE_TIME: Duration = Duration::from_secs(2);
const DRIVERS: &str = "OPENNEBULA_HYPERVISOR_DRIVERS";

const PLAIN: (&str, &str) = ("plain oned", "plain");
const DEFAULT: (&str, &str) = ("onepod", "default");
const KVM: (&str, &str) = ("onepod, only KVM", "kvm");
const PLAIN_FAR: (&str, &str) = (PLAIN.0, "plain-far");
const DEFAULT_FAR: (&str, &str) = (DEFAULT.0, "default-far");

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the comparison with plain oned, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = isolated("plain", rootfs, bench)?;
    let line = |program: &str, name: &str| Line::of_sample(program, figures.get(name));
    let lines = |name: &str, setups: &[(&str, &str)]| {
        let of = |(program, setup): &(&str, &str)| line(program, &format!("{name}-{setup}"));
        setups.iter().map(of).collect()
    };
    let table = |title: &str, method: &str, unit, goal: Option<&str>, lines| Table {
        title: format!("{PREFIX}{title}"),
        method: format!(
            "Real OpenNebula, with all services under onepod; median of {RUNS} runs in turn. {method}"
        ),
        unit,
        goal: goal.map(str::to_owned),
        lines,
    };
    let calls = |name: &str, method: &str, goal, is_far: bool| {
        let (title, place, setups) = if is_far {
            (
                format!("{name} with a distant database"),
                "A relay adds 1 ms to each statement.",
                [PLAIN_FAR, DEFAULT_FAR],
            )
        } else {
            (name.to_owned(), "", [PLAIN, DEFAULT])
        };
        let method = format!(
            "{CLIENTS} clients repeat `{method}`, on the same cores as oned and MariaDB; no TLS. {place}"
        );
        table(&title, method.trim_end(), "1/s", Some(goal), lines(name, &setups))
    };
    let all = [PLAIN, DEFAULT, KVM];
    let start = "From runc's start to the first authenticated call that succeeds, with an existing database.";
    let failover = vec![
        line("start of plain oned", "start-plain"),
        line("planned handover", "handover"),
        line("lost node", "lost"),
    ];
    let statements = figures.get("statements-plain").map(Vec::as_slice);
    let statements = format!(
        "The same reads; each is {:.1} statements.",
        median(statements.unwrap_or_default())
    );
    let read = vec![
        line("plain oned", "oned-plain"),
        line("oned under onepod", "oned-default"),
        line("PID 1, for the proxy and the log", "onepod-default"),
    ];
    Ok(vec![
        calls("reads", "one.user.info", "≥ 1.3 ×", false),
        calls("writes", "one.user.update", "≥ 1.0 ×", false),
        calls("reads", "one.user.info", "≥ 1.3 ×", true),
        calls("writes", "one.user.update", "≥ 1.0 ×", true),
        table("processor time of a read", &statements, "ms", None, read),
        table(
            "time of a start",
            start,
            "s",
            Some("≤ 0.85 ×"),
            lines("start", &all),
        ),
        table(
            "processor time of a start",
            "oned, its drivers and PID 1.",
            "s",
            Some("≤ 0.65 ×"),
            lines("cpu", &all),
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
    let add_user = |client| {
        let name = format!("client-{client}");
        let id = front_end.bed.call(
            "one.user.allocate",
            &[Text(&name), Text(&name), Text("core"), Empty],
        )?;
        Ok(id.parse()?)
    };
    let users = (0..CLIENTS).map(add_user).collect::<Result<Vec<i64>>>()?;
    first.stop()?;
    for _ in 0..RUNS {
        // Plain oned gets the files of the run before it, with all drivers.
        for (_, setup) in [KVM, DEFAULT, PLAIN] {
            run(&mut front_end, setup, &users)?;
        }
    }
    let server = format!("{}:3306", front_end.bed.database.address()).parse()?;
    let distant = relay::delayed(server, Duration::from_micros(500))?;
    front_end.bed.pod.set("DB_PORT", &distant.port().to_string());
    for _ in 0..RUNS {
        for (_, setup) in [DEFAULT_FAR, PLAIN_FAR] {
            run(&mut front_end, setup, &users)?;
        }
    }
    front_end.bed.pod.set("DB_PORT", "3306");
    fail_over(&mut front_end)
}

fn run(front_end: &mut FrontEnd, setup: &str, users: &[i64]) -> Result<()> {
    let record = |name: &str, value| figure(&format!("{name}-{setup}"), value);
    front_end
        .bed
        .pod
        .set(DRIVERS, if setup == KVM.1 { "kvm" } else { "" });
    let is_plain = setup.starts_with(PLAIN.1);
    // A machine starts programs faster right after other work, so each start follows the same load and the same rest.
    pause(SETTLE_TIME);
    let (mut container, seconds) = if is_plain {
        front_end.start_plain()?
    } else {
        front_end.bed.pod.replace_empty_dirs()?;
        front_end.start()?
    };
    let oned = if is_plain {
        record("cpu", cpu_seconds_of_family(container.pid()?));
        container.pid()?
    } else {
        let oned = container.pid_of(&container.service("oned")?)?;
        record("cpu", cpu_seconds_of_family(oned) + cpu_seconds(container.pid()?));
        container.wait_started()?;
        oned
    };
    record("start", seconds);
    pause(SETTLE_TIME);
    record("memory", mebibytes_of_family(oned));
    let session = front_end.bed.session();
    let user = |client: u32| users[client as usize];
    let programs = [("oned", oned), ("onepod", container.pid()?)];
    let (before, statements) = (
        programs.map(|(_, pid)| cpu_seconds(pid)),
        count_statements(&front_end.bed)?,
    );
    let rate = load::rate(LOAD_TIME, |client| load::read(&session, user(client)))?;
    let calls = rate * LOAD_TIME.as_secs_f64();
    for ((name, pid), before) in programs.into_iter().zip(before) {
        record(name, (cpu_seconds(pid) - before) * 1e3 / calls);
    }
    record(
        "statements",
        (count_statements(&front_end.bed)? - statements) / calls,
    );
    record("reads", rate);
    record(
        "writes",
        load::rate(LOAD_TIME, |client| load::write(&session, user(client)))?,
    );
    if is_plain {
        container.signal(Signal::KILL)?;
        return container.wait().map(drop);
    }
    container.stop()
}

fn count_statements(bed: &TestBed) -> Result<f64> {
    let row = bed.database.query("SHOW GLOBAL STATUS LIKE 'Questions'")?;
    Ok(row.trim_start_matches("Questions").trim().parse()?)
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
