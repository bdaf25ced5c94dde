//! No transfer loses a guest's disk: on a full volume, after a killed front-end, and after an earlier release's false success.

use support::hypervisors::{GUEST, Host, Hosts};
use support::opennebula::text;
use support::wait::until_every;

use super::{DRIVER_TIMEOUT, Tenant, expect_refusal, wait_for};
use crate::backup_steps;
use crate::disks::imports::{free_mebibytes, mount_ext4};
use crate::prelude::*;
use crate::volume::FILLER;

const RUNNING: (&str, &str) = ("LCM_STATE", "3");
const POWERED_OFF: (&str, &str) = ("STATE", "8");
const UNDEPLOYED: (&str, &str) = ("STATE", "9");
const DONE: (&str, &str) = ("STATE", "6");
const EPILOG_FAILURE: (&str, &str) = ("LCM_STATE", "40");
const UNDEPLOYMENT_FAILURE: (&str, &str) = ("LCM_STATE", "42");

const NO_ROOM: &str = "The front-end has room for";
const NO_SCRIPT: &str = "The front-end's volume is full, so no disk has changed.";
const RETRY: i64 = 2;
const SUCCESS: i64 = 1;

const FOLDER: &str = "/var/lib/one/datastores/0/0";
/// In MiB: the data that a guest writes, and the reserve of [`mount_ext4`].
const DATA_SIZE: u64 = 100;
const RESERVE: u64 = 48;

/// A tenant's VM 0, which is powered off on the first host with a marker on its disk.
struct Guest {
    hosts: Hosts,
    front_end: Container,
    tenant: Tenant,
    volume: PathBuf,
}

impl Guest {
    fn start(bed: &mut TestBed, network: u8, is_persistent: bool) -> Result<Self> {
        bed.pod.set("ONEPOD_DISABLE", "guacd,oneflow,onegate");
        let volume = mount_ext4(bed)?;
        let (hosts, front_end) = Hosts::with_front_end(bed, network)?;
        let tenant = Tenant::create(bed)?;
        let image = format!(
            "NAME = data TYPE = DATABLOCK SIZE = 200 FORMAT = qcow2 DEV_PREFIX = vd PERSISTENT = {}",
            if is_persistent { "YES" } else { "NO" }
        );
        tenant.call("one.image.allocate", &[Text(&image), Int(1)])?;
        wait_for(bed, "image", 1, ("STATE", "1"))?;
        let template = format!("{GUEST} DISK = [IMAGE_ID = 1]");
        tenant.call("one.vm.allocate", &[Text(&template), Bool(true)])?;
        bed.call("one.vm.deploy", &[Int(0), Int(0), Bool(false), Int(0)])?;
        wait_for(bed, "vm", 0, RUNNING)?;
        let guest = Self {
            hosts,
            front_end,
            tenant,
            volume,
        };
        guest.act("poweroff-hard")?;
        reach(bed, POWERED_OFF)?;
        let write = format!("qemu-io -c 'write -P 0xa3 1M {DATA_SIZE}M' {FOLDER}/disk.0");
        guest.hosts.first.run(&write)?;
        Ok(guest)
    }

    fn act(&self, action: &str) -> Result<String> {
        self.tenant.call("one.vm.action", &[Text(action), Int(0)])
    }

    /// Leaves this many MiB free, and with 0 not one block.
    fn fill(&self, left: u64) -> Result<()> {
        self.free()?;
        let filler = self.volume.join(FILLER);
        let size = (free_mebibytes(&self.volume)? - left).saturating_sub(1);
        process::run_line(&format!("fallocate -l {size}M"), &[&filler])?;
        if left == 0 {
            let rest = format!("! dd if=/dev/zero of={FILLER}-rest bs=1k");
            self.front_end.run(&["sh", "-c", &rest])?;
        }
        Ok(())
    }

    fn free(&self) -> Result<()> {
        self.front_end
            .run(&["sh", "-c", &format!("rm -f {FILLER}*")])
            .map(drop)
    }
}

fn read_marker(disk: &str) -> String {
    format!("qemu-io -U -r -c 'read -P 0xa3 1M {DATA_SIZE}M' {disk}")
}

fn expect_marker(host: &Host) -> Result<()> {
    host.run(&read_marker(&format!("{FOLDER}/disk.0"))).map(drop)
}

fn reach(bed: &TestBed, state: (&str, &str)) -> Result<()> {
    expect_failure(bed, state, "")
}

fn recover(bed: &TestBed, operation: i64) -> Result<()> {
    bed.call("one.vm.recover", &[Int(0), Int(operation)]).map(drop)
}

/// Waits for the failure with this message, because the VM can still be in that of the attempt before.
fn expect_failure(bed: &TestBed, (name, value): (&str, &str), words: &str) -> Result<()> {
    until(&format!("{name} {value} {words}"), DRIVER_TIMEOUT, || {
        let xml = bed.call("one.vm.info", &[Int(0)])?;
        let states = ["STATE", "LCM_STATE", "ERROR"].map(|name| text(&xml, name));
        ensure!(
            text(&xml, name) == value && text(&xml, "ERROR").contains(words),
            "{states:?}"
        );
        Ok(())
    })
}

