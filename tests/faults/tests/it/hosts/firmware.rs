//! A guest's TPM and UEFI variables last as long as its disks.

use support::hypervisors::Hosts;

use super::*;
use crate::tenants::wait_for;

const RUNNING: (&str, &str) = ("LCM_STATE", "3");
const UNDEPLOYED: (&str, &str) = ("STATE", "9");

const GUEST: &str =
    "CPU=0.05 MEMORY=128 OS=[MACHINE=q35, FIRMWARE=UEFI] TPM=[MODEL=tpm-crb] DISK=[IMAGE_ID=0]";
const VARIABLES: &str = "/var/lib/libvirt/qemu/nvram/one-0_VARS.fd";
/// OVMF does not use the event log at this place of the file.
const MARKER_OFFSET: u32 = 0x4_0000;
/// As the vendor's node package does it.
const RUN_SWTPM_AS_ONEADMIN: &str = r#"sed -i /^swtpm_/d /etc/libvirt/qemu.conf
    printf 'swtpm_%s = "oneadmin"\n' user group >>/etc/libvirt/qemu.conf
    chown -R oneadmin: /var/lib/swtpm-localca
    systemctl restart libvirtd"#;
const NEW_TPMS: &str =
    "grep --count 'Starting vTPM manufacturing' /var/log/swtpm/libvirt/qemu/one-0-swtpm.log";

#[fault]
fn a_tpm_and_uefi_variables_outlast_a_migration_and_a_hard_stop(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow,onegate");
    let (hosts, front_end) = Hosts::with_front_end(bed, 73)?;
    let (first, second) = (&hosts.first, &hosts.second);
    second.join(&front_end)?;
    hosts.run(RUN_SWTPM_AS_ONEADMIN)?;
    bed.call("one.vm.allocate", &[Text(GUEST), Bool(true)])?;
    bed.call("one.vm.deploy", &[Int(0), Int(0)])?;
    wait_for(bed, "vm", 0, RUNNING)?;
    let new_tpms = first.run(NEW_TPMS)?;

    bed.call("one.vm.migrate", &[Int(0), Int(1), Bool(true), Bool(false)])?;
    wait("the migration", || second.run("virsh domstate one-0"))?;
    wait_for(bed, "vm", 0, RUNNING)?;
    second.run(&format!(
        "printf marker | dd of={VARIABLES} bs=1 seek={MARKER_OFFSET} conv=notrunc"
    ))?;
    bed.call("one.vm.action", &[Text("poweroff-hard"), Int(0)])?;
    wait_for(bed, "vm", 0, ("STATE", "8"))?;
    bed.call("one.vm.action", &[Text("undeploy-hard"), Int(0)])?;
    wait_for(bed, "vm", 0, UNDEPLOYED)?;

    bed.call("one.vm.deploy", &[Int(0), Int(0)])?;
    wait_for(bed, "vm", 0, RUNNING)?;
    ensure!(first.run(NEW_TPMS)? == new_tpms, "the guest has a new TPM");
    first.run(&format!("grep --quiet marker {VARIABLES}")).map(drop)
}
