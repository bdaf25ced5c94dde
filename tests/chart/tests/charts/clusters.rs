//! What k3s, service meshes, `SELinux` and tools that move objects need of the chart.

use std::collections::BTreeSet;

use chart_tests::helm::Error;
use chart_tests::object::Object;
use serde_json::{Value, json};

use crate::api_server::{K3S, refusals};
use crate::{HELMS, RELEASE, find, named, objects, refuses, render, settings};

/// The render of each Helm.
fn templates(flag: &[&str], values: &Value) -> Vec<Result<String, Error>> {
    let chart = crate::released_chart();
    let arguments = [&["template", RELEASE, chart.to_str().unwrap()], flag].concat();
    HELMS
        .iter()
        .map(|helm| helm.with_values(&arguments, values))
        .collect()
}

/// The values with which every Job exists, and mounts a volume of the front-end.
fn all_pods() -> Value {
    json!({
        "backup": {"repository": "/backup", "volume": {"persistentVolumeClaim": {"claimName": "repository"}}},
        "upgrade": {"rehearse": true},
        "service": {"hypervisors": {"type": "LoadBalancer"}},
    })
}

#[test]
fn a_new_load_balancer_on_k3s_is_refused_on_port_22() {
    for service in ["hypervisors", "ssh"] {
        let values = json!({"service": {service: {"type": "LoadBalancer"}}});
        for error in refusals(&[], &values).into_iter().map(Option::unwrap) {
            assert!(error.contains("hypervisors.sshPort=2222"), "{values}: {error}");
        }
    }
}

#[test]
fn an_existing_load_balancer_on_k3s_keeps_port_22() {
    let service = json!({
        "apiVersion": "v1", "kind": "Service",
        "metadata": {"labels": {"app.kubernetes.io/instance": RELEASE}},
        "spec": {"type": "LoadBalancer", "ports": [{"port": 22}]},
    });
    for refusal in refusals(&[service], &json!({"service": {"ssh": {"type": "LoadBalancer"}}})) {
        assert_eq!(refusal, None);
    }
}

