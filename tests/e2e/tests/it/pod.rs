//! What a pod's status says, and containers for the scenarios' own use.

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{ContainerState, Pod};
use kube::ResourceExt as _;
use serde_json::{Value, json};

/// An image with a shell, which every node has.
pub(crate) const SHELL_IMAGE: &str = "docker.io/library/mariadb:11.8";
/// A script that waits for SIGTERM.
pub(crate) const IDLE: &str = "trap exit TERM; sleep infinity & wait";

/// A restricted container that runs a script.
pub(crate) fn shell_container(name: &str, script: &str) -> Value {
    let restricted = json!({"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}});
    json!({"name": name, "image": SHELL_IMAGE, "command": ["sh", "-c", script], "securityContext": restricted})
}

/// Whether the pod is ready and is not being deleted.
pub(crate) fn is_ready(pod: &Pod) -> bool {
    let conditions = pod
        .status
        .iter()
        .flat_map(|status| status.conditions.iter().flatten());
    let mut ready = conditions.filter(|condition| condition.type_ == "Ready");
    pod.metadata.deletion_timestamp.is_none() && ready.any(|condition| condition.status == "True")
}

/// Returns the pod if it is ready; the error describes it.
pub(crate) fn expect_ready(pod: Pod) -> Result<Pod> {
    ensure!(is_ready(&pod), "{}", describe(&pod));
    Ok(pod)
}

/// How often the pod's containers were restarted.
pub(crate) fn restarts(pod: &Pod) -> i32 {
    let containers = pod
        .status
        .iter()
        .flat_map(|status| status.container_statuses.iter().flatten());
    containers.map(|container| container.restart_count).sum()
}

/// The current and the previous states of all containers.
pub(crate) fn states(pod: &Pod) -> impl Iterator<Item = &ContainerState> {
    let containers = pod.status.iter().flat_map(|status| {
        status
            .init_container_statuses
            .iter()
            .flatten()
            .chain(status.container_statuses.iter().flatten())
    });
    containers.flat_map(|container| container.state.iter().chain(&container.last_state))
}

/// Name and phase, what a container waits for, exit codes with their reasons, and restarts.
pub(crate) fn describe(pod: &Pod) -> String {
    let phase = pod
        .status
        .as_ref()
        .and_then(|status| status.phase.as_deref())
        .unwrap_or_default()
        .to_lowercase();
    let state = match pod.metadata.deletion_timestamp {
        Some(_) => "terminating",
        None if is_ready(pod) => "ready",
        None => &phase,
    };
    let mut words = vec![pod.name_any(), state.to_owned()];
    for state in states(pod) {
        let waiting = state.waiting.as_ref().and_then(|waiting| waiting.reason.as_ref());
        words.extend(waiting.map(|reason| format!("({reason})")));
        let exited = state.terminated.as_ref().filter(|end| end.exit_code != 0);
        words.extend(exited.map(|end| format!("(exit code {})", end.exit_code)));
        words.extend(exited.and_then(|end| end.message.clone()));
    }
    if restarts(pod) > 0 {
        words.push(format!("{} restarts", restarts(pod)));
    }
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(status: &Value) -> Pod {
        serde_json::from_value(json!({"metadata": {"name": "opennebula-0"}, "status": status})).unwrap()
    }

    #[test]
    fn a_pod_that_is_being_deleted_is_not_ready() {
        let mut pod = pod(&json!({"conditions": [{"type": "Ready", "status": "True"}]}));
        assert!(is_ready(&pod));
        pod.metadata.deletion_timestamp = serde_json::from_value(json!("2026-01-01T00:00:00Z")).unwrap();
        assert!(!is_ready(&pod));
        assert_eq!(describe(&pod), "opennebula-0 terminating");
    }

    #[test]
    fn the_description_explains_a_crash_loop() {
        let pod = pod(&json!({
            "phase": "Pending",
            "containerStatuses": [{
                "name": "opennebula", "image": "x", "imageID": "", "ready": false, "restartCount": 2,
                "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": {"exitCode": 64, "message": "DB_PORT"}},
            }],
        }));
        assert_eq!(
            describe(&pod),
            "opennebula-0 pending (CrashLoopBackOff) (exit code 64) DB_PORT 2 restarts"
        );
    }
}
