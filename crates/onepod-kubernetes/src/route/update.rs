//! Finds the place of the sidecar's pod in a rolling update.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, ResourceExt as _};
use onepod_status::rollout::{Position, UpdateReport};
use tokio::time::timeout;

use super::REQUEST_TIMEOUT;

const REVISION_LABEL: &str = "controller-revision-hash";

/// `None` if the Kubernetes API does not tell now.
pub(super) async fn read(own: &Pod, all: &[&Pod], sets: &Api<StatefulSet>) -> Option<UpdateReport> {
    let Some(owner) = own.owner_references().first() else {
        return Some(UpdateReport::default());
    };
    match timeout(REQUEST_TIMEOUT, sets.get(&owner.name)).await.ok()? {
        Ok(set) => Some(describe(own, all, &set)),
        // An earlier chart grants no look at the StatefulSet.
        Err(kube::Error::Api(status)) if matches!(status.code, 403 | 404) => Some(UpdateReport::default()),
        Err(_) => None,
    }
}

fn describe(own: &Pod, all: &[&Pod], set: &StatefulSet) -> UpdateReport {
    // Sidecars can be init containers. The other init containers count as ready when they have ended.
    let containers = || {
        let lists = own
            .status
            .iter()
            .flat_map(|status| [&status.init_container_statuses, &status.container_statuses]);
        lists.flatten().flatten()
    };
    let mut ends = containers().filter_map(|container| container.last_state.as_ref()?.terminated.as_ref());
    let mut report = UpdateReport::default();
    report.position = position(own, all, set);
    report.waits_for_containers = containers().filter(|container| !container.ready).count() > 1;
    report.ran_out_of_memory = ends.any(|end| end.reason.as_deref() == Some("OOMKilled"));
    report
}

fn position(own: &Pod, all: &[&Pod], set: &StatefulSet) -> Position {
    let is_terminating = |pod: &Pod| pod.metadata.deletion_timestamp.is_some();
    let Some(wanted) = wanted_revision(set).filter(|_| !is_terminating(own)) else {
        return Position::Settled;
    };
    let is_outdated = |pod: &Pod| !is_terminating(pod) && pod.labels().get(REVISION_LABEL) != Some(wanted);
    if is_outdated(own) {
        Position::Outdated
    } else if all.iter().any(|pod| is_outdated(pod)) {
        Position::Updated
    } else {
        Position::Settled
    }
}

/// `None` with `OnDelete` or a partition, because the operator then decides when the new revision serves.
fn wanted_revision(set: &StatefulSet) -> Option<&String> {
    let strategy = set.spec.update_strategy.as_ref()?;
    let partition = strategy
        .rolling_update
        .as_ref()
        .and_then(|update| update.partition);
    let is_rolling = strategy.type_.as_deref() == Some("RollingUpdate") && partition.unwrap_or(0) == 0;
    set.status
        .as_ref()?
        .update_revision
        .as_ref()
        .filter(|_| is_rolling)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    /// A revision that ends in `-` is that of a terminating pod.
    fn pod(revision: &str) -> Pod {
        let deleted = revision.ends_with('-').then_some("2026-01-01T00:00:00Z");
        let labels = json!({REVISION_LABEL: revision.trim_end_matches('-')});
        from_value(json!({"metadata": {"labels": labels, "deletionTimestamp": deleted}})).unwrap()
    }

    #[test]
    fn only_an_update_by_the_controller_has_a_canary() {
        let rolling = json!({"type": "RollingUpdate"});
        let partition = json!({"type": "RollingUpdate", "rollingUpdate": {"partition": 1}});
        for (strategy, own, other, expected) in [
            (&rolling, "new", "old", Position::Updated),
            (&rolling, "old", "new", Position::Outdated),
            (&rolling, "old", "old", Position::Outdated),
            (&rolling, "new", "new", Position::Settled),
            (&rolling, "new", "old-", Position::Settled),
            (&rolling, "old-", "new", Position::Settled),
            (&partition, "new", "old", Position::Settled),
            (&json!({"type": "OnDelete"}), "new", "old", Position::Settled),
        ] {
            let spec = json!({"updateStrategy": strategy, "selector": {}, "template": {}});
            let set = json!({"spec": spec, "status": {"replicas": 2, "updateRevision": "new"}});
            let pods = [pod(own), pod(other)];
            let found = position(&pods[0], &pods.each_ref(), &from_value(set).unwrap());
            assert_eq!(found, expected, "{own} beside {other} with {strategy}");
        }
    }
}
