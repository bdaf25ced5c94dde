//! The API calls of a tenant with quotas among 1,000 virtual machines, beside plain oned.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, ensure};
use support::container::Container;
use support::opennebula::Value::{self, Bool, Int, Text};
use support::opennebula::{call, new_user};
use support::testbed::TestBed;
use support::wait::{pause, until_every};

use super::Bench;
use super::cloud::{self, Cloud};
use super::front_end::{Args, Figures, FrontEnd, Setup, figure};
use super::pair::{Turns, take_turns};
use crate::load::{self, CLIENTS};
use crate::stats::{geometric_mean, median};
use crate::table::{Line, Table, format_figure, print};

const VMS: u32 = 1000;
/// Each run has new clouds and processes. Two runs differ more than the rounds of one.
const RUNS: usize = 5;
const ROUNDS: usize = 15;
/// Virtual machines that a round instantiates, deploys and terminates.
const NEW_VMS: u32 = 10;
/// Longer than the proxy keeps an answer in its cache.
const REST: Duration = Duration::from_millis(1100);
const TIMEOUT: Duration = Duration::from_mins(1);

const QUOTAS: &str = "VM = [VMS = 5000, CPU = 5000, MEMORY = 5000000, RUNNING_VMS = 5000]";
/// The filter of a list for all that the user may see, the whole range of ids, and every state but DONE.
const ALL_VMS: [Value<'_>; 4] = [Int(-2), Int(-1), Int(-1), Int(-1)];

struct Task {
    title: &'static str,
    method: &'static str,
    /// Returns calls a second.
    run: fn(&Tenant) -> Result<f64>,
}

const TASKS: [Task; 10] = [
    Task {
        title: "vm.info",
        method: "One client reads 200 machines.",
        run: |tenant| rate(200, |number| tenant.read(number)),
    },
    Task {
        title: "vm.info by four clients",
        method: "Each client reads 100 machines.",
        run: Tenant::read_in_parallel,
    },
    Task {
        title: "vm.info after a rest",
        method: "One call after 1.1 s, when the proxy's cache has expired.",
        run: |tenant| {
            pause(REST);
            rate(1, |number| tenant.read(number))
        },
    },
    Task {
        title: "vm.info beside a large list",
        method: "One client reads 300 machines while another repeats `vmpool.infoextended`.",
        run: Tenant::read_beside_list,
    },
    Task {
        title: "vmpool.info",
        method: "Three lists of all machines.",
        run: |tenant| rate(3, |_| tenant.list("one.vmpool.info", &ALL_VMS, "<VM>", VMS)),
    },
    Task {
        title: "vmpool.infoextended",
        method: "Two lists of all machines.",
        run: |tenant| rate(2, |_| tenant.list_extended()),
    },
    Task {
        title: "hostpool.info",
        method: "Twenty lists of 63 hosts.",
        run: |tenant| {
            rate(20, |_| {
                tenant.list("one.hostpool.info", &[], "<HOST>", VMS / cloud::VMS_PER_HOST)
            })
        },
    },
    Task {
        title: "vm.update",
        method: "One client changes 100 machines.",
        run: |tenant| rate(100, |number| tenant.update(number)),
    },
    Task {
        title: "template.instantiate",
        method: "Ten machines with a disk and a network, on hold.",
        run: |tenant| rate(NEW_VMS, |_| tenant.instantiate()),
    },
    Task {
        title: "deploy and terminate",
        method: "oneadmin deploys each of those machines, and the tenant terminates it when it runs; until DONE.",
        run: |tenant| rate(NEW_VMS, |_| tenant.deploy_and_terminate()),
    },
];

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the tenant's calls, which need ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let mut runs = Vec::new();
    for number in 1..=RUNS {
        print(&format!("bench: calls: run {number} of {RUNS}"));
        runs.push(take_turns(
            "calls",
            rootfs,
            bench,
            &TASKS.map(|task| task.title),
            ROUNDS,
        )?);
    }
    Ok(vec![table(&runs)])
}

fn table(runs: &[Figures]) -> Table {
    let speed = |run: &Figures, setup: Setup, task: &Task| {
        run.get(&setup.figure_name(task.title))
            .map_or(f64::NAN, |sample| median(sample))
    };
    let ratio = |run: &Figures, task: &Task| speed(run, Setup::Onepod, task) / speed(run, Setup::Plain, task);
    let line = |title: &str, of_run: &dyn Fn(&Figures) -> f64| {
        Line::of_sample(title, Some(&runs.iter().map(of_run).collect()))
    };
    let mut lines = vec![
        Line::new("plain oned", 1.0, ""),
        line("onepod, geometric mean", &|run| {
            geometric_mean(&TASKS.map(|task| ratio(run, &task)))
        }),
    ];
    for task in &TASKS {
        let mut of_task = line(task.title, &|run| ratio(run, task));
        let plain: Vec<f64> = runs.iter().map(|run| speed(run, Setup::Plain, task)).collect();
        of_task.remark = format!(
            "{}. {} Plain oned: {} a second.",
            of_task.remark,
            task.method,
            format_figure(median(&plain))
        );
        lines.push(of_task);
    }
    Table {
        title: "A tenant's calls".to_owned(),
        method: format!(
            "Real OpenNebula with dummy drivers. An ordinary user with quotas owns {VMS} running virtual machines. onepod has the \
             chart's defaults, with TLS to the database; plain oned has no TLS. MariaDB's files are in memory, and all share the same \
             cores. A run compares the medians of {ROUNDS} turns, and a line has the median and the range of {RUNS} runs."
        ),
        unit: "speed",
        goal: Some("each call ≥ 0.95 ×, and a mean of ≥ 1.15 ×".to_owned()),
        lines,
    }
}

