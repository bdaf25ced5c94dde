//! The objects for Prometheus Operator and Grafana. `alerts.rs` tests the alerts and the dashboard themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;

use chart_tests::object::{Object, items};
use chart_tests::promql;
use serde_json::{Value, json};

use crate::alerts::{alerts, promtool_passes};
use crate::{find, front_end, of_kind, refuses, render, selects};

/// These values with all monitoring objects.
fn monitored(mut values: Value) -> Value {
    values["metrics"] = json!({
        "serviceMonitor": {"enabled": true},
        "prometheusRule": {"enabled": true},
        "dashboard": {"enabled": true},
    });
    values
}

/// The rendered alerts by name.
fn rules(objects: &[Object]) -> BTreeMap<String, Value> {
    let groups = of_kind(objects, "PrometheusRule").flat_map(|object| object.list("/spec/groups"));
    let rules = groups.flat_map(|group| items(&group["rules"]));
    rules
        .map(|rule| (rule["alert"].as_str().unwrap().to_owned(), rule.clone()))
        .collect()
}

#[test]
fn the_service_monitor_finds_the_service_and_the_service_the_pod() {
    let objects = render(&json!({"metrics": {"serviceMonitor": {
        "enabled": true, "namespace": "monitoring", "labels": {"release": "kps"}, "scrapeTimeout": "9s",
        "relabelings": [{"targetLabel": "zone", "replacement": "a"}],
        "metricRelabelings": [{"action": "drop", "regex": "x"}],
    }}}));
    let monitor = find(&objects, "ServiceMonitor", "default-opennebula");
    assert_eq!(monitor.text("/metadata/namespace"), "monitoring");
    assert_eq!(monitor.text("/metadata/labels/release"), "kps");
    assert_eq!(
        monitor.at("/spec/namespaceSelector"),
        &json!({"matchNames": ["default"]})
    );
    let selector = monitor.at("/spec/selector/matchLabels");
    let found =
        of_kind(&objects, "Service").filter(|service| selects(selector, service.at("/metadata/labels")));
    assert_eq!(
        found.map(Object::name).collect::<Vec<_>>(),
        ["opennebula-metrics"]
    );
    let endpoint = monitor.at("/spec/endpoints/0");
    assert_eq!(endpoint["scrapeTimeout"], "9s");
    assert_eq!(endpoint["interval"], "30s");
    let relabelings =
        json!([{"action": "labeldrop", "regex": "service"}, {"targetLabel": "zone", "replacement": "a"}]);
    assert_eq!(endpoint["relabelings"], relabelings);
    assert_eq!(
        endpoint["metricRelabelings"],
        json!([{"action": "drop", "regex": "x"}])
    );

    let service = find(&objects, "Service", "opennebula-metrics");
    assert_eq!(service.at("/spec/ports/0/name"), &endpoint["port"]);
    let target = crate::named(
        &front_end(&objects)["ports"],
        service.text("/spec/ports/0/targetPort"),
    );
    assert_eq!(target["containerPort"], 8080);
    let set = find(&objects, "StatefulSet", "opennebula");
    assert!(selects(
        service.at("/spec/selector"),
        set.at("/spec/template/metadata/labels")
    ));
}

#[test]
fn the_pod_monitors_find_the_pods() {
    let objects = render(&json!({
        "metrics": {"enabled": false, "podMonitor": {"enabled": true, "labels": {"a": "b"}}},
        "mariadb": {"metrics": {"enabled": true, "podMonitor": {"enabled": true, "labels": {"a": "b"}}}},
    }));
    for (name, relabelings) in [
        ("opennebula", json!([{"action": "labeldrop", "regex": "service"}])),
        ("opennebula-mariadb", Value::Null),
    ] {
        let monitor = find(&objects, "PodMonitor", name);
        assert_eq!(monitor.text("/metadata/labels/a"), "b");
        let endpoint = monitor.at("/spec/podMetricsEndpoints/0");
        assert_eq!(endpoint["relabelings"], relabelings, "{name}");
        let set = find(&objects, "StatefulSet", name);
        let labels = set.at("/spec/template/metadata/labels");
        assert!(
            selects(monitor.at("/spec/selector/matchLabels"), labels),
            "{name}"
        );
        let mut ports = set.containers().flat_map(|container| items(&container["ports"]));
        assert!(ports.any(|port| port["name"] == endpoint["port"]), "{name}");
    }
}

