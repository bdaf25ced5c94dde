//! Whether Kubernetes sends clients to the pods of the front-ends, as the sidecar `onepod route` and the kubelet's probes tell it.
//!
//! `/readyz` does not depend on this, because Kubernetes decides by `/readyz`.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::StatusBoard;

/// A report counts for this long. The sidecar sends one every 2 s.
const REPORT_LIFETIME: Duration = Duration::from_secs(6);

/// Kubernetes gives up a node whose kubelet is silent for this long (`--node-monitor-grace-period`, since 1.32).
const NODE_GRACE_PERIOD: Duration = Duration::from_secs(50);

/// How many deleted pods are remembered.
const MAX_DELETED: usize = 16;

/// What the Services do with a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Route {
    /// They lead to it if it has the label of the active front-end.
    Routed,
    /// It is not ready or it terminates, which its own state usually explains.
    Unrouted,
    /// Kubernetes has taken its readiness away, because its node does not report.
    NodeLost,
    /// It no longer exists for Kubernetes.
    Deleted,
}

/// What the sidecar has just read from the Kubernetes API.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Report {
    /// The name of the sidecar's own pod.
    pub own: String,
    /// By name, with `None` for a pod that does not exist. A pod about which the API has not answered is absent.
    pub pods: BTreeMap<String, Option<PodReport>>,
    /// Why the own pod does not have the label of its role.
    pub label_error: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PodReport {
    pub uid: String,
    pub node: Option<String>,
    pub route: Route,
    pub has_active_label: bool,
}

/// Another pod of the active front-end's release.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StandbyView {
    pub pod: String,
    pub node: Option<String>,
    pub state: StandbyState,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum StandbyState {
    /// The pod of a standby is ready if it can take over.
    Ready,
    NodeLost,
    Absent,
    #[serde(other)]
    NotReady,
}

#[derive(Debug, Default)]
pub(crate) struct Routing {
    pub(crate) own_uid: Option<String>,
    report: Option<(Instant, Report)>,
    /// The last uid of each name.
    uids: BTreeMap<String, String>,
    /// The token of a deleted pod expires within seconds, so its sidecar can report the deletion only once.
    deleted: VecDeque<String>,
    /// The kubelet's last readiness probe, and the time between it and the one before.
    probe: Option<(Instant, Option<Duration>)>,
}

impl Routing {
    fn record(&mut self, report: Report, now: Instant) {
        if let Some(uid) = &self.own_uid {
            self.uids.entry(report.own.clone()).or_insert_with(|| uid.clone());
        }
        for (name, pod) in &report.pods {
            let uid = pod.as_ref().map(|pod| pod.uid.clone());
            let former = match &uid {
                Some(uid) => self.uids.insert(name.clone(), uid.clone()),
                None => self.uids.remove(name),
            };
            if let Some(former) =
                former.filter(|former| Some(former) != uid.as_ref() && !self.deleted.contains(former))
            {
                self.deleted.push_front(former);
                self.deleted.truncate(MAX_DELETED);
            }
        }
        self.report = Some((now, report));
    }

    pub(crate) fn has_pod(&self, uid: &str) -> bool {
        self.uids.values().any(|known| known == uid)
    }

    pub(crate) fn has_sidecar(&self) -> bool {
        self.report.is_some()
    }

    /// Whether the kubelet asks for the pod's readiness.
    pub(crate) fn is_probed(&self) -> bool {
        self.probe.is_some()
    }

    fn fresh(&self, now: Instant) -> Option<&Report> {
        let (time, report) = self.report.as_ref()?;
        (now < *time + REPORT_LIFETIME).then_some(report)
    }

    /// `None` for a pod that the sidecar has never seen, such as one of another cluster with the same database.
    fn route(&self, uid: &str, is_active: bool, now: Instant) -> Option<Route> {
        if self.deleted.iter().any(|deleted| deleted == uid) {
            return Some(Route::Deleted);
        }
        let pod = self
            .fresh(now)?
            .pods
            .values()
            .flatten()
            .find(|pod| pod.uid == uid)?;
        let lacks_label = is_active && pod.route == Route::Routed && !pod.has_active_label;
        Some(if lacks_label { Route::Unrouted } else { pod.route })
    }

