//! A folder that the pod and all hosts mount, which stands in for NFS.

use anyhow::Result;
use serde_json::{Value, json};

use crate::hypervisors::Hosts;
use crate::release::Release;

/// 9869 is oneadmin, whom a host knows only after it has joined.
const MOUNT: &str = "set -e
# libvirt does not know that the folder is shared.
echo MIGRATE_OPTIONS=--unsafe >>/etc/environment
install -d -o 9869 -g 9869 /srv/shared/images /srv/shared/guests /var/lib/one /var/lib/one/datastores
mount --mkdir --bind /srv/shared/images /var/lib/one/datastores/$1
mount --mkdir --bind /srv/shared/guests /var/lib/one/datastores/$2";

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
    hosts.run(&format!("set -- {images} {guests}\n{MOUNT}"))
}
