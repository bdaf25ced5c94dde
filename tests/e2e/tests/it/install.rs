//! Installing, using and removing a release with the chart's defaults, as a user does.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, Event, PersistentVolumeClaim, Pod, Secret};
use kube::ResourceExt as _;
use serde_json::{Value, json};
use support::container::Service;
use support::leaks::Text;

use crate::cluster::{Cluster, Object, until};
use crate::demo;
use crate::expect::expect_words;
use crate::release::{DUMMY, FRONT_END, HEALTH_PORT, Release, scenario};

/// What the chart's Job creates. The search for leaks would prove nothing without them.
const GENERATED: [&str; 10] = [
    "opennebula-local-backup/password",
    "opennebula-mariadb/password",
    "opennebula-mariadb/root-password",
    "opennebula-mariadb/tls.crt",
    "opennebula-mariadb/tls.key",
    "opennebula/fireedge-key",
    "opennebula/one-key",
    "opennebula/oneadmin-password",
    "opennebula/serveradmin-secret",
    "opennebula/ssh-private-key",
];

/// An install without any values, with a host and a VM. Nothing is lost when pod or oned are killed, or when the release is removed and
/// installed again.
#[scenario]
fn install_and_use(release: &mut Release) -> Result<()> {
    release.step("helm install without values", install_defaults)?;
    release.step("helm test", helm_test)?;
    release.step("login with the generated password", |release| release.login())?;
    release.step("more drivers by the values of make up", add_drivers)?;
    release.step(
        "the commands of make up lead to a running VM",
        demo::follow_instructions,
    )?;
    release.step("a host and a VM", Release::create_vm)?;
    release.step("status as a page, as JSON and by onepod", status)?;
    release.step("no readable secrets", expect_no_leaks)?;
    release.step("pod deleted", delete_pod)?;
    release.step("oned killed", kill_oned)?;
    release.step("uninstall keeps volumes and Secrets", uninstall)?;
    release.step("install again on them", install_again)?;
    release.step("no readable secrets at the end", expect_no_leaks)
}

/// The same chart works with Helm 3.
#[test]
#[cfg_attr(
    not(all(cluster, helm3)),
    ignore = "needs TEST_CLUSTER and TEST_HELM3: `cargo xtask e2e` prepares them"
)]
fn helm3() -> Result<()> {
    scenario(helm3, |release| {
        let program = std::env::var_os("TEST_HELM3").context("TEST_HELM3 is not set")?;
        release.helm.program = PathBuf::from(program);
        release.step("helm install without values", install_defaults)?;
        release.step("helm test", helm_test)?;
        release.step("login with the generated password", |release| release.login())
    })
}

fn install_defaults(release: &mut Release) -> Result<()> {
    release.helm.install_defaults()?;
    release.cluster.wait_ready()?;
    release.learn_secrets();
    let names: Vec<_> = release.secrets.names().collect();
    ensure!(names == GENERATED, "the Job created {names:?}, not {GENERATED:?}");
    Ok(())
}

/// `helm test` runs `onepod verify` in a pod.
pub(crate) fn helm_test(release: &mut Release) -> Result<()> {
    release.helm.test()?;
    let pods = release.cluster.list::<Pod>()?;
    let mut tests = pods.iter().filter(|pod| {
        pod.annotations()
            .get("helm.sh/hook")
            .is_some_and(|hook| hook == "test")
    });
    let output = tests.any(|pod| release.cluster.logs(pod).values().any(|log| !log.is_empty()));
    ensure!(output, "the test's pod printed nothing");
    Ok(())
}

fn add_drivers(release: &mut Release) -> Result<()> {
    let mut drivers = release.hypervisors()?;
    ensure!(!drivers.is_empty(), "oned has the drivers {drivers:?}");
    ensure!(
        !drivers.iter().any(|name| name == DUMMY),
        "a dummy driver is enabled: oned has the drivers {drivers:?}"
    );
    release.replace_pod(|release| release.upgrade(&demo::values()?))?;
    drivers.push(DUMMY.to_owned());
    let found = release.hypervisors()?;
    ensure!(
        found == drivers,
        "oned has the drivers {found:?}, not {drivers:?}"
    );
    Ok(())
}

fn status(release: &mut Release) -> Result<()> {
    let browser = [(
        "Accept",
        "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8",
    )];
    let page = release
        .cluster
        .request(FRONT_END, HEALTH_PORT, "/status", &browser)?
        .success()?;
    expect_words(&page.to_lowercase(), &["<!doctype html>", "oned", "fireedge"])?;
    ensure!(
        !Service::list(&release.status()?)?.is_empty(),
        "/status has no services"
    );
    expect_words(&release.exec(&["onepod", "status"])?, &["oned"])
}

