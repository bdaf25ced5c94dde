//! Where FireEdge acts with rights of its own, a tenant gets nothing that oned would refuse.

use support::http;
use support::opennebula::{self, FIREEDGE};

use super::{Tenant, create_datastore, start_with_host, text, wait_for};
use crate::prelude::*;

const MONITORED: &str = "2";
const DISABLED: &str = "4";

#[fault]
fn hosts_and_clusters_stay_with_administrators(bed: &mut TestBed) -> Result<()> {
    const NOTE: &str = "NOTE = of_administrators";
    if !bed.has_real_packages_for("the routes of FireEdge") {
        return Ok(());
    }
    let front_end = start_with_host(bed)?;
    let tenant = Tenant::create(bed)?;
    for kind in ["host", "cluster"] {
        bed.call(&format!("one.{kind}.update"), &[Int(0), Text(NOTE), Int(1)])?;
    }
    let second = [Text("second"), Text("dummy"), Text("dummy"), Int(-1)];
    bed.call("one.host.allocate", &second)?;
    for id in [0, 1] {
        wait_for(bed, "host", id, ("STATE", MONITORED))?;
    }
    let system = create_datastore(bed, "TYPE = SYSTEM_DS TM_MAD = dummy")?;
    tenant.call("one.vm.allocate", &[Text("CPU = 0.1 MEMORY = 64"), Bool(true)])?;
    bed.call("one.vm.deploy", &[Int(0), Int(0), Bool(false), Int(system)])?;
    wait_for(bed, "vm", 0, ("LCM_STATE", "3"))?;

    let one_key = front_end.run(&["cat", ".one/one_key"])?;
    for (path, needed) in [
        ("hostpool/admininfo", "SHORT_ADDRESS"),
        ("cluster/admininfo/0", "default"),
        ("system/config", "VM_RESTRICTED_ATTR"),
    ] {
        let answer = tenant.sunstone(&format!("GET {path}"), "")?.success()?;
        expect(&answer, &[needed]).context(path)?;
        for secret in ["of_administrators", "PASSWD\"", one_key.trim()] {
            ensure!(!answer.contains(secret), "{path} has {secret}");
        }
    }

    let refusal = tenant.sunstone("POST host/flush/0", "{}")?;
    expect(&refusal.body, &["only members of the group oneadmin"])?;
    ensure!(text(&bed.call("one.host.info", &[Int(0)])?, "STATE") == MONITORED);
    let (header, session) = opennebula::login("oneadmin", &bed.oneadmin)?;
    let path = "/fireedge/api/host/flush/0";
    http::post_json(FIREEDGE.into(), path, &[(header, &session)], "{}")?.success()?;
    wait_for(bed, "host", 0, ("STATE", DISABLED)).map(drop)
}

#[fault]
fn events_reach_only_users_who_may_see_their_object(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("the events of FireEdge") {
        return Ok(());
    }
    let front_end = bed.start_services()?;
    let (owner, other) = (Tenant::create(bed)?, Tenant::create(bed)?);
    owner.call("one.vm.allocate", &[Text("CPU = 0.1 MEMORY = 64"), Bool(true)])?;
    let (script, own, foreign) = (include_str!("events.cjs"), owner.token()?, other.token()?);
    let receivers = front_end.run(&["timeout", "120", "node", "-e", script, own, foreign])?;
    ensure!(receivers.trim() == "owner", "{receivers}");
    Ok(())
}

#[fault]
fn a_second_factor_is_stored_alone(bed: &mut TestBed) -> Result<()> {
    const PROGRAM: &str = "usr/lib/one/fireedge/dist/index.js";
    /// Stands in for the user's phone, because FireEdge shows the secret only as a picture.
    const ACCEPT_EACH_CODE: &str = "\n;require('speakeasy').totp.verify = () => true;";
    if !bed.has_real_packages_for("the second factor of FireEdge") {
        return Ok(());
    }
    let program = bed.image.read(PROGRAM)? + ACCEPT_EACH_CODE;
    bed.image.write(PROGRAM, &program, 0o644)?;
    let mut front_end = bed.start_services()?;
    let tenant = Tenant::create(bed)?;
    let set_up_with = |language: &str| {
        let template = format!("FIREEDGE = [LANG = \"{language}\"]");
        tenant.call("one.user.update", &[Int(tenant.id), Text(&template), Int(1)])?;
        tenant.sunstone("GET tfa", "")?.success()?;
        tenant.sunstone("POST tfa", r#"{"token": "000000"}"#)
    };
    // 7.0 stores the secret as the user.
    if !bed.call("one.system.version", &[])?.starts_with("7.0.") {
        let answer = set_up_with("]")?;
        ensure!(answer.status != 200, "{answer:?}");
        front_end.wait_output("cannot store the second factor")?;
    }
    set_up_with("de")?.success()?;
    let user = tenant.call("one.user.info", &[Int(tenant.id)])?;
    expect(&user, &["<LANG>", "<TWO_FACTOR_AUTH_SECRET>"])
}
