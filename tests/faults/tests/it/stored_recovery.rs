//! What an earlier release has stored after a restore. The README of `crates/onepod/tests/data/stored` describes the guests.

use serde_json::json;
use support::opennebula::text;
use support::stand_in_hosts::{self, StandIn};

use crate::prelude::*;

const STATUS_TIMEOUT: Duration = Duration::from_mins(1);

fn sample(folder: &str, name: &str) -> Result<String> {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/onepod/tests/data/stored");
    Ok(fs::read_to_string(stored.join(folder).join(name))?)
}

/// Gives the stopped front-end's database the rows of a sample, and the record of its recovery.
fn load(bed: &TestBed, folder: &str) -> Result<()> {
    bed.query(&format!(
        "USE opennebula; {} REPLACE INTO system_attributes VALUES ('ONEPOD_RECOVERY', '{}')",
        sample(folder, "rows.sql")?,
        sample(folder, "record.xml")?
    ))
    .map(drop)
}

/// No host answers, so only the samples can tell of guests.
fn create_with_silent_hosts(bed: &mut TestBed) -> Result<()> {
    stand_in_hosts::prepare(bed)?;
    let mut front_end = bed.start_services()?;
    for number in 1..=3 {
        StandIn::add(bed, number)?.cut_off()?;
    }
    front_end.stop()
}

fn expect_guests(front_end: &Container, kind: &str, ids: &[i32]) -> Result<()> {
    until(kind, STATUS_TIMEOUT, || {
        let guests = front_end.status()?["guests"].take();
        ensure!(guests[kind] == json!(ids), "{guests}");
        Ok(())
    })
}

#[fault]
fn the_volume_of_2931480f_remembers_ids_and_guests(bed: &mut TestBed) -> Result<()> {
    the_volume_remembers_ids_and_guests(bed, "2931480f/recovery")
}

#[fault]
fn the_volume_of_4469da95_remembers_ids_and_guests(bed: &mut TestBed) -> Result<()> {
    the_volume_remembers_ids_and_guests(bed, "4469da95/recovery")
}

/// The highest ids show that the database is older than the volume, and the replaced database has the guests.
fn the_volume_remembers_ids_and_guests(bed: &mut TestBed, folder: &str) -> Result<()> {
    create_with_silent_hosts(bed)?;
    for name in ["highest-ids.json", "replaced-vms.json"] {
        fs::write(bed.pod.volume().join(".onepod").join(name), sample(folder, name)?)?;
    }
    let front_end = bed.start_services()?;
    let next = allocate_vm(&bed.session(), "")?;
    ensure!(next == 1005, "VM {next} follows VM 4 and the gap");
    expect_guests(&front_end, "unknown", &[0, 2, 3, 4])
}

#[fault]
fn an_open_recovery_of_2931480f_continues(bed: &mut TestBed) -> Result<()> {
    an_open_recovery_continues(bed, "2931480f/recovery")
}

#[fault]
fn an_open_recovery_of_4469da95_continues(bed: &mut TestBed) -> Result<()> {
    an_open_recovery_continues(bed, "4469da95/recovery")
}

fn an_open_recovery_continues(bed: &mut TestBed, folder: &str) -> Result<()> {
    if !bed.has_real_packages_for("leases and locks") {
        return Ok(());
    }
    create_with_silent_hosts(bed)?;
    load(bed, folder)?;
    let front_end = bed.start_services()?;
    for (kind, id) in [("moved", 0), ("missing", 1), ("changed", 3), ("unknown", 4)] {
        expect_guests(&front_end, kind, &[id])?;
    }
    let info = |kind: &str| bed.call(&format!("one.{kind}.info"), &[Int(0)]);
    expect(&info("vm")?, &["<LOCKED>1<"])?;
    expect(&info("image")?, &["<LOCKED>1<"])?;
    expect(&info("vn")?, &["<USED_LEASES>6<"])?;

    front_end.run(&["onepod", "recover", "dismiss", "0", "1", "3", "4"])?;
    expect(&info("vm")?, &["<LOCKED>3<"]).context("the owner's lock")?;
    ensure!(!info("image")?.contains("<LOCK>"), "the image is still locked");
    expect(&info("vn")?, &["<USED_LEASES>4<"])
}

/// After a rollback, 2931480f removes the record after a week, whatever waits.
#[fault]
fn orders_on_hold_are_listed_without_their_record(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("scheduled actions") {
        return Ok(());
    }
    bed.create_stopped()?;
    bed.query(&format!(
        "USE opennebula; {}",
        sample("4469da95/orders", "rows.sql")?
    ))?;
    let front_end = bed.start_services()?;
    until("the orders in the status", STATUS_TIMEOUT, || {
        expect(
            &front_end.status()?["guests"]["waiting"].to_string(),
            &["action-0", "retention-vm-7"],
        )?;
        expect(
            &front_end.run(&["onepod", "recover"])?,
            &["action-0", "retention-vm-7"],
        )
    })
}

#[fault]
fn the_orders_of_4469da95_wait_and_can_be_released(bed: &mut TestBed) -> Result<()> {
    const ACTIVE: &str = "3";
    const DONE: &str = "6";
    if !bed.has_real_packages_for("scheduled actions and services") {
        return Ok(());
    }
    bed.pod.set_config(
        "oned: {'VM_MAD[NAME=dummy]': {EXECUTABLE: one_vmm_dummy, TYPE: xml}}\noneflow: {autoscaler_interval: 1}",
    )?;
    let mut front_end = bed.start_services()?;
    front_end.run(&["oneuser", "create", "ben", &word(16)])?;
    front_end.stop()?;
    load(bed, "4469da95/orders")?;

    let front_end = bed.start_services()?;
    let expect_state = |vm, state| {
        let found = bed.call("one.vm.info", &[Int(vm)])?;
        ensure!(text(&found, "STATE") == state, "{found}");
        Ok(())
    };
    // The record has the same names, but this command reads the objects.
    let listed = front_end.run(&["onepod", "recover", "guests"])?;
    let orders = [
        "action-0",
        "retention-vm-7",
        "retention-job-0",
        "service-1",
        "service-3",
        "scaling-5",
    ];
    expect(&listed, &orders)?;
    (0..=7).try_for_each(|vm| expect_state(vm, ACTIVE))?;

    front_end.run(&["onepod", "recover", "discard", "service-3"])?;
    front_end.run(&["onepod", "recover", "release", "--all"])?;
    for vm in [0, 1, 4, 6] {
        until("a termination", STATUS_TIMEOUT, || expect_state(vm, DONE))?;
    }
    for vm in [2, 3, 5, 7] {
        expect_state(vm, ACTIVE)?;
    }
    for (method, id, kept) in [("one.vm.info", 7, "2"), ("one.backupjob.info", 0, "3")] {
        let object = bed.call(method, &[Int(id)])?;
        ensure!(text(&object, "KEEP_LAST") == kept, "{object}");
    }
    Ok(())
}
