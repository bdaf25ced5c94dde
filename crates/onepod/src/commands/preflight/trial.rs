//! Runs trial pods until Kubernetes has shown whether the new pod finds a node, its images and its volumes.

use std::net::IpAddr;
use std::time::Duration;

use hyper::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::replacement::{Replacement, condition};
use super::trial_pod::{Place, TrialPod};
use super::{Preflight, warn};
use crate::commands::print;
use crate::kubernetes::RequestError;
use crate::kubernetes::namespace::{items, owner_reference, text};

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A cluster autoscaler looks for pods without a node every 10 s.
const AUTOSCALER_TIME: Duration = Duration::from_secs(12);

/// The events by which Cluster Autoscaler and Karpenter announce a new node.
const NODE_IS_COMING: [&str; 2] = ["TriggeredScaleUp", "Nominated"];

/// For MariaDB's first start on an empty directory, which takes seconds.
const START_TIMEOUT: Duration = Duration::from_mins(2);

/// The reasons for which the kubelet keeps a container waiting until somebody corrects something.
const STUCK: [&str; 5] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "CreateContainerConfigError",
];

/// The end of one trial pod. Texts are those of Kubernetes.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Passed,
    /// A quota or a policy has no room for a further pod, which says nothing about the new one.
    NotAdmitted(String),
    NoNode(String),
    Failed(String),
}

pub(super) struct Trial<'a> {
    pub(super) preflight: &'a Preflight<'a>,
    pub(super) replacement: &'a Replacement,
    /// Of the new pod.
    pub(super) spec: &'a Value,
}

