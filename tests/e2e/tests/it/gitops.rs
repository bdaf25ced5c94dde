//! The chart without Helm's hooks, rendered and applied as Argo CD and Flux do.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::batch::v1::Job;
use serde_json::{Value, json};

use crate::apply::{apply, dry_run};
use crate::install::secret_data;
use crate::needs::Need;
use crate::release::{Release, scenario};

#[scenario]
fn gitops(release: &mut Release) -> Result<()> {
    let mut values = json!({"secretsJob": {"hook": false}});
    release.step("apply", |release| {
        apply_chart(release, &values)?;
        release.cluster.wait_ready()?;
        release.login()
    })?;
    release.step("apply again", |release| {
        let secrets = secret_data(&release.cluster.secrets()?);
        let pod = release.front_end()?.metadata.uid;
        let jobs = release.cluster.names::<Job>()?;
        apply_chart(release, &values)?;
        ensure!(
            release.cluster.names::<Job>()? == jobs,
            "the same manifests created another Job"
        );
        // A Job cannot be changed, so a changed one has another name.
        values["secretsJob"]["resources"] = json!({"requests": {"cpu": "20m", "memory": "32Mi"}});
        apply_chart(release, &values)?;
        let after = release.cluster.names::<Job>()?;
        ensure!(
            after.len() == jobs.len() + 1,
            "Jobs before {jobs:?}, after {after:?}"
        );
        release.cluster.wait_ready()?;
        ensure!(
            secret_data(&release.cluster.secrets()?) == secrets,
            "a Secret changed"
        );
        ensure!(
            release.front_end()?.metadata.uid == pod,
            "the pod was replaced without a change"
        );
        Ok(())
    })
}

fn apply_chart(release: &Release, values: &Value) -> Result<()> {
    let manifests = release.helm.template_without_hooks(values)?;
    let unknown = apply(&release.cluster, &manifests)?;
    ensure!(unknown.is_empty(), "the cluster does not know {unknown:?}");
    Ok(())
}

/// The API server accepts every object of the chart with each file of values in `ci/`.
#[scenario]
fn manifests_are_valid(release: &mut Release) -> Result<()> {
    release.step_with(Need::Definitions, "dry run of all manifests", |release| {
        let files = fs::read_dir(release.helm.chart.join("ci"))?.collect::<Result<Vec<_>, _>>()?;
        ensure!(files.len() > 5, "only {} files in ci/", files.len());
        for file in files.iter().map(fs::DirEntry::path) {
            let manifests = release.helm.template(&file)?;
            let mut unknown =
                dry_run(&release.cluster, &manifests).with_context(|| file.display().to_string())?;
            // No package registry has the definitions of mariadb-operator.
            unknown.retain(|kind| !kind.starts_with("k8s.mariadb.com/"));
            ensure!(unknown.is_empty(), "the cluster does not know {unknown:?}");
        }
        Ok(())
    })
}
