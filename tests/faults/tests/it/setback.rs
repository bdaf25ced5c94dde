//! A database that was set back gives out nothing that is in use. The scenario `hypervisors::restores` has real guests.

use serde_json::json;
use support::stand_in_hosts::{self, StandIn};

use crate::advice::PLUGIN;
use crate::backup_steps::{back_up, configure, lose_everything};
use crate::prelude::*;

mod documents;
mod interrupted;
mod orders;
mod persistent_copies;
mod writers;

/// Two examinations.
const EXAMINATION_TIMEOUT: Duration = Duration::from_secs(80);

fn start(bed: &mut TestBed) -> Result<(Container, StandIn)> {
    configure(bed)?;
    stand_in_hosts::prepare(bed)?;
    let front_end = bed.start_services()?;
    Ok((front_end, StandIn::add(bed, 1)?))
}

fn new_vm(bed: &TestBed) -> Result<i64> {
    allocate_vm(&bed.session(), "NAME = new")
}

fn restore_after_loss(bed: &mut TestBed, mut front_end: Container, backup: &str) -> Result<Container> {
    front_end.stop()?;
    lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", backup);
    bed.start_services()
}

fn expect_guests(front_end: &Container, field: &str, expected: &serde_json::Value) -> Result<()> {
    until(field, EXAMINATION_TIMEOUT, || {
        let guests = front_end.status()?["guests"].take();
        ensure!(guests[field] == *expected, "{guests}");
        front_end.run(&["onepod", "recover"]).map(drop)
    })
}

/// Only the repository can tell the second restore of the first.
#[fault]
fn two_restores_of_one_backup_without_the_host(bed: &mut TestBed) -> Result<()> {
    let (mut front_end, host) = start(bed)?;
    let backup = back_up(&front_end)?;
    let mut last = new_vm(bed)?;
    host.add_guest(last, "")?;
    host.cut_off()?;
    for _ in 0..2 {
        front_end = restore_after_loss(bed, front_end, &backup)?;
        let next = new_vm(bed)?;
        ensure!(next > last && next < 10_000, "VM {next} follows VM {last}");
        last = next;
    }
    expect_guests(&front_end, "silent_hosts", &json!(1))?;
    expect(
        &front_end.exec(&[], &["onepod", "status"])?.text(),
        &["1 host not examined"],
    )?;
    let fence = || {
        let script =
            "echo '<HOST><NAME>stand-in-1</NAME></HOST>' | base64 | /usr/share/onepod/hooks/fence_host.rb";
        anyhow::Ok(front_end.exec(&[], &["sh", "-c", script])?.text())
    };
    expect(
        &fence()?,
        &["is not fenced", "not been examined since the restore"],
    )?;
    host.reconnect()?;
    expect_guests(&front_end, "unknown", &json!([0]))?;
    ensure!(
        !fence()?.contains("examined"),
        "an examined host cannot be fenced"
    );
    front_end.run(&["onepod", "recover", "dismiss", "0"])?;
    expect_guests(&front_end, "unknown", &json!([]))
}

#[fault]
fn bad_files_are_named_and_a_clone_asks_no_host(bed: &mut TestBed) -> Result<()> {
    let (front_end, host) = start(bed)?;
    let backup = back_up(&front_end)?;
    host.add_guest(
        5000,
        "<VM><ID>5000</ID><NAME>'); DROP TABLE acl; \u{9b}2J\n$(id)</NAME></VM>",
    )?;
    host.add_guest(5001, &"<VM>".repeat(100_000))?;
    host.add_guest(5002, &"x".repeat(5 << 20))?;
    let front_end = restore_after_loss(bed, front_end, &backup)?;
    ensure!(new_vm(bed)? == 6003);
    expect_guests(&front_end, "unknown", &json!([5000, 5001, 5002]))?;
    let listed = front_end.run(&["onepod", "recover"])?;
    expect(
        &listed,
        &[
            r"DROP TABLE acl; \u{9b}2J\n$(id)",
            "0/5001/vm.xml cannot be read",
            "larger than 1 MiB",
        ],
    )?;
    front_end
        .exec(&[], &["onepod", "recover", "adopt", "5001"])?
        .expect_error(1, &["vm.xml cannot be read", "Nothing was adopted"])?;
    front_end.run(&["rm", "/tmp/stand-in-was-asked"])?;

    let backup = back_up(&front_end)?;
    bed.pod.set("ONEPOD_RESTORE_CLONE", "yes");
    let clone = restore_after_loss(bed, front_end, &backup)?;
    clone
        .run(&["test", "!", "-e", "/tmp/stand-in-was-asked"])
        .map(drop)
}