/// No value of a Secret is in a log, in an object that shows configuration or environment of a pod, in an event, or in Helm's output.
pub(crate) fn expect_no_leaks(release: &mut Release) -> Result<()> {
    release.learn_secrets();
    let cluster = &release.cluster;
    let pods = cluster.list::<Pod>()?;
    let logs: Vec<Text> = pods.iter().flat_map(|pod| cluster.logs(pod)).collect();
    ensure!(logs.iter().any(|(_, log)| !log.is_empty()), "no pod has a log");
    let mut texts = vec![("Helm's output".to_owned(), release.helm.rendered()?)];
    texts.extend(logs);
    texts.extend(objects::<Pod>(cluster)?);
    texts.extend(objects::<ConfigMap>(cluster)?);
    texts.extend(objects::<StatefulSet>(cluster)?);
    texts.extend(objects::<Job>(cluster)?);
    texts.extend(objects::<Event>(cluster)?);
    release.secrets.expect_absent(texts)
}

fn objects<K: Object>(cluster: &Cluster) -> Result<Vec<Text>> {
    let objects = cluster.list::<K>()?.into_iter();
    objects
        .map(|object| {
            Ok((
                format!("{} {}", K::kind(&()), object.name_any()),
                serde_json::to_string(&object)?,
            ))
        })
        .collect()
}

fn delete_pod(release: &mut Release) -> Result<()> {
    let file = "/var/lib/one/datastores/1/e2e";
    release.exec(&["sh", "-c", &format!("echo marked > {file}")])?;
    let secrets = release.cluster.secrets()?;
    release.replace_pod(|release| release.cluster.delete::<Pod>(FRONT_END))?;
    ensure!(release.exec(&["cat", file])? == "marked\n", "{file} was lost");
    // The credentials of the services are on the volume too.
    helm_test(release)?;
    release.check_vm()?;
    ensure!(release.cluster.secrets()? == secrets, "a Secret changed");
    Ok(())
}

/// oned restarts in the same container, and no login fails afterwards.
fn kill_oned(release: &mut Release) -> Result<()> {
    let before = release.running()?;
    let pid = before.oned.pid.context("/status has no pid of oned")?;
    release.exec(&["kill", "-9", &pid.to_string()])?;
    until("another oned", Duration::from_mins(2), || {
        let status = release.status()?;
        let now = release.running()?.oned;
        let restarted = now.pid.is_some_and(|now| now != pid) && now.restarts > before.oned.restarts;
        ensure!(
            restarted && now.state == "ready" && status["ready"] == true,
            "oned is {}",
            now.state
        );
        Ok(())
    })?;
    release.health("/readyz").context("/readyz")?;
    release.pyone::<Value>(&["logins", "--times", "30"])?;
    release.expect_same_container(&before.pod)?;
    release.check_vm()
}

fn uninstall(release: &mut Release) -> Result<()> {
    expect_no_leaks(release)?; // the logs are gone with the pods
    let cluster = release.cluster.clone();
    let kept = || -> Result<_> {
        let secrets: Vec<_> = lasting_secrets(&cluster)?.iter().map(Secret::name_any).collect();
        Ok((cluster.names::<PersistentVolumeClaim>()?, secrets))
    };
    let before = kept()?;
    release.helm.uninstall()?;
    until("the end of the pods", Duration::from_mins(3), || {
        ensure!(cluster.service_pods()?.is_empty(), "there are still some");
        Ok(())
    })?;
    let after = kept()?;
    ensure!(after == before, "kept: {after:?}, before: {before:?}");
    let (claims, secrets) = after;
    ensure!(!claims.is_empty(), "no claim is kept");
    ensure!(!secrets.is_empty(), "no Secret is kept");
    Ok(())
}

fn install_again(release: &mut Release) -> Result<()> {
    let before = secret_data(&lasting_secrets(&release.cluster)?);
    release.install(&json!({}))?;
    ensure!(
        secret_data(&lasting_secrets(&release.cluster)?) == before,
        "a Secret changed"
    );
    release.login()?;
    release.check_vm()
}

/// Without the Secret of the value `cloud`, which comes and goes with the release.
fn lasting_secrets(cluster: &Cluster) -> Result<Vec<Secret>> {
    let mut secrets = cluster.secrets()?;
    secrets.retain(|secret| secret.name_any() != "opennebula-declared");
    Ok(secrets)
}

/// The contents of Secrets, whose metadata may change.
pub(crate) fn secret_data(secrets: &[Secret]) -> Vec<Value> {
    secrets.iter().map(|secret| json!(secret.data)).collect()
}
