//! A new cloud comes to a host that has the guests of an earlier one.

use support::hypervisors::{GUEST, Hosts};
use support::opennebula::text;

use super::*;
use crate::backup_steps::lose_everything;
use crate::tenants::wait_for;

const RUNNING: (&str, &str) = ("LCM_STATE", "3");
const POWERED_OFF: (&str, &str) = ("STATE", "8");
const PROLOG_FAILURE: (&str, &str) = ("LCM_STATE", "39");
/// Of `one.vm.recover`.
const DELETE_IN_DATABASE: i64 = 5;

/// The old guests' disks, and the process of the one that runs.
const FINGERPRINT: &str = "cd ~oneadmin/datastores/0; stat --dereference --format='%i %w' [01]/disk.0; cat /run/libvirt/qemu/one-0.pid";

fn allocate(bed: &TestBed, disk: &str) -> Result<i64> {
    let template = format!("{GUEST} DISK = [{disk}]");
    Ok(bed
        .call("one.vm.allocate", &[Text(&template), Bool(false)])?
        .parse()?)
}

#[fault]
fn a_new_cloud_leaves_the_guests_of_an_earlier_one_alone(bed: &mut TestBed) -> Result<()> {
    const VOLATILE: &str = "TYPE = fs, SIZE = 1, FORMAT = raw, DEV_PREFIX = vd";
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow,onegate");
    let (hosts, mut earlier) = Hosts::with_front_end(bed, 70)?;
    let host = &hosts.first;
    for _ in 0..2 {
        wait_for(bed, "vm", allocate(bed, "IMAGE_ID = 0")?, RUNNING)?;
    }
    bed.call("one.vm.action", &[Text("poweroff-hard"), Int(1)])?;
    wait_for(bed, "vm", 1, POWERED_OFF)?;
    let before = host.run(FINGERPRINT)?;
    earlier.stop()?;

    lose_everything(bed)?;
    let front_end = bed.start_services()?;
    let namesake = allocate(bed, VOLATILE)?;
    host.join(&front_end)?;
    wait("the strangers", || {
        expect(
            &summary(&front_end)?,
            &[
                "guests of another cloud",
                "ID 0, 1. VM 0 of",
                "destroy one-0; rm -r",
            ],
        )
    })?;
    let new = allocate(bed, VOLATILE)?;
    ensure!(new == 2, "the new VM has the id {new}");
    wait_for(bed, "vm", new, RUNNING)?;
    let state = text(&bed.call("one.vm.info", &[Int(namesake)])?, "STATE").to_owned();
    ensure!(state == "1", "the scheduler has placed the namesake: {state}");

    bed.call("one.vm.deploy", &[Int(namesake), Int(0)])?;
    let failed = wait_for(bed, "vm", namesake, PROLOG_FAILURE)?;
    expect(&failed, &["has another cloud's guest with the id 0"])?;
    bed.call("one.vm.action", &[Text("terminate-hard"), Int(namesake)])?;
    wait("the termination", || {
        expect(&bed.call("one.vm.info", &[Int(namesake)])?, &["<STATE>6<"])
    })?;
    wait("the driver's deletion", || {
        expect(&front_end.output(), &["TRANSFER SUCCESS 0"])
    })?;
    ensure!(host.run(FINGERPRINT)? == before, "an old guest has changed");

    // A termination of an earlier release could leave the folder behind too.
    bed.call("one.vm.recover", &[Int(new), Int(DELETE_IN_DATABASE)])?;
    host.run("virsh destroy one-0; virsh destroy one-2; rm -r ~oneadmin/datastores/0/[01]")?;
    bed.call("one.host.update", &[Int(0), Text("RACK = 1"), Int(1)])?;
    wait("only the leftover", || {
        let summary = summary(&front_end)?;
        ensure!(!summary.contains("guests of another cloud"), "{summary}");
        expect(&summary, &["disks of terminated VMs", "ID 2."])
    })
}
