//! docs/federation.md as it stands, with three zones in namespaces of their own. The simulator has no replication.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::cluster::until;
use crate::release::{Release, dummy_drivers, scenario};
use crate::shell::Shell;

const PAGE: &str = include_str!("../../../../docs/federation.md");

const TIMEOUT: Duration = Duration::from_mins(2);

/// These functions name the namespaces of the slaves.
fn edge() {}
fn far() {}

#[test]
#[cfg_attr(
    not(all(cluster, real_packages)),
    ignore = "needs TEST_CLUSTER and TEST_REAL_PACKAGES: `cargo xtask e2e` prepares them with ONE_REPOSITORY"
)]
fn three_zones() -> Result<()> {
    scenario(three_zones, |main| {
        main.step("install", |main| main.install(&cloud("")))?;
        main.step("become the master", |main| {
            play(main, main, "## Make an installation the master")
        })?;
        scenario(edge, |edge| scenario(far, |far| with_slaves(main, edge, far)))
    })
}

fn with_slaves(main: &Release, edge: &mut Release, far: &mut Release) -> Result<()> {
    for slave in [&mut *edge, &mut *far] {
        slave.step("join", |slave| play(main, slave, "## Add a zone"))?;
        slave.step("a declared cloud", |slave| slave.upgrade(&cloud("slave")))?;
    }
    edge.step("a user of the master starts a VM in each zone", |edge| {
        main.exec(&["oneuser", "create", "alice", "her-password"])?;
        [main, edge, far].into_iter().try_for_each(start_vm)?;
        edge.helm.test()
    })?;
    edge.step("synchronize", |edge| play(main, edge, "## Repair a zone"))?;
    far.step("a second master is refused", |far| {
        let master =
            json!({"federation": {"role": "master", "name": "far", "address": "http://far:2633/RPC2"}});
        far.refuses(&master, &["cannot have a second master"])?;
        far.upgrade(&json!({}))
    })?;
    far.step("leave", |far| {
        play(main, far, "## Take a zone out")?;
        far.exec(&["oneuser", "create", "bob", "his-password"])?;
        start_vm(far)
    })?;
    until("one slave, in sync", TIMEOUT, || {
        let zones = main.status()?["zones"].take();
        ensure!(zones[0]["state"] == "in-sync" && zones[1].is_null(), "{zones}");
        Ok(())
    })
}

/// The values of a zone with this role, which can run a VM without a hypervisor.
fn cloud(role: &str) -> Value {
    let mut values = dummy_drivers();
    values["federation"] = json!({"role": role});
    values["cloud"] = json!({
        "clusters": {"dummy": {}},
        "hosts": {"dummy": {"IM_MAD": "dummy", "cluster": "dummy"}},
        "datastores": {"dummy": {"TYPE": "SYSTEM_DS", "TM_MAD": "dummy", "clusters": ["dummy"]}},
    });
    values
}

fn play(main: &Release, slave: &Release, heading: &str) -> Result<()> {
    let mut shell = Shell::new(main)?;
    shell.variables.push(("ZONE", slave.cluster.namespace.clone()));
    let page = PAGE.replace(".opennebula.svc", &format!(".{}.svc", main.cluster.namespace));
    shell.play(&page, heading).map(drop)
}

fn start_vm(zone: &Release) -> Result<()> {
    let as_alice = |arguments: &[&str]| {
        zone.exec(
            &[
                &["onevm"],
                arguments,
                &["--user", "alice", "--password", "her-password"],
            ]
            .concat(),
        )
    };
    let created = until("a new VM", TIMEOUT, || {
        as_alice(&["create", "--cpu", "0.1", "--memory", "64"])
    })?;
    until("the VM runs", TIMEOUT, || {
        let shown = as_alice(&["show", created.trim_start_matches("ID:").trim()])?;
        ensure!(shown.contains(": RUNNING"), "{shown}");
        Ok(())
    })
}
