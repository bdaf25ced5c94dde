//! What an earlier release has stored after a restore. The README of `crates/onepod/tests/data/stored` describes the guests.

use serde_json::json;
use support::stand_in_hosts::{self, StandIn};

use crate::prelude::*;

const STATUS_TIMEOUT: Duration = Duration::from_mins(1);

fn sample(name: &str) -> Result<String> {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates/onepod/tests/data/stored");
    Ok(fs::read_to_string(stored.join("2931480f/recovery").join(name))?)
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

/// The highest ids show that the database is older than the volume, and the replaced database has the guests.
#[fault]
fn the_volume_of_2931480f_remembers_ids_and_guests(bed: &mut TestBed) -> Result<()> {
    create_with_silent_hosts(bed)?;
    for name in ["highest-ids.json", "replaced-vms.json"] {
        fs::write(bed.pod.volume().join(".onepod").join(name), sample(name)?)?;
    }
    let front_end = bed.start_services()?;
    let next = allocate_vm(&bed.session(), "")?;
    ensure!(next == 1005, "VM {next} follows VM 4 and the gap");
    expect_guests(&front_end, "unknown", &[0, 2, 3, 4])
}

#[fault]
fn an_open_recovery_of_2931480f_continues(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("leases and locks") {
        return Ok(());
    }
    create_with_silent_hosts(bed)?;
    bed.query(&format!(
        "USE opennebula; {} REPLACE INTO system_attributes VALUES ('ONEPOD_RECOVERY', '{}')",
        sample("rows.sql")?,
        sample("record.xml")?
    ))?;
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
