//! What the loop costs while all hosts are healthy, and after a gap in the network.

use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use support::container::Container;
use support::opennebula::Value::{Int, Text};
use support::wait::{pause, until_every};
use support::{fencing, process};

use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::table::{Line, Table, print};

const HOSTS: u32 = 200;
/// The stand-ins share the cores, so only this many are looked at together.
const BATCH: u32 = 20;
/// The loop looks at each host once in this time.
const REST_SECONDS: u32 = 30 * HOSTS;
/// The loop reads all hosts and the remotes once in this time.
const WINDOW: Duration = Duration::from_mins(5);
/// The front-end's other timers run once in this time.
const BASELINE_WINDOW: Duration = Duration::from_mins(1);
/// Keeps the work after a start out of the baseline.
const SETTLING_TIME: Duration = Duration::from_secs(20);
/// Ends all heartbeats, and is too short for fencing.
const GAP: Duration = Duration::from_secs(30);
const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);
const TICKS_PER_SECOND: f64 = 100.0;

const CONFIG: &str = "monitord: {'IM_MAD[NAME=dummy]': {EXECUTABLE: one_im_sh, ARGUMENTS: dummy}}";
const CLIENT: &str = "Host resting-*\n HostName 127.0.0.1\n Port 2223\n HostKeyAlias resting\n";

const DROP: &str = "add table ip gap; add chain ip gap in { type filter hook input priority 0; }; add rule ip gap in tcp dport 2223 drop";

/// What the loop starts, also around its ssh clients.
const PROGRAMS: [&str; 6] = ["ssh", "sh", "timeout", "tr", "tail", "ipmitool"];

/// The sshd of all hosts. Its parent adopts their sessions (`PR_SET_CHILD_SUBREAPER`), whose time would otherwise count as PID 1's.
const SERVER: &str = "import ctypes, os
ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)
os.system('/usr/sbin/sshd -f /run/onepod/sshd_config -p 2223 -E /tmp/hosts.log')
while os.wait(): pass";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.rootfs else {
        print("bench: skips the hosts at rest, which need --rootfs");
        return Ok(Vec::new());
    };
    let figures = isolated("hosts-at-rest", rootfs, bench)?;
    let line = |(label, name): (&str, &str)| Line::of_sample(label, figures.get(name));
    Ok(vec![
        Table {
            title: format!("The loop with {HOSTS} hosts at rest"),
            method: format!(
                "Simulated OpenNebula; one sshd stands in for all hosts, and each has a heartbeat. The processor time of PID 1, its ssh clients \
                 and its ended children for five minutes, less their rate without hosts, plus that of a look at {BATCH} hosts, scaled to all hosts once in {REST_SECONDS} s."
            ),
            unit: "% of a core",
            goal: Some("≤ 1 %".to_owned()),
            lines: [
                ("the loop", "loop"),
                ("of which the looks", "looks"),
                ("onepod without hosts", "baseline"),
            ]
            .map(line)
            .into(),
        },
        Table {
            title: "The memory of a heartbeat".to_owned(),
            method: format!(
                "Simulated OpenNebula with {HOSTS} hosts, for which one sshd stands in. The proportional set size of an ssh client."
            ),
            unit: "MiB",
            goal: None,
            lines: vec![line(("for each host", "memory"))],
        },
        Table {
            title: "The ssh clients after a gap in the network".to_owned(),
            method: format!(
                "The same {HOSTS} hosts get no packet for {} s. The most clients in two samples a second, until all hosts are at rest again.",
                GAP.as_secs()
            ),
            unit: "clients",
            goal: None,
            lines: vec![line(("with the heartbeats", "gap-clients"))],
        },
        Table {
            title: "The memory after a gap in the network".to_owned(),
            method: "In the same samples, the proportional set size of the loop's ssh clients, shells and ipmitools.".to_owned(),
            unit: "MiB",
            goal: None,
            lines: [("at rest", "memory-at-rest"), ("the most", "gap-memory")].map(line).into(),
        },
    ])
}

/// Runs in the namespaces, and records figures.
pub(crate) fn run(args: &Args) -> Result<()> {
    let FrontEnd { mut bed } = FrontEnd::new(args)?;
    fencing::enable(&mut bed, 60)?;
    bed.image
        .write("etc/ssh/ssh_config.d/00-resting.conf", CLIENT, 0o644)?;
    bed.pod.set_config(CONFIG)?;
    let front_end = bed.start_services()?;
    front_end.run(&["cp", "-RLp", "/var/lib/one/remotes", "/var/tmp/one"])?;
    front_end.run(&[
        "sh",
        "-c",
        "python3 -c \"$0\" </dev/null >/dev/null 2>&1 &",
        SERVER,
    ])?;
    let pid = front_end.pid()?;
    pause(SETTLING_TIME);
    let baseline = share_of_a_core(pid, BASELINE_WINDOW)?;
    figure("baseline", baseline);
    for number in 0..HOSTS {
        let id = bed
            .call(
                "one.host.allocate",
                &[
                    Text(&format!("resting-{number}")),
                    Text("dummy"),
                    Text("kvm"),
                    Int(-1),
                ],
            )?
            .parse()?;
        bed.call(
            "one.host.update",
            &[
                Int(id),
                Text(&format!(
                    "FENCE_IP=127.0.1.{number} SKIP_CHECKS=\"version,libvirt\""
                )),
                Int(1),
            ],
        )?;
        if (number + 1).is_multiple_of(BATCH) {
            look_at(&front_end, 0)?;
            wait_for_rest(&front_end, number + 1)?;
        }
    }
    let logins = || {
        anyhow::Ok(
            fs::read_to_string(bed.pod.path("tmp/hosts.log"))?
                .matches("Accepted publickey")
                .count(),
        )
    };
    let (before, expected) = (cpu_seconds(pid)?, logins()? + BATCH as usize);
    look_at(&front_end, BATCH)?;
    until_every(Duration::from_secs(1), "the looks", WINDOW, || {
        ensure!(logins()? >= expected);
        Ok(())
    })?;
    wait_for_rest(&front_end, HOSTS)?;
    let looks = (cpu_seconds(pid)? - before) * f64::from(HOSTS / BATCH) * 100.0 / f64::from(REST_SECONDS);
    figure("looks", looks);
    figure("loop", looks + share_of_a_core(pid, WINDOW)? - baseline);
    let kibibytes = clients()
        .map(|pid| number(pid, "smaps_rollup", "\nPss:", 0))
        .sum::<Result<f64>>()?;
    figure("memory", kibibytes / 1024.0 / f64::from(HOSTS));
    figure("memory-at-rest", kibibytes / 1024.0);
    measure_gap(&front_end)
}

