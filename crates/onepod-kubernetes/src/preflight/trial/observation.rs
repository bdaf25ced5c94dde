//! What the status and the events of a trial pod show. Pure. The texts are those of Kubernetes 1.34.

use std::net::IpAddr;

use k8s_openapi::api::core::v1::{
    ContainerState, ContainerStateTerminated, ContainerStateWaiting, ContainerStatus, Event, Pod,
    PodCondition,
};

use crate::preflight::outcome::Outcome;
use crate::preflight::workload::is_native_sidecar;

/// The events by which Cluster Autoscaler and Karpenter announce a new node.
const NODE_IS_COMING: [&str; 2] = ["TriggeredScaleUp", "Nominated"];

/// The scheduler's words while a claim is being created or provisioned.
const CLAIM_IS_COMING: [&str; 2] = ["waiting for ephemeral volume", "unbound immediate"];

/// The scheduler's words for a node that has room for a scout.
const FITS_SCOUT: &str = "didn't match pod affinity rules";

pub(super) struct Observation {
    pub(super) pod: Pod,
    /// The events of the pod and of its claims, the latest last.
    pub(super) events: Vec<Event>,
}

/// What keeps the containers from being created.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    Final(Outcome),
    /// The scheduler's whole message.
    Unschedulable(String),
    /// A pull, a mount or a provisioning has failed, and Kubernetes repeats it.
    Repeated(String),
}

/// The scheduler's answer to a scout.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Room {
    Free,
    ByEviction,
    None,
}

impl Room {
    pub(super) fn of(message: &str) -> Self {
        let (now, after_evictions) = message.split_once("preemption:").unwrap_or((message, ""));
        if now.contains(FITS_SCOUT) {
            Self::Free
        } else if after_evictions.contains(FITS_SCOUT) {
            Self::ByEviction
        } else {
            Self::None
        }
    }
}

/// The first sentence of the scheduler's message has the reasons, and the others are about making room.
pub(super) fn reasons(message: &str) -> String {
    message.split(". ").next().unwrap_or_default().to_owned()
}

/// The lines of a log that give the cause of a failure. Helm 4 prints all of them as one line.
fn gist(log: &str) -> String {
    const LINES: usize = 4;
    // onepod's termination message has the cause before the log. oned writes what has failed to stderr, and why to its log file. Either
    // line can arrive last, and only that one is a part of the cause.
    if let Some((cause, log)) = log.split_once("; its last lines:") {
        return match log.lines().rfind(|line| line.contains("[E]")) {
            Some(error) if !cause.contains(error) => format!("{cause}\nIts last error: {error}"),
            _ => cause.to_owned(),
        };
    }
    let lines: Vec<_> = log.trim().lines().collect();
    let first_error = lines
        .iter()
        .position(|line| line.contains("[ERROR]") || line.contains("Error:"));
    let start = first_error.unwrap_or(lines.len().saturating_sub(LINES));
    lines
        .into_iter()
        .skip(start)
        .take(LINES)
        .collect::<Vec<_>>()
        .join("\n")
}

