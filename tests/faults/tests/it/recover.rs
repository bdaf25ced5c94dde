//! What is lost when oned ends: the results of its drivers, and with OpenNebula's own Raft also confirmed changes.

use std::fs;
use std::time::Duration;

use anyhow::{Result, ensure};
use rustix::process::Signal;
use support::http;
use support::opennebula::allocate_vm;
use support::testbed::TestBed;
use support::wait::until;

use crate::fault;
use crate::purge::add_history;
use crate::quiesce::{PROLOG, set_state};

const HEALTH: ([u8; 4], u16) = ([127, 0, 0, 1], 8080);

fn wait_for_sample(sample: &str) -> Result<()> {
    until("the metric", Duration::from_secs(10), || {
        let text = http::get(HEALTH.into(), "/metrics")?.success()?;
        ensure!(text.contains(sample), "{text}");
        Ok(())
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
    killed.signal(Signal::KILL)?;
    killed.wait()?;
    drop(killed);

    let mut front_end = bed.start_again()?;
    wait_for_sample("onepod_interrupted_operations{object=\"VM\"} 1\n")?;
    front_end.wait_output("`onepod recover` shows how to continue")?;

    allocate_vm(&bed.session(), "NAME = \"later\"")?;
    set_state(bed, PROLOG)?;
    let list = || front_end.exec(&[], &["onepod", "recover"])?.success();
    let output = list()?;
    ensure!(
        output.contains("onevm recover --retry 0") && !output.contains("VM 1"),
        "{output}"
    );
    front_end
        .exec(&[], &["onevm", "recover", "--retry", "0"])?
        .success()?;
    until("the end of the operation", Duration::from_secs(10), || {
        let output = list()?;
        ensure!(output.contains("Nothing to recover"), "{output}");
        Ok(())
    })?;
    front_end.stop()
}

/// An administrator has configured a server of OpenNebula's own Raft. Of its log, one change was not applied before the last one.
#[fault]
fn lost_changes_of_raft_are_counted(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let records = (1001..=1004).map(|index| format!("({index}, 1, '', 0, {index}, {})", index % 2));
    let records: Vec<String> = records.collect();
    bed.database.query(&format!(
        "INSERT INTO opennebula.logdb (log_index, term, sqlcmd, timestamp, fed_index, applied) VALUES {}",
        records.join(", ")
    ))?;
    bed.pod.add_volume("/site")?;
    fs::write(
        bed.pod.path("-site/config.yaml"),
        "oned: {FEDERATION/SERVER_ID: 0}\n",
    )?;
    bed.pod.set("ONEPOD_CONFIG", "/site/config.yaml");
    let mut front_end = bed.start()?;
    front_end.wait_output("OpenNebula's Raft can lose changes")?;
    wait_for_sample("onepod_raft_skipped_records 1\n")?;
    front_end.stop()
}
