//! What one user's long lists in Sunstone cost another user, beside plain FireEdge.

use std::thread::{self, ScopedJoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use support::opennebula::{self, get_from_fireedge};
use support::wait::pause;

use super::Bench;
use super::cloud;
use super::front_end::{Args, FrontEnd, Setup, figure};
use super::pair::{Turns, take_turns};
use super::sunstone::FireEdge;
use crate::table::{Table, print};
use crate::usage::mebibytes_of_family;

const ROUNDS: usize = 7;

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the long lists, which need ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = take_turns("long-lists", rootfs, bench, &["lists"], ROUNDS)?;
    let table = |name, unit, method: &str| Table {
        title: format!("Long lists in Sunstone: {name}"),
        method: format!(
            "The real FireEdge sends two lists of 10,000 virtual machines at once; median of {ROUNDS} turns. {method}"
        ),
        unit,
        goal: Some("≤ 1 ×".to_owned()),
        lines: Setup::lines(&figures, name),
    };
    Ok(vec![
        table(
            "longest wait",
            "s",
            "Another user reads their account every 0.3 s.",
        ),
        table("memory", "MiB", "The largest PSS of FireEdge and its processes."),
        table("time", "s", "Until both lists have arrived."),
    ])
}

/// Runs in the namespaces of one setup, and records figures.
pub(crate) fn serve(args: &Args) -> Result<()> {
    let turns = Turns::connect(args)?;
    let FrontEnd { mut bed } = FrontEnd::new(args)?;
    cloud::enlarge_buffer_pool(&bed)?;
    let (_container, fireedge) = FireEdge::start(&mut bed, args.setup, 1)?;
    cloud::copy_vm(&bed, 0, "seq_1_to_9999", "0")?;
    bed.call(
        "one.user.allocate",
        &opennebula::new_user("other", "other-password"),
    )?;
    let other = opennebula::login("other", "other-password")?;
    let record = |name: &str, value| figure(&args.setup.figure_name(name), value);
    let list = || {
        let answer = get_from_fireedge(&fireedge.session, "vmpool/info")?.success()?;
        ensure!(
            answer.matches("LCM_STATE").count() == 10_000,
            "the list is incomplete"
        );
        Ok(())
    };
    turns.serve(|_| {
        thread::scope(|scope| {
            let start = Instant::now();
            let lists = [scope.spawn(list), scope.spawn(list)];
            let memory = scope.spawn(move || {
                let mut peak = 0.0_f64;
                while !lists.iter().all(ScopedJoinHandle::is_finished) {
                    peak = peak.max(mebibytes_of_family(fireedge.pid));
                    pause(Duration::from_millis(100));
                }
                record("time", start.elapsed().as_secs_f64());
                record("memory", peak);
                lists.into_iter().try_for_each(join)
            });
            let mut longest = Duration::ZERO;
            while !memory.is_finished() {
                let start = Instant::now();
                get_from_fireedge(&other, "user/info")?.success()?;
                longest = longest.max(start.elapsed());
                pause(Duration::from_millis(300));
            }
            join(memory).map(|()| record("longest wait", longest.as_secs_f64()))
        })
    })
}

fn join(thread: ScopedJoinHandle<'_, Result<()>>) -> Result<()> {
    thread.join().map_err(|_| anyhow!("a thread has panicked"))?
}
