//! Services and their ports. `fields/network.yaml` has their other fields, and the Ingress.

use std::collections::{BTreeMap, BTreeSet};

use chart_tests::object::items;
use serde_json::{Value, json};

use crate::{find, front_end, names, of_kind, overrides, render, selects, settings, try_find};

#[test]
fn every_service_leads_to_a_port_of_the_front_end() {
    for (values, fullname) in [
        (json!({}), "opennebula"),
        (crate::defaults::everything(), "cloud"),
    ] {
        let objects = render(&values);
        let set = find(&objects, "StatefulSet", fullname);
        let ports = items(&set.pod().unwrap()["containers"][0]["ports"]);
        let mut seen = 0;
        for service in of_kind(&objects, "Service").filter(|object| !object.name().contains("-mariadb")) {
            let labels = set.at("/spec/template/metadata/labels");
            assert!(
                selects(service.at("/spec/selector"), labels),
                "{}",
                service.name()
            );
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

#[test]
fn a_release_without_grpc_has_no_port_for_it() {
    let older = render(&json!({"image": {"tag": "7.0.0"}}));
    assert_eq!(
        find(&older, "Service", "opennebula-api")
            .list("/spec/ports")
            .len(),
        1
    );
    assert!(!front_end(&older)["ports"].to_string().contains("2634"));
    let policy = find(&older, "NetworkPolicy", "opennebula");
    assert!(!policy.at("/spec").to_string().contains("2634"));
}

#[test]
fn the_port_of_monitord_is_the_same_everywhere() {
    let monitord = json!({"port": 30124, "advertisedAddress": "192.0.2.1"});
    let objects = render(&json!({"monitord": monitord, "service": {"monitord": {"type": "NodePort"}}}));
    let service = find(&objects, "Service", "opennebula-monitord-node-30124");
    let ports = service.list("/spec/ports");
    let protocols: Vec<_> = ports.iter().map(|port| &port["protocol"]).collect();
    assert_eq!(protocols, ["TCP", "UDP"]);
    for port in ports {
        for field in ["port", "targetPort", "nodePort"] {
            assert_eq!(port[field], 30124, "{field}");
        }
    }
    assert!(front_end(&objects)["ports"].to_string().contains("30124"));
    assert_eq!(settings(&objects)["OPENNEBULA_MONITOR_ADDRESS"], "192.0.2.1");
    assert_eq!(overrides(&objects), json!({"monitord": {"NETWORK/PORT": 30124}}));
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
fn a_disabled_service_has_no_objects_and_ports() {
    for (name, disabled) in [
        ("oneflow", "oneflow"),
        ("onegate", "onegate"),
        ("fireedge", "fireedge,guacd"),
    ] {
        let objects = render(&json!({name: {"enabled": false}}));
        assert_eq!(settings(&objects)["ONEPOD_DISABLE"], disabled);
        let service = try_find(&objects, "Service", &format!("opennebula-{name}"));
        assert!(service.is_none(), "{:?}", names(&objects));
        assert!(!front_end(&objects)["ports"].to_string().contains(name));
        let test = find(&objects, "Pod", "opennebula-verify").pod().unwrap();
        assert!(
            !test["containers"][0]["args"].to_string().contains(name),
            "{test}"
        );
    }
    assert!(settings(&render(&json!({})))["ONEPOD_DISABLE"].is_null());
}

#[test]
fn oneks_starts_only_when_it_is_enabled_and_opens_no_port() {
    let (off, on) = (render(&json!({})), render(&json!({"oneks": {"enabled": true}})));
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
