//! The local copies of persistent disks, with a guest on libvirt.

use support::hypervisors::{GUEST, Hosts};
use support::opennebula::text;

use super::{EXAMINATION_TIMEOUT, add_image};
use crate::backup_steps::{back_up, configure};
use crate::prelude::*;
use crate::tenants::wait_for;

/// The test hosts are in 10.215.24.0/24.
const NETWORK: u8 = 24;
const POWERED_OFF: (&str, &str) = ("STATE", "8");

/// The digest of a disk waits for /tmp/go.
const HOLD_DIGESTS: &str = r#"install /dev/stdin /usr/local/bin/sha256sum <<'END'
#!/bin/sh
[ $# != 0 ] || [ -e /tmp/go ] || { touch /tmp/reading; until [ -e /tmp/go ]; do sleep 0.1; done; }
exec /usr/bin/sha256sum "$@"
END"#;

const HOLD_IMAGES: &str =
    "sed -i '1a until grep -q \"waiting for\" /tmp/adopt; do sleep 0.1; done' remotes/datastore/fs/mkfs";

/// Returns the command's output. An image is begun while the disks are read, and can end only if the command waits for it.
fn adopt_beside_an_operation(bed: &TestBed, front_end: &Container, hosts: &Hosts) -> Result<String> {
    hosts.first.run(HOLD_DIGESTS)?;
    front_end.run(&["sh", "-ec", HOLD_IMAGES])?;
    thread::scope(|scope| {
        let adoption = scope.spawn(|| {
            front_end.run(&[
                "bash",
                "-c",
                "set -o pipefail; onepod recover adopt 0 | tee /tmp/adopt",
            ])
        });
        until("the digest", EXAMINATION_TIMEOUT, || {
            hosts.first.run("ls /tmp/reading")
        })?;
        let image = bed.call(
            "one.image.allocate",
            &[Text("NAME=late TYPE=DATABLOCK SIZE=1"), Int(1), Bool(true)],
        );
        hosts.first.run("touch /tmp/go")?;
        let output = adoption
            .join()
            .map_err(|_| anyhow!("the adoption's thread has panicked"))??;
        expect(
            &bed.call("one.image.info", &[Int(image?.parse()?)])?,
            &["<STATE>1<"],
        )?;
        Ok(output)
    })
}

/// The disks 0 and 1 stay attached and have new data, which change no file's length. Disk 2 is detached after the backup.
#[fault]
fn a_datastore_without_its_times_loses_no_data(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    configure(bed)?;
    bed.pod.environment.remove("ONEPOD_BACKUP_INCLUDE");
    let (hosts, mut front_end) = Hosts::with_front_end(bed, NETWORK)?;
    let formats = ["qcow2", "raw", "qcow2"];
    let (mut files, mut disks) = (Vec::new(), Vec::new());
    for (id, format) in formats.iter().enumerate() {
        let file = add_image(
            bed,
            &format!("NAME=data-{id} PERSISTENT=YES DEV_PREFIX=vd FORMAT={format}"),
        )?;
        front_end.run(&["qemu-io", "-f", format, "-c", "write -P 1 0 4k", &file])?;
        files.push(file);
        disks.push(format!("DISK=[IMAGE=data-{id}]"));
    }
    bed.call(
        "one.vm.allocate",
        &[Text(&format!("{GUEST} {}", disks.join(" "))), Bool(true)],
    )?;
    bed.call("one.vm.deploy", &[Int(0), Int(0), Bool(false), Int(0)])?;
    wait_for(bed, "vm", 0, ("LCM_STATE", "3"))?;
    bed.call("one.vm.action", &[Text("poweroff-hard"), Int(0)])?;
    wait_for(bed, "vm", 0, POWERED_OFF)?;
    for (id, format) in formats.iter().enumerate() {
        hosts.first.run(&format!(
            "qemu-io -f {format} -c 'write -P 2 0 4k' ~oneadmin/datastores/0/0/disk.{id}"
        ))?;
    }
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", &back_up(&front_end)?);
    bed.call("one.vm.detach", &[Int(0), Int(2)])?;
    wait_for(bed, "image", 3, ("STATE", "1"))?;
    // As after a copy of the datastore without its times, the images look newer than the disks on the host.
    for file in &files {
        front_end.run(&["touch", "--date=2 seconds", file])?;
    }
    front_end.stop()?;
    bed.database.clear()?;
    let front_end = bed.start_services()?;

    expect(
        &adopt_beside_an_operation(bed, &front_end, &hosts)?,
        &[
            "VM 0 is adopted",
            "disk 0 has a new",
            "disk 1 has a new",
            "disk 2 is detached",
        ],
    )?;
    let vm = bed.call("one.vm.info", &[Int(0)])?;
    ensure!(vm.matches("<DISK>").count() == 2, "{vm}");
    bed.call("one.vm.action", &[Text("resume"), Int(0)])?;
    wait_for(bed, "vm", 0, ("LCM_STATE", "3"))?;
    bed.call("one.vm.action", &[Text("terminate-hard"), Int(0)])?;
    wait_for(bed, "vm", 0, ("STATE", "6"))?;
    let new: i64 = text(&vm, "IMAGE_ID").parse()?;
    // The former images of the disks 0 and 1 keep the old pattern. That of disk 2 and both new images have the new one.
    for (id, pattern) in [(1, 1), (2, 1), (3, 2), (new, 2), (new + 1, 2)] {
        wait_for(bed, "image", id, ("STATE", "1"))?;
        let image = bed.call("one.image.info", &[Int(id)])?;
        let read = format!("read -P {pattern} 0 4k");
        front_end.run(&[
            "qemu-io",
            "-f",
            text(&image, "FORMAT"),
            "-c",
            &read,
            text(&image, "SOURCE"),
        ])?;
    }
    Ok(())
}