/// The replaced database knows the last ids. A snapshot of the server, an empty cloud and an import do not.
#[fault]
fn every_way_back_continues_after_the_last_id(bed: &mut TestBed) -> Result<()> {
    let (mut front_end, _) = start(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &back_up(&front_end)?);
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let lost = [new_vm(bed)?, new_vm(bed)?][1];
    front_end.stop()?;
    front_end = bed.start_services()?;
    let mut last = new_vm(bed)?;
    ensure!(last == lost + 1, "VM {last} follows VM {lost}");
    bed.pod
        .environment
        .retain(|name, _| !name.starts_with("ONEPOD_RESTORE_"));
    let mut expect_skip = |bed: &mut TestBed| {
        let front_end = bed.start_services()?;
        let next = new_vm(bed)?;
        ensure!(next >= last + 1000, "VM {next} follows VM {last}");
        last = next;
        ensure!(
            bed.query("SELECT last_oid FROM opennebula.pool_control WHERE tablename = 'zone_pool'")? == "99"
        );
        Ok(front_end)
    };

    front_end.stop()?;
    bed.query("USE opennebula; DELETE FROM vm_pool; DELETE FROM pool_control WHERE tablename = 'vm_pool'")?;
    expect_skip(bed)?.stop()?;

    bed.database.clear()?;
    bed.pod.set("ONEPOD_START_EMPTY", "yes");
    expect_skip(bed)?.stop()?;

    let mut dump = Command::new("mysqldump");
    dump.args(["--no-defaults", "--user=root", "opennebula", "--socket"])
        .arg(bed.database.socket());
    bed.image.write("etc/one.sql", &process::run(&mut dump)?, 0o644)?;
    lose_everything(bed)?;
    bed.pod.environment.remove("ONEPOD_START_EMPTY");
    let mut import = bed.start_command(&["/usr/local/bin/onepod", "import", "/etc/one.sql"])?;
    ensure!(import.wait()? == 0, "{}", import.output());
    expect_skip(bed).map(drop)
}

#[fault]
fn ids_from_the_clock_are_named(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    for (last, expected) in [(31_481_297, json!(["secgroup_pool"])), (500, json!([]))] {
        bed.query(&format!(
            "REPLACE INTO opennebula.pool_control VALUES ('secgroup_pool', {last})"
        ))?;
        let mut front_end = bed.start_services()?;
        expect_guests(&front_end, "long_ids", &expected)?;
        front_end.stop()?;
    }
    Ok(())
}

#[fault]
fn a_detached_image_gets_its_real_size(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the files of images") {
        return Ok(());
    }
    configure(bed)?;
    // A backup with the datastores would bring the small file back.
    bed.pod.environment.remove("ONEPOD_BACKUP_INCLUDE");
    let mut front_end = bed.start_services()?;
    let file = add_image(bed, "NAME=data\nPERSISTENT=YES\nFORMAT=qcow2")?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &back_up(&front_end)?);
    front_end.run(&["qemu-img", "resize", &file, "8M"])?;
    front_end.stop()?;
    bed.database.clear()?;
    let _front_end = bed.start_services()?;
    expect(&bed.call("one.image.info", &[Int(0)])?, &["<SIZE>8<"])
}

/// An empty image of 1 MiB. Returns its path.
fn add_image(bed: &TestBed, attributes: &str) -> Result<String> {
    let template = format!("{attributes}\nTYPE=DATABLOCK\nSIZE=1");
    let id = until("an image", EXAMINATION_TIMEOUT, || {
        bed.call("one.image.allocate", &[Text(&template), Int(1), Bool(true)])
    })?
    .parse()?;
    until("a ready image", EXAMINATION_TIMEOUT, || {
        let image = bed.call("one.image.info", &[Int(id)])?;
        expect(&image, &["<STATE>1<"])?;
        Ok(support::opennebula::text(&image, "SOURCE").to_owned())
    })
}