#[test]
fn alerts_are_limited_to_the_release_and_link_to_their_runbooks() {
    let mut values =
        monitored(json!({"fullnameOverride": "cloud", "mariadb": {"metrics": {"enabled": true}}}));
    values["replicas"] = json!(2);
    values["persistence"] = json!({"accessModes": ["ReadWriteMany"]});
    values["metrics"]["opennebula"] = json!({"enabled": true});
    values["metrics"]["prometheusRule"] = json!({
        "enabled": true, "alertLabels": {"team": "cloud", "severity": "none"}, "disabled": ["OpenNebulaApiSlow"],
        "runbookUrl": "https://wiki.example.org/runbooks/",
        "additionalGroups": [{"name": "mine", "rules": [{"alert": "Mine", "expr": "vector(1)"}]}],
    });
    let mut found = rules(&render(&values));
    assert_eq!(found.remove("Mine").unwrap()["expr"], "vector(1)");
    let mut expected = alerts();
    expected.remove("OpenNebulaApiSlow");
    assert!(found.keys().eq(expected.keys()), "{:?}", found.keys());
    for (name, rule) in &found {
        assert_eq!(rule["labels"]["team"], "cloud", "{name}");
        assert_ne!(rule["labels"]["severity"], "none", "{name}");
        let runbook = format!("https://wiki.example.org/runbooks/{name}.md");
        assert_eq!(rule["annotations"]["runbook_url"], runbook);
        let text = rule.to_string();
        for placeholder in ["NAMESPACE", "FULLNAME", "DATABASE", "CLAIMS"] {
            assert!(!text.contains(placeholder), "{name}: {text}");
        }
        for selector in promql::read(rule["expr"].as_str().unwrap()).unwrap().selectors {
            let (label, value) = match selector.metric.split('_').next().unwrap() {
                // Nodes are in no namespace.
                _ if selector.metric == "kube_node_status_condition" => continue,
                "kubelet" => ("persistentvolumeclaim", "cloud-data|opennebula-mariadb-data"),
                "mysql" => ("pod", "opennebula-mariadb-[0-9]+"),
                "kube" => ("pod", "(cloud|opennebula-mariadb)-[0-9]+"),
                _ => ("pod", "cloud-[0-9]+"),
            };
            for (label, value) in [("namespace", "default"), (label, value)] {
                let matcher = selector.matchers.iter().find(|matcher| matcher.0 == label);
                assert_eq!(
                    matcher.map(|matcher| matcher.2.as_str()),
                    Some(value),
                    "{name}: {label}"
                );
            }
        }
    }
}

#[test]
fn alerts_cover_the_volumes_and_databases_that_exist() {
    let has = |values: Value, part: &str| rules(&render(&values)).keys().any(|name| name.contains(part));
    assert!(has(monitored(json!({})), "OpenNebulaVolume"));
    assert!(!has(monitored(json!({})), "DatabaseDown"), "the exporter is off");
    let mut external = monitored(crate::database::external());
    external["persistence"] = json!({"enabled": false});
    assert!(!has(external.clone(), "OpenNebulaVolume"));
    assert!(!has(external, "DatabaseDown"));

    let mut several = monitored(json!({"persistence": {"accessModes": ["ReadWriteMany"]}}));
    assert!(!has(several.clone(), "Standby"));
    several["replicas"] = json!(2);
    assert!(has(several, "Standby"));

    for (values, volumes) in [
        (
            json!({"persistence": {"existingClaim": "images"}, "mariadb": {"persistence": {"existingClaim": "tables"}}}),
            "images|tables",
        ),
        (
            json!({"mariadb": {"enabled": false}, "mariadbOperator": {"enabled": true}}),
            "opennebula-data|(storage|galera)-opennebula-db-[0-9]+",
        ),
    ] {
        let rule = rules(&render(&monitored(values)))["OpenNebulaVolumeFull"].to_string();
        assert!(rule.contains(volumes), "{rule}");
    }
}

