//! Each disk keeps one writer and its data, with guests on libvirt. The operator runs only `onepod recover repair`.

use serde_json::json;
use support::hypervisors::{GUEST, Host, Hosts};
use support::opennebula::text;

use super::{EXAMINATION_TIMEOUT, add_image, expect_guests, restore_after_loss};
use crate::backup_steps::{back_up, configure};
use crate::prelude::*;
use crate::tenants::wait_for;

const RUNNING: (&str, &str) = ("LCM_STATE", "3");
const STOPPED: (&str, &str) = ("STATE", "4");
const DONE: (&str, &str) = ("STATE", "6");
const POWERED_OFF: (&str, &str) = ("STATE", "8");
const UNDEPLOYED: (&str, &str) = ("STATE", "9");
const READY: (&str, &str) = ("STATE", "1");

const LOCAL: i64 = 0;
const OWN_DISK: &str = "DISK=[TYPE=fs, SIZE=2, FORMAT=raw, DEV_PREFIX=vd]";

/// Only the first host is registered, and the backups have no datastores.
fn start(bed: &mut TestBed, network: u8) -> Result<(Hosts, Container)> {
    configure(bed)?;
    bed.pod.environment.remove("ONEPOD_BACKUP_INCLUDE");
    Hosts::with_front_end(bed, network)
}

fn allocate(bed: &TestBed, disks: &str) -> Result<i64> {
    let template = format!("{GUEST} {disks}");
    Ok(bed
        .call("one.vm.allocate", &[Text(&template), Bool(true)])?
        .parse()?)
}

fn deploy(bed: &TestBed, vm: i64, host: i64, datastore: i64) -> Result<()> {
    bed.call(
        "one.vm.deploy",
        &[Int(vm), Int(host), Bool(false), Int(datastore)],
    )?;
    wait_for(bed, "vm", vm, RUNNING).map(drop)
}

fn act(bed: &TestBed, vm: i64, action: &str, state: (&str, &str)) -> Result<()> {
    bed.call("one.vm.action", &[Text(action), Int(vm)])?;
    wait_for(bed, "vm", vm, state).map(drop)
}

fn expect_locked(bed: &TestBed, vm: i64, action: &str) -> Result<()> {
    let answer = bed.call("one.vm.action", &[Text(action), Int(vm)]);
    expect(&format!("{answer:?}"), &["is locked"]).with_context(|| format!("{action} of VM {vm}"))
}

/// The guest's QEMU fills a block with the value `marker`. `disk` counts the guest's virtio disks.
fn write_marker(host: &Host, vm: i64, disk: u8, marker: u8) -> Result<()> {
    let io = format!(
        "qemu-monitor-command one-{vm} --hmp qemu-io -d /machine/peripheral/virtio-disk{disk}/virtio-backend"
    );
    host.run(&format!(
        r#"virsh "{io} '\"write -P {marker} 4k 4k\"'; {io} flush""#
    ))
    .map(drop)
}

fn read_marker(path: &str, marker: u8) -> String {
    format!("qemu-io -r -U -c 'read -P {marker} 4k 4k' {path}")
}

/// Returns the id of the host, which has joined before.
fn register(bed: &TestBed, front_end: &Container, host: &Host) -> Result<i64> {
    front_end.run(&["onepod", "host", "add", &host.address, "--driver", "qemu"])?;
    let hosts = bed.call("one.hostpool.info", &[])?;
    let (_, last) = hosts.rsplit_once("<HOST>").context("no host")?;
    Ok(text(last, "ID").parse()?)
}

fn expect_listed(front_end: &Container, words: &[&str]) -> Result<()> {
    until("the list of guests", EXAMINATION_TIMEOUT, || {
        expect(&front_end.run(&["onepod", "recover"])?, words)
    })
}

fn repair(front_end: &Container) -> Result<String> {
    let output = front_end.run(&["onepod", "recover", "repair"])?;
    expect(&output, &["No guest differs"])?;
    Ok(output)
}

