//! A wrong password of the database, and a database that is away. The pod says so, and recovers by itself.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Pod, Secret};
use serde_json::json;
use support::wait::GiveUp;

use crate::cluster::until;
use crate::install::expect_no_leaks;
use crate::pod::{describe, expect_ready, is_ready, restarts};
use crate::release::{FRONT_END, HEALTH_PORT, Release};

/// The StatefulSet of the database, and its Secret.
const SERVER: &str = "opennebula-mariadb";
/// Also enough for a kubelet that updates a mounted Secret only by its own period, within about 90 s.
const SECRET_TIMEOUT: Duration = Duration::from_mins(4);

pub(crate) fn steps(release: &mut Release) -> Result<()> {
    release.step("wrong password", wrong_password)?;
    release.step("lost and back", lost_and_back)?;
    release.step("absent at the start", absent_at_start)?;
    release.step("no readable secrets", expect_no_leaks)
}

/// `/readyz` and the log name the setting and not the password. The same container becomes ready when the Secret is right again.
fn wrong_password(release: &mut Release) -> Result<()> {
    let right = release.cluster.secret(SERVER, "password")?;
    let wrong = "NotThePasswordOfTheDatabase42";
    let set = |release: &Release, password: &str| {
        release
            .cluster
            .patch::<Secret>(SERVER, &json!({"stringData": {"password": password}}))
    };
    set(release, wrong)?;
    release.learn_secrets();
    let (pod, reason) = restart_unready(release, "DB_PASSWORD")?;
    // A log line takes a moment through the container runtime.
    let log = until("the reason in the log", Duration::from_secs(30), || {
        let logs: String = release.cluster.logs(&pod).into_values().collect();
        ensure!(logs.contains("DB_PASSWORD"), "not there");
        Ok(logs)
    })?;
    ensure!(!reason.contains(wrong), "the password is readable in the reason");
    ensure!(!log.contains(wrong), "the password is readable in the log");
    expect_no_leaks(release)?;
    set(release, &right)?;
    release.cluster.refresh_volumes(FRONT_END)?;
    until("the pod ready", SECRET_TIMEOUT, || {
        expect_ready(release.front_end()?)
    })?;
    expect_recovered(release, &pod)
}

/// The same pod without a restart, and nothing is lost.
fn expect_recovered(release: &Release, pod: &Pod) -> Result<()> {
    release.expect_same_container(pod)?;
    ensure!(
        restarts(&release.front_end()?) == 0,
        "its container was restarted"
    );
    release.check_vm()
}

fn scale(release: &Release, replicas: i32) -> Result<()> {
    release
        .cluster
        .patch::<StatefulSet>(SERVER, &json!({"spec": {"replicas": replicas}}))
}

/// The pod is not ready without its database, and neither the container nor oned is restarted.
fn lost_and_back(release: &mut Release) -> Result<()> {
    let before = release.running()?;
    scale(release, 0)?;
    wait_for_status(release, 503)?;
    scale(release, 1)?;
    release.cluster.wait_ready()?;
    wait_for_status(release, 200)?;
    release.expect_undisturbed(&before)
}

fn wait_for_status(release: &Release, expected: u16) -> Result<()> {
    until(&format!("/readyz {expected}"), Duration::from_mins(2), || {
        let answer = release.cluster.request(FRONT_END, HEALTH_PORT, "/readyz", &[])?;
        ensure!(answer.status == expected, "{} {}", answer.status, answer.body);
        Ok(())
    })
}

/// The pod waits, names the server, and starts when the database is there.
fn absent_at_start(release: &mut Release) -> Result<()> {
    scale(release, 0)?;
    until("the end of the database", Duration::from_mins(3), || {
        let pod = release.cluster.find::<Pod>("opennebula-mariadb-0")?;
        ensure!(pod.is_none(), "it is still running");
        Ok(())
    })?;
    let (pod, _) = restart_unready(release, "opennebula-mariadb:3306")?;
    scale(release, 1)?;
    release.cluster.wait_ready()?;
    expect_recovered(release, &pod)
}

/// Deletes the front-end's pod; returns the next one with the answer of `/readyz`, which must be 503 with this text.
fn restart_unready(release: &Release, text: &str) -> Result<(Pod, String)> {
    let old = release.front_end()?.metadata.uid;
    release.cluster.delete::<Pod>(FRONT_END)?;
    until("a pod that names the reason", Duration::from_mins(3), || {
        let pod = release.front_end()?;
        ensure!(pod.metadata.uid != old, "{}", describe(&pod));
        if is_ready(&pod) {
            return Err(GiveUp("the pod is ready without its database".to_owned()).into());
        }
        let answer = release.cluster.request(FRONT_END, HEALTH_PORT, "/readyz", &[])?;
        ensure!(
            answer.status == 503,
            "the status is not 503: {} {}",
            answer.status,
            answer.body
        );
        ensure!(
            answer.body.contains(text),
            "no {text:?}: {} {}",
            answer.status,
            answer.body
        );
        Ok((pod, answer.body))
    })
}
