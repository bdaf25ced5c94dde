//! Start and stop of the front-end, beside oned alone with everything prepared.

use std::collections::BTreeMap;

use anyhow::Result;

use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated};
use crate::stats::median;
use crate::table::{Line, Table, print};

const RUNS: usize = 3;
/// oned alone, with the configuration and the credentials of an earlier start.
const ONED_ALONE: &str = "cp -R /var/lib/one/.prepared/. /etc/one/ && mkdir -p /run/lock/one /run/one/ssh-socks && \
                       exec /usr/bin/oned -f >/var/log/one/oned.out 2>&1";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.rootfs else {
        print("bench: skips starts of the image, which need --rootfs");
        return Ok(Vec::new());
    };
    Ok(tables(&isolated("starts", rootfs, bench)?))
}

fn tables(figures: &BTreeMap<String, Vec<f64>>) -> Vec<Table> {
    let of = |name: &str| figures.get(name).map_or_default(|sample| median(sample));
    let pair = |title: &str, name: &str, goal: &str| {
        let ours = of(&format!("{name}-onepod"));
        let alone = of(&format!("{name}-alone"));
        Table {
            title: title.to_owned(),
            method: format!(
                "From runc's start to the first authenticated call that succeeds; median of {RUNS}. Simulated OpenNebula."
            ),
            unit: "s",
            goal: Some(goal.to_owned()),
            lines: vec![
                Line::new("onepod", ours, format!("{:+.3} s", ours - alone)),
                Line::new("oned alone", alone, "configuration and credentials prepared"),
            ],
        }
    };
    vec![
        pair(
            "Container start to a ready API, existing database",
            "existing",
            "≤ oned alone + 0.15 s",
        ),
        pair(
            "Container start to a ready API, fresh database",
            "fresh",
            "≤ oned alone + 0.5 s",
        ),
        Table {
            title: "Stop".to_owned(),
            method: format!(
                "From SIGTERM to the end of the container; median of {RUNS}. onepod stops the servers first and then oned."
            ),
            unit: "s",
            goal: Some("≤ the longest chain of the services' own stops + 0.1 s".to_owned()),
            lines: vec![
                Line::new(
                    "onepod",
                    of("stop-onepod"),
                    format!(
                        "longest chain {:.3} s: the slowest server, then oned",
                        of("chain")
                    ),
                ),
                Line::new("oned alone", of("stop-alone"), ""),
            ],
        },
        Table {
            title: "API calls for the credentials at a start without changes".to_owned(),
            method: "From onepod's log.".to_owned(),
            unit: "calls",
            goal: Some("≤ 5".to_owned()),
            lines: vec![Line::new("onepod", of("calls"), "")],
        },
    ]
}

/// Runs in the namespaces, and prints figures.
pub(crate) fn starts(args: &Args) -> Result<()> {
    let mut front_end = FrontEnd::new(args)?;
    let by_onepod = front_end.bed.pod.command.clone();
    let alone = ["/bin/sh", "-c", ONED_ALONE].map(str::to_owned).to_vec();
    // The first start creates the configuration and the credentials for oned alone.
    front_end.once(&by_onepod, |_, _| ())?;
    front_end.keep_configuration()?;
    for _ in 0..RUNS {
        let text = front_end.once(&by_onepod, |start, stop| start_and_stop("onepod", start, stop))?;
        if let Some(calls) = calls(&text) {
            figure("calls", calls.into());
        }
        if let Some(seconds) = chain(&text) {
            figure("chain", seconds);
        }
        front_end.once(&alone, |start, stop| start_and_stop("alone", start, stop))?;
    }
    for _ in 0..RUNS {
        front_end.drop_database()?;
        front_end.bed.pod.replace_volume()?;
        front_end.once(&by_onepod, |start, _| figure("fresh-onepod", start))?;
        front_end.keep_configuration()?;
        front_end.drop_database()?;
        front_end.remove_service_credentials()?;
        front_end.once(&alone, |start, _| figure("fresh-alone", start))?;
    }
    Ok(())
}

fn start_and_stop(name: &str, start: f64, stop: f64) {
    figure(&format!("existing-{name}"), start);
    figure(&format!("stop-{name}"), stop);
}

/// The number in `credentials: …, 2 calls`.
fn calls(log: &str) -> Option<u32> {
    log.lines()
        .filter(|line| line.contains("credentials: "))
        .find_map(|line| {
            let (before, _) = line.split_once(" call")?;
            before.rsplit(' ').next()?.parse().ok()
        })
}

/// Seconds of the longest chain of stops: the slowest service before oned, and oned.
fn chain(log: &str) -> Option<f64> {
    let mut stopping = BTreeMap::new();
    let mut took = BTreeMap::new();
    for line in log.lines() {
        let Some((head, text)) = line.split_once(" onepod  ") else {
            continue;
        };
        let (Some(at), Some((name, rest))) = (second_of_day(head), text.split_once(": ")) else {
            continue;
        };
        if rest == "stopping" {
            stopping.insert(name, at);
        } else if rest.starts_with("ended") || rest.starts_with("exit") || rest.starts_with("killed") {
            took.extend(stopping.remove(name).map(|begin| (name, at - begin)));
        }
    }
    let oned = took.remove("oned")?;
    Some(took.into_values().fold(0.0, f64::max) + oned)
}

/// Seconds since midnight of an RFC 3339 time.
fn second_of_day(head: &str) -> Option<f64> {
    let time = head.split_once('T')?.1.split_once('Z')?.0;
    time.split(':')
        .try_fold(0.0, |sum, part| Some(sum * 60.0 + part.parse::<f64>().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_chain_is_the_slowest_service_and_oned() {
        let log = "2026-11-23T10:00:00.000Z INFO  onepod  fireedge: stopping\n\
                   2026-11-23T10:00:00.000Z INFO  onepod  oneflow: stopping\n\
                   2026-11-23T10:00:01.000Z INFO  onepod  fireedge: exit code 0 after 9.0 s\n\
                   2026-11-23T10:00:02.000Z INFO  onepod  oneflow: exit code 0 after 9.0 s\n\
                   2026-11-23T10:00:02.000Z INFO  onepod  oned: stopping\n\
                   2026-11-23T10:00:08.250Z INFO  onepod  oned: exit code 0 after 15.0 s\n";
        assert_eq!(
            chain(log).map(|seconds| seconds.to_string()),
            Some("8.25".to_owned())
        );
    }

    #[test]
    fn calls_are_parsed() {
        assert_eq!(
            calls("12 INFO onepod  credentials: nothing to change, 2 calls\n"),
            Some(2)
        );
    }
}
