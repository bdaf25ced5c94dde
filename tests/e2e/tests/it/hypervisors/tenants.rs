//! The guards against tenants' input leave a guest's snapshots, backups and restores working, and its secrets out of the report.

use anyhow::{Context as _, Result, ensure};
use support::opennebula::Value::{self, Bool, Int, Text};
use support::random::word;

use super::cloud::{TENANTS, TIMEOUT, as_tenant, text};
use super::disks::{self, NO_MARKER};
use super::guest::end_of_log;
use super::{Hosts, setup, start_hosts};
use crate::cluster::until;
use crate::expect::{expect_failure, expect_words};
use crate::release::{Release, scenario};
use crate::shell::Shell;

const NETWORK: u8 = 4;
const CANARY: &str = "c4n4ry";

/// The ids of datastores.
const IMAGES: i64 = 1;
const FILES: i64 = 2;
const CEPH: i64 = 100;

/// `STATE` and `LCM_STATE`.
const READY: [&str; 2] = ["1", ""];
const RUNNING: [&str; 2] = ["3", "3"];
const DONE: [&str; 2] = ["6", "0"];
const POWERED_OFF: [&str; 2] = ["8", "0"];

#[test]
#[cfg_attr(
    not(all(cluster, hypervisors, real_packages)),
    ignore = "needs real packages and the offline cluster: `cargo xtask e2e --repository ADDRESS`"
)]
fn tenants_restore_guests() -> Result<()> {
    scenario(tenants_restore_guests, |release| {
        let hosts = start_hosts(release, NETWORK)?;
        release.step("install", |release| setup::install(release, &hosts))?;
        release.step("imports", |release| import_all(release, &hosts))?;
        let server = &hosts.second.address;
        let restic = format!("DS_MAD=restic\nRESTIC_SFTP_SERVER={server}\nRESTIC_PASSWORD={CANARY}");
        let rsync = format!("DS_MAD=rsync\nRSYNC_HOST={server}\nRSYNC_USER=oneadmin");
        for (name, driver, images) in [
            ("restic", &restic, IMAGES),
            ("rsync", &rsync, IMAGES),
            ("rsync from Ceph", &rsync, CEPH),
        ] {
            release.step(name, |release| {
                back_up_and_restore(release, &hosts, driver, images)
            })?;
        }
        release.step("the report", |release| {
            let report =
                Shell::new(release)?.run("kubectl opennebula report report.tgz; tar -xzOf report.tgz")?;
            let leaks: Vec<&str> = report.lines().filter(|line| line.contains(CANARY)).collect();
            ensure!(leaks.is_empty(), "{leaks:#?}");
            expect_words(&report, &["one.vm.restore invoked"])
        })
    })
}

