//! Upgrades that migrate the database and fail, at each point. The cloud works afterwards, on one of the two releases.

use std::env;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Service;
use serde_json::{Value, json};
use support::opennebula::Value as Argument;

use crate::cluster::until;
use crate::expect::expect_failure;
use crate::release::{Release, scenario, vm_values};
use crate::shell::{Shell, blocks};

const PAGE: &str = include_str!("../../../../docs/rollback.md");
const API_SERVICE: &str = "opennebula-api";

#[test]
#[cfg_attr(
    not(all(cluster, older_image)),
    ignore = "needs TEST_CLUSTER and TEST_OLDER_TAG: `cargo xtask e2e` prepares them"
)]
fn failed_upgrades() -> Result<()> {
    scenario(failed_upgrades, steps)
}

#[test]
#[cfg_attr(
    not(all(cluster, older_image, helm3, long)),
    ignore = "needs TEST_CLUSTER, TEST_OLDER_TAG, TEST_HELM3 and TEST_LONG: `cargo xtask e2e failed_upgrades` prepares them"
)]
fn failed_upgrades_with_helm3() -> Result<()> {
    scenario(failed_upgrades_with_helm3, |release| {
        release.helm.program = env::var_os("TEST_HELM3").context("TEST_HELM3 is not set")?.into();
        steps(release)
    })
}

fn steps(release: &mut Release) -> Result<()> {
    let tag = env::var("TEST_OLDER_TAG").context("TEST_OLDER_TAG is not set")?;
    release.step("install the older release", |release| {
        release.install_with_vm(&json!({"image": {"tag": tag}}))
    })?;
    let older = version(release)?;
    release.step("a manifest is rejected", |release| rejected(release, &older))?;
    release.step("a timeout after the migration", |release| {
        timeout(release, &older)
    })?;
    release.step(
        "a hook fails after the new release has accepted changes",
        |release| late_failure(release, &older),
    )?;
    release.step("the documented end of pending-rollback", |release| {
        Shell::new(release)?.run(&commands("## After a refused rollback")?)?;
        release.helm.upgrade_with(&vm_values(), &["--dry-run=server"])
    })?;
    release.step("a rollback while the API does not answer", without_api)?;
    release.step("the documented way back", |release| {
        way_back(release, &tag, &older)
    })
}

/// The pod is not replaced. It accepts changes at once, and also if they were to be refused for an hour and Helm rolls back.
fn rejected(release: &Release, older: &str) -> Result<()> {
    let before = release.running()?;
    let invalid = json!([{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "Not_Valid"}}]);
    let mut values = newer("extraObjects", invalid);
    expect_failure(release.helm.upgrade(&values), &["Not_Valid"])?;
    expect_working(release, older)?;
    values["upgrade"] = json!({"quiesce": {"hold": 3600}});
    let upgrade = release
        .helm
        .upgrade_with(&values, &[release.helm.rollback_flag()?]);
    expect_failure(upgrade, &["has been rolled back"])?;
    expect_working(release, older)?;
    release.expect_undisturbed(&before)
}

/// The new front-end works, but another container keeps its pod from becoming ready.
fn timeout(release: &mut Release, older: &str) -> Result<()> {
    let written = write(release)?;
    let mut container = container(release, "trap 'exit 0' TERM; sleep infinity & wait")?;
    container["readinessProbe"] = json!({"tcpSocket": {"port": 9}});
    // The preflight would refuse this container.
    let annotations = json!({"opennebula-skip-trial": container["name"]});
    let mut values = newer("extraContainers", json!([container]));
    values["podAnnotations"] = annotations;
    // The old pod must stop and the new one must migrate in this time.
    let seconds = if env::var_os("TEST_REAL_PACKAGES").is_some() {
        150
    } else {
        90
    };
    let arguments = [release.helm.rollback_flag()?, &format!("--timeout={seconds}s")];
    release.replace_pod(|release| {
        expect_failure(release.helm.upgrade_with(&values, &arguments), &["deadline"])
    })?;
    let stages = release.status()?["stages"].to_string();
    ensure!(stages.contains("before it has accepted any change"), "{stages}");
    read(release, written)?;
    expect_working(release, older)
}

