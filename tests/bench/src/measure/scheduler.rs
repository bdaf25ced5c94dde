//! How long new virtual machines wait while images are copied, and what pending ones cost: the packages, the image, and the values of
//! `examples/lab.yaml`. The cases mostly wait for oned's timers, so all run at once, each in namespaces of its own.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use support::container::Container;
use support::opennebula::Value::{Bool, Int, Text};
use support::opennebula::{call, new_user};
use support::testbed::TestBed;
use support::wait::{pause, until_every};

use super::Bench;
use super::cloud::{self, Cloud};
use super::front_end::{Args, Figures, FrontEnd, Setup, figure, isolated_with};
use crate::table::{Table, print};
use crate::usage::{cpu_seconds_of_family, family};

const RUNS: u32 = 3;
const HOSTS: u32 = 20;

/// The size of a disk is the time of its copy, in seconds.
const SLOW_COPY: &str = "#!/bin/sh\nexec sleep \"$1\"\n";
const COPY_SECONDS: u32 = 60;

/// Plain oned can deadlock in a burst: see `image/scheduler/scheduler_input.rb`.
const DEADLOCK_TIME: Duration = Duration::from_secs(150);

/// Lets each run begin like the first, also after a deadlock.
const FORGET_VMS: &str = "USE opennebula; DELETE FROM vm_pool; DELETE FROM history;
    UPDATE plan_pool SET state = -1, body = '<PLAN><ID>-1</ID><STATE>-1</STATE></PLAN>' WHERE cid = -1";

struct Case {
    title: &'static str,
    method: &'static str,
    unit: &'static str,
    /// `None` if a machine does not run within [`DEADLOCK_TIME`].
    run: fn(&Run<'_>) -> Result<Option<f64>>,
}

const CASES: [Case; 6] = [
    Case {
        title: "one new virtual machine",
        method: "From `one.vm.allocate` to RUNNING, with a copy of 60 s.",
        unit: "s",
        run: |run| run.create_together(1, COPY_SECONDS),
    },
    Case {
        title: "five new virtual machines",
        method: "From the first call until all run, with copies of 60 s.",
        unit: "s",
        run: |run| run.create_together(5, COPY_SECONDS),
    },
    Case {
        title: "ten new virtual machines",
        method: "From the first call until all run, with copies of 60 s.",
        unit: "s",
        run: |run| run.create_together(10, COPY_SECONDS),
    },
    Case {
        title: "200 new virtual machines",
        method: "From the first call until all run, with copies of 5 s.",
        unit: "s",
        run: |run| run.create_together(200, 5),
    },
    Case {
        title: "a second tenant's virtual machine",
        method: "Another user creates a machine 3 s after five others; until it runs, with copies of 60 s.",
        unit: "s",
        run: |run| run.second_tenant(),
    },
    Case {
        title: "twenty virtual machines that fit nowhere",
        method: "Processor time of oned and its drivers over two minutes.",
        unit: "s",
        run: |run| run.cost_of_pending(),
    },
];

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the scheduler, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = thread::scope(|scope| {
        let mut runs = Vec::new();
        for case in &CASES {
            for setup in Setup::ALL {
                let options = [format!("--setup={setup}"), format!("--case={}", case.title)];
                runs.push(scope.spawn(move || isolated_with("scheduler", rootfs, bench, &options)));
                // oned fails to start if a driver needs more than 10 s.
                pause(Duration::from_secs(7));
            }
        }
        let mut figures = Figures::new();
        for run in runs {
            figures.extend(run.join().map_err(|_| anyhow!("a run has panicked"))??);
        }
        anyhow::Ok(figures)
    })?;
    let table = |case: &Case| Table {
        title: format!("Scheduler: {}", case.title),
        method: format!(
            "Real OpenNebula with {HOSTS} dummy hosts; median of {RUNS} runs, without those in which plain oned stands still. {}",
            case.method
        ),
        unit: case.unit,
        goal: Some("≤ 1.05 × for onepod".to_owned()),
        lines: Setup::lines(&figures, case.title),
    };
    Ok(CASES.iter().map(table).collect())
}

