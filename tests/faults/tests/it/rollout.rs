//! The readiness that Helm sees while two front-ends are replaced.

use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};

use support::http;
use support::pod::Pod;

use crate::backup_steps;
use crate::lease::{start_standby, wait_standby};
use crate::pods::{add_second, add_second_with_backups};
use crate::prelude::*;

const TIMEOUT: Duration = Duration::from_mins(2);

/// oned waits in a pod that has the file `/tmp/wait`, and fails in one that has `/tmp/fail`.
const ONED: &str = r#"#!/bin/bash
[[ -e /tmp/fail ]] && exit 1
while [[ -e /tmp/wait ]]; do sleep 0.1; done
exec -a oned "$0.image" "$@"
"#;

fn prepare(bed: &mut TestBed) -> Result<Pod> {
    bed.pod.set("STATEFULSET_REVISION", "first");
    bed.pod.set("STATEFULSET_UPDATED_FIRST", "second-0");
    let second = add_second(bed)?;
    bed.start_with_data()?.stop()?;
    bed.image.replace_program("usr/bin/oned", ONED)?;
    Ok(second)
}

fn wait_for_renewals(bed: &TestBed, count: u64) -> Result<()> {
    let read = || {
        Ok::<u64, anyhow::Error>(
            bed.query("SELECT beat % 1000 FROM opennebula.onepod_lease")?
                .parse()?,
        )
    };
    let wanted = read()? + count;
    until("renewals", TIMEOUT, || {
        ensure!(read()? >= wanted);
        Ok(())
    })
}

#[fault]
fn a_new_standby_waits_until_its_revision_has_served(bed: &mut TestBed) -> Result<()> {
    let mut second = prepare(bed)?;
    fs::write(bed.pod.path("tmp/wait"), "")?;
    let mut active = bed.start()?;
    active.wait_unready(&["oned"])?;
    ensure!(
        active.get("/readyz?standbyok")?.status == 503,
        "it is ready without oned"
    );

    second.set("STATEFULSET_REVISION", "repair");
    start_standby(bed, &mut second)?.stop()?;

    second.set("STATEFULSET_REVISION", "first");
    let mut standby = bed.start_other(&mut second)?;
    standby.wait_unready(&["is active"])?;
    wait_for_renewals(bed, 3)?;
    let answer = standby.get("/readyz?standbyok")?;
    ensure!(
        answer.status == 503 && answer.body.starts_with("standby\n"),
        "{answer:?}"
    );
    fs::remove_file(bed.pod.path("tmp/wait"))?;
    wait_standby(&mut standby)?;
    bed.check_data()
}

#[fault]
fn only_the_pod_that_is_updated_first_exits_after_a_failed_start(bed: &mut TestBed) -> Result<()> {
    const REPEATED: &str = "is repeated in this container";
    let mut second = prepare(bed)?;
    for pod in [&bed.pod, &second] {
        fs::write(pod.path("tmp/fail"), "")?;
    }
    let mut updated_first = bed.start_other(&mut second)?;
    ensure!(updated_first.wait()? == 1, "{}", updated_first.output());
    second.expect_message(&["oned"])?;

    let mut front_end = bed.start()?;
    front_end.wait_output(REPEATED)?;
    fs::remove_file(bed.pod.path("tmp/fail"))?;
    front_end.wait_started()?;
    bed.check_data()?;
    front_end.stop()
}

/// Does the work of the sidecar and of the kubelet once, and returns whether the kubelet finds the pod ready.
fn probe(port: u16, position: &str) -> Result<bool> {
    let report =
        serde_json::json!({"own": "", "pods": {}, "label_error": null, "update": {"position": position}});
    let socket = SocketAddr::from_abstract_name(format!("onepod-route-{port}"))?;
    UnixDatagram::unbound()?.send_to_addr(report.to_string().as_bytes(), &socket)?;
    let (health, kubelet) = (([127, 0, 0, 1], port).into(), [("User-Agent", "kube-probe/1.34")]);
    Ok(http::send(health, "GET", "/readyz?standbyok", &kubelet, "")?.status == 200)
}

/// Waits for a condition during an update, in which the first pod is outdated, and the second one must not be ready.
fn during_update(what: &str, condition: impl Fn() -> Result<bool>) -> Result<()> {
    until(what, TIMEOUT, || {
        let (_, canary) = (probe(8080, "Outdated"), probe(8081, "Updated"));
        ensure!(
            !canary.unwrap_or_default(),
            support::wait::GiveUp("the canary is ready".to_owned())
        );
        ensure!(condition()?);
        Ok(())
    })
}