/// Returns the ids of the datastores for images and for guests.
fn add_ceph(bed: &TestBed, hosts: &Hosts) -> Result<[i64; 2]> {
    hosts.start_ceph()?;
    let (server, bridge) = (&hosts.second.address, &hosts.first.address);
    let add = |kind: &str| {
        let template =
            format!("{kind} TM_MAD=ceph DISK_TYPE=RBD POOL_NAME=one CEPH_HOST={server} BRIDGE_LIST={bridge}");
        anyhow::Ok(
            bed.call("one.datastore.allocate", &[Text(&template), Int(-1)])?
                .parse()?,
        )
    };
    Ok([add("NAME=ceph DS_MAD=ceph")?, add("NAME=guests TYPE=SYSTEM_DS")?])
}

#[fault]
fn a_persistent_image_on_ceph_has_passed_to_a_later_guest(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 40)?;
    let [images, guests] = add_ceph(bed, &hosts)?;
    for name in ["x", "y", "z"] {
        let template = format!("NAME={name} TYPE=DATABLOCK SIZE=2 PERSISTENT=YES DEV_PREFIX=vd");
        let id = bed.call("one.image.allocate", &[Text(&template), Int(images), Bool(true)])?;
        wait_for(bed, "image", id.parse()?, READY)?;
    }
    let [x, y, z] = ["DISK=[IMAGE=x]", "DISK=[IMAGE=y]", "DISK=[IMAGE=z]"];
    let (held, also_held) = (allocate(bed, x)?, allocate(bed, z)?);
    let giver = allocate(bed, &format!("{OWN_DISK} {y}"))?;
    deploy(bed, giver, 0, guests)?;
    write_marker(&hosts.first, giver, 0, 1)?;
    act(bed, giver, "poweroff-hard", POWERED_OFF)?;
    let backup = back_up(&front_end)?;

    act(bed, held, "terminate-hard", DONE)?;
    act(bed, also_held, "terminate-hard", DONE)?;
    bed.call("one.vm.detach", &[Int(giver), Int(1)])?;
    wait_for(bed, "image", 2, READY)?;
    let taker = allocate(bed, &format!("{x} {y}"))?;
    deploy(bed, taker, 0, guests)?;
    write_marker(&hosts.first, taker, 0, 2)?;
    hosts.second.join(&front_end)?;
    let unseen = allocate(bed, z)?;
    deploy(bed, unseen, 1, guests)?;

    let front_end = restore_after_loss(bed, front_end, &backup)?;
    expect_locked(bed, held, "release")?;
    expect_locked(bed, also_held, "release")?;
    expect_locked(bed, giver, "resume")?;
    expect_listed(
        &front_end,
        &[
            &format!("its persistent image 1 has passed to VM {taker}"),
            &format!("its persistent image 2 has passed to VM {taker}"),
            "its persistent image 3 is open on a host that has not been examined",
        ],
    )?;
    // One guest that must wait does not stop the repair of the others.
    let first = front_end.exec(&[], &["onepod", "recover", "repair"])?;
    first.expect_exit(
        1,
        &[
            &format!("VM {held} is removed"),
            &format!("VM {taker} is adopted"),
        ],
    )?;
    expect_locked(bed, also_held, "release")?;
    register(bed, &front_end, &hosts.second)?;
    expect_guests(&front_end, "unknown", &json!([unseen]))?;
    repair(&front_end)?;

    for (image, vm) in [(1, taker), (2, taker), (3, unseen)] {
        let image = bed.call("one.image.info", &[Int(image)])?;
        expect(&image, &[&format!("<VMS><ID>{vm}</ID></VMS>"), "<STATE>8<"])?;
    }
    act(bed, giver, "resume", RUNNING)?;
    let disks = hosts.first.run(&format!("virsh domblklist one-{giver}"))?;
    ensure!(!disks.contains("one/one-2"), "{disks}");
    hosts
        .first
        .run(&read_marker(&format!("rbd:one/one-sys-{giver}-0"), 1))?;
    act(bed, taker, "terminate-hard", DONE)?;
    hosts.first.run(&read_marker("rbd:one/one-1", 2)).map(drop)
}

