//! A first installation in a namespace whose default limit is below the front-end's request.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::LimitRange;
use serde_json::json;

use crate::expect::expect_failure;
use crate::release::{Release, scenario};
use crate::shell::blocks;

const PAGE: &str = include_str!("../../../../docs/cluster-policies.md");

#[scenario]
fn limit_range(release: &mut Release) -> Result<()> {
    release.step("the preflight refuses the default values", |release| {
        let limit = json!({"type": "Container", "default": {"memory": "512Mi"}});
        let range = json!({"metadata": {"name": "team-defaults"}, "spec": {"limits": [limit]}});
        release.cluster.create::<LimitRange>(range)?;
        expect_failure(
            release.helm.install_defaults(),
            &[
                "LimitRange team-defaults",
                "Set resources.limits.memory",
                "helm uninstall",
            ],
        )?;
        let sets = release.cluster.names::<StatefulSet>()?;
        ensure!(sets.is_empty(), "the refused release has installed {sets:?}");
        Ok(())
    })?;
    release.step("the page's values install", |release| {
        let blocks = blocks(PAGE, "## Under a LimitRange")?;
        let (_, values) = blocks
            .iter()
            .find(|(language, _)| *language == "yaml")
            .context("the section has no values")?;
        release.helm.uninstall()?;
        release.install(&serde_saphyr::from_str(values)?)
    })
}