impl Observation {
    pub(super) fn obstacle(&self) -> Option<Obstacle> {
        let status = self.pod.status.as_ref()?;
        let undecided = |reason: &str| Some(Obstacle::Final(Outcome::Undecided(reason.to_owned())));
        if self.pod.metadata.deletion_timestamp.is_some() {
            return undecided("the trial pod was deleted");
        }
        // The kubelet has rejected or evicted the pod.
        if let (Some("Failed"), Some(message)) = (status.phase.as_deref(), &status.message) {
            let is_own_fault = matches!(status.reason.as_deref(), Some("SysctlForbidden" | "AppArmor"));
            return if is_own_fault {
                Some(Obstacle::Final(Outcome::Failed(message.clone())))
            } else {
                undecided(message)
            };
        }
        if let Some(scheduled) = condition(&self.pod, "PodScheduled")
            .filter(|scheduled| scheduled.reason.as_deref() == Some("Unschedulable"))
        {
            if NODE_IS_COMING.iter().any(|reason| self.event(reason).is_some()) {
                return undecided("it needs a new node, which the autoscaler has announced");
            }
            let message = scheduled.message.clone().unwrap_or_default();
            if CLAIM_IS_COMING.iter().any(|words| message.contains(words)) {
                let lacks_class = self
                    .event("ProvisioningFailed")
                    .filter(|failure| failure.starts_with("storageclass"));
                return lacks_class.map(|failure| Obstacle::Repeated(failure.to_owned()));
            }
            return Some(Obstacle::Unschedulable(message));
        }
        for container in self.containers() {
            let Some(waiting) = container.state.as_ref().and_then(|state| state.waiting.as_ref()) else {
                continue;
            };
            let message = format!(
                "container {}: {}",
                container.name,
                waiting.message.as_deref().unwrap_or_default()
            );
            match waiting.reason.as_deref() {
                _ if lacks_true(waiting) => {}
                Some("InvalidImageName" | "ErrImageNeverPull") => {
                    return Some(Obstacle::Final(Outcome::Failed(message)));
                }
                Some(
                    "ErrImagePull"
                    | "ImagePullBackOff"
                    | "CreateContainerConfigError"
                    | "CreateContainerError",
                ) => return Some(Obstacle::Repeated(message)),
                _ => {}
            }
        }
        // The kubelet turns to the images when all volumes are mounted.
        let is_mounted = self.event("Pulling").or(self.event("Pulled")).is_some() || self.address().is_some();
        let failure = self
            .event("FailedMount")
            .filter(|failure| !is_mounted && !failure.contains("timed out waiting"));
        failure.map(|failure| Obstacle::Repeated(failure.to_owned()))
    }

    /// The first container that has ended although it should run, or an init container that has failed.
    pub(super) fn failed_container(&self) -> Option<Outcome> {
        let init = self
            .pod
            .spec
            .as_ref()?
            .init_containers
            .as_deref()
            .unwrap_or_default();
        self.containers().find_map(|container| {
            // The kubelet restarts a native sidecar, which may be waiting for the other containers at first.
            let declared = init.iter().find(|declared| declared.name == container.name);
            let ended = match declared {
                Some(declared) if is_native_sidecar(declared) => {
                    ending(container.last_state.as_ref()).filter(|_| container.restart_count >= 2)?
                }
                Some(_) => ending(container.state.as_ref()).filter(|ended| ended.exit_code != 0)?,
                None => ending(container.state.as_ref())?,
            };
            // Nothing but a probe makes the kubelet stop a container of a trial.
            let is_killed = self.event_of(&container.name, "Killing").is_some();
            let reason = match self.event_of(&container.name, "Unhealthy").filter(|_| is_killed) {
                Some(probe) => format!("the kubelet has ended it; check its probes: {}", probe.trim()),
                None if ended.reason.as_deref() == Some("OOMKilled") => "it was OOMKilled".to_owned(),
                None => format!(
                    "it has ended ({}, exit code {}): {}",
                    ended.reason.as_deref().unwrap_or_default(),
                    ended.exit_code,
                    gist(ended.message.as_deref().unwrap_or_default())
                ),
            };
            Some(Outcome::ContainerFailed {
                name: container.name.clone(),
                reason,
            })
        })
    }

    /// The containers that are not ready, each with the last failure of a probe.
    pub(super) fn failing_probes(&self) -> impl Iterator<Item = (&str, &str)> {
        let unready = self.containers().filter(|container| !container.ready);
        unready.filter_map(|container| {
            Some((
                container.name.as_str(),
                self.event_of(&container.name, "Unhealthy")?,
            ))
        })
    }

    pub(super) fn main(&self) -> &str {
        self.pod
            .spec
            .as_ref()
            .and_then(|spec| spec.containers.first())
            .map_or("", |main| &main.name)
    }

    pub(super) fn exit_code(&self) -> Option<i32> {
        Some(
            ending(
                self.containers()
                    .find(|container| container.name == self.main())?
                    .state
                    .as_ref(),
            )?
            .exit_code,
        )
    }