/// Runs in the namespaces of one setup, and records figures.
pub(crate) fn serve(args: &Args) -> Result<()> {
    let turns = Turns::connect(args)?;
    let mut front_end = FrontEnd::new(args)?;
    front_end.bed.pod.set_config(cloud::DUMMY_DRIVERS)?;
    if args.setup == Setup::Onepod {
        front_end.bed.encrypt_database()?;
    } else {
        front_end.bed.pod.set("DB_MONITORING_INDEXES", "no");
    }
    cloud::enlarge_buffer_pool(&front_end.bed)?;
    let mut container = front_end.bed.start_services()?;
    let tenant = Tenant::create(&front_end.bed, &container)?;
    container.stop()?;
    let _container = front_end.start_as(args.setup)?;
    turns.serve(|title| {
        let task = TASKS
            .iter()
            .find(|task| task.title == title)
            .context("no such task")?;
        figure(&args.setup.figure_name(title), (task.run)(&tenant)?);
        Ok(())
    })
}

pub(super) fn rate(calls: u32, work: impl Fn(u32) -> Result<()>) -> Result<f64> {
    let start = Instant::now();
    (0..calls).try_for_each(work)?;
    Ok(f64::from(calls) / start.elapsed().as_secs_f64())
}

struct Tenant {
    session: String,
    oneadmin: String,
    template: i64,
    datastore: i64,
    on_hold: Mutex<Vec<i64>>,
}

impl Tenant {
    fn create(bed: &TestBed, container: &Container) -> Result<Self> {
        let user = bed
            .call("one.user.allocate", &new_user("tenant", "tenant-password"))?
            .parse()?;
        let session = "tenant:tenant-password".to_owned();
        container.run(&["oneacl", "create", &format!("#{user} NET+HOST+DATASTORE/* USE")])?;
        bed.call("one.user.quota", &[Int(user), Text(QUOTAS)])?;
        bed.call("one.group.quota", &[Int(1), Text(QUOTAS)])?;
        let mut cloud = Cloud::new(bed)?.with_owner(&session);
        cloud.grow(bed, VMS)?;
        let network =
            "NAME = spare\nVN_MAD = dummy\nBRIDGE = br0\nAR = [TYPE = IP4, IP = 10.255.0.1, SIZE = 250]";
        let network = bed.call("one.vn.allocate", &[Text(network), Int(-1)])?.parse()?;
        cloud::wait_for_networks(bed, network + 1)?;
        let template = format!("NAME = guest\n{}", cloud::vm_template(network));
        Ok(Self {
            template: call(&session, "one.template.allocate", &[Text(&template)])?.parse()?,
            session,
            oneadmin: bed.session(),
            datastore: cloud.datastore,
            on_hold: Mutex::default(),
        })
    }

    fn info(&self, vm: i64) -> Result<String> {
        call(&self.session, "one.vm.info", &[Int(vm), Bool(false)])
    }

    fn read(&self, number: u32) -> Result<()> {
        self.info(number.into()).map(drop)
    }

    fn read_in_parallel(&self) -> Result<f64> {
        const EACH: u32 = 100;
        let read = |client| (0..EACH).try_for_each(|number| self.read(client * EACH + number));
        Ok(rate(1, |_| load::each_client(read))? * f64::from(CLIENTS * EACH))
    }

    fn read_beside_list(&self) -> Result<f64> {
        let is_done = AtomicBool::new(false);
        thread::scope(|scope| {
            let lists = scope.spawn(|| {
                while !is_done.load(Ordering::Relaxed) {
                    self.list_extended()?;
                }
                anyhow::Ok(())
            });
            let rate = rate(300, |number| self.read(number));
            is_done.store(true, Ordering::Relaxed);
            lists.join().map_err(|_| anyhow!("a client has panicked"))??;
            rate
        })
    }

    fn list(&self, method: &str, arguments: &[Value<'_>], tag: &str, at_least: u32) -> Result<()> {
        let found = call(&self.session, method, arguments)?.matches(tag).count();
        ensure!(found >= at_least as usize, "{method} has only {found} objects");
        Ok(())
    }

    fn list_extended(&self) -> Result<()> {
        self.list("one.vmpool.infoextended", &ALL_VMS, "<VM>", VMS)
    }

    fn update(&self, number: u32) -> Result<()> {
        let value = format!("VALUE = {}", support::random::word(8));
        call(
            &self.session,
            "one.vm.update",
            &[Int(number.into()), Text(&value), Int(1)],
        )
        .map(drop)
    }

    fn instantiate(&self) -> Result<()> {
        let (name, is_on_hold, attributes, is_persistent) = (Text(""), Bool(true), Text(""), Bool(false));
        let arguments = [Int(self.template), name, is_on_hold, attributes, is_persistent];
        let vm = call(&self.session, "one.template.instantiate", &arguments)?.parse()?;
        self.on_hold
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .push(vm);
        Ok(())
    }

    fn deploy_and_terminate(&self) -> Result<()> {
        let vm = self.on_hold.lock().unwrap_or_else(PoisonError::into_inner).pop();
        let vm = vm.context("no machine is on hold")?;
        let wait_for = |state: &str| {
            until_every(Duration::from_millis(5), state, TIMEOUT, || {
                ensure!(self.info(vm)?.contains(state));
                Ok(())
            })
        };
        let place = [Int(vm), Int(0), Bool(false), Int(self.datastore), Text("")];
        call(&self.oneadmin, "one.vm.deploy", &place)?;
        let (running, done) = ("<LCM_STATE>3<", "<STATE>6<");
        wait_for(running)?;
        call(&self.session, "one.vm.action", &[Text("terminate-hard"), Int(vm)])?;
        wait_for(done)
    }
}
