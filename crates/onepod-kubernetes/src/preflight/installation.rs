//! Asks the API server whether it would create the pods of the StatefulSets that do not exist yet. Otherwise Helm would wait until its
//! timeout, and only an event of the StatefulSet would have the cause.
//!
//! The dry run differs from the real creation: the release's other objects and a post-renderer's changes are missing, and the Job asks
//! instead of the StatefulSet controller. A rejection that such a difference may explain is only a warning.

use k8s_openapi::api::core::v1::{Pod, PodSpec, ResourceQuota};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::ResourceExt as _;
use kube::api::ListParams;
use serde_json::Value;

use super::admission::{DRY_RUN, has_room};
use super::quantity::{ROUNDING, quantity};
use super::rejection::{self, Cause, PAGE};
use super::release::Release;
use super::resources::amount;
use super::upgrade::Upgrade;
use super::workload::{Component, Side, Workload};
use super::{Finding, helm_record};
use crate::client::RequestError;
use crate::namespace::{Namespace, owner_reference};

/// The kinds of objects that change no decision about a pod. Any other can be a `LimitRange`, or an exception from a policy.
const NEUTRAL_KINDS: [&str; 19] = [
    "Backup",
    "Certificate",
    "ConfigMap",
    "CronJob",
    "Database",
    "Deployment",
    "ExternalSecret",
    "Grant",
    "HTTPRoute",
    "Ingress",
    "MariaDB",
    "NetworkPolicy",
    "PersistentVolumeClaim",
    "SealedSecret",
    "Secret",
    "Service",
    "ServiceAccount",
    "StatefulSet",
    "User",
];

/// The kinds that the chart installs beside those of its inventory.
const AUXILIARY_KINDS: [&str; 6] = [
    "PodDisruptionBudget",
    "PodMonitor",
    "PrometheusRule",
    "Role",
    "RoleBinding",
    "ServiceMonitor",
];

/// The owner of a pod needs an id, which a dry run does not look up.
const PLACEHOLDER_UID: &str = "00000000-0000-0000-0000-000000000000";

/// `job` is the preflight's own pod.
pub(super) async fn check(
    upgrade: &Upgrade<'_>,
    job: &Pod,
    namespace: &Namespace,
) -> Result<Vec<Finding>, RequestError> {
    let mut newcomers = Vec::new();
    // Pods that run already count in the quotas, and may end or shrink.
    let mut has_pods = false;
    for component in Component::ALL {
        if upgrade.workload(Side::Installed, component).is_some() {
            has_pods = true;
        } else if let Some(new) = upgrade.workload(Side::New, component) {
            // A pod outlives its StatefulSet while it terminates, and after a deletion with --cascade=orphan.
            if namespace.get::<Pod>(&first_pod_name(new)).await?.is_some() {
                has_pods = true;
            } else if new.replicas() > 0 {
                newcomers.push(new);
            }
        }
    }
    if newcomers.is_empty() {
        return Ok(Vec::new());
    }
    let admission = Admission {
        is_predictable: is_predictable(upgrade.release, &newcomers, namespace).await,
        release: upgrade.release,
        job,
        namespace,
        has_pods,
    };
    let mut findings = Vec::new();
    let mut pods = Vec::new();
    for new in newcomers {
        match Box::pin(admission.try_pod(new, &mut findings)).await {
            Ok(Some(spec)) => pods.push((new, spec)),
            Ok(None) => {}
            Err(error) => findings.push(Finding::Warning(format!(
                "the admission of the pod of {} was not tried: {error}",
                new.name()
            ))),
        }
    }
    if !pods.is_empty() {
        // A dry run takes nothing from a quota, so pods that have passed one by one may not fit together.
        let quotas = namespace.list::<ResourceQuota>(&ListParams::default()).await;
        for quota in quotas.unwrap_or_default() {
            findings.extend(admission.sum_up(&quota, &pods));
        }
    }
    Ok(findings)
}

