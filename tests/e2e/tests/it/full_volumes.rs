//! A release on small ext4 volumes. Each volume of the front-end is filled and freed again.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::json;

use crate::cluster::until;
use crate::data;
use crate::needs::Need;
use crate::release::{FRONT_END, Release, scenario};

/// The port of the API's Service on every node.
const API: u16 = 30752;

#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER and TEST_LONG: `cargo xtask e2e full_volumes` prepares them"
)]
fn full_volumes() -> Result<()> {
    scenario(full_volumes, |release| {
        release.step_with(Need::Ext4, "install", install)?;
        for path in ["/var/lib/one", "/var/tmp", "/backup"] {
            release.step_with(Need::Ext4, path, |release| {
                let before = release.running()?;
                let cause = format!("{path} is full");
                while_full(release, path, &cause)?;
                release.exec(&["onepod", "backup", "now"])?;
                data::check(release)?;
                release.expect_undisturbed(&before)
            })?;
        }
        Ok(())
    })
}

fn install(release: &mut Release) -> Result<()> {
    let volume = |name| -> Result<_> {
        let mut claim = data::claim(name);
        claim["spec"]["storageClassName"] = json!("ext4");
        release.cluster.create::<PersistentVolumeClaim>(claim)?;
        Ok(json!({"persistentVolumeClaim": {"claimName": name}}))
    };
    let values = json!({
        "global": {"storageClass": "ext4"},
        "persistence": {"size": "1Gi"},
        "mariadb": {"persistence": {"size": "1Gi"}},
        "uploads": {"volume": volume("uploads")?},
        "backup": {"repository": "/backup", "volume": volume("repository")?},
    });
    data::install(release, API, &values)?;
    release.exec(&["test", "-d", "/var/lib/one/lost+found"]).map(drop)
}

/// The first lines of the status must have the cause as long as the volume is full, and no longer.
fn while_full(release: &Release, path: &str, cause: &str) -> Result<()> {
    let fill = "fallocate -l 2G filler; cat /dev/zero >rest; test -s filler";
    for (script, is_full) in [(fill, true), ("rm -f filler rest", false)] {
        release.exec(&["sh", "-c", &format!("cd {path} && {{ {script}; }}")])?;
        until("the status", Duration::from_mins(2), || {
            let status = release
                .cluster
                .exec(FRONT_END, "opennebula", &["onepod", "status"])?
                .text();
            ensure!(
                status.lines().take(5).any(|line| line.contains(cause)) == is_full,
                "{status}"
            );
            Ok(())
        })?;
    }
    Ok(())
}
