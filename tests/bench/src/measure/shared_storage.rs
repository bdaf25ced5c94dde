//! A restore beside hosts that all see the folders of all guests. Its cost must grow with guests plus hosts, and not with their product.

use std::fmt;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use support::container::Container;
use support::testbed::TestBed;
use support::wait::until_every;

use self::guests::SharedCloud;
use super::Bench;
use super::front_end::{Args, FrontEnd, figure, isolated_with};
use crate::table::{Line, Table, format_figure, print};
use crate::usage::peak_kb;

mod guests;

const TIMEOUT: Duration = Duration::from_mins(10);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The name, title, unit and method of each figure.
const FIGURES: [[&str; 4]; 4] = [
    [
        "stage",
        "the stage recovery",
        "s",
        "One restore for each line, with real OpenNebula, after the loss of the database and the volume. All hosts see one system \
         datastore with `TM_MAD=shared`, which is in memory, as is the database. Each host is a stand-in on the front-end's cores: sshd, the \
         real scan, and a script in place of virsh. The guests are copies of one virtual machine with a sparse raw disk, a context and an \
         address of its own, and nine in ten run. The backup has all guests, or none if they are unknown. oned starts after this stage. \
         The stage claims the hosts, and then waits at most 20 s for their guests. The rest is compared beside oned. Repairs of hosts are off.",
    ],
    [
        "compared",
        "time until all guests are compared",
        "s",
        "From the container's start, and so with the restore and the start of all services, until the status has no unverified guest and no \
         silent host. Every guest of the backup is then confirmed, and every unknown one is listed.",
    ],
    [
        "memory",
        "memory of PID 1",
        "MiB",
        "The peak of its resident memory until then.",
    ],
    [
        "record",
        "the record",
        "KiB",
        "The row `ONEPOD_RECOVERY` when the stage has ended. Its column holds 16,384 KiB. \
         The row has only what was found by then and is not confirmed, and is compressed above 11 MiB.",
    ],
];

#[derive(Debug, Clone, Copy)]
struct Case {
    hosts: u32,
    guests: u32,
    /// Whether the backup has the guests.
    are_known: bool,
}

impl Case {
    fn all(most_guests: u32) -> [Self; 5] {
        let tenth = most_guests.div_ceil(10);
        [
            (125, tenth, true),
            (25, tenth, true),
            (125, most_guests, true),
            (125, tenth, false),
            (125, most_guests, false),
        ]
        .map(|(hosts, guests, are_known)| Self {
            hosts,
            guests,
            are_known,
        })
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.are_known {
            "guests"
        } else {
            "unknown guests"
        };
        write!(
            f,
            "{} hosts, {} {kind}",
            self.hosts,
            format_figure(self.guests.into())
        )
    }
}

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the shared storage, which needs --real-rootfs");
        return Ok(Vec::new());
    };
    let mut tables = FIGURES.map(|[_, title, unit, method]| Table {
        title: format!("A restore with shared storage: {title}"),
        method: method.to_owned(),
        unit,
        goal: None,
        lines: Vec::new(),
    });
    for case in Case::all(bench.vms) {
        print(&format!("  {case}"));
        let figures = isolated_with("shared-storage", rootfs, bench, &[format!("--case={case}")])?;
        for (table, [name, ..]) in tables.iter_mut().zip(FIGURES) {
            let value = figures.get(name).and_then(|sample| sample.first());
            table
                .lines
                .push(Line::new(case.to_string(), *value.context(name)?, ""));
        }
    }
    Ok(tables.into())
}

/// Runs in the namespaces, and prints figures.
pub(crate) fn run_case(args: &Args) -> Result<()> {
    let case = Case::all(args.vms)
        .into_iter()
        .find(|case| args.case == Some(case.to_string()))
        .context("--case must be the title of a line")?;
    let bed = &mut FrontEnd::new(args)?.bed;
    bed.pod.timeouts.ready = TIMEOUT;
    create_backed_up(bed, case)?;
    bed.database.clear()?;
    SharedCloud::replace_volume(bed)?;
    bed.pod.replace_empty_dirs()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");

    let start = Instant::now();
    let mut container = bed.start()?;
    let result = observe(bed, &mut container, case, start);
    for line in container.output().lines() {
        if line.contains(" recovery: ") || line.contains(" ERROR onepod ") {
            print(&format!("  {line}"));
        }
    }
    result?;
    container.stop()
}

fn observe(bed: &TestBed, container: &mut Container, case: Case, start: Instant) -> Result<()> {
    figure("stage", wait_for_stage(container)?);
    let size = "SELECT LENGTH(body) / 1024 FROM opennebula.system_attributes WHERE name = 'ONEPOD_RECOVERY'";
    figure("record", bed.query(size)?.parse()?);
    container.wait_started()?;
    wait_for_comparison(container, case)?;
    figure("compared", start.elapsed().as_secs_f64());
    figure("memory", peak_kb(container.pid()?) / 1024.0);
    Ok(())
}

fn create_backed_up(bed: &mut TestBed, case: Case) -> Result<()> {
    // The values of the chart's MariaDB.
    super::cloud::enlarge_buffer_pool(bed)?;
    bed.query("SET GLOBAL max_allowed_packet = 64 * 1024 * 1024")?;
    SharedCloud::prepare(bed)?;
    bed.pod.add_volume("/backup")?;
    bed.pod.set("ONEPOD_BACKUP_REPOSITORY", "/backup");
    bed.pod.set("ONEPOD_BACKUP_PASSWORD", "only-for-the-benchmark");
    bed.pod
        .set("ONEPOD_BACKUP_SCHEDULE", support::schedule::distant());
    let mut container = bed.start_services()?;
    let cloud = SharedCloud::create(bed, case.hosts, case.guests)?;
    if case.are_known {
        cloud.add_rows(bed)?;
    } else {
        SharedCloud::forget_model(bed)?;
    }
    container.run(&["onepod", "backup", "now"])?;
    container.stop()
}

/// Returns the seconds of the stage.
fn wait_for_stage(container: &mut Container) -> Result<f64> {
    until_every(POLL_INTERVAL, "the stage recovery", TIMEOUT, || {
        container.expect_running()?;
        let status = container.status()?;
        let mut stages = status["stages"].as_array().into_iter().flatten();
        stages
            .find(|stage| stage["name"] == "recovery" && stage["state"] == "done")
            .and_then(|stage| stage["seconds"].as_f64())
            .with_context(|| status["stages"].to_string())
    })
}

fn wait_for_comparison(container: &mut Container, case: Case) -> Result<()> {
    let guests = until_every(POLL_INTERVAL, "the comparison of all guests", TIMEOUT, || {
        container.expect_running()?;
        let guests = container.status()?["guests"].take();
        let unverified = guests["unverified"]
            .as_array()
            .context("no field unverified")?
            .len();
        let silent = &guests["silent_hosts"];
        ensure!(
            unverified == 0 && silent == 0,
            "{unverified} unverified guests, {silent} silent hosts"
        );
        ensure!(
            guests["recovery_open"] == true,
            "the status does not have the record yet"
        );
        Ok(guests)
    })?;
    let unknown = if case.are_known { 0 } else { case.guests as usize };
    for (kind, expected) in [("unknown", unknown), ("moved", 0), ("changed", 0), ("missing", 0)] {
        let found = guests[kind].as_array().context(kind)?.len();
        ensure!(found == expected, "{found} guests are {kind}, not {expected}");
    }
    Ok(())
}
