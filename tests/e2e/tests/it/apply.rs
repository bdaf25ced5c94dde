//! Applies manifests without Helm, as Argo CD and `kubectl apply --server-side` do, with strict validation of fields.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use chart_tests::object::{self, Object};
use kube::api::{DynamicObject, Patch, PatchParams, ValidationDirective};
use kube::core::GroupVersionKind;
use kube::discovery::{self, Scope};
use kube::{Api, Client};

use crate::cluster::Cluster;

/// Applies all objects of a text in their order; reports all refusals at once. Returns the kinds that the cluster does not know.
pub(crate) fn apply(cluster: &Cluster, manifests: &str) -> Result<BTreeSet<String>> {
    send(cluster, manifests, &parameters())
}

/// The same, and the API server keeps nothing.
pub(crate) fn dry_run(cluster: &Cluster, manifests: &str) -> Result<BTreeSet<String>> {
    send(cluster, manifests, &parameters().dry_run())
}

fn parameters() -> PatchParams {
    PatchParams {
        field_validation: Some(ValidationDirective::Strict),
        ..PatchParams::apply("e2e-apply").force()
    }
}

fn send(cluster: &Cluster, manifests: &str, parameters: &PatchParams) -> Result<BTreeSet<String>> {
    let mut unknown = BTreeSet::new();
    let mut refusals = Vec::new();
    for object in &object::parse(manifests).context("Helm's output is not valid YAML")? {
        match cluster.wait(apply_one(
            cluster.client(),
            &cluster.namespace,
            object,
            parameters,
        )) {
            Ok(true) => {}
            Ok(false) => drop(unknown.insert(format!("{} {}", object.text("/apiVersion"), object.kind()))),
            Err(error) => refusals.push(format!("{}/{}: {error:#}", object.kind(), object.name())),
        }
    }
    ensure!(
        refusals.is_empty(),
        "the API server refuses\n  {}",
        refusals.join("\n  ")
    );
    Ok(unknown)
}

/// Returns false when the cluster does not know the kind.
async fn apply_one(
    client: Client,
    namespace: &str,
    object: &Object,
    parameters: &PatchParams,
) -> kube::Result<bool> {
    let version = object.text("/apiVersion");
    let (group, version) = version.split_once('/').unwrap_or(("", version));
    let kind = GroupVersionKind::gvk(group, version, object.kind());
    let (resource, capabilities) = match discovery::pinned_kind(&client, &kind).await {
        Ok(found) => found,
        Err(kube::Error::Api(status)) if status.code == 404 => return Ok(false),
        Err(kube::Error::Discovery(_)) => return Ok(false),
        Err(error) => return Err(error),
    };
    let api: Api<DynamicObject> = match capabilities.scope {
        Scope::Cluster => Api::all_with(client, &resource),
        Scope::Namespaced => Api::namespaced_with(client, namespace, &resource),
    };
    api.patch(object.name(), parameters, &Patch::Apply(object.value()))
        .await?;
    Ok(true)
}