    pub(crate) fn own_route(&self, is_active: bool, now: Instant) -> Option<Route> {
        let reported = self
            .own_uid
            .as_ref()
            .and_then(|uid| self.route(uid, is_active, now));
        reported.or_else(|| {
            let (last, period) = self.probe?;
            (now > last + NODE_GRACE_PERIOD.max(period? * 3)).then_some(Route::NodeLost)
        })
    }

    /// A standby whose sidecar cannot set labels would get no clients either.
    fn standby_route(&self, now: Instant) -> Option<Route> {
        let cannot_label = self.fresh(now).is_some_and(|report| report.label_error.is_some());
        match self.own_route(false, now) {
            Some(Route::Routed) if cannot_label => Some(Route::Unrouted),
            route => route,
        }
    }

    /// Why no client reaches this front-end, although it is active and its services are ready.
    pub(crate) fn obstacle(&self, now: Instant) -> Option<String> {
        let label_error = self.fresh(now).and_then(|report| report.label_error.as_deref());
        let cause = match (self.own_route(true, now), label_error) {
            (Some(Route::Routed), _) | (None, None) => return None,
            (Some(Route::Deleted), _) => "the pod was deleted",
            (Some(Route::NodeLost), _) => "the kubelet of its node does not report",
            (_, Some(error)) => error,
            (Some(Route::Unrouted), None) => {
                "the pod is not ready, terminates, or lacks the label opennebula-role=active"
            }
        };
        Some(format!("Kubernetes sends no clients to this pod: {cause}"))
    }

    /// The other pods. Without a fresh report, there are none.
    pub(crate) fn standbys(&self, now: Instant) -> Vec<StandbyView> {
        let Some(report) = self.fresh(now) else {
            return Vec::new();
        };
        let others = report.pods.iter().filter(|(name, _)| **name != report.own);
        let view = |(name, pod): (&String, &Option<PodReport>)| StandbyView {
            pod: name.clone(),
            node: pod.as_ref().and_then(|pod| pod.node.clone()),
            state: match pod.as_ref().map(|pod| pod.route) {
                Some(Route::Routed) => StandbyState::Ready,
                Some(Route::Unrouted) => StandbyState::NotReady,
                Some(Route::NodeLost) => StandbyState::NodeLost,
                Some(Route::Deleted) | None => StandbyState::Absent,
            },
        };
        others.map(view).collect()
    }

    /// The node of all front-ends, if there are several and they have the same.
    pub(crate) fn only_node(&self, now: Instant) -> Option<String> {
        let pods = self.fresh(now)?.pods.values().flatten();
        let nodes: Vec<&String> = pods.filter_map(|pod| pod.node.as_ref()).collect();
        let (first, others) = nodes.split_first()?;
        (!others.is_empty() && others.iter().all(|node| node == first)).then(|| (*first).clone())
    }
}

impl StatusBoard {
    /// Records which pod this is.
    pub fn set_pod_uid(&self, uid: &str) {
        self.lock().routing.own_uid = Some(uid.to_owned());
    }

    pub fn report_routing(&self, report: Report) {
        self.lock().routing.record(report, Instant::now());
    }

    /// Whether Kubernetes has other pods for front-ends, and none of them is ready.
    pub fn lacks_standby(&self) -> bool {
        let standbys = self.lock().routing.standbys(Instant::now());
        !standbys.is_empty()
            && standbys
                .iter()
                .all(|standby| standby.state != StandbyState::Ready)
    }

    /// Records that the kubelet has asked for the pod's readiness.
    pub fn record_kubelet_probe(&self) {
        let probe = &mut self.lock().routing.probe;
        *probe = Some((Instant::now(), probe.map(|(last, _)| last.elapsed())));
    }

