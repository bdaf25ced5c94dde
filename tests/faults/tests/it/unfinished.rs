//! Hooks and services of OneFlow that are under way while the pod stops.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::time::UNIX_EPOCH;

use serde_json::json;
use support::image;
use support::opennebula::call;

use crate::prelude::*;
use crate::quiesce::{RUNNING, set_state};
use crate::writes::update;

const HOOK: &str = "/var/lib/one/remotes/hooks/slow.sh";
const SCRIPT: &str =
    "#!/bin/sh\ncd /var/lib/one; touch begun; until [ -e continue ]; do sleep 0.1; done; touch ended\n";

/// Starts a front-end, and returns when it runs a hook that ends with the file `continue`.
fn start_with_hook(bed: &mut TestBed) -> Result<Container> {
    let front_end = bed.start_with_data()?;
    let script = bed.pod.volume().join("remotes/hooks/slow.sh");
    fs::create_dir_all(bed.pod.volume().join("remotes/hooks"))?;
    fs::write(&script, SCRIPT)?;
    fs::set_permissions(script, Permissions::from_mode(0o755))?;
    let is_simulated = image::is_simulated(bed.image.root());
    if is_simulated {
        front_end.signal_service(&front_end.service("onehem")?, Signal::USR1)?;
    } else {
        let hook = "NAME = slow\nTYPE = api\nCALL = one.user.update\nCOMMAND = slow.sh\nARGUMENTS = secret";
        bed.call("one.hook.allocate", &[Text(hook)])?;
    }
    until("the hook", Duration::from_secs(20), || {
        // The hook manager loads a new hook a moment later.
        update(&bed.session(), "hook")?;
        Ok(fs::metadata(bed.pod.volume().join("begun"))?)
    })?;
    Ok(front_end)
}

fn recover(front_end: &Container) -> Result<String> {
    until("the list", Duration::from_secs(10), || {
        front_end.run(&["onepod", "recover"])
    })
}

#[fault]
fn a_stop_waits_for_a_hook(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
    let mut front_end = start_with_hook(bed)?;
    front_end.signal(Signal::TERM)?;
    front_end.wait_output(&format!("stop: waiting for the hook {HOOK}"))?;
    fs::write(bed.pod.volume().join("continue"), "")?;
    ensure!(front_end.wait()? == 0);
    ensure!(bed.pod.volume().join("ended").exists());
    expect(&recover(&bed.start_again()?)?, &["Nothing to recover"])
}

#[fault]
fn a_hook_that_outlasts_the_stop_is_named(bed: &mut TestBed) -> Result<()> {
    // The services below the hook manager keep 35 s for their own stops.
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "42");
    start_with_hook(bed)?.stop()?;
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    let listed = recover(&front_end)?;
    ensure!(listed.contains("has cut off"), "no `has cut off`: {listed}");
    ensure!(listed.contains(HOOK), "no {HOOK:?}: {listed}");
    ensure!(!listed.contains("secret"), "unexpected `secret`: {listed}");
    expect(&front_end.status()?["errors"].to_string(), &["has cut off", HOOK])
}

/// States of a service.
const PENDING: u32 = 0;
const DEPLOYING: u32 = 1;

/// Writes a service of oneadmin whose role still lacks this many machines.
fn write_service(bed: &TestBed, state: u32, missing: u32) -> Result<()> {
    let role = json!({"name": "web", "type": "vm", "state": 0, "cardinality": missing, "nodes": []});
    let body = json!({"name": "shop", "state": state, "start_time": UNIX_EPOCH.elapsed()?.as_secs() - 9, "roles": [role]});
    let xml = format!(
        "<DOCUMENT><ID>7</ID><UID>0</UID><GID>0</GID><UNAME>oneadmin</UNAME><GNAME>oneadmin</GNAME><NAME>shop</NAME><TYPE>100</TYPE>\
         <TEMPLATE><BODY><![CDATA[{body}]]></BODY></TEMPLATE></DOCUMENT>"
    );
    let columns = "oid, name, body, type, uid, gid, owner_u, group_u, other_u";
    let replace = format!(
        "REPLACE INTO opennebula.document_pool ({columns}) VALUES (7, 'shop', '{xml}', 100, 0, 0, 1, 0, 0)"
    );
    bed.query(&replace).map(drop)
}

/// The next start names one that OneFlow does not continue.
#[fault]
fn a_stop_waits_for_a_service(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
    let mut front_end = bed.start_with_data()?;
    write_service(bed, DEPLOYING, 2)?;
    front_end.signal(Signal::TERM)?;
    front_end.wait_output("stop: waiting for service 7 (DEPLOYING)")?;
    ensure!(front_end.service("oneflow")?.pid.is_some(), "OneFlow has stopped");
    write_service(bed, DEPLOYING, 0)?;
    ensure!(front_end.wait()? == 0);

    write_service(bed, PENDING, 2)?;
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    expect(&recover(&front_end)?, &["oneflow recover 7"])
}

/// OneFlow itself deploys two roles in turn. The machine of the first has no host, so the stop waits until it is cut short. That
/// machine belongs to serveradmin, as after a restart under an earlier image.
#[fault]
fn a_resumed_service_gets_its_owner_back(bed: &mut TestBed) -> Result<()> {
    if !bed.has_real_packages_for("a deployment by OneFlow") {
        return Ok(());
    }
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
    let mut front_end = bed.start_services()?;
    bed.call(
        "one.template.allocate",
        &[Text("NAME = small\nCPU = 1\nMEMORY = 64")],
    )?;
    let role = |name: &str, parents: &[&str]| json!({"name": name, "type": "vm", "template_id": 0, "cardinality": 1, "parents": parents});
    let service =
        json!({"name": "shop", "deployment": "straight", "roles": [role("db", &[]), role("web", &["db"])]});
    let script = format!(
        "echo '{service}' >/tmp/shop && oneflow-template create /tmp/shop && oneflow-template instantiate shop"
    );
    let created = front_end.run(&["sh", "-c", &script])?;
    let id = created.split_whitespace().last().unwrap_or_default();
    let session = bed.session();
    let chown = format!("oneflow chown {id} 0 0");
    let wait_for_vm = |id| {
        until("the machine", Duration::from_secs(20), || {
            call(&session, "one.vm.info", &[Int(id)])
        })
    };
    wait_for_vm(0)?;
    bed.call("one.vm.chown", &[Int(0), Int(1), Int(-1)])?;
    front_end.signal(Signal::TERM)?;
    front_end.wait_output(&format!("stop: waiting for service {id} (DEPLOYING)"))?;
    front_end.signal(Signal::TERM)?;
    front_end.wait()?;

    set_state(bed, RUNNING)?;
    let front_end = bed.start_services()?;
    expect(&wait_for_vm(1)?, &["<UNAME>oneadmin</UNAME>"])?;
    expect(&recover(&front_end)?, &[&chown])?;
    until("the owner's machines", Duration::from_secs(10), || {
        front_end.run(&["sh", "-c", &chown])?;
        expect(&recover(&front_end)?, &["Nothing to recover"])
    })
}
