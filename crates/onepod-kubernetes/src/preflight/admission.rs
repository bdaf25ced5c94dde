//! Asks the API server whether it would create the new pod: its validation, quotas and policies.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Pod, PodSpec};
use kube::api::PostParams;

use super::quantity::{ROUNDING, quantity};
use super::resources::amount;
use super::upgrade::Replacement;
use super::{Finding, rejection};
use crate::client::RequestError;
use crate::namespace::{Namespace, owner_reference};

pub(super) const DRY_RUN: PostParams = PostParams {
    dry_run: true,
    field_manager: None,
};

/// Creates the pod in a dry run, and notes what admission has made of it. `job` is the preflight's own pod.
pub(super) async fn admit(
    replacement: &mut Replacement<'_>,
    job: &Pod,
    namespace: &Namespace,
) -> Result<Option<Finding>, RequestError> {
    let name = replacement.new.name();
    let mut metadata = replacement.new.template.metadata.clone().unwrap_or_default();
    metadata.generate_name = Some(format!("{name}-"));
    metadata.owner_references = Some(vec![owner_reference(&replacement.installed.set)]);
    let pod = Pod {
        metadata,
        spec: Some(replacement.pod(0)),
        status: None,
    };
    let running: Vec<_> = replacement
        .running
        .values()
        .filter_map(|pod| pod.spec.as_ref())
        .collect();
    match namespace.create(&pod, &DRY_RUN).await {
        Ok(admitted) => replacement.admitted = admitted.spec,
        Err(RequestError::Status(403, message))
            if message.contains("exceeded quota") && fits_quota(&message, &running, job.spec.as_ref()) => {}
        Err(RequestError::Status(400 | 403 | 422, message))
            if !message.contains("cannot create resource") =>
        {
            let remedy = rejection::remedy(&message, replacement.new, namespace).await;
            return Ok(Some(Finding::Refusal(format!(
                "The new pod of {name} could not start: {message}\n{remedy}"
            ))));
        }
        Err(error) => return Err(error),
    }
    Ok(None)
}

/// Whether the quota that has refused a pod with `message` has room for one in place of each `running` pod, once the Job has ended.
fn fits_quota(message: &str, running: &[&PodSpec], job: Option<&PodSpec>) -> bool {
    let places: Vec<_> = running.iter().copied().map(Some).collect();
    has_room(message, &places, job)
}

/// The same for places of which some have no pod yet.
pub(super) fn has_room(message: &str, places: &[Option<&PodSpec>], job: Option<&PodSpec>) -> bool {
    let amounts = |label| {
        let list = message
            .split_once(label)
            .and_then(|(_, rest)| rest.split(' ').next());
        let pairs = list
            .unwrap_or_default()
            .split(',')
            .filter_map(|pair| pair.split_once('='));
        pairs
            .filter_map(|(name, amount)| Some((name, quantity(amount)?)))
            .collect::<BTreeMap<_, _>>()
    };
    let used = amounts("used: ");
    let limited = amounts("limited: ");
    amounts("requested: ").iter().all(|(name, requested)| {
        let mut needed = used.get(name).unwrap_or(&0.0) - job.map_or(0.0, |job| amount(job, name));
        places.iter().all(|old| {
            needed += requested - old.map_or(0.0, |old| amount(old, name));
            limited.get(name).is_none_or(|limit| needed <= limit + ROUNDING)
        })
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_quota_needs_room_only_for_the_growth() {
        let pod = |memory| {
            serde_json::from_value(
                json!({"containers": [{"name": "main", "resources": {"limits": {"memory": memory}}}]}),
            )
            .unwrap()
        };
        let old: PodSpec = pod("1Gi");
        for (requested, pods, fits) in [
            ("1Gi", 1, true),
            ("1280Mi", 1, true),
            ("1281Mi", 1, false),
            ("1280Mi", 2, false),
        ] {
            let message = format!(
                "exceeded quota: q, requested: limits.memory={requested},pods=1, used: limits.memory=2176Mi,pods=3, limited: limits.memory=2304Mi,pods=3"
            );
            assert_eq!(
                fits_quota(&message, &vec![&old; pods], Some(&pod("128Mi"))),
                fits,
                "{requested} {pods}"
            );
        }
    }
}
