//! Services and their ports. `fields/network.yaml` has their other fields, and the Ingress.

use std::collections::{BTreeMap, BTreeSet};

use chart_tests::object::items;
use serde_json::{Value, json};

use crate::{find, names, of_kind, render, selects, settings};

#[test]
fn every_service_leads_to_a_port_of_the_front_end_or_its_proxy() {
    for (values, fullname) in [
        (json!({}), "opennebula"),
        (crate::defaults::everything(), "cloud"),
    ] {
        let objects = render(&values);
        let set = find(&objects, "StatefulSet", fullname);
        let mut seen = 0;
        for service in of_kind(&objects, "Service").filter(|object| !object.name().contains("-mariadb")) {
            let selector = service.at("/spec/selector");
            let selected = of_kind(&objects, "Deployment")
                .chain([set])
                .find(|object| selects(selector, object.at("/spec/template/metadata/labels")))
                .unwrap_or_else(|| panic!("{} selects no pod", service.name()));
            let ports = items(&selected.pod().unwrap()["containers"][0]["ports"]);
            for port in service.list("/spec/ports") {
                seen += 1;
                let target = &port["targetPort"];
                let known = |port: &Value| &port["name"] == target || &port["containerPort"] == target;
                assert!(
                    ports.iter().any(known),
                    "{}: {target} is not in {ports:?}",
                    service.name()
                );
            }
        }
        assert!(seen >= 5, "{seen}");
    }
}

/// Helm 3 and `kubectl apply` merge a Service's ports by number: TCP and UDP on one number become one when the list changes.
#[test]
fn a_service_with_two_protocols_on_one_port_never_changes_its_ports() {
    let mut seen: BTreeMap<String, Value> = BTreeMap::new();
    for port in [4124, 30124, 30125] {
        for kind in ["ClusterIP", "LoadBalancer", "NodePort"] {
            // The chart refuses 4124 as a node port.
            if port == 4124 && kind == "NodePort" {
                continue;
            }
            let values = json!({"monitord": {"port": port}, "service": {"monitord": {"type": kind}}});
            let objects = render(&values);
            let mut services = of_kind(&objects, "Service");
            let service = services
                .find(|object| object.name().contains("-monitord"))
                .unwrap();
            let ports = service.at("/spec/ports");
            let before = seen
                .entry(service.name().to_owned())
                .or_insert_with(|| ports.clone());
            assert_eq!(
                before,
                ports,
                "{} has other ports with {kind} {port}",
                service.name()
            );
        }
    }
    assert_eq!(seen.len(), 5, "{seen:?}");
    for set in of_kind(&render(&json!({})), "StatefulSet") {
        let ports = items(&set.pod().unwrap()["containers"][0]["ports"]);
        let numbers: BTreeSet<_> = ports.iter().map(|port| port["containerPort"].as_u64()).collect();
        assert_eq!(numbers.len(), ports.len(), "{} lists a port twice", set.name());
    }
}

#[test]
fn oneks_starts_only_when_it_is_enabled_and_opens_no_port() {
    let off = render(&json!({}));
    let on = render(&json!({"oneks": {"enabled": true}}));
    assert!(settings(&off)["ONEPOD_ENABLE"].is_null());
    assert_eq!(settings(&on)["ONEPOD_ENABLE"], "oneks");
    assert_eq!(names(&off), names(&on));
    for kind in ["Service", "NetworkPolicy"] {
        for object in of_kind(&off, kind) {
            let with_oneks = find(&on, kind, object.name());
            assert_eq!(object.at("/spec"), with_oneks.at("/spec"), "{}", object.name());
        }
    }
}
