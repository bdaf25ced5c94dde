//! What a tenant's guests on libvirt get: their context files, and their own consoles.

use support::hypervisors::{GUEST, Hosts};

use super::{Tenant, create_datastore, expect_refusal, wait_for};
use crate::prelude::*;

const NETWORK: u8 = 20;
const CONSOLES_NETWORK: u8 = 64;

/// As the kubelet mounts a ConfigMap.
const FILES: &str = "cd /var/tmp; echo of an image >script; mkdir -p map/..2027; cd map; ln -s ..2027 ..data
    for name in one two.sh; do echo of a map >..data/$name; ln -s ..data/$name; done";

#[fault]
fn guests_get_their_files_and_their_consoles(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "guacd,oneflow,onegate");
    let (hosts, front_end) = Hosts::with_front_end(bed, NETWORK)?;
    let tenants = [Tenant::create(bed)?, Tenant::create(bed)?];
    front_end.run(&["sh", "-ec", FILES])?;
    for name in ["init.sh", "größe(1).sh"] {
        let template = format!("NAME = \"{name}\" TYPE = CONTEXT PATH = /var/tmp/script");
        let id = bed
            .call("one.image.allocate", &[Text(&template), Int(2)])?
            .parse()?;
        wait_for(bed, "image", id, ("STATE", "1"))?;
    }
    let context = r#"CONTEXT = [FILES_DS = "$FILE[IMAGE_ID=1] $FILE[IMAGE_ID=2]", FILES = "/var/tmp/map/one /var/tmp/map/*.sh"]"#;
    // All other transfer drivers have the script of `ssh`.
    for (tenant, driver) in tenants.iter().zip(["local", "ssh"]) {
        let system = create_datastore(bed, &format!("TYPE = SYSTEM_DS TM_MAD = {driver}"))?;
        let template = format!("{GUEST} GRAPHICS = [TYPE = VNC, LISTEN = 0.0.0.0] {context}");
        let id = bed
            .call("one.vm.allocate", &[Text(&template), Bool(true)])?
            .parse()?;
        bed.call("one.vm.chown", &[id, tenant.id, 1].map(Int))?;
        bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(system)])?;
        wait_for(bed, "vm", id, ("LCM_STATE", "3"))?;
        let read = format!(
            "scp -q {}:datastores/{system}/{id}/disk.0 /tmp/cd
             for name in init.sh 'größe(1).sh' one two.sh; do isoinfo -R -i /tmp/cd -x /$name; done",
            hosts.first.address
        );
        expect(
            &front_end.run(&["sh", "-ec", &read])?,
            &["of an image\nof an image\nof a map\nof a map"],
        )
        .context(driver)?;
    }

    let token = |id: usize| {
        tenants[id]
            .sunstone(&format!("GET vm/{id}/guacamole/vnc"), "")?
            .success()
    };
    let shown = front_end.run(&[
        "timeout",
        "120",
        "node",
        "-e",
        include_str!("consoles.cjs"),
        &token(0)?,
        &token(1)?,
    ])?;
    expect(&shown, &["one-0 one-1 refused"])
}

#[fault]
fn a_console_has_a_password_or_stays_on_its_host(bed: &mut TestBed) -> Result<()> {
    const RUNNING: (&str, &str) = ("LCM_STATE", "3");
    if !bed.has_real_packages_for("guests on libvirt") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_DISABLE", "guacd,oneflow,onegate");
    let (hosts, _front_end) = Hosts::with_front_end(bed, CONSOLES_NETWORK)?;
    let tenant = Tenant::create(bed)?;
    let boot = |more: &str| {
        let template =
            format!("{GUEST} DISK = [IMAGE_ID = 0] GRAPHICS = [TYPE = VNC, LISTEN = 0.0.0.0{more}");
        let id = tenant
            .call("one.vm.allocate", &[Text(&template), Bool(true)])?
            .parse()?;
        bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(-1)])?;
        wait_for(bed, "vm", id, RUNNING).map(|_| id)
    };
    for (more, expected) in [
        ("] NOTE = \"a\nEOT\nb\"", ["listen='127.0.0.1'", "127.0.0.1:59"]),
        (", PASSWD = secret]", ["passwd='secret'", "0.0.0.0:59"]),
    ] {
        let id = boot(more)?;
        let console = format!(
            "virsh -c qemu:///system dumpxml --security-info one-{id} | grep '<graphics'
             ss -Hltn sport = $(virsh -c qemu:///system dumpxml one-{id} | grep -o '59[0-9][0-9]. autoport' | cut -c-4)"
        );
        let expect_console =
            |step: &'static str| expect(&hosts.first.run(&console)?, &expected).context(step);
        expect_console("boot")?;
        tenant.call("one.vm.snapshotcreate", &[Int(id), Text("a")])?;
        wait_for(bed, "vm", id, RUNNING)?;
        for (action, state) in [("suspend", ("STATE", "5")), ("resume", RUNNING)] {
            tenant.call("one.vm.action", &[Text(action), Int(id)])?;
            wait_for(bed, "vm", id, state)?;
        }
        expect_console("resume")?;
        tenant.call("one.vm.snapshotrevert", &[Int(id), Int(0)])?;
        wait_for(bed, "vm", id, RUNNING)?;
        expect_console("snapshot")?;
    }
    expect_refusal(boot(", KEYMAP = \"it's\"]"), "GRAPHICS/KEYMAP must be")
}