#[fault]
fn guests_on_ceph_outlive_the_front_ends_volume(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 41)?;
    let [_, guests] = add_ceph(bed, &hosts)?;
    let start_marked = |bed: &TestBed, vm: i64| {
        deploy(bed, vm, 0, guests)?;
        write_marker(&hosts.first, vm, 0, 1)
    };
    let [undeployed, stopped, terminated, undeployed_later, deployed_later] = [0, 1, 2, 3, 4];
    for _ in 0..=deployed_later {
        allocate(bed, &format!("{OWN_DISK} CONTEXT=[A=1]"))?;
    }
    for vm in [undeployed, stopped, terminated, undeployed_later] {
        start_marked(bed, vm)?;
    }
    let variables = format!("/var/lib/one/datastores/{guests}/{undeployed}/guest_VARS.fd");
    hosts
        .first
        .run(&format!("runuser -u oneadmin -- touch {variables}"))?;
    act(bed, undeployed, "undeploy-hard", UNDEPLOYED)?;
    act(bed, stopped, "stop", STOPPED)?;
    act(bed, terminated, "undeploy-hard", UNDEPLOYED)?;
    let backup = back_up(&front_end)?;
    act(bed, terminated, "terminate-hard", DONE)?;
    start_marked(bed, deployed_later)?;
    for vm in [undeployed_later, deployed_later] {
        act(bed, vm, "undeploy-hard", UNDEPLOYED)?;
    }

    let front_end = restore_after_loss(bed, front_end, &backup)?;
    expect_listed(&front_end, &["Ceph has its disks", "its saved memory is gone"])?;
    expect_guests(
        &front_end,
        "missing",
        &json!([terminated, undeployed_later, deployed_later]),
    )?;
    // Backups leave saved memory out. The guest that was undeployed all the time needs no step.
    expect_guests(&front_end, "moved", &json!([stopped]))?;
    for field in ["changed", "unverified"] {
        expect_guests(&front_end, field, &json!([]))?;
    }
    front_end
        .exec(
            &[],
            &["onepod", "recover", "remove", &undeployed_later.to_string()],
        )?
        .expect_error(1, &["may still exist"])?;
    expect(
        &repair(&front_end)?,
        &[&format!("VM {terminated} is removed"), "has lost its folder"],
    )?;

    for vm in [undeployed, stopped, undeployed_later, deployed_later] {
        deploy(bed, vm, 0, guests)?;
        hosts
            .first
            .run(&read_marker(&format!("rbd:one/one-sys-{vm}-0"), 1))?;
    }
    hosts.first.run(&format!("ls {variables}")).map(drop)
}