/// Whether the real pods are those that the chart has rendered, and the release brings no object that may change their admission.
async fn is_predictable(release: &Release, newcomers: &[&Workload], namespace: &Namespace) -> bool {
    let Some(manifests) = helm_record::manifests(release, namespace).await else {
        return false;
    };
    let is_applied_unchanged = |new: &&Workload| {
        let rendered = release.manifest(new.component);
        let fields = ["/kind", "/metadata/name", "/spec"];
        let is_same = |applied: &Value| {
            fields
                .iter()
                .all(|field| applied.pointer(field) == rendered.pointer(field))
        };
        manifests.iter().any(is_same)
    };
    let mut rendered = release
        .inventory
        .rendered
        .iter()
        .filter_map(|id| id.split('/').next());
    let mut applied = manifests
        .iter()
        .filter_map(|manifest| manifest.get("kind")?.as_str());
    // The record lacks the objects of a parent chart's hooks.
    !release.has_parent_chart()
        && rendered.all(|kind| NEUTRAL_KINDS.contains(&kind))
        && applied.all(|kind| NEUTRAL_KINDS.contains(&kind) || AUXILIARY_KINDS.contains(&kind))
        && newcomers.iter().all(is_applied_unchanged)
}

struct Admission<'a> {
    is_predictable: bool,
    release: &'a Release,
    job: &'a Pod,
    namespace: &'a Namespace,
    has_pods: bool,
}

