//! The real Sunstone in Chromium, and the calls that FireEdge relays for it, beside plain FireEdge.

use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use support::browser::Browser;
use support::container::Container;
use support::opennebula::{self, FIREEDGE};
use support::testbed::TestBed;
use support::wait::{pause, until, until_every};
use support::{http, process};

use super::Bench;
use super::cloud::{self, Cloud};
use super::front_end::{Args, FrontEnd, Setup, figure};
use super::pair::{Turns, take_turns};
use crate::table::{Table, print};
use crate::usage::{cpu_seconds_of_family, family, mebibytes_of_family};

const VMS: u32 = 100;
const ROUNDS: usize = 5;
/// In each round. The time of a page varies more than the other figures.
const PAGE_LOADS: usize = 3;
const SEQUENTIAL_CALLS: u32 = 10;
const PARALLEL_CALLS: u32 = 100;
const TIMEOUT: Duration = Duration::from_mins(2);
/// On slow cores, plain FireEdge needs more than a minute for the parallel calls.
const CALL_TIMEOUT: Duration = Duration::from_mins(5);
const SUNSTONE: &str = "http://localhost:2616/fireedge/sunstone";

/// As the packages' units start them.
const PLAIN_SERVICES: &str = "onepod render && unset RUBYLIB MALLOC_MMAP_THRESHOLD_ && \
    { node /usr/lib/one/fireedge/dist/index.js & exec oned -f; }";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips Sunstone, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let pages = ["dashboard", "vm"].repeat(PAGE_LOADS);
    let tasks = [&["call"][..], &pages, &["parallel"]].concat();
    let figures = take_turns("sunstone", rootfs, bench, &tasks, ROUNDS)?;
    let table = |name: &str, title: &str, unit, goal: Option<&str>, method: &str| Table {
        title: format!("Sunstone: {title}"),
        method: format!(
            "The real FireEdge, for oneadmin among {VMS} virtual machines; median of {ROUNDS} turns, each with {PAGE_LOADS} loads of a page. {method}"
        ),
        unit,
        goal: goal.map(str::to_owned),
        lines: Setup::lines(&figures, name),
    };
    let page = "Chromium runs on the same cores, with Sunstone's scripts in its cache. Until the page is shown and its last call is answered.";
    let cpu = "FireEdge and its processes.";
    Ok(vec![
        table(
            "call",
            "processor time of a relayed call",
            "ms",
            Some("≤ 0.2 ×"),
            &format!("{cpu} The call is `vm/info`."),
        ),
        table("dashboard", "time of the dashboard", "s", Some("≤ 0.5 ×"), page),
        table(
            "vm",
            "time of the list of virtual machines",
            "s",
            Some("≤ 0.5 ×"),
            page,
        ),
        table("dashboard-cpu", "processor time of the dashboard", "s", None, cpu),
        table(
            "parallel",
            "memory under 100 parallel calls",
            "MiB",
            None,
            "The largest PSS of FireEdge and its processes, while each client reads one machine.",
        ),
    ])
}

/// Runs in the namespaces of one setup, and records figures.
pub(crate) fn serve(args: &Args) -> Result<()> {
    let turns = Turns::connect(args)?;
    let FrontEnd { mut bed } = FrontEnd::new(args)?;
    let (_container, fireedge) = FireEdge::start(&mut bed, args.setup, VMS)?;
    let browser = Browser::open_on_localhost()?;
    browser.log_in(SUNSTONE, "oneadmin", &bed.oneadmin)?;
    fireedge.load_page(&browser, "vm")?;
    let record = |name: &str, value| figure(&args.setup.figure_name(name), value);
    turns.serve(|task| {
        let before = cpu_seconds_of_family(fireedge.pid);
        let cpu = || cpu_seconds_of_family(fireedge.pid) - before;
        match task {
            "call" => {
                (0..SEQUENTIAL_CALLS).try_for_each(|vm| fireedge.read(vm))?;
                record(task, cpu() * 1000.0 / f64::from(SEQUENTIAL_CALLS));
            }
            "parallel" => record(task, fireedge.peak_under_load()?),
            page => {
                record(page, fireedge.load_page(&browser, page)?);
                record(&format!("{page}-cpu"), cpu());
            }
        }
        Ok(())
    })?;
    browser.close()
}

pub(super) struct FireEdge {
    pub(super) pid: u32,
    pub(super) session: (&'static str, String),
}

impl FireEdge {
    /// Starts a cloud with so many machines, and logs in as oneadmin.
    pub(super) fn start(bed: &mut TestBed, setup: Setup, vms: u32) -> Result<(Container, Self)> {
        bed.pod.set_config(cloud::DUMMY_DRIVERS)?;
        let mut container = bed.start_services()?;
        Cloud::new(bed)?.grow(bed, vms)?;
        if setup == Setup::Plain {
            container.stop()?;
            container = bed.start_command(&["/bin/sh", "-c", PLAIN_SERVICES])?;
        }
        let session = until("a login", TIMEOUT, || {
            opennebula::login("oneadmin", &bed.oneadmin)
        })?;
        let is_node = |pid: &u32| process::name(*pid).is_some_and(|name| name == "node");
        let pid = family(container.pid()?)
            .into_iter()
            .find(is_node)
            .context("FireEdge does not run")?;
        Ok((container, Self { pid, session }))
    }

    fn read(&self, vm: u32) -> Result<()> {
        let path = format!("/fireedge/api/vm/info/{vm}");
        let session = [(self.session.0, self.session.1.as_str())];
        http::send_within(CALL_TIMEOUT, FIREEDGE.into(), "GET", &path, &session, "")?
            .success()
            .map(drop)
    }

    /// In MiB.
    fn peak_under_load(&self) -> Result<f64> {
        thread::scope(|scope| {
            let clients: Vec<_> = (0..PARALLEL_CALLS)
                .map(|vm| scope.spawn(move || self.read(vm)))
                .collect();
            let mut peak = mebibytes_of_family(self.pid);
            while !clients.iter().all(thread::ScopedJoinHandle::is_finished) {
                pause(Duration::from_millis(100));
                peak = peak.max(mebibytes_of_family(self.pid));
            }
            for client in clients {
                client.join().map_err(|_| anyhow!("a client has panicked"))??;
            }
            Ok(peak)
        })
    }

    /// Returns the seconds by the page's own clock.
    fn load_page(&self, browser: &Browser, page: &str) -> Result<f64> {
        const LAST_ANSWER: &str = "return Math.max(...performance.getEntriesByType('resource')
            .filter(({ name }) => name.includes('/api/')).map(({ responseEnd }) => responseEnd))";
        let is_shown = match page {
            "dashboard" => "document.querySelector('[data-cy=dashboard-panel]')",
            _ => "/one-\\d+/.test(document.body.textContent)",
        };
        let milliseconds = |script: &str| browser.evaluate(script)?.as_f64().context("not yet");
        browser.open_page(&format!("{SUNSTONE}/{page}"))?;
        let shown = until_every(Duration::from_millis(50), page, TIMEOUT, || {
            milliseconds(&format!("return {is_shown} ? performance.now() : null"))
        })?;
        // The browser lists a call only after its answer.
        until("an idle FireEdge", TIMEOUT, || {
            let before = cpu_seconds_of_family(self.pid);
            pause(Duration::from_secs(1));
            ensure!(cpu_seconds_of_family(self.pid) - before < 0.03);
            Ok(())
        })?;
        let seconds = shown.max(milliseconds(LAST_ANSWER)?) / 1000.0;
        browser.open_page("about:blank")?;
        Ok(seconds)
    }
}
