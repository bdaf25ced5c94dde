//! Two front-ends: the last working pod stays until a new revision has served.

use std::env;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use support::opennebula::Value::Text;

use crate::cluster::until;
use crate::expect::expect_words;
use crate::nodes::failure::Nodes;
use crate::pod::{is_ready, restarts};
use crate::release::{CONTAINER, FRONT_END, HEALTH_PORT, Release, scenario};
use crate::shell::Shell;

const CANARY: &str = "opennebula-1";
const TIMEOUT: Duration = Duration::from_mins(4);

/// The sidecar reports a lack of memory a moment after the failure.
const CAUSE_TIMEOUT: Duration = Duration::from_secs(20);

/// Longer than the readiness probe tolerates.
const STALL_SECONDS: u32 = 15;

/// A setting of oned that has no effect here.
const SETTING: &str = "MONITORING_INTERVAL_MARKET";

#[scenario]
fn canary_protects_the_last_pod(release: &mut Release) -> Result<()> {
    release.step("install two front-ends", install)?;
    steps(release, 601)?;
    release.step("OnDelete leaves the handover to the operator", on_delete)
}

/// It runs alone, because the controller is that of the whole cluster.
#[scenario]
fn series_of_controllers(release: &mut Release) -> Result<()> {
    let nodes = Nodes::new()?;
    release.step("install two front-ends", install)?;
    let mut controllers = [("1.35.0", 601), ("1.37", 602)].into_iter();
    let result = controllers.try_for_each(|(controller, setting)| {
        release.step(&format!("the controller of {controller}"), |_| {
            nodes.run(&["statefulset-controller", controller])
        })?;
        steps(release, setting)
    });
    result.and(nodes.run(&["statefulset-controller", "1.34"]))
}

#[test]
#[cfg_attr(
    not(all(cluster, older_image, long)),
    ignore = "needs TEST_CLUSTER, TEST_OLDER_TAG and TEST_LONG: `cargo xtask e2e canary_with_migration` prepares them"
)]
fn canary_with_migration() -> Result<()> {
    scenario(canary_with_migration, |release| {
        let version = |release: &Release| release.call("one.system.version", &[]);
        release.values = json!({"image": {"tag": env::var("TEST_OLDER_TAG")?}});
        release.step("install the older release", install)?;
        let (older, revision) = (version(release)?, release.cluster.deployed_revision()?);
        release.forget("image");
        release.step("the canary migrates, and fails", |release| {
            release.helm.upgrade(&release.values_with(&missing_driver()))?;
            expect_cause(release, &["driver"])?;
            until("a change in the older release", TIMEOUT, || {
                ensure!(version(release)? == older);
                release.call("one.group.allocate", &[Text("written")])
            })?;
            roll_back(release, revision)?;
            release.check_vm()
        })?;
        release.step("the canary migrates, and serves", |release| {
            release.helm.upgrade_with(&release.values, &["--wait"])?;
            ensure!(version(release)? != older, "OpenNebula {older} runs");
            expect_words(&release.call("one.grouppool.info", &[])?, &["written"])?;
            release.check_vm()
        })?;
        release.step("maintenance mode and back", |release| {
            release.upgrade(&json!({"maintenance": {"enabled": true}}))?;
            until("the pod of maintenance mode", TIMEOUT, || {
                let command = ["grep", "-q", "sh", "/proc/1/comm"];
                release.cluster.exec(FRONT_END, CONTAINER, &command)?.success()
            })?;
            release.forget("maintenance");
            release.helm.upgrade_with(&release.values, &["--wait"])?;
            release.check_vm()
        })
    })
}

#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER, TEST_LONG, TEST_EARLIER_CHART and TEST_EARLIER_TAG"
)]
fn canary_and_earlier_release() -> Result<()> {
    scenario(canary_and_earlier_release, |release| {
        let earlier = PathBuf::from(env::var("TEST_EARLIER_CHART").context("TEST_EARLIER_CHART")?);
        let chart = std::mem::replace(&mut release.helm.chart, earlier);
        release.values = json!({"image": {"tag": env::var("TEST_EARLIER_TAG")?}});
        release.step("install the earlier release", install)?;
        let revision = release.cluster.deployed_revision()?;
        release.helm.chart = chart;
        release.forget("image");
        release.step("upgrade", |release| {
            release.helm.upgrade_with(&release.values, &["--wait"])?;
            release.check_vm()
        })?;
        release.step("the way back", |release| {
            roll_back(release, revision)?;
            release.check_vm()
        })
    })
}

pub(crate) fn missing_driver() -> Value {
    let driver = json!({"EXECUTABLE": "/var/lib/one/addons/one_vmm_site", "TYPE": "xml"});
    json!({"config": {"oned": {"VM_MAD[NAME=site]": driver, SETTING: 599}}})
}

fn roll_back(release: &Release, revision: u32) -> Result<()> {
    let command = format!("helm rollback opennebula {revision} --namespace opennebula --wait --timeout 4m");
    Shell::new(release)?.run(&command).map(drop)
}

