//! Reads the installed objects, and has the API server complete the new StatefulSets.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use kube::api::{ListParams, Patch, PatchParams};
use serde_json::json;

use super::objects::{Id, Object, ResourceKind};
use super::release::Release;
use super::trial::is_ready;
use super::upgrade::{COMPONENT, Replacement, Upgrade};
use super::workload::{Component, Side, Workload};
use super::{Stop, references};
use crate::client::RequestError;
use crate::namespace::Namespace;

pub(super) async fn read<'a>(release: &'a Release, namespace: &Namespace) -> Result<Upgrade<'a>, Stop> {
    let invalid = |error| {
        Stop::Refused(format!(
            "The values give a StatefulSet that is not valid: {error}"
        ))
    };
    if !release.has_inventory() {
        let mut sets = Vec::new();
        for new in Upgrade::new(release, &[]).map_err(invalid)?.workloads {
            sets.extend(namespace.get(new.name()).await?);
        }
        return Upgrade::new(release, &sets).map_err(invalid);
    }
    let candidates = ListParams::default().labels(&format!("{COMPONENT} in (front-end,database)"));
    let sets: Vec<StatefulSet> = namespace.list(&candidates).await?;
    let mut upgrade = Upgrade::new(release, &sets).map_err(invalid)?;
    let mut ids = BTreeSet::from(upgrade.default_claims());
    for workload in &mut upgrade.workloads {
        // A post-renderer can add labels to the selector, without which no update is valid.
        let labels = |set: &StatefulSet| set.spec.selector.match_labels.as_ref().map(BTreeMap::len);
        let is_updated = |set: &StatefulSet| {
            set.metadata.name == workload.set.metadata.name && labels(set) == labels(&workload.set)
        };
        workload.lacks_defaults = workload.side == Side::New;
        if workload.side == Side::New && sets.iter().any(is_updated) {
            complete(workload, release, namespace).await?;
        }
        for reference in
            (0..workload.replicas().max(1)).flat_map(|ordinal| references::of_pod(&workload.pod(ordinal)))
        {
            ids.extend(release.copy_of(&reference.id));
            ids.insert(reference.id);
        }
    }
    for id in ids
        .into_iter()
        .filter(|id| crate::client::is_object_name(&id.name))
    {
        if let Some(object) = get(&id, namespace).await? {
            upgrade.objects.insert(id, object);
        }
    }
    Ok(upgrade)
}

/// Updates a StatefulSet in a dry run. The answer has the server's defaults and its spelling of quantities, so that an unchanged template
/// equals the installed one. Helm would meet a refusal only after it has changed other objects, such as the selectors of the Services.
async fn complete(new: &mut Workload, release: &Release, namespace: &Namespace) -> Result<(), Stop> {
    let mut spec = release.manifest(new.component)["spec"].clone();
    spec["$patch"] = json!("replace");
    let patch = Patch::Strategic(json!({"spec": spec}));
    match namespace
        .patch(new.name(), &PatchParams::default().dry_run(), &patch)
        .await
    {
        Ok(set) => {
            if let Some(completed) = Workload::new(new.component, Side::New, set) {
                *new = completed;
            }
            Ok(())
        }
        Err(RequestError::Status(422, message)) if message.contains("is invalid") => Err(Stop::Refused(
            format!("Kubernetes would refuse the new StatefulSet: {message}"),
        )),
        // A policy may reserve changes for Helm's own account, and a webhook may hang. The template then counts as changed, which
        // costs a trial.
        Err(_) => Ok(()),
    }
}

async fn get(id: &Id, namespace: &Namespace) -> Result<Option<Object>, RequestError> {
    Ok(match id.kind {
        ResourceKind::ConfigMap => namespace
            .get(&id.name)
            .await?
            .map(Box::new)
            .map(Object::ConfigMap),
        ResourceKind::Secret => namespace.get(&id.name).await?.map(Box::new).map(Object::Secret),
        ResourceKind::PersistentVolumeClaim => {
            namespace.get(&id.name).await?.map(Box::new).map(Object::Claim)
        }
    })
}

/// The workloads whose ready pods get successors.
pub(super) async fn replacements<'a>(
    upgrade: &'a Upgrade<'a>,
    namespace: &Namespace,
) -> Result<Vec<Replacement<'a>>, RequestError> {
    let mut found = Vec::new();
    let replaced = Component::ALL
        .into_iter()
        .filter(|component| upgrade.replaces(*component));
    for (installed, new) in replaced.filter_map(|component| upgrade.both(component)) {
        let mut running = BTreeMap::new();
        for ordinal in 0..installed.replicas().min(new.replicas()) {
            let pod: Option<Pod> = namespace.get(&format!("{}-{ordinal}", installed.name())).await?;
            running.extend(pod.filter(is_ready).map(|pod| (ordinal, pod)));
        }
        if !running.is_empty() {
            found.push(Replacement {
                installed,
                new,
                running,
                admitted: None,
                release: upgrade.release,
            });
        }
    }
    Ok(found)
}

/// Since when a component of a serving cloud has been writing to its present place. A stopped cloud writes nothing, so older copies are current.
pub(super) async fn writing_since(
    upgrade: &Upgrade<'_>,
    component: Component,
    namespace: &Namespace,
) -> Option<Timestamp> {
    let installed = |component| upgrade.workload(Side::Installed, component);
    let workload = installed(component)
        .or(installed(Component::FrontEnd))
        .filter(|_| upgrade.is_serving())?;
    let mut starts = Vec::new();
    for ordinal in 0..workload.replicas() {
        let pod: Pod = namespace
            .get(&format!("{}-{ordinal}", workload.name()))
            .await
            .ok()??;
        let main = pod
            .status?
            .container_statuses?
            .into_iter()
            .find(|status| status.name == workload.main.name)?;
        starts.push(main.state?.running?.started_at?.0);
    }
    starts.into_iter().min()
}
