//! The measurements in their order, and the page with their tables. One file per measurement.

use std::fmt::Write as _;
use std::path::PathBuf;

use anyhow::{Context as _, Result};

use crate::Run;
use crate::machine;
use crate::peers::Peer;
use crate::table::{Table, print};

pub(crate) mod backup;
pub(crate) mod declared;
mod edit;
pub(crate) mod front_end;
pub(crate) mod idle;
mod logs;
pub(crate) mod metrics;
mod probe;
mod restart;
pub(crate) mod start;
mod weight;

/// A measurement with its name for `--only`.
type Measurement = (&'static str, fn(&Bench) -> Result<Vec<Table>>);

const MEASUREMENTS: [Measurement; 10] = [
    ("weight", weight::measure),
    ("restart", restart::measure),
    ("start", start::measure),
    ("idle", idle::measure),
    ("metrics", metrics::measure),
    ("backup", backup::measure),
    ("declared", declared::measure),
    ("probe", probe::measure),
    ("logs", logs::measure),
    ("edit", edit::measure),
];

#[derive(Debug)]
pub(crate) struct Bench {
    /// onepod first.
    pub(crate) peers: Vec<Peer>,
    pub(crate) onepod: PathBuf,
    /// The unpacked image, if there is one.
    pub(crate) rootfs: Option<PathBuf>,
    pub(crate) minutes: u32,
    /// With the packages of the peers, if there is one.
    pub(crate) python: Option<PathBuf>,
}

/// Returns the page.
pub(crate) fn all(run: &Run) -> Result<String> {
    let onepod = run
        .onepod
        .canonicalize()
        .with_context(|| format!("--onepod {}", run.onepod.display()))?;
    let bench = Bench {
        peers: Peer::all(&onepod),
        onepod,
        rootfs: run.rootfs.clone(),
        minutes: run.minutes,
        python: run.python.clone(),
    };
    let mut page = introduction();
    for (name, measure) in MEASUREMENTS {
        if run.only.as_ref().is_some_and(|only| !name.contains(only)) {
            continue;
        }
        print(&format!("bench: {name}"));
        for table in measure(&bench).with_context(|| name.to_owned())? {
            write!(page, "\n{table}")?;
        }
    }
    Ok(page)
}

fn introduction() -> String {
    format!(
        "# Benchmarks\n\nWritten by `make bench`; the machine: {}. The figures hold only for this machine, so compare the\n\
         ratios to onepod's figure. supervisord, s6, runit and tini are those of Debian 12.\n",
        machine::describe()
    )
}
