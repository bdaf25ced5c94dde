//! The chart without Helm's hooks, rendered and applied as Argo CD and Flux do, and what such tools may do to a release.

use std::fmt::Write as _;
use std::fs;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use support::wait::GiveUp;

use crate::apply::{apply, dry_run};
use crate::cluster::until;
use crate::install::secret_data;
use crate::needs::Need;
use crate::release::{Release, scenario};
use crate::shell::Shell;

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

/// A Secret is pruned, and put back by the commands of the page. Values with nulls survive `--reuse-values`, and the test's pod does not
/// survive the release.
#[scenario]
fn pruned_secrets(release: &mut Release) -> Result<()> {
    let nulls = json!({"nodeSelector": {"kubernetes.io/arch": null}, "resources": {"requests": {"cpu": null}}, "log": {"level": null}});
    release.step("install", |release| release.install(&nulls))?;
    release.step("no new keys", |release| {
        let before = secret_data(&release.cluster.secrets()?);
        let shell = Shell::new(release)?;
        let pod = release.front_end()?;
        shell.run("kubectl --namespace it delete secret --selector app.kubernetes.io/instance=opennebula")?;
        release.refuses(
            &json!({}),
            &["Secret opennebula is gone", "Secret opennebula-mariadb is gone"],
        )?;
        shell.play(
            include_str!("../../../../docs/credentials.md"),
            "## If a generated Secret is lost",
        )?;
        release.helm.upgrade_with(&json!({}), &["--reuse-values"])?;
        ensure!(
            secret_data(&release.cluster.secrets()?) == before,
            "a Secret changed"
        );
        release.expect_same_container(&pod)
    })?;
    release.step("the test's pod is uninstalled", |release| {
        release.helm.test()?;
        release.helm.uninstall()?;
        until("its deletion", Duration::from_mins(1), || {
            ensure!(
                release.cluster.find::<Pod>("opennebula-verify")?.is_none(),
                "it exists"
            );
            Ok(())
        })
    })
}

/// The preflight accepts every block of values in docs/.
#[scenario]
fn documented_values(release: &mut Release) -> Result<()> {
    let folder = tempfile::tempdir()?;
    // The preflight would rightly refuse the examples with an NFS volume in a restricted namespace.
    Shell::new(release)?.run(
        "kubectl label namespace $TEST_NAMESPACE --overwrite pod-security.kubernetes.io/enforce=baseline",
    )?;
    for (number, (page, values)) in chart_tests::examples::documented()?.into_iter().enumerate() {
        release.step(&page, |release| {
            let name = format!("example-{number}");
            // The cluster has no other images, nodes or accounts than the chart's defaults.
            let here = json!({"fullnameOverride": name, "image": null, "global": null, "nodeSelector": null, "jobs": {"serviceAccountName": ""}});
            let mut arguments = String::new();
            for (index, text) in values.iter().chain([&here.to_string()]).enumerate() {
                let file = folder.path().join(format!("{index}.yaml"));
                fs::write(&file, text)?;
                write!(arguments, " --values {}", file.display())?;
            }
            let mut manifests = Shell::new(release)?.run(&format!("helm --namespace it template opennebula $CHART {arguments}"))?;
            manifests = manifests.split("\n---\n").filter(|object| object.contains("templates/preflight.yaml") && !object.contains("-rollback\"")).collect::<Vec<_>>().join("\n---\n");
            apply(&release.cluster, &manifests).map(drop)
        })?;
    }
    until("the end of all Jobs", Duration::from_mins(5), || {
        let jobs = release.cluster.list::<Job>()?;
        ensure!(jobs.len() >= 14, "only {} Jobs", jobs.len());
        for job in jobs {
            let status = job.status.unwrap_or_default();
            ensure!(
                status.failed.is_none(),
                GiveUp(format!("{:?} has failed", job.metadata.name))
            );
            ensure!(status.succeeded.is_some(), "{:?} runs", job.metadata.name);
        }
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
            // The API server accepts a pod only if its account exists.
            let objects = manifests.split("\n---\n");
            for account in objects.filter(|object| object.contains("\nkind: ServiceAccount\n")) {
                apply(&release.cluster, account)?;
            }
            let mut unknown =
                dry_run(&release.cluster, &manifests).with_context(|| file.display().to_string())?;
            // No package registry has the definitions of mariadb-operator.
            unknown.retain(|kind| !kind.starts_with("k8s.mariadb.com/"));
            ensure!(unknown.is_empty(), "the cluster does not know {unknown:?}");
        }
        Ok(())
    })
}
