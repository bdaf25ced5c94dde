//! Memory, size and wake-ups of onepod with silent services.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result};
use support::wait::pause;

use super::Bench;
use crate::process::Running;
use crate::table::{Line, Table};
use crate::usage::cost_of_process;

const SERVICE_COUNT: usize = 8;
/// After that all have started.
const SETTLE_TIME: Duration = Duration::from_secs(10);
const MEASURED_TIME: Duration = Duration::from_mins(1);

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let root = tempfile::tempdir()?;
    let services: String = (0..SERVICE_COUNT)
        .map(|number| service(root.path(), number))
        .collect();
    let (running, _) = Running::supervise(&bench.onepod, root.path(), &services)?;
    pause(SETTLE_TIME);
    let before = cost_of_process(running.pid());
    pause(MEASURED_TIME);
    let after = cost_of_process(running.pid());
    let rate = (after.wakeups - before.wakeups) / MEASURED_TIME.as_secs_f64();
    let size = fs::metadata(&bench.onepod)
        .with_context(|| bench.onepod.display().to_string())?
        .len();
    #[expect(clippy::cast_precision_loss, reason = "a file of some megabytes")]
    let mib = size as f64 / (1024.0 * 1024.0);
    Ok(vec![
        Table {
            title: format!("Memory of supervision, {SERVICE_COUNT} services"),
            method: format!(
                "Resident memory of onepod, {} s after the start, services silent.",
                (SETTLE_TIME + MEASURED_TIME).as_secs()
            ),
            unit: "kB",
            goal: Some("≤ 8,192 kB".to_owned()),
            lines: vec![Line::new(
                "onepod",
                after.rss_kb,
                format!("PSS: {:.0} kB", after.pss_kb),
            )],
        },
        Table {
            title: format!("Wake-ups a second, {SERVICE_COUNT} silent services"),
            method: format!(
                "Voluntary context switches of all threads of onepod, over {} s.",
                MEASURED_TIME.as_secs()
            ),
            unit: "1/s",
            goal: Some("≤ 1".to_owned()),
            lines: vec![Line::new("onepod", rate, "")],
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

/// A service that becomes ready and then does nothing.
fn service(root: &Path, number: usize) -> String {
    let ready = root.join(format!("{number}.ready")).display().to_string();
    format!(
        "[services.service-{number}]\nreadiness = {{ file = {ready:?} }}\nremove_before_start = [{ready:?}]\n\
         command = ['/bin/sh', '-c', ': > \"$0\"; exec sleep infinity', {ready:?}]\n"
    )
}
