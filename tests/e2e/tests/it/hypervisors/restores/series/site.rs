//! The installation of the series: its datastores and images, and a gate that holds the drivers.

use anyhow::Result;
use serde_json::json;
use support::hypervisors::TUNE_DRIVERS;
use support::opennebula::Value::{Bool, Int, Text};

use crate::hypervisors::cloud::publish;
use crate::hypervisors::{Host, Hosts, disks, setup, shared_folder};
use crate::release::Release;

pub(super) const BACKUP_DATASTORE: i64 = 104;
pub(super) const SECOND_LOCAL_DATASTORE: i64 = 105;
pub(super) const NIC: &str = "NIC=[NETWORK_ID=0]";

/// While this file exists on a host, each driver script waits at its first command there.
const GATE: &str = "/run/gate";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Storage {
    LocalQcow2,
    LocalRaw,
    Shared,
    Ceph,
}

impl Storage {
    pub(super) const ALL: [Self; 4] = [Self::LocalQcow2, Self::LocalRaw, Self::Shared, Self::Ceph];

    pub(super) fn is_local(self) -> bool {
        matches!(self, Self::LocalQcow2 | Self::LocalRaw)
    }

    pub(super) fn format(self) -> &'static str {
        match self {
            Self::LocalQcow2 | Self::Shared => "qcow2",
            Self::LocalRaw | Self::Ceph => "raw",
        }
    }

    pub(super) fn image_datastore(self) -> i64 {
        match self {
            Self::LocalQcow2 | Self::LocalRaw => 1,
            Self::Ceph => 100,
            Self::Shared => 102,
        }
    }

    pub(super) fn system_datastore(self) -> i64 {
        if self.is_local() {
            0
        } else {
            self.image_datastore() + 1
        }
    }

    /// The attributes of a disk that is a clone of this storage's image.
    pub(super) fn image(self) -> String {
        // Only the shared folder is on the machine's disk, for which QEMU need not wait.
        let cache = if self == Self::Shared { "unsafe" } else { "none" };
        format!("IMAGE={self:?}, IMAGE_UNAME=oneadmin, CACHE={cache}")
    }
}

#[derive(Clone, Copy)]
pub(super) struct Site<'a> {
    pub(super) release: &'a Release,
    pub(super) hosts: &'a Hosts,
}

impl<'a> Site<'a> {
    pub(super) fn host(self, id: i64) -> &'a Host {
        if id == 0 {
            &self.hosts.first
        } else {
            &self.hosts.second
        }
    }

    pub(super) fn hold_drivers(self) -> Result<()> {
        self.hosts.run(&format!(
            "touch {GATE}; echo 'while [ $USER = oneadmin ] && [ -e {GATE} ]; do sleep 1; done' >/etc/ssh/sshrc"
        ))
    }

    pub(super) fn release_drivers(self) -> Result<()> {
        self.hosts.run(&format!("rm {GATE}"))
    }
}

pub(super) fn install(release: &mut Release, hosts: &Hosts) -> Result<()> {
    let mount = |folder, id| json!({"name": "datastores", "subPath": folder, "mountPath": format!("/var/lib/one/datastores/{id}")});
    release.values = json!({
        "extraObjects": shared_folder::objects(release, hosts),
        "extraVolumes": [{"name": "datastores", "persistentVolumeClaim": {"claimName": "datastores"}}],
        "extraVolumeMounts": [mount("images", 102), mount("guests", 103)],
        // Other scenarios cover these parts, which take a minute of each restore.
        "upgrade": {"preflight": false, "quiesce": {"enabled": false}},
        "fireedge": {"enabled": false},
        "oneflow": {"enabled": false},
        "hypervisors": {"drivers": ["qemu"]},
        "config": {
            "oned": {"SCHED_MAX_WND_LENGTH": 1, "DATASTORE_CAPACITY_CHECK": "no"},
            // More frequent probes of this many guests would take half of the hosts' processor time.
            "monitord": {"PROBES_PERIOD": {"STATE_VM": 90, "SYNC_STATE_VM": 15}},
        },
    });
    shared_folder::mount(hosts, "102", "103")?;
    setup::install_with_hosts(release, hosts)?;
    setup::add_ceph_and_tenants(release, hosts)?;
    release.exec(&[
        "sh",
        "-c",
        &format!("cd /var/lib/one/remotes/etc && {TUNE_DRIVERS}"),
    ])?;
    hosts.run(&format!("cd /var/tmp/one/etc && {TUNE_DRIVERS}"))?;
    let server = &hosts.second.address;
    for template in [
        "NAME=shared\nDS_MAD=fs\nTM_MAD=shared",
        "NAME=shared-system\nTYPE=SYSTEM_DS\nTM_MAD=shared",
        &format!(
            "NAME=backups\nTYPE=BACKUP_DS\nTM_MAD=-\nDS_MAD=rsync\nRSYNC_HOST={server}\nRSYNC_USER=oneadmin"
        ),
        "NAME=second-system\nTYPE=SYSTEM_DS\nTM_MAD=local",
    ] {
        release.call("one.datastore.allocate", &[Text(template), Int(-1)])?;
    }
    let network = "NAME=net\nVN_MAD=bridge\nBRIDGE=br0\nAR=[TYPE=IP4, IP=192.0.2.1, SIZE=64]";
    publish(release, "vn", &[Text(network), Int(-1)])?;
    add_images(release)
}

fn add_images(release: &Release) -> Result<()> {
    let raw = disks::write_image(release)?;
    for storage in Storage::ALL {
        let path = format!("/var/tmp/{storage:?}");
        release.exec(&["qemu-img", "convert", "-O", storage.format(), raw, &path])?;
        let template = format!("NAME={storage:?}\nPATH={path}");
        publish(
            release,
            "image",
            &[Text(&template), Int(storage.image_datastore()), Bool(true)],
        )?;
    }
    Ok(())
}
