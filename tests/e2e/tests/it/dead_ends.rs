//! The manual's ways out of two changes that Kubernetes refuses in a PVC.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::json;

use crate::cluster::until;
use crate::expect::{expect_failure, expect_words};
use crate::needs::Need;
use crate::release::{Release, scenario};
use crate::shell::Shell;

const PAGE: &str = include_str!("../../../../docs/rollback.md");
const PVC: &str = "opennebula-data";

#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER and TEST_LONG: `cargo xtask e2e dead_ends` prepares them"
)]
fn dead_ends() -> Result<()> {
    scenario(dead_ends, |release| {
        release.step("an installation with a wrong class", |release| {
            release
                .helm
                .install(&json!({"persistence": {"storageClass": "absent"}}))?;
            let corrected = json!({"persistence": {"storageClass": ""}});
            release.refuses(&corrected, &["spec is immutable after creation"])?;
            Shell::new(release)?.run(&format!("kubectl --namespace opennebula delete pvc {PVC}"))?;
            release.upgrade(&corrected)?;
            release.wait_ready()
        })?;
        release.step_with(
            Need::VolumeExpansion,
            "a rollback after the volume has grown",
            |release| after_growth(release),
        )
    })
}

fn after_growth(release: &Release) -> Result<()> {
    let grown = json!({"size": "40Gi"});
    let memory = json!({"memory": "70Mi"});
    release.helm.upgrade(&json!({"persistence": grown, "upgrade": {"preflight": false}, "resources": {"requests": memory, "limits": memory}}))?;
    until("the larger volume", Duration::from_mins(2), || {
        let claim = serde_json::to_value(release.cluster.get::<PersistentVolumeClaim>(PVC)?)?;
        ensure!(claim["status"]["capacity"]["storage"] == grown["size"]);
        Ok(())
    })?;
    let shell = Shell::new(release)?;
    expect_failure(
        shell.run("helm rollback opennebula --namespace opennebula"),
        &["can not be less than"],
    )?;
    shell.write("values.yaml", &json!({"persistence": grown}).to_string())?;
    expect_words(
        &shell.play(PAGE, "## If no rollback succeeds")?,
        &["STATUS: deployed"],
    )?;
    release.wait_ready()
}