    pub(super) fn has_created_containers(&self) -> bool {
        self.states().next().is_some()
            && self
                .states()
                .all(|state| state.waiting.as_ref().is_none_or(lacks_true))
    }

    pub(super) fn is_running(&self) -> bool {
        self.states().any(|state| state.running.is_some())
    }

    pub(super) fn lacks_image(&self) -> bool {
        let mut reasons = self
            .states()
            .filter_map(|state| state.waiting.as_ref()?.reason.as_deref());
        reasons.any(|reason| ["ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull"].contains(&reason))
    }

    /// Whether the kubelet is pulling an image. The container's status still has the failure of the pull before.
    pub(super) fn is_pulling(&self) -> bool {
        self.events
            .last()
            .is_some_and(|event| event.reason.as_deref() == Some("Pulling"))
    }

    pub(super) fn address(&self) -> Option<IpAddr> {
        self.pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()
    }

    pub(super) fn last_event(&self) -> &str {
        self.events
            .last()
            .and_then(|event| event.message.as_deref())
            .unwrap_or("no event")
    }

    /// The init containers come first, as the kubelet starts them.
    fn containers(&self) -> impl Iterator<Item = &ContainerStatus> {
        self.pod
            .status
            .iter()
            .flat_map(|status| {
                status
                    .init_container_statuses
                    .iter()
                    .chain(&status.container_statuses)
            })
            .flatten()
    }

    fn states(&self) -> impl Iterator<Item = &ContainerState> {
        self.containers().filter_map(|container| container.state.as_ref())
    }

    fn event(&self, reason: &str) -> Option<&str> {
        self.events
            .iter()
            .rfind(|event| event.reason.as_deref() == Some(reason))?
            .message
            .as_deref()
    }

    fn event_of(&self, container: &str, reason: &str) -> Option<&str> {
        let field = format!("{{{container}}}");
        let mut own = self.events.iter().filter(|event| {
            event
                .involved_object
                .field_path
                .as_ref()
                .is_some_and(|path| path.ends_with(&field))
        });
        own.rfind(|event| event.reason.as_deref() == Some(reason))?
            .message
            .as_deref()
    }
}

pub(in crate::preflight) fn is_ready(pod: &Pod) -> bool {
    condition(pod, "Ready").is_some_and(|ready| ready.status == "True")
        && pod.metadata.deletion_timestamp.is_none()
}

fn condition<'a>(pod: &'a Pod, kind: &str) -> Option<&'a PodCondition> {
    pod.status
        .as_ref()?
        .conditions
        .as_ref()?
        .iter()
        .find(|condition| condition.type_ == kind)
}

/// Whether an image lacks the program of the placement's trial. CRI-O says so at the creation, in the words of runc or crun, and
/// containerd only at the start. Either way, the image is pulled.
fn lacks_true(waiting: &ContainerStateWaiting) -> bool {
    let message = waiting
        .message
        .as_deref()
        .unwrap_or_default()
        .replace(['"', '`', '\\'], "");
    waiting.reason.as_deref() == Some("CreateContainerError")
        && ["true: executable file not found", "file true not found"]
            .iter()
            .any(|words| message.contains(words))
}

fn ending(state: Option<&ContainerState>) -> Option<&ContainerStateTerminated> {
    state?.terminated.as_ref()
}

#[cfg(test)]
mod tests {
    use super::gist;

    #[test]
    fn the_error_in_the_log_is_shown_once_whichever_line_came_last() {
        let what = "Could not start the Request Manager";
        let why = "[Z0][ReM][E]: Cannot bind to 0.0.0.0:2633 : Address already in use";
        for (first, last) in [(what, why), (why, what)] {
            let shown = gist(&format!(
                "oned: failed; its last line: {last}; its last lines:\n{first}\n{last}"
            ));
            assert_eq!(shown.matches(why).count(), 1, "{shown}");
        }
    }
}