/// Helm's rollback is refused, and says why.
fn late_failure(release: &Release, older: &str) -> Result<()> {
    let pod = json!({
        "restartPolicy": "Never",
        "securityContext": release.front_end()?.spec.and_then(|spec| spec.security_context),
        "containers": [container(release, "exit 1")?],
    });
    let annotations = json!({"helm.sh/hook": "post-upgrade", "helm.sh/hook-delete-policy": "hook-failed"});
    let hook = json!([{
        "apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "fails", "annotations": annotations},
        "spec": {"backoffLimit": 0, "template": {"spec": pod}},
    }]);
    let arguments = [release.helm.rollback_flag()?, "--timeout=8m"];
    let upgrade = release
        .helm
        .upgrade_with(&newer("extraObjects", hook), &arguments);
    expect_failure(upgrade, &["The cloud stays on OpenNebula"])?;
    expect_status(release, "pending-rollback")?;
    let running = version(release)?;
    ensure!(running != older, "OpenNebula {older} runs");
    expect_working(release, &running)
}

fn without_api(release: &mut Release) -> Result<()> {
    let before = release.running()?;
    let written = write(release)?;
    let selector = |value: Value| json!({"spec": {"selector": {"nobody": value}}});
    release
        .cluster
        .patch::<Service>(API_SERVICE, &selector(json!("has-it")))?;
    expect_failure(release.helm.rollback_to(1), &["The cloud stays on OpenNebula"])?;
    release
        .cluster
        .patch::<Service>(API_SERVICE, &selector(Value::Null))?;
    read(release, written)?;
    release.expect_undisturbed(&before)
}

/// The last deployed revision is the older release, the newer one runs, and a refused rollback is pending.
fn way_back(release: &mut Release, tag: &str, older: &str) -> Result<()> {
    expect_status(release, "pending-rollback")?;
    let written = write(release)?;
    let dumps = release.exec(&["ls", "-t", "/var/lib/one/backups/db"])?;
    let dump = dumps.lines().next().context("there is no dump")?;
    let commands = commands("## Back to an older release")?;
    let commands = commands.replace("NAME", dump).replace("OLDER", tag);
    Shell::new(release)?.run(&commands)?;
    release.wait_ready()?;
    expect_status(release, "deployed")?;
    ensure!(read(release, written).is_err(), "the dump was not restored");
    release.exec(&[
        "sh",
        "-c",
        "grep -q written /var/lib/one/backups/db/before-import-*.sql",
    ])?;
    expect_working(release, older)?;
    release.check_vm()
}

/// The values of the newer release, with one more.
fn newer(name: &str, value: Value) -> Value {
    let mut values = vm_values();
    values[name] = value;
    values
}

/// A container like the front-end's.
fn container(release: &Release, script: &str) -> Result<Value> {
    let pod = serde_json::to_value(release.front_end()?)?;
    let own = &pod["spec"]["containers"][0];
    Ok(json!({
        "name": "other", "image": own["image"], "securityContext": own["securityContext"], "command": ["/bin/sh", "-c", script],
    }))
}

/// The first block of a section.
fn commands(heading: &str) -> Result<String> {
    let block = blocks(PAGE, heading)?.into_iter().next();
    Ok(block.with_context(|| format!("{heading} has no commands"))?.1)
}

fn expect_status(release: &Release, expected: &str) -> Result<()> {
    let status = release.helm.status()?;
    ensure!(status == expected, "the release is {status}");
    Ok(())
}

/// This release runs, and accepts changes.
fn expect_working(release: &Release, expected: &str) -> Result<()> {
    until("changes are accepted", Duration::from_secs(30), || write(release))?;
    let running = version(release)?;
    ensure!(running == expected, "OpenNebula {running} runs");
    Ok(())
}

fn version(release: &Release) -> Result<String> {
    release.call("one.system.version", &[])
}

/// Creates a VM on hold, and returns its number.
fn write(release: &Release) -> Result<i64> {
    let template = Argument::Text("NAME = written\nCPU = 0.1\nMEMORY = 64");
    Ok(release
        .call("one.vm.allocate", &[template, Argument::Bool(true)])?
        .parse()?)
}

fn read(release: &Release, vm: i64) -> Result<()> {
    release.call("one.vm.info", &[Argument::Int(vm)]).map(drop)
}
