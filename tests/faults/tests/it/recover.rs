//! What is lost when oned ends: the results of its drivers, and with OpenNebula's own Raft also confirmed changes.

use crate::prelude::*;
use crate::purge::add_history;
use crate::quiesce::{PROLOG, set_state};

fn wait_for_sample(front_end: &Container, sample: &str) -> Result<()> {
    until("the metric", Duration::from_secs(10), || {
        expect(&front_end.get("/metrics")?.success()?, &[sample])
    })
}

/// A front-end is killed while a driver copies the disks of a virtual machine. The next one names it and the command that continues it, but
/// no operation that began later.
#[fault]
fn interrupted_operations_are_named(bed: &mut TestBed) -> Result<()> {
    let mut killed = bed.start_with_data()?;
    // Without a history, which every deployed machine has, oned crashes at the retry.
    add_history(bed, 0)?;
    set_state(bed, PROLOG)?;
    killed.kill()?;

    let mut front_end = bed.start_again()?;
    wait_for_sample(&front_end, "onepod_interrupted_operations{object=\"VM\"} 1\n")?;
    front_end.wait_output("`onepod recover` shows how to continue")?;

    allocate_vm(&bed.session(), "NAME = \"later\"")?;
    set_state(bed, PROLOG)?;
    let list = || front_end.run(&["onepod", "recover"]);
    let output = list()?;
    ensure!(
        output.contains("onevm recover --retry 0") && !output.contains("VM 1"),
        "{output}"
    );
    front_end.run(&["onevm", "recover", "--retry", "0"])?;
    until("the end of the operation", Duration::from_secs(10), || {
        expect(&list()?, &["Nothing to recover"])
    })?;
    front_end.stop()
}

/// An administrator has configured a server of OpenNebula's own Raft. Of its log, one change was not applied before the last one.
#[fault]
fn lost_changes_of_raft_are_counted(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let records = (1001..=1004).map(|index| format!("({index}, 1, '', 0, {index}, {})", index % 2));
    let records: Vec<String> = records.collect();
    bed.query(&format!(
        "INSERT INTO opennebula.logdb (log_index, term, sqlcmd, timestamp, fed_index, applied) VALUES {}",
        records.join(", ")
    ))?;
    bed.pod.set_config("oned: {FEDERATION/SERVER_ID: 0}\n")?;
    let mut front_end = bed.start()?;
    front_end.wait_output("OpenNebula's Raft can lose changes")?;
    wait_for_sample(&front_end, "onepod_raft_skipped_records 1\n")?;
    front_end.stop()
}
