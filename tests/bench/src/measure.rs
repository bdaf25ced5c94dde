//! The measurements in their order. One file per measurement.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use crate::Run;
use crate::page;
use crate::table::{Table, print};

pub(crate) mod backup;
pub(crate) mod boot;
pub(crate) mod calls;
mod cloud;
pub(crate) mod dead_host;
pub(crate) mod declared;
pub(crate) mod expiry;
pub(crate) mod filter;
pub(crate) mod front_end;
pub(crate) mod hosts_at_rest;
pub(crate) mod idle;
pub(crate) mod import;
pub(crate) mod long_lists;
pub(crate) mod metrics;
pub(crate) mod old_cloud;
mod pair;
pub(crate) mod plain;
mod probe;
pub(crate) mod recovery;
pub(crate) mod scale;
pub(crate) mod scheduler;
pub(crate) mod shared_storage;
pub(crate) mod start;
pub(crate) mod status;
pub(crate) mod sunstone;
pub(crate) mod undeploy;
pub(crate) mod upgrade;

/// A measurement with its name for `--only`.
type Measurement = (&'static str, fn(&Bench) -> Result<Vec<Table>>);

const MEASUREMENTS: [Measurement; 23] = [
    ("calls", calls::measure),
    ("filter", filter::measure),
    ("sunstone", sunstone::measure),
    ("old-cloud", old_cloud::measure),
    ("long-lists", long_lists::measure),
    ("import", import::measure),
    ("boot", boot::measure),
    ("undeploy", undeploy::measure),
    ("dead-host", dead_host::measure),
    ("hosts-at-rest", hosts_at_rest::measure),
    ("scheduler", scheduler::measure),
    ("plain", plain::measure),
    ("expiry", expiry::measure),
    ("scale", scale::measure),
    ("start", start::measure),
    ("idle", idle::measure),
    ("metrics", metrics::measure),
    ("backup", backup::measure),
    ("recovery", recovery::measure),
    ("shared-storage", shared_storage::measure),
    ("declared", declared::measure),
    ("status", status::measure),
    ("probe", probe::measure),
];

/// These get no section on the page: the manual does not rely on them, and each section must be measured again when the product changes.
const ONLY_PRINTED: [&str; 7] = [
    "scheduler",
    "start",
    "metrics",
    "backup",
    "shared-storage",
    "declared",
    "probe",
];

#[derive(Debug, Clone, clap::Args)]
pub(crate) struct Bench {
    /// The stripped program as the image has it
    #[arg(long)]
    onepod: PathBuf,
    /// The unpacked image of the front-end (`cargo xtask faults` unpacks it)
    #[arg(long)]
    rootfs: Option<PathBuf>,
    /// The same with real OpenNebula
    #[arg(long)]
    real_rootfs: Option<PathBuf>,
    /// Virtual machines of the largest cloud with real OpenNebula
    #[arg(long, default_value_t = scale::VENDORS_VMS)]
    vms: u32,
    /// How long the idle front-end is watched
    #[arg(long, default_value_t = 2)]
    minutes: u32,
    /// A Python with the packages of tests/bench/exporter/requirements.txt, for the peer of the metrics
    #[arg(long)]
    python: Option<PathBuf>,
}

impl Bench {
    /// For measurements that work with both kinds of packages: the image, and the word for it in a method.
    pub(crate) fn most_real(&self) -> Option<(&Path, &'static str)> {
        let real = self.real_rootfs.as_deref().map(|rootfs| (rootfs, "Real"));
        real.or(self.rootfs.as_deref().map(|rootfs| (rootfs, "Simulated")))
    }
}

pub(crate) fn all(run: &Run) -> Result<()> {
    let mut bench = run.bench.clone();
    let onepod = bench.onepod.canonicalize();
    bench.onepod = onepod.with_context(|| format!("--onepod {}", bench.onepod.display()))?;
    let mut failed = Vec::new();
    for (name, measure) in MEASUREMENTS {
        if run
            .only
            .as_ref()
            .is_some_and(|only| !only.split(',').any(|part| name.contains(part)))
        {
            continue;
        }
        print(&format!("bench: {name}"));
        // A whole run takes over an hour, so the other measurements still print their tables.
        let tables = measure(&bench).unwrap_or_else(|error| {
            print(&format!("bench: {name}: {error:#}"));
            failed.push(name);
            Vec::new()
        });
        print(&page::as_text(&tables));
        if let Some(file) = &run.report
            && !tables.is_empty()
            && !ONLY_PRINTED.contains(&name)
        {
            page::write_section(file, name, &tables)?;
        }
    }
    ensure!(
        failed.is_empty(),
        "these measurements failed: {}",
        failed.join(", ")
    );
    Ok(())
}
