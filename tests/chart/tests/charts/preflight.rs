//! The Job that checks new values: it gets what the front-end will get. `tests/e2e` runs it.

use chart_tests::object::{Object, items};
use serde_json::{Value, json};

use crate::{find, front_end, named, of_kind, render};

fn job(objects: &[Object]) -> &Value {
    find(objects, "Job", "opennebula-preflight").pod().unwrap()
}

#[test]
fn it_reads_the_new_settings_from_copies() {
    let objects = render(&json!({
        "config": {"oned": {"MANAGER_TIMER": 5}}, "ssh": {"knownHosts": "a b c"}, "opennebula": {"adminPassword": "new"},
        "files": {"/etc/one/a": {"content": "b"}}, "extraEnv": [{"name": "TZ", "value": "UTC"}],
    }));
    let pod = job(&objects).to_string();
    for (kind, name) in [
        ("ConfigMap", "opennebula"),
        ("ConfigMap", "opennebula-overrides"),
        ("ConfigMap", "opennebula-known-hosts"),
        ("Secret", "opennebula-files"),
        ("Secret", "opennebula-admin"),
    ] {
        let data = find(&objects, kind, name).at("/data");
        let copy = of_kind(&objects, kind)
            .find(|copy| copy.name() != name && copy.at("/data") == data)
            .unwrap();
        assert_eq!(
            copy.text("/metadata/annotations/helm.sh~1hook"),
            "pre-install,pre-upgrade,pre-rollback"
        );
        assert!(pod.contains(copy.name()), "{name}: {pod}");
    }
    let container = &job(&objects)["containers"][0];
    for variable in items(&front_end(&objects)["env"]) {
        assert_eq!(
            named(&container["env"], variable["name"].as_str().unwrap()),
            variable
        );
    }
    assert!(!pod.contains("persistentVolumeClaim"), "{pod}");
}

#[test]
fn it_gets_both_statefulsets_as_they_will_be_installed() {
    let objects = render(&json!({"mariadb": {"podAnnotations": {"a": "{{ .Release.Name }}"}}}));
    let file = find(&objects, "ConfigMap", "opennebula-preflight").text("/data/release.json");
    let release: Value = serde_json::from_str(file).unwrap();
    for (field, name) in [("frontEnd", "opennebula"), ("database", "opennebula-mariadb")] {
        assert_eq!(
            &release[field]["spec"],
            find(&objects, "StatefulSet", name).at("/spec")
        );
        assert!(items(&release["created"]).contains(&json!(format!("{name}-data"))));
    }
    let rollback = find(&objects, "Job", "opennebula-preflight-rollback");
    assert_eq!(
        rollback.text("/metadata/annotations/helm.sh~1hook"),
        "pre-rollback"
    );
    assert_eq!(rollback.pod().unwrap(), job(&objects));
}

#[test]
fn it_never_checks_the_installed_declaration_in_place_of_a_removed_one() {
    let objects = render(&json!({}));
    let secret = &named(&job(&objects)["volumes"], "onepod-cloud")["secret"];
    assert!(
        secret["secretName"]
            .as_str()
            .unwrap()
            .starts_with("opennebula-preflight-"),
        "{secret}"
    );
    assert_eq!(secret["optional"], true);
}

#[test]
fn trial_pods_get_the_labels_of_their_policy() {
    let objects = render(&json!({}));
    let file = find(&objects, "ConfigMap", "opennebula-preflight").text("/data/release.json");
    let release: Value = serde_json::from_str(file).unwrap();
    let policy = find(&objects, "NetworkPolicy", "opennebula-preflight-trial");
    assert_eq!(
        &release["inventory"]["trialLabels"],
        policy.at("/spec/podSelector/matchLabels")
    );
}

/// With a role, the oned of a drill would take the place of its original in the federation.
#[test]
fn no_other_job_gets_the_settings_of_a_zone() {
    for repository in ["", "s3:x"] {
        let objects = render(&json!({
            "federation": {"role": "slave"}, "backup": {"repository": repository}, "upgrade": {"rehearse": true},
        }));
        for object in objects.iter().filter(|object| object.pod().is_some()) {
            let name = object.name();
            let pod = object.pod().unwrap().to_string();
            let is_zone = pod.contains("ONEPOD_ZONE_") || pod.contains("configMapRef");
            let must_be_zone = name == "opennebula" || name.contains("preflight");
            assert_eq!(is_zone, must_be_zone, "{name}");
        }
    }
}
