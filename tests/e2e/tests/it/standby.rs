//! Two front-ends: one is active, and the other takes over.

use std::net::{Ipv4Addr, UdpSocket};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::rbac::v1::RoleBinding;
use kube::Api;
use kube::api::{Patch, PatchParams};
use serde_json::json;

use crate::cluster::until;
use crate::expect::expect_words;
use crate::release::{Release, scenario};
use crate::shell::Shell;
use crate::writer::Writer;

/// The port of the API's Service on every node.
const API: u16 = 30733;
/// That of monitord's Service.
const MONITORD: u16 = 30734;

/// The claim that both front-ends mount.
const SHARED: &str = "images";
const IMAGE: &str = "/var/lib/one/datastores/1/image-of-the-test";

#[scenario]
fn two_front_ends(release: &mut Release) -> Result<()> {
    release.step("install one front-end, a host and a VM", |release| {
        release.install_with_vm(&json!({
            "service": {"api": {"type": "NodePort", "nodePort": API}, "monitord": {"type": "NodePort"}},
            "monitord": {"port": MONITORD},
        }))
    })?;
    release.step(
        "two front-ends, with volumes of their own and a shared one",
        |release| {
            // Both pods are on the node of the shared volume, so that the cluster needs none for several nodes.
            let claim = json!({
                "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": SHARED},
                "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
            });
            let two = json!({
                "replicas": 2,
                "persistence": {"size": "1Gi", "shared": {"enabled": true, "existingClaim": SHARED}},
                "extraObjects": [claim],
            });
            // Kubernetes would refuse the change of the volumes without a next step.
            release.refuses(
                &two,
                &[
                    "StatefulSet opennebula has other volumes",
                    "delete statefulset opennebula",
                ],
            )?;
            release.cluster.delete::<StatefulSet>("opennebula")?;
            release.upgrade(&two)?;
            release.wait_ready()?;
            release.exec(&["touch", IMAGE])?;
            let chosen = Shell::new(release)?.run("kubectl opennebula exec -- uname -n")?;
            ensure!(chosen.trim() == release.active()?, "the plugin chose {chosen}");
            until("a ready standby in the status", Duration::from_secs(30), || {
                expect_words(
                    &release.exec(&["onepod", "status"])?,
                    &["Standby: opennebula-", " is ready"],
                )
            })?;
            release.check_vm()
        },
    )?;
    release.step(
        "the active pod is deleted, and nobody may label the other",
        |release| {
            let access = release.cluster.get::<RoleBinding>("opennebula-route")?;
            release.cluster.delete::<RoleBinding>("opennebula-route")?;
            let old = release.active()?;
            release.cluster.delete::<Pod>(&old)?;
            let other = if old == "opennebula-0" {
                "opennebula-1"
            } else {
                "opennebula-0"
            };
            until(
                "the reason in the log of the sidecar",
                Duration::from_mins(1),
                || {
                    let logs = release.cluster.logs(&release.cluster.get(other)?);
                    let mut logs = logs.iter().filter(|(name, _)| name.ends_with("/route"));
                    let (_, log) = logs.next().context("no log")?;
                    expect_words(log, &["as active: ", "forbidden"])
                },
            )?;
            let RoleBinding {
                metadata,
                role_ref,
                subjects,
            } = access;
            let labels = metadata.labels;
            let annotations = metadata.annotations;
            release.cluster.create::<RoleBinding>(json!({
                "metadata": {"name": metadata.name, "labels": labels, "annotations": annotations},
                "roleRef": role_ref, "subjects": subjects,
            }))?;
            release.wait_ready()?;
            ensure!(release.active()? == other, "{old} is active again");
            release.exec(&["ls", IMAGE])?;
            release.check_vm()
        },
    )?;
    release.step("a handover while a client writes and a host reports", hand_over)?;
    release.step("an upgrade while a client writes", |release| {
        let writer = Writer::start(release, API)?;
        release.upgrade(&json!({"log": {"format": "json"}}))?;
        release.wait_ready()?;
        println!("{}", writer.finish()?);
        release.check_vm()
    })?;
    release.step("scaled to 0 and back", |release| {
        scale(release, 0)?;
        until("no front-end", Duration::from_mins(1), || {
            let pods = release.cluster.names::<Pod>()?;
            ensure!(
                !pods
                    .iter()
                    .any(|name| name == "opennebula-0" || name == "opennebula-1"),
                "{pods:?}"
            );
            Ok(())
        })?;
        scale(release, 2)?;
        release.wait_ready()?;
        release.check_vm()
    })
}

/// Deletes the active pod. The agent of a host keeps its socket, so connection tracking could lead its datagrams to the old pod for ever.
fn hand_over(release: &mut Release) -> Result<()> {
    let agent = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    expect_datagrams(release, &agent)?;
    let old = release.active()?;
    let writer = Writer::start(release, API)?;
    release.cluster.delete::<Pod>(&old)?;
    until("another active front-end", Duration::from_mins(1), || {
        // It keeps the entry of connection tracking from expiring.
        agent.send_to(b"\n", release.cluster.node(MONITORD)?)?;
        ensure!(release.active()? != old, "{old} is active");
        Ok(())
    })?;
    release.wait_ready()?;
    println!("{}", writer.finish()?);
    expect_datagrams(release, &agent)
}

/// Waits until the active pod receives what this socket sends to monitord's Service.
fn expect_datagrams(release: &Release, agent: &UdpSocket) -> Result<()> {
    /// More than the pod gets from DNS and its dummy host meanwhile.
    const DATAGRAMS: u64 = 100;
    let received = || -> Result<u64> {
        let counters = release.exec(&["cat", "/proc/net/snmp"])?;
        let mut udp = counters.lines().filter_map(|line| line.strip_prefix("Udp: "));
        udp.find_map(|line| line.split(' ').next()?.parse().ok())
            .context("no InDatagrams")
    };
    let service = release.cluster.node(MONITORD)?;
    until("datagrams at the active pod", Duration::from_mins(1), || {
        let before = received()?;
        for _ in 0..DATAGRAMS {
            agent.send_to(b"\n", service)?;
        }
        let count = received()? - before;
        ensure!(count >= DATAGRAMS, "{count} of {DATAGRAMS}");
        Ok(())
    })
}

/// As `kubectl scale` does.
fn scale(release: &Release, replicas: u32) -> Result<()> {
    let sets: Api<StatefulSet> = Api::namespaced(release.cluster.client(), &release.cluster.namespace);
    let patch = Patch::Merge(json!({"spec": {"replicas": replicas}}));
    let parameters = PatchParams::default();
    let call = sets.patch_scale("opennebula", &parameters, &patch);
    release.cluster.wait(call).map(drop)
}
