//! The pure parts. `tests/e2e` has bad upgrades with a real scheduler and kubelet.

use super::outcome::{Outcome, outcome};
use super::replacement::is_same;
use super::resources::{fits_quota, lack_of_memory};
use super::trial_pod::{Place, TrialPod};
use super::*;

fn spec(resources: &Value) -> Value {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}, {"name": "key", "secret": {"secretName": "key"}}]);
    let mounts = json!([{"name": "data", "mountPath": "/data"}]);
    json!({"nodeName": "a", "volumes": volumes, "containers": [{"name": "main", "resources": resources, "volumeMounts": mounts}]})
}

fn replacement(resources: &Value) -> Replacement {
    Replacement {
        running: json!({"metadata": {"name": "one-0"}, "spec": spec(resources)}),
        set: Value::Null,
        template: Value::Null,
        is_changed: true,
    }
}

#[test]
fn defaults_of_the_api_server_are_no_change_and_a_removed_field_is_one() {
    let new = json!({"containers": [{"cpu": 2}]});
    assert!(is_same(
        &new,
        &json!({"containers": [{"cpu": "2"}], "dnsPolicy": "ClusterFirst"})
    ));
    assert!(!is_same(
        &new,
        &json!({"containers": [{"cpu": "2"}], "tolerations": [{}]})
    ));
    assert!(!is_same(&new, &json!({"containers": [{"cpu": "2"}, {}]})));
}

#[test]
fn a_quota_needs_room_only_for_the_growth() {
    let (old, job) = (
        spec(&json!({"limits": {"memory": "1Gi"}})),
        spec(&json!({"limits": {"memory": "128Mi"}})),
    );
    for (requested, pods, fits) in [
        ("1Gi", 1, true),
        ("1280Mi", 1, true),
        ("1281Mi", 1, false),
        ("1280Mi", 2, false),
    ] {
        let message = format!(
            "exceeded quota: q, requested: limits.memory={requested},pods=1, used: limits.memory=2176Mi,pods=3, limited: limits.memory=2304Mi,pods=3"
        );
        assert_eq!(fits_quota(&message, &old, &job, pods), fits, "{requested} {pods}");
    }
}

#[tokio::test]
async fn only_a_lowered_memory_limit_is_judged() {
    let limit = |memory| json!({"limits": {"memory": memory}});
    let mut new = spec(&limit("1Gi"));
    new["containers"][0]["args"] = json!(["--innodb_buffer_pool_size=1G"]);
    let reason = lack_of_memory(&new, &replacement(&json!({})), true)
        .await
        .unwrap();
    assert!(
        reason.ends_with("is 1024Mi, but it needs at least 1152Mi"),
        "{reason}"
    );
    assert_eq!(lack_of_memory(&new, &replacement(&limit("1G")), true).await, None);
}

#[test]
fn a_trial_requests_the_growth_and_never_mounts_the_data() {
    let new = spec(&json!({"requests": {"cpu": 2, "memory": "1Gi", "ephemeral-storage": 0}}));
    let replacement = replacement(&json!({"requests": {"cpu": "500m", "memory": "2Gi"}}));
    for (place, starts, cpu) in [(Place::SameNode, false, "1.500"), (Place::AnyNode, true, "2.000")] {
        let trial = TrialPod {
            new: &new,
            replacement: &replacement,
            job: &Value::Null,
            unusable: &[],
            place,
            starts,
            extra: &[],
        }
        .spec();
        assert_eq!(trial["containers"][0]["resources"]["requests"]["cpu"], cpu);
        assert!(trial["containers"][0]["resources"]["limits"]["ephemeral-storage"].is_null());
        assert_eq!(
            trial["affinity"].to_string().contains("metadata.name"),
            place == Place::SameNode
        );
        assert_eq!(
            replacement::volume(&trial, "trial-0")["persistentVolumeClaim"]["claimName"],
            "data"
        );
        assert!(!trial["containers"].to_string().contains("trial-0"));
        assert_eq!(
            replacement::volume(&trial, "data")["emptyDir"].is_object(),
            starts
        );
    }
}

#[test]
fn a_pod_waits_for_the_node_of_an_autoscaler() {
    let unschedulable = json!({"type": "PodScheduled", "reason": "Unschedulable", "message": "Insufficient cpu. preemption: none"});
    let pod = json!({"status": {"conditions": [unschedulable]}});
    assert_eq!(
        outcome(&pod, &json!([]), false),
        Some(Outcome::NoNode("Insufficient cpu".to_owned()))
    );
    assert_eq!(
        outcome(&pod, &json!([{"reason": "TriggeredScaleUp"}]), false),
        None
    );
}