/// Runs one case in the namespaces of one setup, and records figures.
pub(crate) fn run_case(args: &Args) -> Result<()> {
    let case = CASES
        .iter()
        .find(|case| Some(case.title) == args.case.as_deref())
        .context("no such case")?;
    let mut front_end = FrontEnd::new(args)?;
    // Their starts would disturb the other cases.
    front_end
        .bed
        .pod
        .set("ONEPOD_DISABLE", "fireedge,oneflow,onegate");
    let lab = "oned:\n  SCHED_MAX_WND_LENGTH: 1\n  SCHED_RETRY_TIME: 1\n";
    let values = if args.setup == Setup::Lab { lab } else { "oned:\n" };
    front_end
        .bed
        .pod
        .set_config(&cloud::DUMMY_DRIVERS.replace("oned:\n", values))?;
    let mut container = front_end.bed.start_services()?;
    let bed = &front_end.bed;
    let mut cloud = Cloud::new(bed)?;
    cloud.add_hosts(bed, HOSTS)?;
    cloud::wait_for(
        bed,
        "datastore_pool WHERE oid = 100 AND body NOT LIKE '%<TOTAL_MB>0<%'",
        1,
    )?;
    bed.call("one.user.allocate", &new_user("second", "second-password"))?;
    container.stop()?;
    for _ in 0..RUNS {
        // Each run begins at the same point of oned's timers.
        let mut container = front_end.start_as(args.setup)?;
        let script = front_end.bed.pod.volume().join("remotes/tm/dummy/mkimage");
        fs::remove_file(&script)?;
        fs::write(&script, SLOW_COPY)?;
        fs::set_permissions(&script, fs::Permissions::from_mode(0o755))?;
        let run = Run {
            bed: &front_end.bed,
            container: &container,
            datastore: cloud.datastore,
        };
        match (case.run)(&run)? {
            Some(value) => figure(&args.setup.figure_name(case.title), value),
            None if args.setup == Setup::Plain => {
                print(&format!("  {}: plain oned stands still", case.title));
            }
            None => bail!(
                "{}: with {}, a machine does not run in time",
                case.title,
                args.setup
            ),
        }
        container.kill()?;
        front_end.bed.database.query(FORGET_VMS)?;
    }
    Ok(())
}

struct Run<'a> {
    bed: &'a TestBed,
    container: &'a Container,
    datastore: i64,
}

impl Run<'_> {
    fn allocate(&self, session: &str, copy_seconds: u32, more: &str) -> Result<i64> {
        let template = format!(
            "CPU = 0.1\nMEMORY = 64\nDISK = [TYPE = fs, SIZE = {copy_seconds}, FORMAT = raw]\n\
             SCHED_DS_REQUIREMENTS = \"ID = {}\"\n{more}",
            self.datastore
        );
        Ok(call(session, "one.vm.allocate", &[Text(&template), Bool(false)])?.parse()?)
    }

    fn allocate_many(&self, count: u32, copy_seconds: u32, more: &str) -> Result<Vec<i64>> {
        (0..count)
            .map(|_| self.allocate(&self.bed.session(), copy_seconds, more))
            .collect()
    }

    /// The seconds from `start` until all of these machines run.
    fn time_until_running(&self, vms: &[i64], start: Instant) -> Option<f64> {
        for vm in vms {
            let running = until_every(Duration::from_millis(250), "RUNNING", DEADLOCK_TIME, || {
                ensure!(
                    self.bed
                        .call("one.vm.info", &[Int(*vm)])?
                        .contains("<LCM_STATE>3<")
                );
                Ok(())
            });
            running.ok()?;
        }
        Some(start.elapsed().as_secs_f64())
    }

    fn create_together(&self, count: u32, copy_seconds: u32) -> Result<Option<f64>> {
        let start = Instant::now();
        Ok(self.time_until_running(&self.allocate_many(count, copy_seconds, "")?, start))
    }

    fn second_tenant(&self) -> Result<Option<f64>> {
        self.allocate_many(5, COPY_SECONDS, "")?;
        pause(Duration::from_secs(3));
        let start = Instant::now();
        let vm = self.allocate("second:second-password", COPY_SECONDS, "")?;
        Ok(self.time_until_running(&[vm], start))
    }

    fn cost_of_pending(&self) -> Result<Option<f64>> {
        let is_oned = |pid: &u32| support::process::name(*pid).is_some_and(|name| name == "oned");
        let oned = family(self.container.pid()?)
            .into_iter()
            .find(is_oned)
            .context("oned does not run")?;
        self.allocate_many(20, COPY_SECONDS, "SCHED_REQUIREMENTS = \"ID = 999\"")?;
        // The first attempts are over by then.
        pause(Duration::from_secs(20));
        let before = cpu_seconds_of_family(oned);
        pause(Duration::from_mins(2));
        Ok(Some(cpu_seconds_of_family(oned) - before))
    }
}
