//! The manual's ways out of failed changes that no rollback undoes.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use serde_json::json;

use crate::cluster::until;
use crate::expect::{expect_failure, expect_words};
use crate::needs::Need;
use crate::release::{Release, scenario};
use crate::shell::{Shell, blocks};

const PAGE: &str = include_str!("../../../../docs/rollback.md");
const SECTION: &str = "## If no rollback succeeds";
const DECLARATION: &str = "opennebula-declared";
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
        release.step("a failed upgrade that has added a tenant", |release| {
            after_a_tenant(release)
        })?;
        release.step_with(
            Need::VolumeExpansion,
            "a rollback after the volume has grown",
            |release| after_growth(release),
        )
    })
}

fn after_a_tenant(release: &Release) -> Result<()> {
    let working = release.cluster.deployed_revision()?;
    let shell = Shell::new(release)?;
    shell.run("kubectl --namespace opennebula create secret generic opennebula-cloud --from-literal=carol=carols-password")?;
    let carol = json!({"password": {"secretKeyRef": {"name": "opennebula-cloud", "key": "carol"}}});
    // Helm creates a Service after the Secrets, and Kubernetes refuses one without a port.
    let invalid = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "invalid"}});
    release.refuses(
        &json!({"cloud": {"users": {"carol": carol}}, "extraObjects": [invalid], "upgrade": {"preflight": false}}),
        &["spec.ports"],
    )?;
    shell.write("values.yaml", "{}")?;
    expect_words(&shell.play(PAGE, SECTION)?, &["STATUS: deployed"])?;
    release.cluster.get::<Secret>(DECLARATION)?;
    shell.run(&blocks(PAGE, SECTION)?[1].1)?;
    ensure!(
        release.cluster.find::<Secret>(DECLARATION)?.is_none(),
        "the declaration is still applied"
    );
    release.helm.rollback_to(working)?;
    release.wait_ready()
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
    expect_words(&shell.play(PAGE, SECTION)?, &["STATUS: deployed"])?;
    release.wait_ready()
}