/// With SQLite, as under Docker.
#[fault]
fn a_forgotten_guest_keeps_its_address_vlan_and_image(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("leases, locks and VLANs") {
        return Ok(());
    }
    bed.pod.use_sqlite();
    let (front_end, host) = start(bed)?;
    let network = |bed: &TestBed, name: &str| {
        let template = format!(
            "NAME={name}\nVN_MAD=802.1Q\nPHYDEV=eth0\nAUTOMATIC_VLAN_ID=YES\nAR=[TYPE=IP4, IP=192.0.2.1, SIZE=4]"
        );
        let id = bed
            .call("one.vn.allocate", &[Text(&template), Int(-1)])?
            .parse()?;
        bed.call("one.vn.info", &[Int(id)])
    };
    network(bed, "old")?;
    add_image(bed, "NAME=data\nPERSISTENT=YES")?;
    let base = add_image(bed, "NAME=base")?;
    let waiting = allocate_vm(&bed.session(), "DISK=[TYPE=swap, SIZE=1]")?;
    let backup = back_up(&front_end)?;
    let forgotten = allocate_vm(&bed.session(), "NIC=[NETWORK=old]\nDISK=[IMAGE=data]")?;
    let history = "<HISTORY_RECORDS><HISTORY><STIME>1</STIME></HISTORY></HISTORY_RECORDS>";
    for id in [waiting, forgotten] {
        host.add_guest(
            id,
            &bed.call("one.vm.info", &[Int(id)])?
                .replace("<HISTORY_RECORDS/>", history),
        )?;
    }
    // The first network after the skip is 102, for which oned prefers the VLAN 104.
    let nic = "<NIC><MAC>02:00:00:00:00:01</MAC><NETWORK_ID>1</NETWORK_ID><VLAN_ID>104</VLAN_ID></NIC>";
    host.add_guest(9, &format!("<VM><ID>9</ID><TEMPLATE>{nic}</TEMPLATE></VM>"))?;
    std::os::unix::fs::symlink(&base, bed.pod.path("-hosts/stand-in-1/0/9/disk.1"))?;

    let front_end = restore_after_loss(bed, front_end, &backup)?;
    let next = allocate_vm(&bed.session(), "NIC=[NETWORK=old]")?;
    expect(&bed.call("one.vm.info", &[Int(next)])?, &["192.0.2.2"])?;
    expect(&network(bed, "new")?, &["<ID>102<", "<VLAN_ID><![CDATA[3]]>"])?;
    ensure!(
        allocate_vm(&bed.session(), "DISK=[IMAGE=data]").is_err(),
        "the image is used twice"
    );
    expect(
        &format!("{:?}", bed.call("one.image.delete", &[Int(1), Bool(false)])),
        &["is locked"],
    )?;
    allocate_vm(&bed.session(), "DISK=[IMAGE=base]")?;
    let deploy = [Int(waiting), Int(0), Bool(false), Int(0), Text("")];
    expect(
        &format!("{:?}", bed.call("one.vm.deploy", &deploy)),
        &["is locked"],
    )?;

    expect_guests(&front_end, "moved", &json!([waiting]))?;
    // This disk was attached after the boot.
    fs::write(bed.pod.path("-hosts/stand-in-1/0/1/disk.1"), vec![0; 1 << 20])?;
    let listed = front_end.exec(&PLUGIN, &["onepod", "recover"])?.success()?;
    expect(&listed, &["`kubectl opennebula --namespace=a recover adopt 0`"])?;
    let adopted = front_end.exec(&PLUGIN, &["onepod", "recover", "adopt", "0", "1"])?;
    let shown = adopted.text();
    println!("{shown}");
    ensure!(
        !shown.contains("Total errors") && shown.lines().count() < 15,
        "{shown}"
    );
    expect(&shown, &["--namespace=a exec -- cat /var/log/one/adoption.log`"])?;
    expect(
        &front_end.run(&["cat", "/var/log/one/adoption.log"])?,
        &["Total errors found"],
    )?;
    let adopted = adopted.success()?;
    expect(
        &adopted,
        &[
            "VM 0 is adopted",
            "VM 1 is adopted",
            "disk 1 has a new persistent image",
        ],
    )?;
    expect(
        &bed.call("one.vm.info", &[Int(forgotten)])?,
        &["<DISK_ID><![CDATA[1]]>", "<IMAGE><![CDATA[recovered-"],
    )?;
    expect_guests(&front_end, "unknown", &json!([9]))?;
    let image = bed.call("one.image.info", &[Int(0)])?;
    ensure!(
        image.contains("<RUNNING_VMS>1<") && !image.contains("<LOCK>"),
        "{image}"
    );
    expect(
        &bed.call("one.vn.info", &[Int(0)])?,
        &[&format!("<VM><![CDATA[{forgotten}]]></VM>")],
    )
}

#[fault]
fn a_frequent_backup_has_no_monitoring_history(bed: &mut TestBed) -> Result<()> {
    let (mut front_end, _) = start(bed)?;
    bed.query("INSERT INTO opennebula.vm_monitoring VALUES (0, UNIX_TIMESTAMP(), '<MONITORING/>')")?;
    let manual = back_up(&front_end)?;
    front_end.stop()?;
    bed.pod.set("ONEPOD_BACKUP_SCHEDULE", "* * * * *");
    front_end = bed.start_services()?;
    until("a scheduled backup", Duration::from_mins(2), || {
        expect(&front_end.output(), &["is complete after"])
    })?;
    bed.pod.environment.remove("ONEPOD_BACKUP_SCHEDULE");
    for (backup, rows) in [("latest", "0"), (&manual, "1")] {
        front_end = restore_after_loss(bed, front_end, backup)?;
        ensure!(
            bed.query("SELECT COUNT(*) FROM opennebula.vm_monitoring")? == rows,
            "{backup} has other rows"
        );
    }
    Ok(())
}
