//! The cloud's data, which every upgrade must keep: a VM in the database, a disk image on the volume, and what a client writes meanwhile.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt as _;
use serde_json::{Value, json};

use crate::cases::Notes;
use crate::cluster::{READY_TIMEOUT, until};
use crate::release::{Release, merge};
use crate::writer::{Writer, Writes};

const DISK_IMAGE: &str = "/var/lib/one/datastores/1/image";
/// Helm's timeout and the rollback after it fit into this time.
const LONGEST_OUTAGE: Duration = Duration::from_mins(8);

/// Installs a release with a VM and a disk image. The node port is for the writer.
pub(crate) fn install(release: &mut Release, node_port: u16, values: &Value) -> Result<()> {
    let service = json!({"service": {"api": {"type": "NodePort", "nodePort": node_port}}});
    merge(&mut release.values, &service);
    release.install_with_vm(values)?;
    release.exec(&["touch", DISK_IMAGE]).map(drop)
}

/// Does something while a client writes. Afterwards the cloud must serve that client, and have all of its data.
pub(crate) fn keep(
    release: &mut Release,
    notes: &mut Notes,
    change: impl FnOnce(&mut Release, &mut Notes) -> Result<()>,
) -> Result<Writes> {
    let port = release.values["service"]["api"]["nodePort"]
        .as_u64()
        .context("the API has no node port")?;
    let writer = Writer::with_patience(release, port.try_into()?, LONGEST_OUTAGE)?;
    change(release, notes)?;
    release.wait_ready()?;
    let writes = writer.finish()?;
    notes.add(&writes);
    check(release)?;
    Ok(writes)
}

/// The same for an upgrade that must pass; returns Helm's output.
pub(crate) fn upgrade(release: &mut Release, notes: &mut Notes, changes: &Value) -> Result<String> {
    let mut output = String::new();
    keep(release, notes, |release, notes| {
        let values = release.values_with(changes);
        let helm = release.helm.try_upgrade(&values, &[])?;
        notes.add_helm(&helm);
        output = helm.text();
        helm.success()?;
        release.values = values;
        Ok(())
    })?;
    Ok(output)
}

/// The VM and the disk image must exist, and no claim with data may wait for its deletion.
pub(crate) fn check(release: &Release) -> Result<()> {
    for claim in release.cluster.list::<PersistentVolumeClaim>()? {
        let is_ephemeral = !claim.owner_references().is_empty();
        ensure!(
            is_ephemeral || claim.metadata.deletion_timestamp.is_none(),
            "the claim {} is being deleted",
            claim.name_any()
        );
    }
    if has_volume(release) {
        release.exec(&["ls", DISK_IMAGE])?;
    }
    release.check_vm()
}

pub(crate) fn has_volume(release: &Release) -> bool {
    release.values["persistence"]["enabled"] != false
}

/// Deletes a claim, and the pod that would keep it.
pub(crate) fn lose(release: &Release, claim: &str, pod: &str) -> Result<()> {
    release.cluster.delete::<PersistentVolumeClaim>(claim)?;
    release.cluster.delete::<Pod>(pod)?;
    until("the end of the claim", READY_TIMEOUT, || {
        ensure!(
            release.cluster.find::<PersistentVolumeClaim>(claim)?.is_none(),
            "it exists"
        );
        Ok(())
    })
}

/// A small claim of the default class.
pub(crate) fn claim(name: &str) -> Value {
    json!({"metadata": {"name": name}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})
}