/// Without their metrics, alerts about the cloud could not be raised, and the dashboard would be empty.
#[test]
fn the_cloud_has_alerts_and_a_dashboard_if_it_has_metrics() {
    for enabled in [false, true] {
        let mut values = monitored(json!({}));
        values["metrics"]["opennebula"] = json!({"enabled": enabled});
        let objects = render(&values);
        assert_eq!(
            rules(&objects).contains_key("OpenNebulaCloudMetricsMissing"),
            enabled
        );
        let map = find(&objects, "ConfigMap", "opennebula-dashboard");
        let dashboards = map.at("/data").as_object().unwrap().values();
        let uids: BTreeSet<_> = dashboards
            .map(|text| {
                let dashboard: Value = serde_json::from_str(text.as_str().unwrap()).unwrap();
                dashboard["uid"].as_str().unwrap().to_owned()
            })
            .collect();
        assert_eq!(uids.len(), 1 + usize::from(enabled), "{uids:?}");
        assert!(
            uids.iter().all(|uid| uid.len() <= 40),
            "Grafana's limit: {uids:?}"
        );
    }
}

#[test]
fn disabling_an_unknown_alert_is_refused_with_the_names_of_all() {
    let rule = json!({"enabled": true, "disabled": ["OpenNebulaAbsent", "OpenNebulaSlow"]});
    let mut words: Vec<_> = alerts().into_keys().collect();
    words.extend(["metrics.prometheusRule.disabled", "\"OpenNebulaSlow\""].map(str::to_owned));
    refuses(&json!({"metrics": {"prometheusRule": rule}}), &words);
}

#[test]
fn two_releases_have_different_dashboards() {
    let [(first_file, first), (second_file, second)] = ["opennebula", "other"].map(|name| {
        let objects = render(&monitored(json!({"fullnameOverride": name})));
        let map = find(&objects, "ConfigMap", &format!("{name}-dashboard"));
        assert_eq!(map.text("/metadata/labels/grafana_dashboard"), "1");
        let (file, dashboard) = map.at("/data").as_object().unwrap().iter().next().unwrap();
        let dashboard: Value = serde_json::from_str(dashboard.as_str().unwrap()).unwrap();
        (file.clone(), dashboard)
    });
    assert_ne!(first_file, second_file);
    assert_ne!(first["uid"], second["uid"]);
    assert_ne!(first["title"], second["title"]);
    let variables = &first["templating"]["list"];
    assert_eq!(variables[1]["current"]["value"], "default");
    assert_eq!(variables[2]["current"]["value"], "opennebula-0");
    for placeholder in ["NAMESPACE", "FULLNAME", "UID", "RUNBOOKS"] {
        assert!(!first.to_string().contains(placeholder), "{placeholder}");
    }
}

#[test]
fn promtool_accepts_the_rendered_rules() {
    let mut values = monitored(json!({"mariadb": {"metrics": {"enabled": true}}}));
    values["metrics"]["opennebula"] = json!({"enabled": true});
    let objects = render(&values);
    let groups = find(&objects, "PrometheusRule", "opennebula").at("/spec");
    let mut file = tempfile::Builder::new().suffix(".yaml").tempfile().unwrap();
    file.write_all(groups.to_string().as_bytes()).unwrap();
    promtool_passes(&["check", "rules", &file.path().display().to_string()]);
}