#[fault]
fn guests_have_moved_to_a_later_host(bed: &mut TestBed) -> Result<()> {
    const SHARED: i64 = 100;
    const HARD_POWEROFF: i64 = 2;
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, front_end) = start(bed, 42)?;
    hosts.share_datastore(SHARED, "guests")?;
    let template = format!(
        "NAME=shared TYPE=SYSTEM_DS TM_MAD=shared BRIDGE_LIST={}",
        hosts.first.address
    );
    bed.call("one.datastore.allocate", &[Text(&template), Int(-1)])?;
    let [rebooted, live, local, local_off] = [0, 1, 2, 3];
    for _ in 0..=local_off {
        allocate(bed, OWN_DISK)?;
    }
    deploy(bed, rebooted, 0, SHARED)?;
    deploy(bed, live, 0, SHARED)?;
    let backup = back_up(&front_end)?;

    hosts.second.join(&front_end)?;
    for (vm, is_live) in [(rebooted, false), (live, true)] {
        let arguments = [
            Int(vm),
            Int(1),
            Bool(is_live),
            Bool(false),
            Int(-1),
            Int(HARD_POWEROFF),
        ];
        bed.call("one.vm.migrate", &arguments)?;
        until("the migration", EXAMINATION_TIMEOUT, || {
            expect(
                &hosts.second.run(&format!("virsh domstate one-{vm}"))?,
                &["running"],
            )
        })?;
        wait_for(bed, "vm", vm, RUNNING)?;
    }
    // Nothing that the restored front-end can see tells of these two.
    deploy(bed, local, 1, LOCAL)?;
    deploy(bed, local_off, 1, LOCAL)?;
    for vm in [rebooted, live, local, local_off] {
        write_marker(&hosts.second, vm, 0, 1)?;
    }
    act(bed, local_off, "poweroff-hard", POWERED_OFF)?;

    let front_end = restore_after_loss(bed, front_end, &backup)?;
    expect_locked(bed, rebooted, "terminate-hard")?;
    expect_locked(bed, live, "terminate-hard")?;
    expect_listed(
        &front_end,
        &[
            "disk 0 is open on a host",
            "which is not registered",
            "Register the hosts",
        ],
    )?;
    front_end
        .exec(&[], &["onepod", "recover", "adopt", "0", "1"])?
        .expect_error(1, &["Nothing was adopted"])?;
    register(bed, &front_end, &hosts.second)?;
    expect_guests(&front_end, "moved", &json!([rebooted, live, local, local_off]))?;
    repair(&front_end)?;

    act(bed, live, "poweroff-hard", POWERED_OFF)?;
    for vm in [live, local_off] {
        act(bed, vm, "resume", RUNNING)?;
    }
    for (vm, datastore) in [
        (rebooted, SHARED),
        (live, SHARED),
        (local, LOCAL),
        (local_off, LOCAL),
    ] {
        let disk = format!("/var/lib/one/datastores/{datastore}/{vm}/disk.0");
        hosts.second.run(&read_marker(&disk, 1))?;
    }
    let domains = hosts.first.run("virsh list --name")?;
    ensure!(domains.trim().is_empty(), "a second domain runs: {domains}");
    Ok(())
}

/// One image is attached to a running guest after the backup. Another one passes from a guest that is powered off to a new one.
#[fault]
fn a_local_persistent_disk_stays_persistent(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let (hosts, mut front_end) = start(bed, 43)?;
    for name in ["raw", "qcow2"] {
        add_image(
            bed,
            &format!("NAME={name} PERSISTENT=YES DEV_PREFIX=vd FORMAT={name}"),
        )?;
    }
    let passed = add_image(bed, "NAME=passed PERSISTENT=YES DEV_PREFIX=vd FORMAT=raw")?;
    let vm = allocate(bed, "DISK=[IMAGE=guest]")?;
    deploy(bed, vm, 0, LOCAL)?;
    let held = allocate(bed, "DISK=[IMAGE=passed]")?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &back_up(&front_end)?);
    for (disk, name) in [(1, "raw"), (2, "qcow2")] {
        bed.call("one.vm.attach", &[Int(vm), Text(&format!("DISK=[IMAGE={name}]"))])?;
        wait_for(bed, "vm", vm, RUNNING)?;
        write_marker(&hosts.first, vm, disk, disk)?;
    }
    act(bed, held, "terminate-hard", DONE)?;
    let taker = allocate(bed, "DISK=[IMAGE=passed]")?;
    deploy(bed, taker, 0, LOCAL)?;
    write_marker(&hosts.first, taker, 0, 3)?;
    front_end.stop()?;
    bed.database.clear()?;
    let front_end = bed.start_services()?;

    expect_locked(bed, held, "release")?;
    expect_listed(&front_end, &["disk 1 was attached", "has passed to VM"])?;
    expect(&repair(&front_end)?, &["disk 1 has a new persistent image"])?;
    let adopted = bed.call("one.vm.info", &[Int(vm)])?;
    act(bed, vm, "terminate-hard", DONE)?;
    act(bed, taker, "terminate-hard", DONE)?;
    for (disk, marker) in adopted.split("<DISK>").skip(2).zip([1, 2]) {
        let image = wait_for(bed, "image", text(disk, "IMAGE_ID").parse()?, READY)?;
        front_end.run(&["sh", "-c", &read_marker(text(&image, "SOURCE"), marker)])?;
    }
    ensure!(adopted.matches("<DISK>").count() == 3, "{adopted}");
    front_end.run(&["sh", "-c", &read_marker(&passed, 3)]).map(drop)
}