fn deploy(bed: &TestBed, host: i64) -> Result<()> {
    bed.call("one.vm.deploy", &[Int(0), Int(host), Bool(false), Int(0)])?;
    reach(bed, RUNNING)
}

#[fault]
fn an_undeployment_that_does_not_fit_leaves_the_disk_on_its_host(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let guest = Guest::start(bed, 66, false)?;
    guest.fill(0)?;
    expect_refusal(
        guest.act("undeploy-hard"),
        "volume is full, so VM 0 stays as it is",
    )?;

    guest.fill(RESERVE + DATA_SIZE / 2)?;
    guest.act("undeploy-hard")?;
    expect_failure(bed, UNDEPLOYMENT_FAILURE, NO_ROOM)?;
    expect_marker(&guest.hosts.first)?;

    guest.free()?;
    recover(bed, RETRY)?;
    reach(bed, UNDEPLOYED)?;
    guest
        .hosts
        .first
        .run("! ls -A /var/lib/one/datastores/0 | grep -v .monitor")?;
    deploy(bed, 0)?;
    expect_marker(&guest.hosts.first)
}

#[fault]
fn a_persistent_image_is_ready_only_with_its_changes(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let guest = Guest::start(bed, 67, true)?;
    guest.fill(0)?;
    guest.act("terminate-hard")?;
    expect_failure(bed, EPILOG_FAILURE, NO_SCRIPT)?;
    expect_refusal(guest.act("terminate-hard"), "would lose the changes")?;
    guest.fill(RESERVE + DATA_SIZE / 2)?;
    recover(bed, RETRY)?;
    expect_failure(bed, EPILOG_FAILURE, NO_ROOM)?;

    guest.free()?;
    let image = bed.call("one.image.info", &[Int(1)])?;
    let source = text(&image, "SOURCE");
    // The driver copies the disk's link with tar, and its data with rsync.
    guest.hosts.first.run("ln -s /bin/false /usr/local/bin/rsync")?;
    recover(bed, RETRY)?;
    expect_failure(bed, EPILOG_FAILURE, "The copy has failed")?;
    expect_marker(&guest.hosts.first)?;

    guest.hosts.first.run("rm /usr/local/bin/rsync")?;
    recover(bed, RETRY)?;
    reach(bed, DONE)?;
    wait_for(bed, "image", 1, ("STATE", "1"))?;
    guest
        .front_end
        .run(&["sh", "-ec", &read_marker(source)])
        .map(drop)
}

#[fault]
fn a_resume_finds_the_disk_that_an_undeployment_has_left_on_a_host(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let guest = Guest::start(bed, 68, false)?;
    guest.hosts.second.join(&guest.front_end)?;
    for (id, host) in [(0, &guest.hosts.first), (1, &guest.hosts.second)] {
        // An earlier release reported this success by itself.
        guest.fill(RESERVE + DATA_SIZE / 2)?;
        guest.act("undeploy-hard")?;
        reach(bed, UNDEPLOYMENT_FAILURE)?;
        recover(bed, SUCCESS)?;
        reach(bed, UNDEPLOYED)?;
        guest.free()?;
        deploy(bed, id)?;
        expect_marker(host)?;
    }
    guest.hosts.first.run(&format!("! test -e {FOLDER}")).map(drop)
}

#[fault]
fn an_image_and_an_undeployed_guest_outlive_the_loss_of_both_volumes(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    backup_steps::configure(bed)?;
    bed.pod.environment.remove("ONEPOD_BACKUP_INCLUDE");
    let mut guest = Guest::start(bed, 72, false)?;
    guest.act("undeploy-hard")?;
    reach(bed, UNDEPLOYED)?;
    backup_steps::back_up(&guest.front_end)?;
    let checksum = ["sh", "-c", "sha256sum datastores/1/*"];
    let images = guest.front_end.run(&checksum)?;
    guest.front_end.stop()?;

    process::run_line("umount --lazy", &[&guest.volume])?;
    backup_steps::lose_everything(bed)?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    let front_end = bed.start_services()?;
    ensure!(front_end.run(&checksum)? == images, "other images");
    deploy(bed, 0)?;
    expect_marker(&guest.hosts.first)
}

#[fault]
fn a_move_continues_after_the_front_end_was_killed(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    let mut guest = Guest::start(bed, 69, false)?;
    // The kills come during the copy, and when it has arrived.
    for sign in [".arriving-0", "0"] {
        guest.act("undeploy-hard")?;
        let sign = guest.volume.join("datastores/0").join(sign);
        until_every(Duration::from_millis(1), "the copy", DRIVER_TIMEOUT, || {
            Ok(fs::metadata(&sign)?)
        })?;
        guest.front_end.kill()?;
        guest.front_end = bed.start_services()?;
        if text(&bed.call("one.vm.info", &[Int(0)])?, UNDEPLOYED.0) != UNDEPLOYED.1 {
            recover(bed, RETRY)?;
        }
        reach(bed, UNDEPLOYED)?;
        deploy(bed, 0)?;
        expect_marker(&guest.hosts.first)?;
    }
    Ok(())
}