fn install(release: &mut Release) -> Result<()> {
    // Both pods are on the node of the shared volume, so that the cluster needs none for several nodes.
    let claim = json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "images"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    });
    release.install_with_vm(&json!({
        "replicas": 2,
        "persistence": {"size": "1Gi", "shared": {"enabled": true, "existingClaim": "images"}},
        "extraObjects": [claim],
        "upgrade": {"trials": false},
        "config": {"oned": {SETTING: 600}},
    }))
}

fn steps(release: &mut Release, setting: u32) -> Result<()> {
    let former: Pod = release.cluster.get(FRONT_END)?;
    let revision = release.cluster.deployed_revision()?;
    let before = release.config(SETTING)?;
    let expect_former = |release: &Release| {
        until("the former front-end", TIMEOUT, || {
            ensure!(release.active()? == FRONT_END, "the canary is active");
            release.health("/readyz")
        })?;
        let pod: Pod = release.cluster.get(FRONT_END)?;
        ensure!(pod.metadata.uid == former.metadata.uid, "the pod was replaced");
        ensure!(restarts(&pod) == restarts(&former), "the container was restarted");
        ensure!(release.config(SETTING)? == before, "it has the new settings");
        release.check_vm()
    };
    let mut generation = 0;
    release.step("a revision whose oned cannot start", |release| {
        release.helm.upgrade(&release.values_with(&missing_driver()))?;
        // The former pod must ignore the new file in its mount.
        release.cluster.refresh_volumes(FRONT_END)?;
        expect_cause(release, &["oned", "driver", "Roll back"])?;
        expect_former(release)?;
        generation = lease_generation(release)?;
        Ok(())
    })?;
    release.step("the former pod outlasts a stall of its oned", |release| {
        let stall = format!("pkill -STOP -x oned; sleep {STALL_SECONDS}; pkill -CONT -x oned");
        release.exec(&["sh", "-c", &stall])?;
        ensure!(!is_ready(&release.cluster.get(CANARY)?), "the canary is ready");
        expect_former(release)
    })?;
    release.step("Helm reports the rollback as a success", |release| {
        roll_back(release, revision)?;
        expect_former(release)?;
        ensure!(
            lease_generation(release)? == generation,
            "the lease has moved again"
        );
        expect_cause(release, &["driver"])
    })?;
    release.step("a good revision takes one handover", |release| {
        release.values = release.values_with(&json!({"config": {"oned": {SETTING: setting}}}));
        release.helm.upgrade_with(&release.values, &["--wait"])?;
        ensure!(release.config(SETTING)? == setting.to_string());
        let handovers = lease_generation(release)? - generation;
        ensure!(handovers == 1, "{handovers} handovers");
        for pod in [FRONT_END, CANARY] {
            let lines = first_lines(release, pod)?;
            ensure!(!lines.contains("could not start"), "{lines}");
        }
        release.check_vm()
    })
}

fn on_delete(release: &mut Release) -> Result<()> {
    let generation = lease_generation(release)?;
    let standby: Pod = release.cluster.get(FRONT_END)?;
    release.upgrade(&json!({"updateStrategy": {"type": "OnDelete"}, "podAnnotations": {"run": "2"}}))?;
    release.cluster.delete::<Pod>(FRONT_END)?;
    until("a ready standby of the new revision", TIMEOUT, || {
        let pod: Pod = release.cluster.get(FRONT_END)?;
        ensure!(pod.metadata.uid != standby.metadata.uid && is_ready(&pod));
        Ok(())
    })?;
    ensure!(
        lease_generation(release)? == generation,
        "the standby has taken over"
    );
    Ok(())
}

/// Waits until the first lines of the status have the cause of the failed start, in both pods.
pub(crate) fn expect_cause(release: &Release, words: &[&str]) -> Result<()> {
    for pod in [CANARY, FRONT_END] {
        let expect = |words| expect_words(&first_lines(release, pod)?, words);
        until("the failed start in the status", TIMEOUT, || {
            expect(&["A new revision could not start in opennebula-1"])
        })?;
        until("its cause", CAUSE_TIMEOUT, || expect(words))?;
        let public = release
            .cluster
            .request(pod, HEALTH_PORT, "/status", &[])?
            .success()?;
        let failure = &serde_json::from_str::<Value>(&public)?["checks"]["failed_start"];
        ensure!(failure["last_line"].is_null(), "output needs no login: {failure}");
    }
    Ok(())
}

fn first_lines(release: &Release, pod: &str) -> Result<String> {
    let status = release
        .cluster
        .exec(pod, CONTAINER, &["onepod", "status"])?
        .text();
    Ok(status.lines().take(4).collect::<Vec<_>>().join("\n"))
}

/// How often the lease has been taken.
pub(crate) fn lease_generation(release: &Release) -> Result<u64> {
    let lease = release.status()?["lease"].take();
    lease["generation"].as_u64().with_context(|| lease.to_string())
}
