//! docs/federation.md as it stands, with zones in namespaces of their own. The simulator has no replication.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{Secret, Service};
use serde_json::{Value, json};
use support::browser::{Browser, SUNSTONE_PORT};
use support::certificates::Authority;
use support::text::expect;

use crate::cluster::until;
use crate::release::{FRONT_END, Release, dummy_drivers, scenario};
use crate::shell::Shell;

const PAGE: &str = include_str!("../../../../docs/federation.md");

const TIMEOUT: Duration = Duration::from_mins(2);

/// Only a build with gRPC generates this file.
const GRPC_LIBRARY: &str = "shared_pb.rb";

/// These functions name the namespaces of the slaves.
fn edge() {}
fn far() {}
fn remote() {}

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
    edge.step("Sunstone switches the zone", |edge| {
        [main, edge]
            .into_iter()
            .try_for_each(|zone| switch_zones(zone, [main, edge, far]))
    })?;
    edge.step("synchronize", |edge| play(main, edge, "## Repair a zone"))?;
    edge.step("change the addresses", |edge| {
        play(main, edge, "## Change an address")?;
        until("a change through the master's new address", TIMEOUT, || {
            // oned writes the configuration that it runs with into this file.
            edge.exec(&["grep", "MASTER_ONED=[^,]*cluster.local", "/var/lib/one/config"])?;
            edge.exec(&["oneuser", "create", "carol", "her-password"])
                .map(drop)
        })
    })?;
    far.step("a second master is refused", |far| {
        let master =
            json!({"federation": {"role": "master", "name": "far", "address": "http://far:2633/RPC2"}});
        far.refuses(&master, &["cannot have a second master"])?;
        far.upgrade(&json!({}))
    })?;
    far.step("leave", |far| {
        play(main, far, "## Take a zone out")?;
        far.exec(&["oneuser", "create", "bob", "his-password"])?;
        start_vm(far)?;
        far.refuses(&json!({}), &["cannot join again"])
    })?;
    expect_one_slave(main)
}

fn expect_one_slave(main: &Release) -> Result<()> {
    until("one slave, in sync", TIMEOUT, || {
        let zones = main.status()?["zones"].take();
        ensure!(zones[0]["state"] == "in-sync", "the zone is not in sync: {zones}");
        ensure!(zones[1].is_null(), "more than one zone: {zones}");
        Ok(())
    })
}

#[test]
#[cfg_attr(
    not(all(cluster, real_packages)),
    ignore = "needs TEST_CLUSTER and TEST_REAL_PACKAGES: `cargo xtask e2e` prepares them with ONE_REPOSITORY"
)]
fn zones_over_tls() -> Result<()> {
    scenario(zones_over_tls, |main| {
        scenario(remote, |slave| link_over_tls(main, slave))
    })
}

