//! The chart without values, and names that others rely on.

use std::fs;

use chart_tests::object::Object;
use chart_tests::released;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{manifests, manifests_of, names, objects, of_kind, render, yaml};

/// A copy of the chart for snapshots, which a release of the chart or of OpenNebula must not change.
pub(crate) fn chart_with_fixed_versions() -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    released::copy_chart(copy.path()).unwrap();
    for (folder, is_front_end) in [(".", true), ("charts/mariadb", false)] {
        let file = copy.path().join(folder).join("Chart.yaml");
        let mut chart = yaml(&file);
        chart["version"] = json!("1.2.3");
        if is_front_end {
            chart["appVersion"] = json!("7.8.9");
            chart["annotations"][released::IMAGE_ANNOTATION] = chart["appVersion"].clone();
            let architectures = json!({"7.0": ["arm64"], "7.2": ["amd64", "arm64"], "7.8": ["amd64"]});
            chart["annotations"]["opennebula-kubernetes/architectures"] = json!(architectures.to_string());
            chart["dependencies"][0]["version"] = json!("1.2.3");
        } else {
            chart["annotations"]["opennebula-kubernetes/architectures"] = json!(r#"["amd64"]"#);
        }
        fs::write(file, chart.to_string()).unwrap();
    }
    copy
}

#[test]
fn the_default_render() {
    let chart = chart_with_fixed_versions();
    insta::assert_snapshot!(manifests_of(chart.path(), "opennebula", &json!({})));
}

#[test]
fn objects_keep_their_names() {
    let mut names = names(&render(&json!({})));
    for name in &mut names {
        if name.starts_with("Job/opennebula-secrets-") {
            *name = "Job/opennebula-secrets-…".to_owned();
        } else if name.starts_with("ConfigMap/opennebula-preflight-") {
            *name = "ConfigMap/opennebula-preflight-…".to_owned();
        }
    }
    let expected = include_str!("default_objects.txt");
    assert_eq!(names, expected.split_whitespace().collect::<Vec<_>>());
}

#[test]
fn rendering_is_reproducible() {
    for values in [json!({}), everything()] {
        let again = manifests_of(&crate::released_chart(), "opennebula", &values);
        assert_eq!(manifests("opennebula", &values), again);
    }
}

#[test]
fn names_are_valid_and_consistent_for_every_length_of_the_release_name() {
    let values = json!({
        "service": {"monitord": {"type": "NodePort"}}, "monitord": {"port": 30124}, "config": {"oned": {"X": 1}},
    });
    let long = "a".repeat(53);
    let dashes = "ends-in-a-dash-where-it-is-cut-off-here---x";
    for release in ["x", "opennebula", "my-opennebula-test", &long, dashes] {
        let objects = objects(&manifests(release, &values));
        for name in objects.iter().map(Object::name) {
            assert!(name.len() <= 63, "{name}");
            assert!(!name.ends_with('-'), "{name}");
        }
        let mut hosts = of_kind(&objects, "ConfigMap").map(|object| object.text("/data/DB_HOST"));
        let host = hosts.find(|host| !host.is_empty()).unwrap();
        let names = names(&objects);
        assert!(
            names.contains(&format!("Service/{host}")),
            "no Service {host} in {names:?}"
        );
    }
}

/// Values that change every switch from its default.
pub(crate) fn everything() -> Value {
    serde_saphyr::from_str(include_str!("everything.yaml")).unwrap()
}
