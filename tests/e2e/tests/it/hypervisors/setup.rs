//! A cloud with two hosts, Ceph, two tenants and backups on a volume.

use anyhow::Result;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::json;
use support::opennebula::Value::{Int, Text};
use support::opennebula::new_user;

use super::Hosts;
use super::cloud::{TENANTS, TIMEOUT};
use crate::cluster::until;
use crate::expect::expect_words;
use crate::release::Release;

/// Ceph runs on the second host, and has no datastore yet.
pub(super) fn install_with_hosts(release: &mut Release, hosts: &Hosts) -> Result<()> {
    hosts.start_ceph()?;
    release.cluster.create::<PersistentVolumeClaim>(json!({
        "metadata": {"name": "backups"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    }))?;
    let resources = json!({"requests": {"cpu": "50m"}});
    // Scenarios share the node's ports.
    let port = 30_030 + 10 * u16::from(hosts.network);
    release.install(&json!({
        "service": {"hypervisors": {"type": "NodePort"}},
        "hypervisors": {"nodePorts": {"ssh": port, "monitord": port + 1, "onegate": port + 2}},
        "backup": {
            "repository": "/backup",
            "volume": {"persistentVolumeClaim": {"claimName": "backups"}},
        },
        "resources": resources,
        "mariadb": {"resources": resources},
        // The probes would keep the processors busy.
        "config": {"monitord": {"PROBES_PERIOD": {"EXEC_VM": 600, "MONITOR_VM": 600}}},
    }))?;
    hosts.run(&release.exec(&["onepod", "host", "join-script"])?)?;
    for host in [&hosts.first, &hosts.second] {
        release.exec(&["onepod", "host", "add", &host.address, "--driver", "qemu"])?;
    }
    Ok(())
}

pub(super) fn install(release: &mut Release, hosts: &Hosts) -> Result<()> {
    // oned learns sooner of a guest that was powered off after the backup.
    release.values["config"]["monitord"]["PROBES_PERIOD"] = json!({"STATE_VM": 15, "SYNC_STATE_VM": 15});
    install_with_hosts(release, hosts)?;
    add_ceph_and_tenants(release, hosts)
}

/// Ceph gets the datastores 100 and 101.
pub(super) fn add_ceph_and_tenants(release: &Release, hosts: &Hosts) -> Result<()> {
    let storage = &hosts.second.address;
    for kind in ["NAME=ceph\nDS_MAD=ceph", "NAME=ceph-system\nTYPE=SYSTEM_DS"] {
        let template = format!(
            "{kind}\nTM_MAD=ceph\nDISK_TYPE=RBD\nPOOL_NAME=one\nCEPH_HOST={storage}\nBRIDGE_LIST={storage}"
        );
        release.call("one.datastore.allocate", &[Text(&template), Int(-1)])?;
    }
    for tenant in TENANTS {
        release.call("one.user.allocate", &new_user(tenant, tenant))?;
    }
    until("Ceph's space", TIMEOUT, || {
        expect_words(&hosts.first.run("ceph df")?, &["one"])
    })
}