#[fault]
fn a_killed_canary_gets_one_attempt_and_the_former_pod_keeps_its_settings(bed: &mut TestBed) -> Result<()> {
    let mut second = prepare(bed)?;
    bed.pod.set_config("oned: {MAX_CONN: 21}")?;
    let mut former = bed.start_services()?;
    fs::write(bed.pod.path("-site/config.yaml"), "oned: {MAX_CONN: 22}")?;
    second.set("STATEFULSET_REVISION", "second");
    fs::write(second.path("tmp/wait"), "")?;

    let mut canary = bed.start_other(&mut second)?;
    during_update("the canary's start", || Ok(canary.service("oned")?.pid.is_some()))?;
    canary.kill()?;
    let canary = bed.start_other(&mut second)?;
    during_update(
        "the former front-end",
        || Ok(former.get("/readyz")?.status == 200),
    )?;
    former.wait_started()?;
    expect(
        &bed.call("one.system.config", &[])?,
        &["<MAX_CONN><![CDATA[21]]>"],
    )?;

    let generation = former.status()?["lease"]["generation"].take();
    for pod in [&former, &canary] {
        during_update("the cause", || {
            let status = pod.exec(&[], &["onepod", "status"])?.text();
            Ok(status
                .lines()
                .take(3)
                .any(|line| line.contains("its container was killed")))
        })?;
    }
    wait_for_renewals(bed, 5)?;
    ensure!(
        former.status()?["lease"]["generation"] == generation,
        "the canary has asked again"
    );
    ensure!(probe(8080, "Outdated")? && !probe(8081, "Updated")?);

    // A rollback: Kubernetes 1.35.0 replaces only ready pods.
    until("a ready outdated pod", TIMEOUT, || {
        ensure!(probe(8081, "Outdated")?);
        Ok(())
    })?;
    bed.check_data()
}

#[fault]
fn a_new_container_keeps_its_settings_only_while_its_pod_is_outdated(bed: &mut TestBed) -> Result<()> {
    prepare(bed)?;
    bed.pod.set_config("oned: {MAX_CONN: 21}")?;
    bed.pod.set("OPENNEBULA_HOSTNAME", "old-name");
    let mut container = bed.start_services()?;
    fs::write(bed.pod.path("-site/config.yaml"), "oned: {MAX_CONN: 22}")?;
    bed.pod.set("OPENNEBULA_HOSTNAME", "new-name");
    for (position, settings) in [
        ("Outdated", ["<MAX_CONN><![CDATA[21]]>", "old-name"]),
        ("Settled", ["<MAX_CONN><![CDATA[22]]>", "new-name"]),
    ] {
        until("the record of the position", TIMEOUT, || {
            probe(8080, position)?;
            let is_outdated = container
                .exec(&[], &["test", "-e", "/run/onepod/outdated"])?
                .success()
                .is_ok();
            ensure!(is_outdated == (position == "Outdated"));
            Ok(())
        })?;
        container.kill()?;
        container = bed.start_services()?;
        expect(&bed.call("one.system.config", &[])?, &settings)?;
    }
    bed.check_data()
}

#[fault]
fn the_former_pod_serves_the_cloud_that_a_failed_canary_has_restored(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("STATEFULSET_REVISION", "first");
    let mut second = add_second_with_backups(bed)?;
    second.share_volume(&bed.pod)?;
    let backup = backup_steps::create_backed_up(bed)?;
    bed.image.replace_program("usr/bin/oned", ONED)?;
    let mut former = bed.start_services()?;
    bed.call("one.group.allocate", &[Text("after-the-backup")])?;

    second.set("STATEFULSET_REVISION", "second");
    second.set("ONEPOD_RESTORE_SNAPSHOT", &backup);
    second.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    fs::write(second.path("tmp/fail"), "")?;
    let mut canary = bed.start_other(&mut second)?;
    during_update("the end of the canary", || {
        Ok(canary.output().contains("gives the lease back"))
    })?;
    ensure!(canary.wait()? == 1, "{}", canary.output());
    during_update(
        "the former front-end",
        || Ok(former.get("/readyz")?.status == 200),
    )?;
    former.wait_started()?;
    let groups = bed.call("one.grouppool.info", &[])?;
    ensure!(
        !groups.contains("after-the-backup"),
        "nothing was restored: {}",
        canary.output()
    );
    bed.check_data()
}

#[fault]
fn a_canary_whose_oned_hangs_gives_the_lease_back(bed: &mut TestBed) -> Result<()> {
    let mut second = prepare(bed)?;
    let mut former = bed.start_services()?;
    second.set("STATEFULSET_REVISION", "second");
    fs::write(second.path("tmp/wait"), "")?;
    let mut canary = bed.start_other(&mut second)?;
    during_update("the end of the canary", || {
        Ok(canary.output().contains("gives the lease back"))
    })?;
    ensure!(canary.wait()? == 1, "{}", canary.output());
    second.expect_message(&["gives the lease back, because oned"])?;
    during_update(
        "the former front-end",
        || Ok(former.get("/readyz")?.status == 200),
    )?;
    former.wait_started()?;
    bed.check_data()
}
