//! One Service and one address for hypervisors.

use chart_tests::object::{Object, items};
use serde_json::{Value, json};

use crate::{RELEASE, find, front_end, named, of_kind, overrides, pod, render, settings};

fn service(objects: &[Object]) -> &Object {
    of_kind(objects, "Service")
        .find(|service| service.name().contains("-hypervisors"))
        .unwrap()
}

/// Protocol, port and node port of each port.
fn ports(objects: &[Object]) -> Value {
    let ports = items(service(objects).at("/spec/ports")).iter();
    ports
        .map(|port| json!([port["protocol"], port["port"], port["nodePort"]]))
        .collect()
}

#[test]
fn the_address_of_the_load_balancer_is_discovered() {
    let objects = render(&json!({"service": {"hypervisors": {"type": "LoadBalancer"}}}));
    assert_eq!(
        ports(&objects),
        json!([
            ["TCP", 4124, null],
            ["UDP", 4124, null],
            ["TCP", 5030, null],
            ["TCP", 22, null]
        ])
    );
    let name = service(&objects).name();
    let file = &named(&front_end(&objects)["env"], "OPENNEBULA_ADVERTISED_ADDRESS_FILE")["value"];
    let arguments = items(&named(&pod(&objects, RELEASE)["initContainers"], "discover")["args"]);
    for argument in [
        format!("--service={name}"),
        format!("--output={}", file.as_str().unwrap()),
    ] {
        assert!(arguments.contains(&json!(argument)), "{arguments:?}");
    }
    assert_eq!(
        find(&objects, "Role", "opennebula-discover").text("/rules/0/resourceNames/0"),
        name
    );
}

#[test]
fn the_front_end_advertises_its_node_ports() {
    let objects = render(&json!({"service": {"hypervisors": {"type": "NodePort"}}}));
    assert_eq!(
        ports(&objects),
        json!([
            ["TCP", 30124, 30124],
            ["UDP", 30124, 30124],
            ["TCP", 30030, 30030],
            ["TCP", 30022, 30022]
        ])
    );
    let address = named(&front_end(&objects)["env"], "OPENNEBULA_ADVERTISED_ADDRESS");
    assert_eq!(address["valueFrom"]["fieldRef"]["fieldPath"], "status.hostIP");
    assert_eq!(settings(&objects)["OPENNEBULA_ADVERTISED_SSH_PORT"], "30022");
    assert_eq!(settings(&objects)["OPENNEBULA_ADVERTISED_ONEGATE_PORT"], "30030");
    assert_eq!(overrides(&objects)["monitord"]["NETWORK/PORT"], 30124);
    assert_eq!(
        find(&objects, "NetworkPolicy", RELEASE).at("/spec/ingress/1/ports/0/port"),
        30124
    );
}

#[test]
fn a_stated_address_is_not_discovered() {
    for (given, expected) in [("", "NodePort"), ("LoadBalancer", "LoadBalancer")] {
        let objects = render(
            &json!({"hypervisors": {"address": "one.example"}, "service": {"hypervisors": {"type": given}}}),
        );
        assert_eq!(service(&objects).text("/spec/type"), expected);
        assert_eq!(settings(&objects)["OPENNEBULA_ADVERTISED_ADDRESS"], "one.example");
        assert!(!pod(&objects, RELEASE).to_string().contains("_ADDRESS"));
    }
}