fn measure_gap(front_end: &Container) -> Result<()> {
    let (mut most_clients, mut most_kibibytes) = (0.0_f64, 0.0_f64);
    let mut sample = || {
        let (clients, kibibytes) = programs_of_the_loop();
        (most_clients, most_kibibytes) = (most_clients.max(clients), most_kibibytes.max(kibibytes));
    };
    process::run(Command::new("nft").arg(DROP))?;
    let start = Instant::now();
    while start.elapsed() < GAP {
        sample();
        pause(SAMPLE_INTERVAL);
    }
    process::run(Command::new("nft").arg("delete table ip gap"))?;
    wait_for_rest_with(front_end, HOSTS, SAMPLE_INTERVAL, &mut sample)?;
    figure("gap-clients", most_clients);
    figure("gap-memory", most_kibibytes / 1024.0);
    Ok(())
}

/// The number of its ssh clients, and the memory of all its programs in KiB. What runs on a stand-in host does not count.
fn programs_of_the_loop() -> (f64, f64) {
    let (mut clients, mut kibibytes) = (0.0, 0.0);
    for pid in process::pids() {
        let name = process::name(pid).unwrap_or_default();
        let environment = || fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
        if PROGRAMS.contains(&name.as_str())
            && !String::from_utf8_lossy(&environment()).contains("SSH_CONNECTION=")
        {
            clients += f64::from(u8::from(name == "ssh"));
            // It may have ended meanwhile.
            kibibytes += number(pid, "smaps_rollup", "\nPss:", 0).unwrap_or_default();
        }
    }
    (clients, kibibytes)
}

/// Has the loop list the hosts and look at the first ones, as a command does.
fn look_at(front_end: &Container, hosts: u32) -> Result<()> {
    const FILE: &str = "/run/onepod/host-requests/bench";
    let ids: Vec<String> = (0..hosts).map(|id| id.to_string()).collect();
    front_end.run(&[
        "sh",
        "-ec",
        &format!("printf '{}' | install -D /dev/stdin {FILE}", ids.join(" ")),
    ])?;
    until_every(Duration::from_secs(1), "the loop", WINDOW, || {
        front_end.run(&["test", "!", "-e", FILE]).map(drop)
    })
}

fn wait_for_rest(front_end: &Container, hosts: u32) -> Result<()> {
    wait_for_rest_with(front_end, hosts, Duration::from_secs(2), &mut || ())
}

/// The same clients twice in a row are the heartbeats.
fn wait_for_rest_with(
    front_end: &Container,
    hosts: u32,
    interval: Duration,
    sample: &mut dyn FnMut(),
) -> Result<()> {
    let mut last = Vec::new();
    until_every(interval, "hosts at rest", Duration::from_mins(20), || {
        sample();
        let view = front_end.status()?["hosts"].take();
        ensure!(
            view["compared"] == hosts && view["monitored"] == hosts && view["problems"][0].is_null(),
            "{view}"
        );
        let earlier = std::mem::replace(&mut last, clients().collect());
        ensure!(
            earlier == last && last.len() == hosts as usize,
            "{} ssh clients",
            last.len()
        );
        Ok(())
    })
}

fn clients() -> impl Iterator<Item = u32> {
    process::pids()
        .into_iter()
        .filter(|pid| process::name(*pid).as_deref() == Some("ssh"))
}

/// In percent.
fn share_of_a_core(init: u32, window: Duration) -> Result<f64> {
    let (start, before) = (Instant::now(), cpu_seconds(init)?);
    pause(window);
    Ok((cpu_seconds(init)? - before) * 100.0 / start.elapsed().as_secs_f64())
}

fn cpu_seconds(init: u32) -> Result<f64> {
    // utime, stime, cutime and cstime. A client needs less than one such tick in a minute.
    let ticks = (11..15)
        .map(|index| number(init, "stat", ") ", index))
        .sum::<Result<f64>>()?;
    let nanoseconds = clients()
        .map(|pid| number(pid, "schedstat", "", 0))
        .sum::<Result<f64>>()?;
    Ok(ticks / TICKS_PER_SECOND + nanoseconds / 1e9)
}

/// The word with this index after a mark, in a file about a process.
fn number(pid: u32, file: &str, mark: &str, index: usize) -> Result<f64> {
    let text = fs::read_to_string(format!("/proc/{pid}/{file}"))?;
    let word = text
        .split_once(mark)
        .and_then(|(_, rest)| rest.split_whitespace().nth(index));
    Ok(word
        .with_context(|| format!("{file} has another form"))?
        .parse()?)
}
