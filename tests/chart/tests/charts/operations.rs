//! Stops, disruption, placement, mounts, maintenance and debugging. `fields/` has storage, probes and additions.

use chart_tests::object::items;
use serde_json::{Value, json};

use crate::{find, front_end, of_kind, overrides, pod, render, selects, settings, text};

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
    let never = render(&json!({"podDisruptionBudget": {"maxUnavailable": 0}}));
    let budget = find(&never, "PodDisruptionBudget", "opennebula");
    assert_eq!(budget.at("/spec/maxUnavailable"), 0);
    let disabled = json!({"podDisruptionBudget": {"enabled": false}});
    let off = render(&json!({"podDisruptionBudget": {"enabled": false}, "mariadb": disabled}));
    assert_eq!(of_kind(&off, "PodDisruptionBudget").count(), 0);
}

#[test]
fn the_anti_affinity_follows_the_preset() {
    let affinity = |values: Value| pod(&render(&values), "opennebula")["affinity"].clone();
    let soft = &affinity(json!({}))["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"][0];
    assert_eq!(soft["podAffinityTerm"]["topologyKey"], "kubernetes.io/hostname");
    let hard = affinity(json!({"podAntiAffinityPreset": "hard"}));
    assert!(hard["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"].is_array());
    assert!(affinity(json!({"podAntiAffinityPreset": ""})).is_null());
    let own = json!({"podAffinity": {}});
    assert_eq!(affinity(json!({"affinity": own})), own);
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

#[test]
fn in_maintenance_no_service_runs_and_the_pod_is_not_ready() {
    let objects = render(&json!({"maintenance": {"enabled": true}}));
    let container = front_end(&objects);
    let command = container["command"].to_string();
    for part in ["sleep infinity", "trap 'exit 0' TERM", "onepod render"] {
        assert!(command.contains(part), "{command}");
    }
    assert_eq!(
        container["readinessProbe"]["exec"]["command"],
        json!(["/usr/bin/false"])
    );
    assert!(container["livenessProbe"].is_null() && container["startupProbe"].is_null());
    assert!(front_end(&render(&json!({})))["command"].is_null());
}

/// Kubernetes would create the directories of such a mount as root.
#[test]
fn directories_of_mounts_inside_volumes_are_created_by_an_init_container() {
    let mounted = |paths: &[&str]| {
        let mounts: Vec<_> = paths
            .iter()
            .map(|path| json!({"name": "x", "mountPath": path}))
            .collect();
        let volumes = json!([{"name": "x", "emptyDir": {}}]);
        let objects = render(&json!({"extraVolumes": volumes, "extraVolumeMounts": mounts}));
        pod(&objects, "opennebula")["initContainers"].clone()
    };
    for path in ["/var/lib/one/datastores/100", "/etc/one/auth/ldap_auth.conf"] {
        let containers = mounted(&["/srv/other", path]);
        assert_eq!(items(&containers).len(), 1);
        let layout = &containers[0];
        assert_eq!(layout["name"], "layout");
        assert_eq!(layout["args"], json!(["layout"]));
        let data = json!({"name": "data", "mountPath": "/var/lib/one"});
        let etc = json!({"name": "etc", "mountPath": "/etc/one"});
        assert_eq!(layout["volumeMounts"], json!([data, etc]));
        assert_eq!(layout["securityContext"]["readOnlyRootFilesystem"], true);
    }
    assert!(mounted(&["/srv/other", "/var/lib/onedata"]).is_null());
    assert!(mounted(&[]).is_null());
}

#[test]
fn debug_sets_log_levels_that_are_not_set_otherwise() {
    let objects = render(&json!({"debug": true, "config": {"monitord": {"LOG/DEBUG_LEVEL": 1}}}));
    let level = |level: u8| json!({"LOG/DEBUG_LEVEL": level});
    let expected = json!({"oned": level(5), "monitord": level(1), "rank": level(5)});
    assert_eq!(overrides(&objects), expected);
}
