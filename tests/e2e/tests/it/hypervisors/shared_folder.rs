//! A folder that the pod and all hosts mount, which stands in for NFS.

use anyhow::Result;
use serde_json::{Value, json};

use crate::hypervisors::Hosts;
use crate::release::Release;

/// The claim `datastores` and its volume, for `extraObjects`.
pub(super) fn objects(release: &Release, hosts: &Hosts) -> Value {
    let (name, size) = (&release.cluster.namespace, json!({"storage": "1Gi"}));
    let volume = json!({
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name},
        "spec": {"accessModes": ["ReadWriteMany"], "capacity": size, "hostPath": {"path": hosts.folder.path().join("shared")}},
    });
    let claim = json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "datastores"},
        "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": size}, "storageClassName": "", "volumeName": name},
    });
    json!([volume, claim])
}

/// `images` and `guests` are the ids of the datastores.
pub(super) fn mount(hosts: &Hosts, images: &str, guests: &str) -> Result<()> {
    hosts.share_datastore(images, "images")?;
    hosts.share_datastore(guests, "guests")
}