#[test]
fn a_chart_that_cannot_see_the_cluster_leaves_port_22_to_the_preflight() {
    let values = json!({"service": {"hypervisors": {"type": "LoadBalancer"}}});
    for manifests in templates(&["--kube-version", K3S], &values) {
        let objects = objects(&manifests.unwrap());
        let file = find(&objects, "ConfigMap", "opennebula-preflight").text("/data/release.json");
        assert!(file.contains(r#""unconfirmedBalancers":["opennebula-hypervisors"]"#));
        let rules = find(&objects, "Role", "opennebula-preflight").at("/rules");
        assert!(rules.to_string().contains("services"), "{rules}");
    }
}

/// A Job with a Role asks the API server instead.
#[test]
fn a_preflight_without_a_role_warns_of_kubernetes_that_replaces_no_unready_pod() {
    for (version, warns) in [
        ("1.35.0", true),
        ("v1.35.3+k3s1", true),
        ("v1.35.2-eks-0a1b2c3", true),
        ("1.35.4", false),
        ("1.35.12", false),
    ] {
        for manifests in templates(&["--kube-version", version], &json!({"jobs": {"rbac": false}})) {
            let objects = objects(&manifests.unwrap());
            for name in ["opennebula-preflight", "opennebula-preflight-rollback"] {
                let pod = find(&objects, "Job", name).pod().unwrap().to_string();
                assert_eq!(
                    pod.contains("delete the pod that is not ready"),
                    warns,
                    "{version}: {name}"
                );
            }
        }
    }
}

#[test]
fn only_an_installation_grants_the_preflight_a_look_at_limits() {
    for (flags, is_granted) in [
        (&[][..], true),
        (&["--is-upgrade"], false),
        (&["--set=upgrade.trials=false"], false),
    ] {
        for manifests in templates(flags, &json!({})) {
            let objects = objects(&manifests.unwrap());
            let rules = find(&objects, "Role", "opennebula-preflight").at("/rules");
            assert_eq!(rules.to_string().contains("limitranges"), is_granted, "{rules}");
        }
    }
}

#[test]
fn k3s_gets_a_load_balancer_that_is_confirmed_or_not_its_own() {
    for values in [
        json!({"service": {"hypervisors": {"type": "LoadBalancer"}}, "hypervisors": {"sshPort": 22}}),
        json!({"service": {"hypervisors": {"type": "LoadBalancer", "loadBalancerClass": "metallb"}}}),
        json!({"service": {"type": "LoadBalancer"}}),
    ] {
        for result in templates(&["--kube-version", K3S], &values) {
            assert!(result.is_ok(), "{values}: {result:?}");
        }
    }
}

#[test]
fn hypervisors_are_told_the_ssh_port_of_their_service() {
    let values = |port| json!({"service": {"hypervisors": {"type": "LoadBalancer"}}, "hypervisors": {"sshPort": port}});
    let objects = render(&values(2222));
    for service in ["opennebula-hypervisors", "opennebula-ssh"] {
        assert_eq!(
            named(find(&objects, "Service", service).at("/spec/ports"), "ssh")["port"],
            2222
        );
    }
    assert_eq!(settings(&objects)["OPENNEBULA_ADVERTISED_SSH_PORT"], "2222");
    refuses(&values(5030), &["hypervisors.sshPort", "onegate"]);
}

#[test]
fn no_pod_has_the_rendered_namespace() {
    for manifests in templates(&["--namespace=rendered-here"], &all_pods()) {
        for object in objects(&manifests.unwrap()) {
            let input = object.pod().unwrap_or(object.at("/data")).to_string();
            // The preflight's file has whole manifests.
            let is_exempt = object.kind() == "ConfigMap" && object.name() == "opennebula-preflight";
            assert!(is_exempt || !input.contains("rendered-here"), "{}", object.name());
        }
    }
}

#[test]
fn the_front_end_and_its_jobs_share_a_selinux_level_unless_the_cluster_assigns_one() {
    let levels = |values: &Value| -> BTreeSet<_> {
        let mut objects = render(values);
        objects.retain(|object| object.name() != "opennebula-mariadb");
        let level = |pod: &Value| {
            pod["securityContext"]["seLinuxOptions"]["level"]
                .as_str()
                .map(str::to_owned)
        };
        objects.iter().filter_map(Object::pod).map(level).collect()
    };
    let shared = Vec::from_iter(levels(&all_pods()));
    assert!(
        matches!(shared.as_slice(), [Some(level)] if level.starts_with("s0:c")),
        "{shared:?}"
    );
    for values in [
        json!({"global": {"openshift": {"enabled": true}}}),
        json!({"podSecurityContext": {"runAsUser": null}}),
        json!({"podSecurityContext": {"seLinuxOptions": null}}),
    ] {
        assert_eq!(levels(&values), BTreeSet::from([None]), "{values}");
    }
}

#[test]
fn a_database_that_reaches_no_control_plane_stays_out_of_a_mesh() {
    let rules = json!([{"ports": [{"port": 15012}]}]);
    for (egress, opts_out) in [(Value::Null, true), (rules, false)] {
        let objects = render(&json!({"mariadb": {"networkPolicy": {"extraEgress": egress}}}));
        let pod = find(&objects, "StatefulSet", "opennebula-mariadb").at("/spec/template/metadata");
        assert_eq!(pod["labels"]["sidecar.istio.io/inject"] == "false", opts_out);
        assert_eq!(pod["labels"]["istio.io/dataplane-mode"] == "none", opts_out);
        assert_eq!(pod["annotations"]["linkerd.io/inject"] == "disabled", opts_out);
        assert_eq!(
            find(&objects, "NetworkPolicy", "opennebula-mariadb").at("/spec/egress"),
            &egress
        );
    }
}
