//! The declared cloud under Helm: the commands of docs/declared-cloud.md, and values that the preflight refuses.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Event, Secret};
use serde_json::{Value, json};

use crate::cluster::until;
use crate::install;
use crate::release::Release;
use crate::shell::Shell;

const PAGE: &str = include_str!("../../../../docs/declared-cloud.md");

/// Creates the Secret with the password of the user alice, and returns a reference to it.
pub(crate) fn create_password(release: &Release) -> Result<Value> {
    let data = json!({"alice": support::random::word(24)});
    release
        .cluster
        .create::<Secret>(json!({"metadata": {"name": "opennebula-cloud"}, "stringData": data}))?;
    Ok(json!({"secretKeyRef": {"name": "opennebula-cloud", "key": "alice"}}))
}

/// The name and the uid of each. Helm has deleted the Jobs themselves.
fn started_jobs(release: &Release) -> Result<BTreeSet<(String, String)>> {
    let objects = release
        .cluster
        .list::<Event>()?
        .into_iter()
        .map(|event| event.involved_object);
    let jobs = objects.filter(|object| object.kind.as_deref() == Some("Job"));
    Ok(jobs.filter_map(|job| job.name.zip(job.uid)).collect())
}

/// After another client has changed a `StatefulSet`, every upgrade runs all Jobs.
fn forget_edits(release: &Release) -> Result<()> {
    for name in release.cluster.names::<StatefulSet>()? {
        let mut fields = release
            .cluster
            .get::<StatefulSet>(&name)?
            .metadata
            .managed_fields
            .unwrap_or_default();
        fields.retain(|entry| entry.manager.as_deref() == Some("helm"));
        release
            .cluster
            .patch::<StatefulSet>(&name, &json!({"metadata": {"managedFields": fields}}))?;
    }
    Ok(())
}

/// The release must not have a declared cloud yet.
pub(crate) fn steps(release: &mut Release) -> Result<()> {
    let shell = Shell::new(release)?;
    let pod = release.front_end()?;
    forget_edits(release)?;
    release.step(
        "the first declaration, with a Secret, needs no restart",
        |release| {
            shell.play(PAGE, "## Declare objects")?;
            release
                .secrets
                .add("alice", &release.cluster.secret("opennebula-cloud", "alice")?);
            until("the status", Duration::from_mins(1), || {
                let declared = &release.status()?["declared"];
                ensure!(declared["state"] == "in-sync", "{declared}");
                Ok(())
            })?;
            release.expect_same_container(&pod)
        },
    )?;
    release.step("a tenant can log in", |release| {
        let before = started_jobs(release)?;
        shell.play(PAGE, "## Add a tenant")?;
        let jobs = &started_jobs(release)? - &before;
        let names = jobs.iter().map(|(name, _)| name);
        ensure!(
            names.eq(["opennebula-preflight", "opennebula-refresh"]),
            "{jobs:?}"
        );
        let roles = shell.run("helm get hooks opennebula --namespace opennebula | awk '/^kind: / { kind = $2 } /helm.sh.hook:/ && kind == \"Role\"'")?;
        ensure!(roles.contains("pre-rollback") && !roles.contains("pre-upgrade"), "{roles}");
        let annotations = release.front_end()?.metadata.annotations.unwrap_or_default();
        ensure!(
            annotations.contains_key("opennebula-refreshed"),
            "{annotations:?}"
        );
        let password = release.cluster.secret("opennebula-cloud", "carol")?;
        release.secrets.add("carol", &password);
        let login = format!("carol:{}", password.trim());
        let script = r#"export ONE_AUTH=$(mktemp); echo "$0" >"$ONE_AUTH"; oneuser show"#;
        let user = release.exec(&["sh", "-c", script, &login])?;
        ensure!(user.contains("carol"), "{user}");
        release.expect_same_container(&pod)
    })?;
    release.step("plan and export", |_| {
        shell.play(PAGE, "## Preview a change, and find drift")?;
        shell.play(PAGE, "## Start from an existing cloud").map(drop)
    })?;
    release.step(
        "a Secret that the running cloud lacks too blocks no upgrade",
        |release| {
            let data = release.cluster.get::<Secret>("opennebula-cloud")?.data;
            release.cluster.delete::<Secret>("opennebula-cloud")?;
            release.helm.upgrade_with(&json!({}), &["--reuse-values"])?;
            release
                .cluster
                .create::<Secret>(json!({"metadata": {"name": "opennebula-cloud"}, "data": data}))
        },
    )?;
    release.step("bad values change nothing", |release| {
        let user = |user: Value| json!({"cloud": {"users": {"bob": user}}});
        let password = json!({"secretKeyRef": {"name": "opennebula-cloud", "key": "bob"}});
        release.refuses(
            &user(json!({"password": password})),
            &["cloud.users.bob.password", "is missing"],
        )?;
        release.refuses(
            &user(json!({"groups": ["other"]})),
            &["cloud.users.bob.groups", "is not declared"],
        )?;
        release.expect_same_container(&pod)
    })?;
    release.step("no readable secrets", install::expect_no_leaks)
}
