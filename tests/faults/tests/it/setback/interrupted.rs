//! Virtual machines that the backup has caught in an operation, on stand-in hosts.

use serde_json::json;
use support::opennebula::text;

use super::{EXAMINATION_TIMEOUT, expect_guests, restore_after_loss, start};
use crate::backup_steps::back_up;
use crate::prelude::*;

/// `enum LcmState`.
const PROLOG: u8 = 1;
const SHUTDOWN: u8 = 12;
const PROLOG_FAILURE: &str = "39";

/// The host must be cut off, so that the deployment leaves a history and nothing else.
fn add_vm(bed: &TestBed, state: u8) -> Result<String> {
    let id = allocate_vm(&bed.session(), "DISK=[TYPE=fs, FORMAT=raw, SIZE=1]")?;
    bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(0), Text("")])?;
    let failed = until("the driver's end", EXAMINATION_TIMEOUT, || {
        let vm = bed.call("one.vm.info", &[Int(id)])?;
        ensure!(text(&vm, "LCM_STATE") == PROLOG_FAILURE, "{vm}");
        Ok(vm)
    })?;
    let [body, short] = ["body", "short_body"].map(|column| {
        format!("{column} = REPLACE({column}, '<LCM_STATE>{PROLOG_FAILURE}<', '<LCM_STATE>{state}<')")
    });
    bed.query(&format!(
        "UPDATE opennebula.vm_pool SET lcm_state = {state}, {body}, {short} WHERE oid = {id}"
    ))?;
    Ok(failed)
}

#[fault]
fn only_a_guest_that_never_booted_is_retried(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("adoptions") {
        return Ok(());
    }
    let (front_end, host) = start(bed)?;
    host.cut_off()?;
    for (id, state) in [(0, PROLOG), (1, PROLOG), (2, SHUTDOWN)] {
        host.add_guest(id, &add_vm(bed, state)?)?;
    }
    fs::remove_file(bed.pod.path("-hosts/stand-in-1/0/0/vm.xml"))?;
    let backup = back_up(&front_end)?;
    let front_end = restore_after_loss(bed, front_end, &backup)?;
    let expect_retries = |expected: &[&str]| {
        let listed = front_end.run(&["onepod", "recover"])?;
        let advised = listed
            .lines()
            .filter(|line| line.contains("onevm recover"))
            .filter_map(|line| line.split(' ').nth(1));
        ensure!(advised.eq(expected.iter().copied()), "{listed}");
        Ok(listed)
    };
    expect_guests(&front_end, "unverified", &json!([0, 1, 2]))?;
    expect_retries(&[])?;
    // A host's report of the stopped guest would complete a termination.
    expect(
        &bed.call("one.vm.info", &[Int(2)])?,
        &["<LCM_STATE>18<", "<LOCK>"],
    )?;

    host.reconnect()?;
    expect_guests(&front_end, "moved", &json!([1, 2]))?;
    expect(
        &expect_retries(&["0"])?,
        &["caught it in an operation", "steps of VM 1, 2 at once"],
    )?;
    front_end.run(&["onepod", "recover", "dismiss", "1"])?;
    expect(&expect_retries(&["0"])?, &["onepod recover adopt 1 "])?;
    expect(
        &front_end.run(&["onepod", "recover", "adopt", "1", "2"])?,
        &["VM 1 is adopted", "VM 2 is adopted"],
    )?;
    expect(&bed.call("one.vm.info", &[Int(1)])?, &["<STATE>8<"])?;
    expect(
        &front_end.run(&["onepod", "recover", "adopt", "1"])?,
        &["needs no adoption"],
    )
}

#[fault]
fn an_adoption_can_be_repeated_after_a_failed_fsck(bed: &mut TestBed) -> Result<()> {
    const ONEDB: &str = "#!/bin/bash\n[[ -e /tmp/fail ]] && exit 1\nexec \"$0.image\" \"$@\"\n";
    if !bed.has_real_packages_for("adoptions") {
        return Ok(());
    }
    bed.image.replace_program("usr/bin/onedb", ONEDB)?;
    let (front_end, host) = start(bed)?;
    host.cut_off()?;
    host.add_guest(0, &add_vm(bed, PROLOG)?)?;
    let backup = back_up(&front_end)?;
    host.reconnect()?;
    let front_end = restore_after_loss(bed, front_end, &backup)?;
    expect_guests(&front_end, "moved", &json!([0]))?;
    expect(&front_end.run(&["onepod", "recover"])?, &["addresses: none"])?;

    let adopt = ["onepod", "recover", "adopt", "0"];
    fs::write(bed.pod.path("tmp/fail"), "")?;
    front_end
        .exec(&[], &adopt)?
        .expect_error(1, &["stay locked", "repeat the command"])?;
    expect(&bed.call("one.vm.info", &[Int(0)])?, &["<LOCK>"])?;
    fs::remove_file(bed.pod.path("tmp/fail"))?;
    expect(&front_end.run(&adopt)?, &["VM 0 is adopted"])
}
