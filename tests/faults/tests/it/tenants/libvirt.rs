//! What a tenant's guests on libvirt get: their context files, and their own consoles.

use support::hypervisors::{GUEST, Hosts};

use super::{Tenant, create_datastore, wait_for};
use crate::prelude::*;

const NETWORK: u8 = 20;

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
        let template = format!("{GUEST} GRAPHICS = [TYPE = VNC] {context}");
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
