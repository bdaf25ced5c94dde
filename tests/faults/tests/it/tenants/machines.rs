//! The disks and the context files of tenants' virtual machines, with the real transfer driver.

use super::{DRIVER_TIMEOUT, Tenant, create_datastore, expect_refusal, start_with_host, text, wait_for};
use crate::prelude::*;

/// Gives the transfer driver a command as a hypervisor's driver does, which the dummy does not.
const TRANSFER: &str = r#"File.write('/tmp/transfer', ARGV[1])
    IO.popen(%w[ruby /usr/lib/one/mads/one_tm.rb], 'r+') do |driver|
      driver.puts "TRANSFER #{ARGV[0]} /tmp/transfer"
      puts driver.each_line.find { |line| line.start_with?('TRANSFER') }
    end"#;

#[fault]
fn malformed_disks_are_refused(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the transfer driver") {
        return Ok(());
    }
    let _front_end = start_with_host(bed)?;
    let tenant = Tenant::create(bed)?;
    let system = create_datastore(bed, "TYPE = SYSTEM_DS TM_MAD = ssh")?;
    for (disk, more, refusal) in [
        ("FS = ext4, FORMAT = qcow2, SAVE = NO", "", ""),
        ("FS = \"two words\", FORMAT = raw", "", "DISK/FS must be"),
        ("FORMAT = \"two words\"", "", "DISK/FORMAT must be"),
        ("FORMAT = raw, SPARSE = \"yes?\"", "", "DISK/SPARSE must be"),
        (
            "FORMAT = raw, CEPH_USER = \"two words\"",
            "",
            "DISK/CEPH_USER must be",
        ),
        (
            "FORMAT = raw",
            "TM_MAD_SYSTEM = \"two words\"",
            "TM_MAD_SYSTEM must be",
        ),
        (
            "FORMAT = raw, SAVE = YES, SOURCE = nowhere",
            "",
            "DISK/SAVE needs",
        ),
    ] {
        let id = allocate_vm(
            &tenant.login(),
            &format!("DISK = [TYPE = fs, SIZE = 8, {disk}]\n{more}"),
        )?;
        bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(system)])?;
        let started = wait_for(bed, "vm", id, ("LCM_STATE", "3"));
        let folder = bed.pod.volume().join(format!("datastores/{system}/{id}"));
        ensure!(folder.exists() == refusal.is_empty(), "{disk}: {started:?}");
        if refusal.is_empty() {
            started?;
        } else {
            expect_refusal(started, refusal)?;
        }
        until("the end of the machine", DRIVER_TIMEOUT, || {
            let vm = bed.call("one.vm.info", &[Int(id)])?;
            // Running, or after a failed transfer.
            if ["3", "39"].contains(&text(&vm, "LCM_STATE")) {
                tenant.call("one.vm.action", &[Text("terminate-hard"), Int(id)])?;
            }
            ensure!(text(&vm, "STATE") == "6" && !folder.exists(), "{vm}");
            Ok(())
        })?;
    }
    Ok(())
}

#[fault]
fn only_an_administrator_puts_closed_files_into_a_context(bed: &mut TestBed) -> Result<()> {
    const OWN_SECRET: &str = "/srv/own/canary";
    if !bed.has_real_packages_for("the transfer driver") {
        return Ok(());
    }
    bed.pod.add_own_secret("/srv/own", "canary", "canary")?;
    let front_end = start_with_host(bed)?;
    let tenant = Tenant::create(bed)?;
    let context = format!("CONTEXT = [FILES = {OWN_SECRET}]");
    let template = format!("NAME = shared CPU = 1 MEMORY = 64 {context}");
    bed.call("one.template.allocate", &[Text(&template)])?;
    bed.call("one.template.chmod", &[0, 1, 1, 0, 1, 0, 0, 1, 0, 0].map(Int))?;
    let from_template = tenant
        .call(
            "one.template.instantiate",
            &[Int(0), Text(""), Bool(true), Text("")],
        )?
        .parse()?;
    let of_administrator = allocate_vm(&bed.session(), &context)?;
    let of_tenant = allocate_vm(&tenant.login(), "")?;
    for (id, file, answer) in [
        (of_administrator, OWN_SECRET, "SUCCESS"),
        (from_template, OWN_SECRET, "SUCCESS"),
        (
            of_tenant,
            "/var/lib/one/.ssh/id_ed25519.pub:'Schlüssel(1).pub'",
            "SUCCESS",
        ),
        (of_tenant, OWN_SECRET, "CONTEXT/FILES cannot use /srv/own"),
        (of_tenant, "/srv/o*", "CONTEXT/FILES cannot use /srv/own"),
        (of_tenant, "/srv", "CONTEXT/FILES cannot use /srv/own"),
        (of_tenant, "/var/lib/one/datastores/0", "CONTEXT/FILES cannot use"),
        (of_administrator, "/etc/hosts:'what?'", "FILES_DS must be"),
    ] {
        let command = format!("CONTEXT local {file} self:/var/lib/one/datastores/0/{id}/disk.1 {id} 0");
        expect(
            &front_end.run(&["ruby", "-e", TRANSFER, &id.to_string(), &command])?,
            &[answer],
        )
        .context(command)?;
    }
    Ok(())
}