    /// What the Services do with the active front-end in this pod; `None` if that is unknown.
    pub fn route_of_active(&self, uid: &str) -> Option<Route> {
        self.lock().routing.route(uid, true, Instant::now())
    }

    /// The same for this pod, as the active one.
    pub fn route_as_active(&self) -> Option<Route> {
        self.lock().routing.own_route(true, Instant::now())
    }

    /// The same for this pod, if it became the active one.
    pub fn route_as_standby(&self) -> Option<Route> {
        let shared = self.lock();
        // A standby that is not ready only for want of a serving front-end must still replace one whose start hangs.
        let route = shared.routing.standby_route(Instant::now());
        route.filter(|route| !(shared.awaits_rollout() && *route == Route::Unrouted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(pods: &[(&str, Option<(&str, &str)>)]) -> Report {
        let pod = |(uid, node): (&str, &str)| PodReport {
            uid: uid.to_owned(),
            node: Some(node.to_owned()),
            route: Route::Routed,
            has_active_label: uid == "a",
        };
        Report {
            own: "one-0".to_owned(),
            pods: pods
                .iter()
                .map(|(name, found)| ((*name).to_owned(), found.map(pod)))
                .collect(),
            label_error: None,
        }
    }

    fn in_pod(uid: &str) -> (Routing, Instant) {
        let own_uid = Some(uid.to_owned());
        (
            Routing {
                own_uid,
                ..Routing::default()
            },
            Instant::now(),
        )
    }

    #[test]
    fn a_pod_is_deleted_for_good_when_another_one_has_its_name() {
        let (mut routing, now) = in_pod("a");
        routing.record(
            report(&[("one-0", Some(("c", "n1"))), ("one-1", Some(("b", "n2")))]),
            now,
        );
        routing.record(report(&[("one-1", None)]), now);
        let later = now + REPORT_LIFETIME;
        assert!(routing.obstacle(later).unwrap().ends_with("the pod was deleted"));
        let routes = ["b", "c", "of another cluster"].map(|uid| routing.route(uid, true, later));
        assert_eq!(routes, [Some(Route::Deleted), None, None]);
    }

    #[test]
    fn only_the_active_pod_needs_the_label() {
        let (mut routing, now) = in_pod("b");
        routing.record(report(&[("one-0", Some(("b", "n1")))]), now);
        let routes = [true, false].map(|is_active| routing.own_route(is_active, now));
        assert_eq!(routes, [Some(Route::Unrouted), Some(Route::Routed)]);
        assert_eq!(routing.obstacle(now + REPORT_LIFETIME), None);
    }

    #[test]
    fn a_pod_that_cannot_be_labelled_is_no_successor() {
        let (mut routing, now) = in_pod("b");
        let mut refused = report(&[("one-0", Some(("b", "n1")))]);
        refused.label_error = Some("forbidden".to_owned());
        routing.record(refused, now);
        assert_eq!(routing.standby_route(now), Some(Route::Unrouted));
        assert!(routing.obstacle(now).unwrap().ends_with("forbidden"));
    }

    #[test]
    fn a_silent_kubelet_is_noticed_without_the_sidecar() {
        let (mut routing, now) = in_pod("a");
        for (period, silence, is_lost) in [
            (None, 999, false),
            (Some(1), 49, false),
            (Some(1), 51, true),
            (Some(60), 170, false),
        ] {
            routing.probe = Some((now, period.map(Duration::from_secs)));
            let obstacle = routing.obstacle(now + Duration::from_secs(silence));
            assert_eq!(obstacle.is_some(), is_lost, "{period:?} {silence}");
        }
    }

    #[test]
    fn names_the_node_that_has_all_front_ends() {
        let (mut routing, now) = in_pod("a");
        for (other, expected) in [
            (None, None),
            (Some(("b", "n2")), None),
            (Some(("b", "n1")), Some("n1")),
        ] {
            routing.record(report(&[("one-0", Some(("a", "n1"))), ("one-1", other)]), now);
            assert_eq!(routing.only_node(now).as_deref(), expected, "{other:?}");
        }
    }
}