fn link_over_tls(main: &mut Release, slave: &mut Release) -> Result<()> {
    const HEADING: &str = "## Link zones over TLS";
    let authority = Authority::new()?;
    let stranger = Authority::new()?;
    let hosts = ["main", &slave.cluster.namespace].map(|zone| format!("{zone}.e2e.test"));
    for (zone, host, trusted) in [(&*main, &hosts[0], &authority), (&*slave, &hosts[1], &stranger)] {
        let issued = authority.issue(host)?;
        zone.cluster.create::<Secret>(json!({
            "metadata": {"name": "opennebula-tls"},
            "stringData": {"tls.crt": issued.certificate, "tls.key": issued.key, "ca.crt": trusted.certificate},
        }))?;
    }
    // No name server knows the hosts.
    let controller: Service = main.cluster.with_namespace("kube-system").get("traefik")?;
    let aliases = json!([{"ip": controller.spec.and_then(|spec| spec.cluster_ip), "hostnames": hosts}]);
    let values = cloud("");
    let file = format!(
        "# tls.yaml\nhostAliases: {aliases}\nconfig: {}\ncloud: {}",
        values["config"], values["cloud"]
    );
    let page = PAGE
        .replace(".example.org", ".e2e.test")
        .replace("# tls.yaml", &file);

    main.step("install", |main| main.install(&values))?;
    slave.step("a slave that does not trust its master is refused", |slave| {
        expect(
            &format!("{:?}", play_page(&page, main, slave, HEADING)),
            &["certificate is not trusted"],
        )
    })?;
    slave.step("join", |slave| {
        let trusted = json!({"stringData": {"ca.crt": authority.certificate}});
        slave.cluster.patch::<Secret>("opennebula-tls", &trusted)?;
        play_page(&page, main, slave, HEADING)
    })?;
    slave.step(
        "a user whom the slave creates starts a VM in each zone",
        |slave| {
            let protocol = if slave
                .exec(&["find", "/usr/lib/one/ruby", "-name", GRPC_LIBRARY])?
                .is_empty()
            {
                println!(
                    "\nskipped: a slave's call by gRPC: needs gRPC: OpenNebula 7.2 or later, built with it"
                );
                "ONEAPI_PROTOCOL=xmlrpc"
            } else {
                "ONEAPI_PROTOCOL=grpc"
            };
            slave.exec(&["env", protocol, "oneuser", "create", "alice", "her-password"])?;
            [&*main, slave].into_iter().try_for_each(start_vm)?;
            slave.helm.test()
        },
    )?;
    expect_one_slave(main)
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
    play_page(PAGE, main, slave, heading)
}

fn play_page(page: &str, main: &Release, slave: &Release, heading: &str) -> Result<()> {
    let mut shell = Shell::new(main)?;
    shell.variables.push(("ZONE", slave.cluster.namespace.clone()));
    let page = page.replace(".opennebula.svc", &format!(".{}.svc", main.cluster.namespace));
    shell.play(&page, heading).map(drop)
}

/// Logs in to the Sunstone of `entry`, and finds each zone's VM by the menu.
fn switch_zones(entry: &Release, [main, edge, far]: [&Release; 3]) -> Result<()> {
    const IS_LOADED: &str =
        "return performance.getEntriesByType('resource').some(({name}) => name.includes('vmpool/infoset'))";
    let forward = entry.cluster.forward(FRONT_END, SUNSTONE_PORT)?;
    let browser = Browser::open_on_localhost()?;
    let sunstone = format!("http://localhost:{}", forward.address.port());
    let switch = |(id, zone)| {
        browser.open_page(&format!("{sunstone}/fireedge/sunstone/vm"))?;
        browser.wait_for_text("[data-cy=main-layout]", &vm_name(main))?;
        // Sunstone 7.4.0 does not repeat a request that is still open at the switch.
        until("the details of the VM", TIMEOUT, || {
            (browser.evaluate(IS_LOADED)? == true)
                .then_some(())
                .context("not loaded")
        })?;
        browser.click("[data-cy=header-zone-button]")?;
        browser.click(&format!("[data-cy=header-zone-{id}]"))?;
        browser.wait_for_text("[data-cy=main-layout]", &vm_name(zone))
    };
    let result = browser
        .log_in(&sunstone, "alice", "her-password")
        .and_then(|()| [(100, edge), (101, far)].into_iter().try_for_each(switch));
    browser.save_picture("zones.png")?;
    browser.close()?;
    result
}

fn vm_name(zone: &Release) -> String {
    format!("vm-of-{}", zone.cluster.namespace)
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
        as_alice(&[
            "create",
            "--cpu",
            "0.1",
            "--memory",
            "64",
            "--name",
            &vm_name(zone),
        ])
    })?;
    until("the VM runs", TIMEOUT, || {
        let shown = as_alice(&["show", created.trim_start_matches("ID:").trim()])?;
        ensure!(shown.contains(": RUNNING"), "{shown}");
        Ok(())
    })
}
