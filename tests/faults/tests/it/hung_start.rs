//! A start of oned that hangs is ended, and a slow one is not.

use crate::handover::HUNG;
use crate::lease::{expect_holder, start_standby};
use crate::pods::add_second;
use crate::prelude::*;

const HANGS: &str = "oned: hangs at its start";

/// Does not answer oned in a pod that has the file `/tmp/silent`.
const DRIVER: &str = "#!/bin/sh
[ -e /tmp/silent ] && touch /tmp/asked && exec sleep 600
echo INIT SUCCESS
while read -r _; do :; done
";

/// The real oned hangs only if another hypervisor driver has started before the one that fails.
const CONFIG: &str = "oned: {'VM_MAD[NAME=qemu]/EXECUTABLE': unreliable}\n";

fn add_driver(bed: &mut TestBed) -> Result<()> {
    bed.image.write("usr/lib/one/mads/unreliable", DRIVER, 0o755)?;
    bed.pod.set_config(CONFIG)
}

/// Returns when the next oned hangs.
fn restart_with_silent_driver(bed: &TestBed, front_end: &mut Container) -> Result<()> {
    front_end.run(&["touch", "/tmp/silent"])?;
    front_end.signal_service(&front_end.service("oned")?, Signal::KILL)?;
    if bed.has_real_packages_for("oned's limit of 10 s for a driver") {
        front_end.wait_output("Unable to start driver 'qemu'")?;
    }
    until("the driver", Duration::from_secs(30), || {
        front_end.run(&["rm", "/tmp/asked"]).map(drop)
    })
}

/// An adoption holds oned while `onedb fsck` runs. The sleep stands in for that work, and outlasts the 20 s of a hung start.
#[fault]
fn a_held_start_is_not_ended(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let pid = front_end.service("oned")?.pid.context("no oned")?;
    let work = &format!("kill -KILL {pid} && sleep 28");
    front_end.run(&["flock", "/run/onepod/hold-oned.lock", "sh", "-c", work])?;
    front_end.wait_ready()?;
    ensure!(!front_end.output().contains(HANGS), "a held oned was killed");
    Ok(())
}

#[fault]
fn a_standby_takes_over(bed: &mut TestBed) -> Result<()> {
    let mut second = add_second(bed)?;
    add_driver(bed)?;
    second.set_config(CONFIG)?;
    let mut first = bed.start_with_data()?;
    let mut standby = start_standby(bed, &mut second)?;
    restart_with_silent_driver(bed, &mut first)?;
    expect_holder(bed, &second, HUNG)?;
    bed.expect_exit(&mut first, 1, &["gives way to pod second"])?;
    standby.wait_started()?;
    bed.check_database()
}

#[fault]
fn a_single_front_end_starts_oned_again(bed: &mut TestBed) -> Result<()> {
    add_driver(bed)?;
    let mut front_end = bed.start_with_data()?;
    restart_with_silent_driver(bed, &mut front_end)?;
    front_end.run(&["rm", "/tmp/silent"])?;
    front_end.wait_output(HANGS)?;
    front_end.wait_ready()?;
    bed.check_database()
}

#[fault]
fn waiting_for_the_database_is_progress(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let mut client = bed.database.client("root");
    let _lock =
        process::Running::start(client.arg("--execute=LOCK TABLES db_versioning WRITE; DO SLEEP(600)"))?;
    let wait_for = |state| {
        until(state, Duration::from_secs(30), || {
            expect(&bed.query("SHOW PROCESSLIST")?, &[state])
        })
    };
    wait_for("User sleep")?;
    front_end.signal_service(&front_end.service("oned")?, Signal::KILL)?;
    wait_for("metadata lock")?;
    pause(Duration::from_secs(25));
    let id = bed.query("SELECT id FROM information_schema.processlist WHERE state = 'User sleep'")?;
    bed.query(&format!("KILL {id}"))?;
    front_end.wait_ready()?;
    ensure!(!front_end.output().contains(HANGS));
    Ok(())
}