fn call(release: &Release, method: &str, arguments: &[Value<'_>]) -> Result<String> {
    as_tenant(release, TENANTS[0], method, arguments)
}

/// Returns the object's XML, or its error.
fn wait_for(release: &Release, kind: &str, id: i64, states: [&str; 2]) -> Result<String> {
    let xml = until(&format!("the {kind} {id} in {states:?}"), TIMEOUT, || {
        let xml = call(release, &format!("one.{kind}.info"), &[Int(id)])?;
        ensure!(
            ["STATE", "LCM_STATE"].map(|name| text(&xml, name)) == states || xml.contains("<ERROR>"),
            "{xml}"
        );
        Ok(xml)
    })?;
    let error = text(&xml, "ERROR");
    let log = || (kind == "vm").then(|| end_of_log(release, id).ok()).flatten();
    ensure!(error.is_empty(), "{error}\n{}", log().unwrap_or_default());
    Ok(xml)
}

fn import_all(release: &Release, hosts: &Hosts) -> Result<()> {
    let raw = disks::write_image(release)?;
    let script = format!(
        "cd /var/tmp; qemu-img convert -O qcow2 {raw} guest; qemu-img create -f qcow2 -F raw -b {raw} overlay"
    );
    release.exec(&["sh", "-ec", &script])?;
    let import = |datastore, template: &str| {
        release.call(
            "one.datastore.update",
            &[Int(datastore), Text("DATASTORE_CAPACITY_CHECK=NO"), Int(1)],
        )?;
        let id = call(release, "one.image.allocate", &[Text(template), Int(datastore)])?;
        wait_for(release, "image", id.parse()?, READY)
    };
    for datastore in [IMAGES, CEPH] {
        import(
            datastore,
            &format!("NAME=guest-{datastore}\nPATH=/var/tmp/guest\nDEV_PREFIX=vd"),
        )?;
    }
    import(FILES, &format!("NAME=größe.bin\nTYPE=CONTEXT\nPATH={raw}"))?;
    expect_failure(
        import(CEPH, "NAME=overlay\nPATH=/var/tmp/overlay"),
        &["PATH has a backing file"],
    )?;
    let stored = hosts
        .second
        .run("rbd ls one; ls /var/tmp | grep -E '^[0-9a-f]{32}' || true")?;
    ensure!(stored.trim() == "one-1", "{stored}");
    Ok(())
}

/// Returns the marker of the guest when it has booted.
fn boot(release: &Release, hosts: &Hosts, id: i64, images: i64) -> Result<String> {
    let system = if images == CEPH { CEPH + 1 } else { 0 };
    release.call(
        "one.vm.deploy",
        &[Int(id), Int(0), Bool(false), Int(system), Text("")],
    )?;
    wait_for(release, "vm", id, RUNNING)?;
    marker(release, hosts, id)
}

fn marker(release: &Release, hosts: &Hosts, id: i64) -> Result<String> {
    until("the guest's marker", TIMEOUT, || {
        let marker = disks::markers(release, hosts)?
            .remove(&id)
            .and_then(|mut all| all.pop());
        marker.filter(|marker| marker != NO_MARKER).context("it has none")
    })
}

fn back_up_and_restore(release: &Release, hosts: &Hosts, driver: &str, images: i64) -> Result<()> {
    let datastore = format!(
        "NAME={}\nTYPE=BACKUP_DS\nTM_MAD=-\nDATASTORE_CAPACITY_CHECK=NO\n{driver}",
        word(8)
    );
    let datastore = release
        .call("one.datastore.allocate", &[Text(&datastore), Int(-1)])?
        .parse()?;
    let create = |attributes: String| {
        let template = format!("A={CANARY}\nCPU=0.1\nMEMORY=32\nGRAPHICS=[TYPE=VNC]\n{attributes}");
        anyhow::Ok(call(release, "one.vm.allocate", &[Text(&template), Bool(true)])?.parse::<i64>()?)
    };
    let id = create(format!(
        "DISK=[IMAGE=guest-{images}]\nDESCRIPTION=\"Anna's\"\nBACKUP_CONFIG=[MODE=INCREMENT]\n\
         CONTEXT=[PASSWORD={CANARY}, TOKEN=YES, FILES_DS=\"$FILE[IMAGE_ID=2]\"]"
    ))?;
    let original = boot(release, hosts, id, images)?;
    let mut vm = String::new();
    for _ in 0..2 {
        release.call("one.vm.backup", &[Int(id), Int(datastore), Bool(false)])?;
        vm = wait_for(release, "vm", id, RUNNING)?;
    }
    let backup = text(text(&vm, "BACKUP_IDS"), "ID").parse()?;
    expect_words(
        &wait_for(release, "image", backup, READY)?,
        &["INCREMENT]]></TYPE>"],
    )?;

    let restore = |options| {
        call(
            release,
            "one.image.restore",
            &[Int(backup), Int(images), Text(options)],
        )
    };
    expect_failure(restore("NAME=\"two\nlines\""), &["NAME must be"])?;
    // Sunstone 7.0 and 7.2 send this increment for a full backup.
    let image = restore("DISK_ID=0\nINCREMENT_ID=undefined")?
        .split_whitespace()
        .last()
        .context("no image")?
        .parse()?;
    wait_for(release, "image", image, READY)?;
    let copy = create(format!("DISK=[IMAGE_ID={image}, DEV_PREFIX=vd]"))?;
    ensure!(
        boot(release, hosts, copy, images)? == original,
        "the copy has another disk"
    );
    call(
        release,
        "one.vm.disksnapshotcreate",
        &[Int(copy), Int(0), Text("Anna's")],
    )?;
    expect_words(&wait_for(release, "vm", copy, RUNNING)?, &["<SNAPSHOT>"])?;
    call(release, "one.vm.action", &[Text("terminate-hard"), Int(copy)])?;
    wait_for(release, "vm", copy, DONE)?;

    call(release, "one.vm.action", &[Text("poweroff-hard"), Int(id)])?;
    wait_for(release, "vm", id, POWERED_OFF)?;
    let restore_in_place = || {
        release.call("one.vm.restore", &[id, backup, -1, -1].map(Int))?;
        wait_for(release, "vm", id, POWERED_OFF)
    };
    let disk = if images == CEPH {
        format!("rbd:one/one-1-{id}-0")
    } else {
        format!("/var/lib/one/datastores/0/{id}/disk.0")
    };
    hosts.first.run(&format!("qemu-io -c 'write 0 512' {disk}"))?;
    ensure!(marker(release, hosts, id)? != original, "the disk is not damaged");
    restore_in_place()?;
    ensure!(
        marker(release, hosts, id)? == original,
        "the disk is not restored"
    );

    call(
        release,
        "one.image.update",
        &[Int(backup), Text("BACKUP_JOB_ID=none"), Int(1)],
    )?;
    expect_failure(restore("DISK_ID=0"), &["BACKUP_JOB_ID must be"])?;
    expect_failure(restore_in_place(), &["BACKUP_JOB_ID must be"])
}
