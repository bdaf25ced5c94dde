//! Requests and limits of pods, counted as the scheduler and quotas count them. Pure.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, PodSpec};

use super::quantity::{ROUNDING, quantity};
use super::workload::{containers, is_native_sidecar};

/// What a pod has of a resource, by the name that a quota has for it, such as `limits.cpu`.
pub(super) fn amount(spec: &PodSpec, name: &str) -> f64 {
    if name == "pods" || name == "count/pods" {
        return 1.0;
    }
    let limited = name.strip_prefix("limits.");
    let resource = limited.or(name.strip_prefix("requests.")).unwrap_or(name);
    let of = |container: &Container| {
        let resources = container.resources.as_ref()?;
        let request = resources
            .requests
            .as_ref()
            .and_then(|requests| requests.get(resource))
            .filter(|_| limited.is_none());
        // A limit is also the request, unless that is given.
        quantity(&request.or_else(|| resources.limits.as_ref()?.get(resource))?.0)
    };
    let mut sidecars = 0.0;
    let mut during_init = 0.0_f64;
    for container in spec.init_containers.iter().flatten() {
        let own = of(container).unwrap_or_default();
        during_init = during_init.max(sidecars + own);
        if is_native_sidecar(container) {
            sidecars += own;
        }
    }
    let overhead = spec
        .overhead
        .as_ref()
        .and_then(|overhead| quantity(&overhead.get(resource)?.0));
    during_init.max(sidecars + spec.containers.iter().filter_map(of).sum::<f64>())
        + overhead.unwrap_or_default()
}

/// The resources of which a pod requests more than the `freed` pods together, with the differences.
pub(super) fn growth(spec: &PodSpec, freed: &[&PodSpec]) -> BTreeMap<String, f64> {
    let resources = containers(spec).filter_map(|container| container.resources.as_ref());
    let names = resources
        .flat_map(|resources| resources.requests.iter().chain(&resources.limits))
        .flat_map(BTreeMap::keys);
    let differences = names.map(|name| {
        (
            name.clone(),
            amount(spec, name) - freed.iter().map(|pod| amount(pod, name)).sum::<f64>(),
        )
    });
    differences
        .filter(|(_, difference)| *difference > ROUNDING)
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_native_sidecar_adds_to_the_containers_and_to_later_init_containers() {
        for (init, expected) in [("100", 1256.0), ("2k", 2256.0)] {
            let spec = serde_json::from_value(json!({
                "initContainers": [
                    {"name": "sidecar", "restartPolicy": "Always", "resources": {"limits": {"memory": "256"}}},
                    {"name": "init", "resources": {"requests": {"memory": init}}},
                ],
                "containers": [{"name": "main", "resources": {"requests": {"memory": "1k"}}}],
            }))
            .unwrap();
            assert_eq!(
                growth(&spec, &[]),
                BTreeMap::from([("memory".to_owned(), expected)])
            );
            assert!(growth(&spec, &[&spec]).is_empty());
        }
    }
}