impl Admission<'_> {
    /// Returns the pod with what admission has added, unless it is rejected.
    async fn try_pod(
        &self,
        new: &Workload,
        findings: &mut Vec<Finding>,
    ) -> Result<Option<PodSpec>, RequestError> {
        let name = new.name();
        let metadata = new.template.metadata.clone().unwrap_or_default();
        let mut spec = new.pod(0);
        let mut has_stand_in = false;
        let message = loop {
            let message = match self.dry_run(new, metadata.clone(), spec.clone()).await? {
                Ok(admitted) => return Ok(admitted.spec),
                Err(message) => message,
            };
            let Some((kind, missing)) = self.replace_missing(&message, &mut spec) else {
                break message;
            };
            has_stand_in = true;
            // Kubernetes creates the account `default` shortly after the namespace.
            if !self.release.may_create(&missing) && missing != "default" {
                findings.push(Finding::Warning(format!(
                    "the pod of {name} cannot start until you create the {kind} {missing}."
                )));
            }
        };
        let cause = Cause::of(&message);
        if cause == Cause::FullQuota && has_room(&message, &[None], self.job.spec.as_ref()) {
            return Ok(Some(spec));
        }
        let is_certain = match cause {
            _ if !self.is_predictable => false,
            Cause::MissingObject => false,
            Cause::FullQuota => !self.has_pods,
            // A policy may exempt the pod by its own account or class, without saying so in its message.
            Cause::Policy => !has_stand_in && self.admits_job(new).await,
            _ => true,
        };
        let remedy = rejection::remedy(&message, new, self.namespace).await;
        findings.push(if is_certain {
            Finding::Refusal(format!("The pod of {name} could not start: {message}\n{remedy}"))
        } else {
            Finding::Warning(format!("the pod of {name} may not start: {message}\n{remedy}"))
        });
        Ok(None)
    }

    /// The inner error is a rejection of the pod. The outer one says that the API server has not judged the pod.
    async fn dry_run(
        &self,
        owner: &Workload,
        metadata: ObjectMeta,
        spec: PodSpec,
    ) -> Result<Result<Pod, String>, RequestError> {
        // Policies can forbid pods without a controller, and exempt pods by their names.
        let reference = OwnerReference {
            uid: PLACEHOLDER_UID.to_owned(),
            controller: Some(true),
            ..owner_reference(&owner.set)
        };
        let pod = Pod {
            metadata: ObjectMeta {
                name: Some(first_pod_name(owner)),
                labels: metadata.labels,
                annotations: metadata.annotations,
                owner_references: Some(vec![reference]),
                ..ObjectMeta::default()
            },
            spec: Some(spec),
            status: None,
        };
        let not_judged = [
            "cannot create resource",
            "does not support dry run",
            "status unknown for quota",
        ];
        match self.namespace.create(&pod, &DRY_RUN).await {
            Err(RequestError::Status(400 | 403 | 422, message))
                if !not_judged.iter().any(|words| message.contains(words)) =>
            {
                Ok(Err(message))
            }
            admitted => admitted.map(Ok),
        }
    }

    /// If `message` misses an account or a class, gives the pod a stand-in, and returns the kind and the name of the missing object.
    fn replace_missing(&self, message: &str, spec: &mut PodSpec) -> Option<(&'static str, String)> {
        let own_account = self
            .job
            .spec
            .as_ref()
            .and_then(|job| job.service_account_name.clone());
        if message.contains("error looking up service account") && spec.service_account_name != own_account {
            let missing = std::mem::replace(&mut spec.service_account_name, own_account);
            Some(("ServiceAccount", missing.unwrap_or_else(|| "default".to_owned())))
        } else if message.contains("no PriorityClass with name") {
            Some(("PriorityClass", spec.priority_class_name.take()?))
        } else if message.contains("pod rejected: RuntimeClass") && message.contains("not found") {
            Some(("RuntimeClass", spec.runtime_class_name.take()?))
        } else {
            None
        }
    }

    /// The Job's pod was admitted when its controller asked. If a copy is not, the policy objects to who asks.
    async fn admits_job(&self, owner: &Workload) -> bool {
        let spec = PodSpec {
            node_name: None,
            ..self.job.spec.clone().unwrap_or_default()
        };
        match self.dry_run(owner, self.job.metadata.clone(), spec).await {
            Ok(Ok(_)) => true,
            // Quotas are asked after all policies.
            Ok(Err(message)) => Cause::of(&message) == Cause::FullQuota,
            Err(_) => false,
        }
    }

    /// Whether a quota has room for all `pods`, once the Job has ended.
    fn sum_up(&self, quota: &ResourceQuota, pods: &[(&Workload, PodSpec)]) -> Option<Finding> {
        let spec = quota.spec.as_ref()?;
        // A quota with a scope may count only one of the pods.
        if spec.scope_selector.is_some() || spec.scopes.as_ref().is_some_and(|scopes| !scopes.is_empty()) {
            return None;
        }
        let used = quota.status.as_ref()?.used.as_ref()?;
        let lacking = |count: fn(&Workload) -> i32| {
            let lacking = spec.hard.iter().flatten().filter_map(|(name, hard)| {
                let job = self.job.spec.as_ref().map_or(0.0, |job| amount(job, name));
                let room = quantity(&hard.0)? - (quantity(&used.get(name)?.0)? - job).max(0.0);
                let amounts = pods
                    .iter()
                    .map(|(new, pod)| f64::from(count(new)) * amount(pod, name));
                (amounts.sum::<f64>() > room.max(0.0) + ROUNDING).then(|| format!("{name}={}", hard.0))
            });
            lacking.collect::<Vec<_>>().join(", ")
        };
        let limits = lacking(Workload::replicas);
        if limits.is_empty() {
            return None;
        }
        let names: Vec<_> = pods.iter().map(|(new, _)| new.name()).collect();
        let text = format!(
            "ResourceQuota {} ({limits}) has no room for all pods of {}. Raise it, or lower the amounts in resources and mariadb.resources: \
             see {PAGE}.",
            quota.name_any(),
            names.join(" and ")
        );
        // The cloud serves with one of several front-ends.
        let is_certain = !lacking(|_| 1).is_empty() && !self.has_pods && self.is_predictable;
        Some(if is_certain {
            Finding::Refusal(format!("The {text}"))
        } else {
            Finding::Warning(format!("the {text}"))
        })
    }
}

fn first_pod_name(workload: &Workload) -> String {
    format!("{}-0", workload.name())
}

#[cfg(test)]
mod tests;