impl Trial<'_> {
    /// Returns why the new pod could not start. With `check`, the pod's server is started, and `check` judges it by its address.
    pub(super) async fn run(
        &self,
        check: Option<impl AsyncFn(IpAddr) -> Option<String>>,
    ) -> Result<Option<String>, RequestError> {
        let name = self.replacement.name();
        print(&format!("Trying the new pod {name} beside the running one\n"));
        let unusable = self.unusable_claims().await?;
        let mut pod = TrialPod {
            new: self.spec,
            replacement: self.replacement,
            job: &self.preflight.own_pod["spec"],
            unusable: &unusable,
            place: Place::SameNode,
            starts: check.is_some(),
        };
        let mut on_same_node = None;
        loop {
            match self.attempt(&pod, check.as_ref()).await? {
                Outcome::Passed => return Ok(None),
                Outcome::NoNode(reason) if pod.place == Place::SameNode => {
                    // The running pod makes room for one.
                    if reason.contains("Too many pods") && !reason.contains("Insufficient") {
                        warn(&format!("the new pod {name} was not tried: {reason}"));
                        return Ok(None);
                    }
                    (pod.place, on_same_node) = (Place::AnyNode, Some(reason));
                }
                Outcome::NotAdmitted(_) if pod.starts => pod.starts = false,
                Outcome::Failed(reason) if pod.starts && self.is_created_later(&reason) => pod.starts = false,
                Outcome::NotAdmitted(reason) => {
                    let Some(no_node) = on_same_node else {
                        warn(&format!("the new pod {name} was not tried: {reason}"));
                        return Ok(None);
                    };
                    return Ok(Some(format!(
                        "it cannot stay on its node ({no_node}), and no other node could be tried: {reason}"
                    )));
                }
                Outcome::NoNode(reason) => {
                    return Ok(Some(format!(
                        "no node can run it; check resources, nodeSelector, affinity and tolerations: {reason}"
                    )));
                }
                Outcome::Failed(reason) => return Ok(Some(reason)),
            }
        }
    }

    /// Claims that the upgrade will create, and those that only one pod can have.
    async fn unusable_claims(&self) -> Result<Vec<&str>, RequestError> {
        let mut unusable = Vec::new();
        for name in items(&self.spec["volumes"])
            .filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str())
        {
            let claim = self
                .preflight
                .namespace
                .find(&format!("persistentvolumeclaims/{name}"))
                .await?;
            let is_exclusive = items(&claim["spec"]["accessModes"]).any(|mode| mode == "ReadWriteOncePod");
            if is_exclusive || claim.is_null() && self.preflight.release.may_create(name) {
                unusable.push(name);
            }
        }
        Ok(unusable)
    }

    /// Whether the kubelet misses a Secret or a `ConfigMap`, or a key of it, that the upgrade will create. It names the object or the volume.
    fn is_created_later(&self, reason: &str) -> bool {
        let volumes = items(&self.spec["volumes"])
            .filter(|volume| reason.contains(&format!("volume {}", volume["name"])));
        let mut names = volumes
            .flat_map(|volume| [&volume["secret"]["secretName"], &volume["configMap"]["name"]])
            .filter_map(Value::as_str)
            .chain(
                reason
                    .strip_suffix("\" not found")
                    .and_then(|rest| rest.rsplit('"').next()),
            );
        names.any(|name| self.preflight.release.may_create(name))
    }

    async fn attempt(
        &self,
        trial: &TrialPod<'_>,
        check: Option<&impl AsyncFn(IpAddr) -> Option<String>>,
    ) -> Result<Outcome, RequestError> {
        let Preflight {
            namespace, own_pod, ..
        } = self.preflight;
        // The Job's labels give the pod its network policy. Those of the Job's controller would make it a part of the Job.
        let mut labels = own_pod["metadata"]["labels"]
            .as_object()
            .cloned()
            .unwrap_or_default();
        labels.retain(|name, _| !name.ends_with("job-name") && !name.ends_with("controller-uid"));
        let metadata = json!({
            "generateName": format!("{}-trial-", self.replacement.name()),
            "labels": labels,
            "annotations": {"linkerd.io/inject": "disabled"},
            "ownerReferences": [owner_reference(own_pod)],
        });
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": trial.spec()});
        let created = match namespace.call(Method::POST, "pods", Some(&pod)).await {
            Err(RequestError::Status(400 | 403 | 422, message)) => return Ok(Outcome::NotAdmitted(message)),
            created => created?,
        };
        let name = text(&created["metadata"]["name"]);
        let (mut outcome, pod) = self.wait(name, trial).await?;
        if let (Outcome::Passed, true, Some(check)) = (&outcome, trial.starts, check)
            && let Ok(address) = text(&pod["status"]["podIP"]).parse()
        {
            outcome = check(address).await.map_or(Outcome::Passed, Outcome::Failed);
        }
        namespace
            .call(Method::DELETE, &format!("pods/{name}"), None)
            .await?;
        Ok(outcome)
    }

    async fn wait(&self, name: &str, trial: &TrialPod<'_>) -> Result<(Outcome, Value), RequestError> {
        let (namespace, began) = (&self.preflight.namespace, Instant::now());
        let mut deadline = self.preflight.deadline;
        loop {
            let pod = namespace.find(&format!("pods/{name}")).await?;
            let events = namespace
                .find(&format!("events?fieldSelector=involvedObject.name%3D{name}"))
                .await?;
            match outcome(&pod, &events["items"], trial.starts) {
                Some(Outcome::NoNode(_))
                    if trial.place == Place::AnyNode && began.elapsed() < AUTOSCALER_TIME => {}
                Some(outcome) => return Ok((outcome, pod)),
                None if pod["status"]["phase"] == "Running" => {
                    deadline = deadline.min(Instant::now() + START_TIMEOUT);
                }
                None => {}
            }
            if Instant::now() >= deadline {
                let last = items(&events["items"])
                    .last()
                    .map_or("no event", |event| text(&event["message"]));
                return Ok((
                    Outcome::Failed(format!(
                        "its trial has not started within {} s: {last}",
                        began.elapsed().as_secs()
                    )),
                    pod,
                ));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// What a trial pod and its events show; `None` while it is on its way. If it `starts`, its first container must become ready.
pub(super) fn outcome(pod: &Value, events: &Value, starts: bool) -> Option<Outcome> {
    let scheduled = condition(pod, "PodScheduled");
    if scheduled["reason"] == "Unschedulable" {
        let is_coming = !pod["status"]["nominatedNodeName"].is_null()
            || items(events).any(|event| NODE_IS_COMING.contains(&text(&event["reason"])));
        // The first sentence has the reasons, and the others are about making room.
        let reason = text(&scheduled["message"]).split(". ").next().unwrap_or_default();
        return (!is_coming).then(|| Outcome::NoNode(reason.to_owned()));
    }
    let statuses = items(&pod["status"]["containerStatuses"]);
    let is_stuck = |status: &&Value| STUCK.contains(&text(&status["state"]["waiting"]["reason"]));
    if let Some(stuck) = statuses.clone().find(is_stuck) {
        let message = text(&stuck["state"]["waiting"]["message"]);
        return Some(Outcome::Failed(format!(
            "container {}: {message}",
            text(&stuck["name"])
        )));
    }
    // A new pod's first mount of a Secret can time out, and is repeated.
    let is_final =
        |event: &&Value| event["reason"] == "FailedMount" && !text(&event["message"]).contains("timed out");
    if let Some(event) = items(events).find(is_final) {
        return Some(Outcome::Failed(text(&event["message"]).to_owned()));
    }
    // The kubelet has rejected or evicted the pod.
    if let Some(message) = pod["status"]["message"]
        .as_str()
        .filter(|_| pod["status"]["phase"] == "Failed")
    {
        return Some(Outcome::NoNode(message.to_owned()));
    }
    let first = statuses
        .clone()
        .find(|status| status["name"] == pod["spec"]["containers"][0]["name"])?;
    let ended = &first["state"]["terminated"];
    if starts && !ended.is_null() {
        return Some(Outcome::Failed(format!(
            "it ends at once ({}, exit code {}): {}",
            text(&ended["reason"]),
            ended["exitCode"],
            text(&ended["message"]).trim()
        )));
    }
    let has_images = statuses
        .clone()
        .all(|status| status["state"]["waiting"].is_null());
    (has_images && (!starts || first["ready"] == true)).then_some(Outcome::Passed)
}
