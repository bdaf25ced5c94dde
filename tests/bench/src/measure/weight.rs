//! Memory, processes, size and wake-ups of the supervisors with silent services.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, Result};
use support::wait::pause;

use super::Bench;
use crate::peers::{Peer, Services};
use crate::table::{Line, Table};
use crate::usage::{Cost, cost_of_supervision};

const SERVICE_COUNT: usize = 8;
/// After that all have started.
const SETTLE_TIME: Duration = Duration::from_secs(10);
const MEASURED_TIME: Duration = Duration::from_mins(1);

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    // All at the same time, for the same conditions.
    let setups = bench
        .peers
        .iter()
        .map(|peer| {
            let services = Services::idle(SERVICE_COUNT)?;
            let (running, _) = services.start(peer)?;
            Ok((peer, services, running))
        })
        .collect::<Result<Vec<_>>>()?;
    pause(SETTLE_TIME);
    let costs = || -> Vec<Cost> {
        setups
            .iter()
            .map(|(_, _, running)| cost_of_supervision(running.pid()))
            .collect()
    };
    let before = costs();
    pause(MEASURED_TIME);
    let after = costs();
    let mut memory = Vec::new();
    let mut wakes = Vec::new();
    for (((peer, _, _), before), after) in setups.iter().zip(before).zip(after) {
        memory.push(Line::new(
            peer.name(),
            after.rss_kb,
            format!(
                "processes: {}, PSS: {:.0} kB{}",
                after.processes,
                after.pss_kb,
                scope(peer)
            ),
        ));
        let rate = (after.wakeups - before.wakeups) / MEASURED_TIME.as_secs_f64();
        wakes.push(Line::new(peer.name(), rate, ""));
    }
    let size = fs::metadata(&bench.onepod)
        .with_context(|| bench.onepod.display().to_string())?
        .len();
    #[expect(clippy::cast_precision_loss, reason = "a file of some megabytes")]
    let mib = size as f64 / (1024.0 * 1024.0);
    Ok(vec![
        Table {
            title: format!("Memory of supervision, {SERVICE_COUNT} services"),
            method: format!(
                "Resident memory of all processes that are not services, {} s after the start, services silent.",
                (SETTLE_TIME + MEASURED_TIME).as_secs()
            ),
            unit: "kB",
            goal: Some("≤ 8,192 kB".to_owned()),
            lines: memory,
        },
        Table {
            title: format!("Wake-ups a second, {SERVICE_COUNT} silent services"),
            method: format!(
                "Voluntary context switches of all threads of the same processes, over {} s.",
                MEASURED_TIME.as_secs()
            ),
            unit: "1/s",
            goal: Some("≤ 1".to_owned()),
            lines: wakes,
        },
        Table {
            title: "Size of the program".to_owned(),
            method: "Stripped, as the image has it.".to_owned(),
            unit: "MiB",
            goal: Some("≤ 12 MiB".to_owned()),
            lines: vec![Line::new("onepod", mib, "")],
        },
    ])
}

fn scope(peer: &Peer) -> &'static str {
    match peer {
        Peer::Onepod(_) => "; with probes, endpoint and log stream",
        Peer::Supervisord => "; with log stream",
        Peer::S6 | Peer::Runit => "; only starts and restarts",
        Peer::TiniAndShell => "; only starts",
    }
}
