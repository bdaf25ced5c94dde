//! docs/api-proxy.md: planned restarts beside pyone, which repeats no call. The simulator does not show what oned's stop does to calls.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use support::http;

use super::failure::{Failure, Nodes};
use super::{create_volume, spread};
use crate::calls::Clients;
use crate::cluster::until;
use crate::expect::expect_words;
use crate::release::{FRONT_END, PASSWORD, Release, scenario};

/// Node ports.
const UPGRADES_API: u16 = 30781;
const DRAINS_API: u16 = 30782;

const UPGRADES: u32 = 10;
const DRAINS: u32 = 5;

/// It is longer than `apiProxy.waitSeconds`.
const TIMEOUT: Duration = Duration::from_mins(3);

const ONEFLOW_HOST: &str = "oneflow.api-proxy.test";
const ONEGATE_HOST: &str = "onegate.api-proxy.test";

#[test]
#[cfg_attr(
    not(all(cluster, real_packages)),
    ignore = "needs TEST_CLUSTER and TEST_REAL_PACKAGES: `cargo xtask e2e` prepares them with ONE_REPOSITORY"
)]
fn series_of_proxied_upgrades() -> Result<()> {
    scenario(series_of_proxied_upgrades, |release| {
        release.values = values(UPGRADES_API);
        release.step("install without the proxy", |release| {
            release.install(&json!({"ingress": {
                "enabled": true, "hostname": "api-proxy.test", "tls": {"enabled": false},
                "oneflow": {"hostname": ONEFLOW_HOST}, "onegate": {"hostname": ONEGATE_HOST},
            }}))
        })?;
        release.step("switch the proxy on", |release| {
            release.upgrade(&json!({"apiProxy": {"enabled": true}}))?;
            release.wait_ready()?;
            release.helm.test()
        })?;
        for run in 1..=UPGRADES {
            let mark = json!({"podAnnotations": {"run": run.to_string()}});
            let mut changes = mark.clone();
            // The proxy's pods then stop while calls wait in them.
            if run % 2 == 0 {
                changes["apiProxy"] = mark;
            }
            release.values = release.values_with(&changes);
            release.step(&format!("upgrade {run}"), |release| {
                beside_writes(release, UPGRADES_API, || upgrade(release))
            })?;
        }
        release.step("without a front-end, the wait ends with 503", |release| {
            release.upgrade(&json!({"replicas": 0, "apiProxy": {"waitSeconds": 2}}))?;
            wait_replaced(release)?;
            let answer = http::get(release.cluster.node(UPGRADES_API)?, "/RPC2")?;
            ensure!(answer.status == 503, "{}", answer.head);
            expect_words(&answer.body, &["not available for 2 s", "was not executed"])
        })?;
        release.step("switch the proxy off", |release| {
            release.upgrade(&json!({"replicas": 1, "apiProxy": {"enabled": false}}))?;
            release.wait_ready()?;
            beside_writes(release, UPGRADES_API, || Ok(()))
        })
    })
}

#[test]
#[cfg_attr(
    not(all(cluster, real_packages)),
    ignore = "needs TEST_CLUSTER, TEST_WORKERS and TEST_REAL_PACKAGES: `cargo xtask e2e` prepares them with ONE_REPOSITORY"
)]
fn series_of_proxied_drains() -> Result<()> {
    scenario(series_of_proxied_drains, |release| {
        let nodes = Nodes::new()?;
        release.values = values(DRAINS_API);
        release.step("two workers", |_| nodes.start())?;
        release.step("install two front-ends and the proxy on them", |release| {
            create_volume(release, &nodes, "nfs")?;
            release.install(&json!({
                "replicas": 2,
                "apiProxy": {"enabled": true},
                "persistence": {"accessModes": ["ReadWriteMany"], "storageClass": "nfs"},
                "podAntiAffinityPreset": "hard",
                "nodeSelector": {"worker": "yes"},
                "tolerations": [{"key": "worker", "operator": "Exists"}],
            }))
        })?;
        for run in 1..=DRAINS {
            release.step(&format!("drain {run}"), |release| {
                beside_writes(release, DRAINS_API, || {
                    let active = release.front_end()?;
                    let drained = Failure::Drain.begin(release, &nodes, &active);
                    drained.and(Failure::Drain.end(release, &nodes, &active))?;
                    spread(release)
                })
            })?;
        }
        Ok(())
    })
}

/// Trial pods and further drivers would only lengthen the series.
fn values(node_port: u16) -> Value {
    json!({
        "service": {"api": {"type": "NodePort", "nodePort": node_port}},
        "upgrade": {"trials": false},
        "hypervisors": {"drivers": ["kvm"]},
    })
}

/// Replaces the front-end, and calls `OneFlow` and `OneGate` through the Ingress before they have started.
fn upgrade(release: &Release) -> Result<()> {
    let old = release.front_end()?.metadata.uid;
    release.helm.upgrade(&release.values)?;
    until("a new front-end", TIMEOUT, || {
        ensure!(
            release.front_end()?.metadata.uid != old,
            "{FRONT_END} is the old pod"
        );
        Ok(())
    })?;
    for (host, path) in [(ONEFLOW_HOST, "/service"), (ONEGATE_HOST, "/vm")] {
        let answer = http::send_within(TIMEOUT, release.ingress, "GET", path, &[("Host", host)], "")?;
        // Only the service itself asks for a login.
        ensure!(answer.status == 401, "{host}: {} {}", answer.status, answer.body);
    }
    wait_replaced(release)
}

/// Waits until the new pods are ready, and the old ones are gone.
fn wait_replaced(release: &Release) -> Result<()> {
    release.cluster.wait_ready()?;
    until("the end of the old pods", TIMEOUT, || {
        let stops = |pod: &Pod| pod.metadata.deletion_timestamp.is_some();
        ensure!(
            !release.cluster.service_pods()?.iter().any(stops),
            "a pod is stopping"
        );
        Ok(())
    })
}

/// Makes a change while pyone writes. Each call must succeed, and be executed once.
fn beside_writes(release: &Release, node_port: u16, change: impl FnOnce() -> Result<()>) -> Result<()> {
    let clients = Clients {
        node_port,
        session: &format!("oneadmin:{}", release.cluster.secret(PASSWORD.0, PASSWORD.1)?),
        pause: Duration::from_millis(200),
    };
    let writes = clients.write_during(release, change)?;
    ensure!(
        writes.failed.is_empty() && writes.lost.is_empty() && writes.twice.is_empty(),
        "{writes:?}"
    );
    Ok(())
}
