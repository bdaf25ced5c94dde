//! A backup job reaches only the machines that its owner may manage.

use super::{DRIVER_TIMEOUT, Tenant, create_datastore, expect_refusal, start_with_host, wait_for};
use crate::prelude::*;

const REFUSAL: &str = "may not manage this virtual machine";

/// The dummy hypervisor starts the machine, and the real driver gets its backups. A backup that the guard accepts fails too, because
/// the transfer driver `dummy` has no script for it.
#[fault]
fn a_job_has_the_rights_of_its_owner(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("backup jobs") {
        return Ok(());
    }
    let mut front_end = start_with_host(bed)?;
    let (owner, neighbour) = (Tenant::create(bed)?, Tenant::create(bed)?);
    let system = create_datastore(bed, "TYPE = SYSTEM_DS TM_MAD = dummy")?;
    let backups = create_datastore(bed, "TYPE = BACKUP_DS DS_MAD = dummy TM_MAD = -")?;
    let disk = "DISK = [TYPE = fs, SIZE = 8, FORMAT = raw]";
    let vm = allocate_vm(&owner.login(), disk)?;
    bed.call("one.vm.deploy", &[Int(vm), Int(0), Bool(false), Int(system)])?;
    wait_for(bed, "vm", vm, ("LCM_STATE", "3"))?;
    owner.call("one.vm.action", &[Text("poweroff"), Int(vm)])?;
    wait_for(bed, "vm", vm, ("STATE", "8"))?;
    let job = format!("NAME = nightly BACKUP_VMS = {vm} DATASTORE_ID = {backups} BACKUP_VOLATILE = YES");
    let job = owner.call("one.backupjob.allocate", &[Text(&job)])?.parse()?;
    front_end.stop()?;
    bed.pod.set_config(
        "oned: {'VM_MAD[NAME=dummy]': {EXECUTABLE: one_vmm_exec, ARGUMENTS: -t 1 -r 0 kvm, TYPE: xml}}",
    )?;
    let front_end = bed.start_services()?;

    let back_up = || {
        bed.call("one.vm.update", &[Int(vm), Text(""), Int(0)])?;
        owner.call("one.backupjob.backup", &[Int(job)])?;
        until("the end of the backup", DRIVER_TIMEOUT, || {
            expect(
                &bed.call("one.backupjob.info", &[Int(job)])?,
                &["<ERROR_VMS><ID>"],
            )?;
            let xml = bed.call("one.vm.info", &[Int(vm)])?;
            expect(&xml, &["<STATE>8<", "<ERROR>"])?;
            Ok(xml)
        })
    };
    let accepted = "tm/dummy/prebackup";
    expect(&back_up()?, &[accepted])?;
    bed.call("one.vm.chown", &[Int(vm), Int(neighbour.id), Int(-1)])?;
    expect(&back_up()?, &[REFUSAL])?;
    front_end.run(&["oneacl", "create", &format!("#{} VM+NET/@1 USE+MANAGE", owner.id)])?;
    expect(&back_up()?, &[accepted])
}

#[fault]
fn a_job_gets_no_machine_of_another_tenant(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("backup jobs") {
        return Ok(());
    }
    let _front_end = start_with_host(bed)?;
    let (owner, neighbour) = (Tenant::create(bed)?, Tenant::create(bed)?);
    let own = allocate_vm(&owner.login(), "")?;
    let foreign = allocate_vm(&neighbour.login(), "")?;
    let with = |machines: String| format!("NAME = nightly KEEP_LAST = 1 BACKUP_VMS = \"{machines}\"");
    let allocate = |machines| owner.call("one.backupjob.allocate", &[Text(&with(machines))]);
    expect_refusal(
        allocate(format!("{own},{foreign}")),
        &format!("Remove VM {foreign}"),
    )?;
    expect_refusal(allocate(format!("{own},999")), "Remove VM 999")?;
    let body = serde_json::json!({"template": with(foreign.to_string())}).to_string();
    expect(
        &owner.sunstone("POST backupjob/allocate", &body)?.body,
        &["Remove VM"],
    )?;
    let job = allocate(own.to_string())?.parse()?;
    let update = [Int(job), Text(&with(format!("{own},{foreign}"))), Int(0)];
    expect_refusal(owner.call("one.backupjob.update", &update), "Remove VM")?;
    let machine = bed.call("one.vm.info", &[Int(foreign)])?;
    ensure!(!machine.contains("BACKUP_JOB_ID"), "{machine}");
    expect(&bed.call("one.vm.info", &[Int(own)])?, &["BACKUP_JOB_ID"])
}
