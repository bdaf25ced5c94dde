//! Stops, disruption, common labels and users. `fields/` has placement, mounts, maintenance, storage, probes and additions.

use serde_json::{Value, json};

use crate::{find, pod, render, selects, settings, text};

/// Kubernetes waits longer than onepod does, with room for what happens before and after the services stop.
#[test]
fn the_grace_period_is_longer_than_the_stop_of_all_services() {
    let services: toml::Table = text("image/services.toml").parse().unwrap();
    let stop = services["stop_within_seconds"].as_integer().unwrap();
    let objects = render(&json!({}));
    let grace = pod(&objects, "opennebula")["terminationGracePeriodSeconds"]
        .as_i64()
        .unwrap();
    assert!(grace >= stop + 5, "{grace} s for a stop of {stop} s");
    assert!(stop + 5 <= 30, "checks.yaml accepts 30 s, a stop takes {stop} s");
    // The image's own, which an image without the setting would warn of.
    let objects = render(&json!({"terminationGracePeriodSeconds": 30}));
    assert_eq!((settings(&objects).get("ONEPOD_STOP_TIMEOUT"), stop), (None, 25));
    for (grace, stop) in [(60, "55"), (1800, "1795")] {
        let objects = render(&json!({"terminationGracePeriodSeconds": grace}));
        assert_eq!(settings(&objects)["ONEPOD_STOP_TIMEOUT"], stop);
    }
}

#[test]
fn a_disruption_budget_allows_drains_by_default() {
    let objects = render(&json!({}));
    for name in ["opennebula", "opennebula-mariadb"] {
        let budget = find(&objects, "PodDisruptionBudget", name);
        assert_eq!(budget.at("/spec/maxUnavailable"), 1);
        let labels = find(&objects, "StatefulSet", name).at("/spec/template/metadata/labels");
        assert!(selects(budget.at("/spec/selector/matchLabels"), labels), "{name}");
    }
}

#[test]
fn common_labels_and_annotations_are_on_every_object() {
    let mut values = json!({
        "commonLabels": {"owner": "platform", "app.kubernetes.io/name": "other"},
        "commonAnnotations": {"contact": "x"},
    });
    values["mariadb"] = values.clone();
    for object in render(&values) {
        let name = format!("{}/{}", object.kind(), object.name());
        let labels = object.at("/metadata/labels");
        assert_eq!(labels["owner"], "platform", "{name}");
        assert_ne!(labels["app.kubernetes.io/name"], "other", "{name}");
        assert_eq!(object.at("/metadata/annotations")["contact"], "x", "{name}");
        if object.kind() == "StatefulSet" {
            assert_eq!(
                object.at("/spec/template/metadata/labels")["owner"],
                "platform",
                "{name}"
            );
            assert!(
                object.at("/spec/selector/matchLabels")["owner"].is_null(),
                "{name}"
            );
        }
    }
}

/// `OpenShift` assigns users and groups from the range of the namespace.
#[test]
fn pods_have_no_users_and_groups_on_openshift() {
    for object in render(&json!({"global": {"openshift": {"enabled": true}}})) {
        let Some(pod) = object.pod() else { continue };
        let context = &pod["securityContext"];
        let ids = ["runAsUser", "runAsGroup", "fsGroup"].map(|field| &context[field]);
        assert_eq!(ids, [&Value::Null; 3], "{}", object.name());
        assert_eq!(context["runAsNonRoot"], true);
    }
}
