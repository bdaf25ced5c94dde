//! Tells from the API server's message what has rejected a pod, and which of the chart's values to change.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Container, LimitRange, PodSpec};
use kube::ResourceExt as _;
use kube::api::ListParams;

use super::workload::{Component, Workload, containers};
use crate::namespace::Namespace;

pub(super) const PAGE: &str = "docs/cluster-policies.md";

/// What has rejected a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// The API's validation, which also sees the default limits of a `LimitRange`.
    Invalid,
    /// A minimum, a maximum or a ratio of a `LimitRange`.
    LimitRange,
    FullQuota,
    /// A quota for a request or a limit that a container lacks.
    UnspecifiedAmount,
    PodSecurity,
    /// The pod's account or class does not exist.
    MissingObject,
    /// An admission policy, a webhook, or any other plugin.
    Policy,
}

impl Cause {
    pub(super) fn of(message: &str) -> Self {
        let has = |words| message.contains(words);
        if has("admission webhook") || has("ValidatingAdmissionPolicy") {
            Self::Policy
        } else if has("exceeded quota") {
            Self::FullQuota
        } else if has("failed quota") {
            Self::UnspecifiedAmount
        } else if has("violates PodSecurity") {
            Self::PodSecurity
        } else if has(" per Container is ") || has(" per Pod is ") {
            Self::LimitRange
        } else if has("error looking up service account")
            || has("no PriorityClass")
            || has("pod rejected: RuntimeClass") && has("not found")
        {
            Self::MissingObject
        } else if has(" is invalid: ") {
            Self::Invalid
        } else {
            Self::Policy
        }
    }
}

/// The next step for a pod of `workload` that was rejected with `message`.
pub(super) async fn remedy(message: &str, workload: &Workload, namespace: &Namespace) -> String {
    let pod = workload.pod(0);
    let values = |container: &Container| resources_value(workload, container);
    let all_values = join(containers(&pod).map(values));
    let prefix = match workload.component {
        Component::FrontEnd => "",
        Component::Database => "mariadb.",
    };
    let step = match Cause::of(message) {
        Cause::Invalid => {
            let limits = defaulted_limits(message, &pod).into_iter();
            let limits = join(limits.map(|(container, name)| format!("{}.limits.{name}", values(container))));
            if limits.is_empty() {
                return "Correct the value that gives the pod this field.".to_owned();
            }
            let range = limit_range(namespace).await;
            format!("{range} gives a default limit that is below the request. Set {limits}")
        }
        Cause::LimitRange => {
            let range = limit_range(namespace).await;
            format!("{range} does not allow this amount. Change the requests or limits in {all_values}")
        }
        Cause::FullQuota => format!("Raise the ResourceQuota, or lower the amounts in {all_values}"),
        Cause::UnspecifiedAmount => {
            let missing = unspecified_amounts(message, &pod).into_iter();
            let missing = join(missing.map(|(container, name)| format!("{}.{name}", values(container))));
            let missing = if missing.is_empty() { all_values } else { missing };
            format!("The ResourceQuota needs these amounts of every container. Set {missing}")
        }
        Cause::PodSecurity => format!(
            "Correct {prefix}podSecurityContext, {prefix}securityContext, or the containers and volumes that you have added"
        ),
        Cause::MissingObject => return "Create that object, or correct the value that names it.".to_owned(),
        Cause::Policy => format!(
            "Set the values that the policy asks for, such as {prefix}podLabels, or have the pod exempted from the policy"
        ),
    };
    format!("{step}: see {PAGE}.")
}

/// The API server's message does not name the `LimitRange`, and only the Job of an installation may list them.
async fn limit_range(namespace: &Namespace) -> String {
    let ranges = namespace.list::<LimitRange>(&ListParams::default()).await;
    let names: Vec<_> = ranges
        .unwrap_or_default()
        .iter()
        .map(LimitRange::name_any)
        .collect();
    if names.is_empty() {
        return "A LimitRange of the namespace".to_owned();
    }
    format!("The LimitRange {}", names.join(" or "))
}

/// The value that has a container's requests and limits.
fn resources_value(workload: &Workload, container: &Container) -> String {
    let is_main = container.name == workload.main.name;
    match (workload.component, container.name.as_str()) {
        (Component::FrontEnd, _) if is_main => "resources".to_owned(),
        (Component::FrontEnd, "layout" | "discover" | "route") => "secretsJob.resources".to_owned(),
        (Component::Database, _) if is_main => "mariadb.resources".to_owned(),
        (Component::Database, "metrics" | "metrics-login" | "reload-certificate") => {
            "mariadb.metrics.resources".to_owned()
        }
        (_, name) => format!("your container {name}'s resources"),
    }
}

/// The containers and resources whose request exceeds a limit that the chart has not set.
fn defaulted_limits<'a>(message: &str, pod: &'a PodSpec) -> Vec<(&'a Container, &'a str)> {
    let init_containers = pod.init_containers.as_deref().unwrap_or_default();
    let mut found = Vec::new();
    for (field, list) in [
        ("containers", pod.containers.as_slice()),
        ("initContainers", init_containers),
    ] {
        for (index, container) in list.iter().enumerate() {
            let Some(resources) = &container.resources else {
                continue;
            };
            let path = format!("{field}[{index}].resources.requests");
            for name in resources.requests.iter().flatten().map(|(name, _)| name) {
                let excess = format!("less than or equal to {name} limit");
                let is_reported = message
                    .split("spec.")
                    .any(|error| error.starts_with(&path) && error.contains(&excess));
                let has_own_limit = resources
                    .limits
                    .as_ref()
                    .is_some_and(|limits| limits.contains_key(name));
                if is_reported && !has_own_limit {
                    found.push((container, name.as_str()));
                }
            }
        }
    }
    found
}

/// Reads `must specify limits.cpu for: a,b; memory for: a`.
fn unspecified_amounts<'a>(message: &str, pod: &'a PodSpec) -> Vec<(&'a Container, String)> {
    let list = message.split_once("must specify ").map_or("", |(_, list)| list);
    let mut found = Vec::new();
    for (resource, names) in list.split("; ").filter_map(|item| item.split_once(" for: ")) {
        // A quota for `memory` is one for its requests.
        let prefix = if resource.contains('.') { "" } else { "requests." };
        let named = containers(pod).filter(|container| names.split(',').any(|name| name == container.name));
        found.extend(named.map(|container| (container, format!("{prefix}{resource}"))));
    }
    found
}

fn join(names: impl Iterator<Item = String>) -> String {
    Vec::from_iter(names.collect::<BTreeSet<_>>()).join(" and ")
}
