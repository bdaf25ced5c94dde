//! A release whose objects a tool has put into another namespace than the rendered one.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use serde_json::{Value, json};

use crate::cluster::until;
use crate::data;
use crate::release::{FRONT_END, Release, scenario};
use crate::shell::{Shell, blocks};

#[test]
#[cfg_attr(
    not(all(cluster, helm3, long)),
    ignore = "needs TEST_CLUSTER, TEST_HELM3 and TEST_LONG: `cargo xtask e2e kustomize` prepares them"
)]
fn kustomize() -> Result<()> {
    let page = blocks(include_str!("../../../../docs/gitops.md"), "## Kustomize")?;
    let documented = &page[0].1;
    let command = &page[1].1;
    let with_hooks = "namespace: opennebula\nhelmCharts: [{name: opennebula, releaseName: opennebula}]\n";
    for file in [with_hooks, documented] {
        scenario(kustomize, |release| {
            let shell = Shell::new(release)?;
            shell.write(
                "kustomization.yaml",
                &file.replace(
                    "namespace: opennebula",
                    &format!("namespace: {}", shell.namespace),
                ),
            )?;
            shell.run(r#"mkdir charts bin; cp -r "$CHART" charts; ln -s "$TEST_HELM3" bin/helm"#)?;
            for name in ["apply", "apply again"] {
                release.step(name, |release| {
                    shell.run(&format!("PATH=$PWD:$PWD/bin:${{PATH#*:}}\n{command}"))?;
                    release.cluster.wait_ready()?;
                    release.login()
                })?;
            }
            until("the success of all Jobs", Duration::from_mins(2), || {
                for job in release.cluster.list::<Job>()? {
                    ensure!(json!(job.status)["succeeded"] == 1, "{:?}", job.metadata.name);
                }
                Ok(())
            })
        })?;
    }
    Ok(())
}

/// The objects and volumes of a stopped release start again in another namespace, as after a restore by Velero.
#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER and TEST_LONG: `cargo xtask e2e copied_namespace` prepares them"
)]
fn copied_namespace() -> Result<()> {
    scenario(copied_namespace, |release| {
        release.step("install and back up", |release| {
            release
                .cluster
                .create::<PersistentVolumeClaim>(data::claim("repository"))?;
            let volume = json!({"persistentVolumeClaim": {"claimName": "repository"}});
            let backup = json!({"repository": "/backup", "volume": volume});
            release.install(&json!({"backup": backup}))?;
            release.exec(&["onepod", "backup", "now"]).map(drop)
        })?;
        let copy = release.cluster.with_namespace("e2e-copy");
        copy.create_namespace()?;
        let result = release.step("back up in the copy", |release| {
            copy_objects(release, &copy.namespace)?;
            copy.wait_ready()?;
            let backup = |verb| {
                copy.exec(FRONT_END, "opennebula", &["onepod", "backup", verb])?
                    .success()
            };
            backup("now")?;
            let list = backup("list")?;
            let rows = list.lines().filter(|line| line.contains("/opennebula"));
            let installations: BTreeSet<_> = rows.filter_map(|row| row.split_whitespace().nth(5)).collect();
            ensure!(installations.len() == 2, "not two installations: {list}");
            ensure!(
                list.contains("e2e-copy/opennebula"),
                "no `e2e-copy/opennebula`: {list}"
            );
            Ok(())
        });
        Shell::new(release)?.run("kubectl delete pv --selector borrowed-by=e2e-copy --wait=false")?;
        result.and(copy.delete_namespace())
    })
}

/// Stops the release, whose directories then serve as the volumes of the copy.
fn copy_objects(release: &Release, namespace: &str) -> Result<()> {
    let list = objects_for(release, namespace)?;
    Shell::new(release)?.run("kubectl --namespace it delete statefulsets --all --cascade=foreground")?;
    apply(release, &list.to_string())
}

/// The objects of a release as a list for another namespace. It begins with volumes that have the same directories.
pub(crate) fn objects_for(release: &Release, namespace: &str) -> Result<Value> {
    let shell = Shell::new(release)?;
    let get = |what: &str| -> Result<Value> {
        Ok(serde_json::from_str(&shell.run(&format!(
            "kubectl --namespace it get {what} --output json"
        ))?)?)
    };
    let kinds = "secrets,configmaps,serviceaccounts,roles,rolebindings,services,pvc,statefulsets";
    let mut list = get(&format!("{kinds} --selector owner!=helm"))?;
    let objects = list["items"]
        .as_array_mut()
        .context("kubectl has printed no list")?;
    let mut volumes = Vec::new();
    for object in objects.iter_mut() {
        object["metadata"] = json!({"namespace": namespace, "name": object["metadata"]["name"], "labels": object["metadata"]["labels"]});
        if let Some(name) = object["spec"]["volumeName"].as_str().map(str::to_owned) {
            let mut volume = get(&format!("pv {name}"))?;
            volume["metadata"] = json!({
                "name": format!("{name}-copy"),
                "labels": {"borrowed-by": namespace},
                "annotations": volume["metadata"]["annotations"],
            });
            // Without this reservation, a claim of another scenario can take the volume first.
            volume["spec"]["claimRef"] = json!({"namespace": namespace, "name": object["metadata"]["name"]});
            volume["spec"]["persistentVolumeReclaimPolicy"] = json!("Retain");
            object["spec"]["volumeName"] = volume["metadata"]["name"].clone();
            volumes.push(volume);
        } else if object["kind"] == "Service" && object["spec"]["clusterIP"] != "None" {
            object["spec"]["clusterIP"] = Value::Null;
            object["spec"]["clusterIPs"] = Value::Null;
        } else if object["kind"] == "RoleBinding" {
            for subject in object["subjects"].as_array_mut().into_iter().flatten() {
                subject["namespace"] = json!(namespace);
            }
        }
    }
    // A claim that comes before its volume stays pending until the controller's next periodic pass.
    objects.splice(..0, volumes);
    Ok(list)
}

pub(crate) fn apply(release: &Release, list: &str) -> Result<()> {
    let shell = Shell::new(release)?;
    shell.write("copy.json", list)?;
    shell
        .run("kubectl apply --server-side --filename - <copy.json")
        .map(drop)
}
