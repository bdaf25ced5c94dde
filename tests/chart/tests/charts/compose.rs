//! compose.yaml and the chart run the same images, and give the front-end the same writable places.

use std::collections::BTreeSet;

use chart_tests::object::items;
use serde_json::json;

use crate::{RELEASE, named, pod, render};

#[test]
fn compose_and_chart_agree() {
    let objects = render(&json!({}));
    let front_end = pod(&objects, RELEASE);
    let mounts = items(&front_end["containers"][0]["volumeMounts"]).iter();
    let in_memory: BTreeSet<&str> = mounts
        .filter(|mount| named(&front_end["volumes"], mount["name"].as_str().unwrap())["emptyDir"].is_object())
        .filter_map(|mount| mount["mountPath"].as_str())
        .collect();
    let compose = crate::yaml("compose.yaml");
    let service = &compose["services"]["opennebula"];
    let tmpfs = items(&service["tmpfs"]).iter();
    let tmpfs: BTreeSet<&str> = tmpfs
        .filter_map(|mount| mount.as_str()?.split(':').next())
        .collect();
    assert_eq!(tmpfs, in_memory);
    assert_eq!(service["read_only"], true);
    assert_eq!(service["cap_drop"], json!(["ALL"]));

    let image = pod(&objects, "opennebula-mariadb")["containers"][0]["image"].as_str();
    let composed = compose["services"]["mariadb"]["image"].as_str();
    assert_eq!(image.unwrap().split('@').next(), composed);
}

#[test]
fn compose_builds_the_checkout_and_publishes_on_loopback() {
    let compose = crate::yaml("compose.yaml");
    let service = &compose["services"]["opennebula"];
    assert_eq!(service["build"]["dockerfile"], "image/Dockerfile");
    assert!(service["image"].is_null(), "Compose would try to pull it");
    for port in items(&service["ports"]) {
        let port = port.as_str().unwrap();
        let addresses = ["127.0.0.1:", "${OPENNEBULA_ADVERTISED_ADDRESS:-127.0.0.1}:"];
        assert!(
            addresses.iter().any(|address| port.starts_with(address)),
            "{port}"
        );
    }
}
