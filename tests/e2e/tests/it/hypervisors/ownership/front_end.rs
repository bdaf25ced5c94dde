//! What an operator does with one of the two front-ends, and what its status must say of the other one.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::cluster::until;
use crate::expect::expect_words;
use crate::hypervisors::cloud::TIMEOUT;
use crate::hypervisors::{Host, Hosts};
use crate::release::Release;
use crate::shell::Shell;

const PAGE: &str = include_str!("../../../../../../docs/host-ownership.md");

/// The values of a front-end with the first or the second address for these hosts.
pub(super) fn values(hosts: &Hosts, address: u16) -> Value {
    let resources = json!({"requests": {"cpu": "50m"}});
    // Scenarios share the node's ports.
    let port = 30_030 + 10 * u16::from(hosts.network) + 3 * address;
    let periods = json!({"EXEC_VM": 600, "MONITOR_VM": 600, "STATE_VM": 10, "SYNC_STATE_VM": 5});
    json!({
        "service": {"hypervisors": {"type": "NodePort"}},
        "hypervisors": {"nodePorts": {"ssh": port, "monitord": port + 1, "onegate": port + 2}},
        "resources": resources,
        "mariadb": {"resources": resources},
        "config": {"monitord": {"PROBES_PERIOD": periods}},
    })
}

pub(super) fn add_host(release: &Release, host: &Host) -> Result<()> {
    host.run(&release.exec(&["onepod", "host", "join-script"])?)?;
    release
        .exec(&["onepod", "host", "add", &host.address, "--driver", "qemu"])
        .map(drop)
}

/// Stops or starts the front-end and its database.
pub(super) fn set_replicas(release: &Release, replicas: usize) -> Result<()> {
    let cluster = &release.cluster;
    // The front-end needs its database to stop.
    for name in ["opennebula", "opennebula-mariadb"] {
        cluster.patch::<StatefulSet>(name, &json!({"spec": {"replicas": replicas}}))?;
        until(&format!("{replicas} pods of {name}"), TIMEOUT, || {
            let pod = cluster.find::<Pod>(&format!("{name}-0"))?;
            ensure!(usize::from(pod.is_some()) == replicas, "not yet");
            Ok(())
        })?;
    }
    Ok(())
}

/// The lines of the status up to the first table.
pub(super) fn summary(release: &Release) -> Result<String> {
    let status = release.exec(&["sh", "-c", "onepod status || true"])?;
    Ok(status.split("\n\n").next().unwrap_or_default().to_owned())
}

/// Runs the command of the page.
pub(super) fn take_over(release: &Release) -> Result<()> {
    println!("{}", Shell::new(release)?.play(PAGE, "## Take the hosts over")?);
    release.wait_ready()
}

pub(super) fn expect_managed_by(release: &Release, manager: &Release) -> Result<()> {
    let name = format!("{}/opennebula", manager.cluster.namespace);
    let summary = until("the manager as the first problem", TIMEOUT, || {
        let summary = summary(release)?;
        let first_problem = summary.lines().nth(1).context("the status has one line")?;
        expect_words(first_problem, &[&name, "manages", "host take-over"])?;
        Ok(summary)
    })?;
    println!("{summary}");
    expect_words(
        &release.health("/metrics")?,
        &[r#"onepod_other_front_ends{role="manager"} 1"#],
    )
}

pub(super) fn expect_newcomer(release: &Release, newcomer: &Release) -> Result<()> {
    let name = format!("{}/opennebula", newcomer.cluster.namespace);
    let summary = until("the newcomer in the status", TIMEOUT, || {
        let summary = summary(release)?;
        let line = summary.lines().find(|line| line.contains(&name));
        expect_words(line.context(summary.clone())?, &["stands back"])?;
        Ok(summary)
    })?;
    println!("{summary}");
    expect_words(
        &release.health("/metrics")?,
        &[
            r#"onepod_other_front_ends{role="manager"} 0"#,
            r#"onepod_other_front_ends{role="newcomer"} 1"#,
        ],
    )
}

/// Waits until both hosts work with this front-end.
pub(super) fn wait_until_alone(release: &Release) -> Result<()> {
    until("two healthy hosts", TIMEOUT, || {
        let hosts = release.status()?["hosts"].take();
        ensure!(
            hosts["monitored"] == 2 && hosts["problems"] == json!([]),
            "{hosts}"
        );
        Ok(())
    })
}
