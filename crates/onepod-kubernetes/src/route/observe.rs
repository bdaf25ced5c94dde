//! Reads what Kubernetes does with the pods of all front-ends, for process 1. It decides nothing: the lease does.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use futures_util::future::join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, ResourceExt as _};
use onepod_status::routing::{PodReport, Report, Route};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::reports::{self, Datagram};
use super::{ACTIVE, LABEL, REQUEST_TIMEOUT, Sidecar, update};

const INTERVAL: Duration = Duration::from_secs(2);

/// `label_error` is why this pod lacks the label of its role.
pub(super) async fn report(
    sidecar: &Sidecar,
    pods: &Api<Pod>,
    sets: &Api<StatefulSet>,
    label_error: watch::Receiver<Option<String>>,
) -> Infallible {
    loop {
        let read = async |name: &String| {
            let pod = timeout(REQUEST_TIMEOUT, pods.get_opt(name)).await.ok()?.ok()?;
            Some((name.clone(), pod))
        };
        let found = join_all(sidecar.all.iter().map(read)).await;
        let found: BTreeMap<_, _> = found.into_iter().flatten().collect();
        let update = match found.get(&sidecar.pod) {
            Some(Some(own)) if found.len() == sidecar.all.len() => {
                let all: Vec<_> = found.values().flatten().collect();
                update::read(own, &all, sets).await
            }
            _ => None,
        };
        let described = found
            .iter()
            .map(|(name, pod)| (name.clone(), pod.as_ref().map(describe)));
        let routing = Report {
            own: sidecar.pod.clone(),
            pods: described.collect(),
            label_error: label_error.borrow().clone(),
        };
        // Process 1 may be between two containers, and gets the next report.
        let _ = reports::send(&Datagram { routing, update }, sidecar.health.port());
        sleep(INTERVAL).await;
    }
}

fn describe(pod: &Pod) -> PodReport {
    let condition = |name: &str| {
        let mut conditions = pod
            .status
            .iter()
            .flat_map(|status| status.conditions.iter().flatten());
        conditions.find(|condition| condition.type_ == name)
    };
    let is_true = |name| condition(name).is_some_and(|condition| condition.status == "True");
    // The kubelet sets both conditions, and gives a reason if they differ. The controller of nodes changes only Ready (`MarkPodsNotReady`).
    let is_gated =
        condition("Ready").and_then(|ready| ready.reason.as_deref()) == Some("ReadinessGatesNotReady");
    let route = match (is_true("Ready"), is_true("ContainersReady")) {
        (true, _) if pod.metadata.deletion_timestamp.is_none() => Route::Routed,
        (false, true) if !is_gated => Route::NodeLost,
        _ => Route::Unrouted,
    };
    PodReport {
        uid: pod.uid().unwrap_or_default(),
        node: pod.spec.as_ref().and_then(|spec| spec.node_name.clone()),
        route,
        has_active_label: pod.labels().get(LABEL).is_some_and(|role| role == ACTIVE),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_lost_node_differs_from_a_pod_that_is_not_ready() {
        struct Case<'a> {
            ready: &'a str,
            reason: Option<&'a str>,
            containers: &'a str,
            deletion: Option<&'a str>,
            route: Route,
        }
        let deleted = Some("2026-01-01T00:00:00Z");
        let cases = [
            Case {
                ready: "True",
                reason: None,
                containers: "True",
                deletion: None,
                route: Route::Routed,
            },
            Case {
                ready: "True",
                reason: None,
                containers: "True",
                deletion: deleted,
                route: Route::Unrouted,
            },
            Case {
                ready: "False",
                reason: Some("ContainersNotReady"),
                containers: "False",
                deletion: None,
                route: Route::Unrouted,
            },
            Case {
                ready: "False",
                reason: Some("ReadinessGatesNotReady"),
                containers: "True",
                deletion: None,
                route: Route::Unrouted,
            },
            Case {
                ready: "False",
                reason: None,
                containers: "True",
                deletion: None,
                route: Route::NodeLost,
            },
            Case {
                ready: "False",
                reason: None,
                containers: "True",
                deletion: deleted,
                route: Route::NodeLost,
            },
        ];
        for Case {
            ready,
            reason,
            containers,
            deletion,
            route,
        } in cases
        {
            let conditions = json!([{"type": "Ready", "status": ready, "reason": reason}, {"type": "ContainersReady", "status": containers}]);
            let pod =
                json!({"metadata": {"deletionTimestamp": deletion}, "status": {"conditions": conditions}});
            assert_eq!(
                describe(&serde_json::from_value(pod).unwrap()).route,
                route,
                "{conditions}, deleted at {deletion:?}"
            );
        }
    }
}
