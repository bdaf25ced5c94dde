//! The Job that checks new values: it gets what the front-end will get. `tests/e2e` runs it.

use chart_tests::object::{Object, items};
use serde_json::{Value, json};

use crate::{find, front_end, named, of_kind, render, try_find};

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
        assert_eq!(&release[field], find(&objects, "StatefulSet", name).value());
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
fn a_release_with_its_own_secrets_can_do_without_roles() {
    let mine = json!({"existingSecret": "mine"});
    let objects = render(&json!({"jobs": {"rbac": false}, "opennebula": mine, "mariadb": {"auth": mine}}));
    assert_eq!(of_kind(&objects, "Role").count(), 0);
    assert_eq!(job(&objects)["automountServiceAccountToken"], false);
}

#[test]
fn it_requires_what_nothing_in_the_release_makes() {
    let reference = |name: &str, optional: bool| json!({"secretKeyRef": {"name": name, "key": "k", "optional": optional}});
    let variables = [("mine", false), ("optional", true), ("of-the-store", false)]
        .map(|(name, optional)| json!({"name": name, "valueFrom": reference(name, optional)}));
    let objects = render(&json!({
        "ssh": {"existingSecret": "key"}, "extraEnv": variables, "files": {"/etc/one/d": {"configMapRef": {"name": "directory"}}},
        "extraObjects": [{"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "metadata": {"name": "a"}, "spec": {"target": {"name": "of-the-store"}}}],
    }));
    assert_eq!(
        job(&objects)["containers"][0]["args"],
        json!([
            "the key k of Secret mine",
            "the key ssh-privatekey of Secret key",
            "ConfigMap directory"
        ])
    );
}

#[test]
fn it_does_not_refuse_a_driver_that_it_cannot_see() {
    for (path, runs) in [("/usr/lib/one/mads/mine", false), ("/opt/mine", true)] {
        let objects = render(&json!({
            "extraVolumes": [{"name": "mine", "emptyDir": {}}], "extraVolumeMounts": [{"name": "mine", "mountPath": path}],
        }));
        let job = try_find(&objects, "Job", "opennebula-preflight");
        assert_eq!(job.is_some(), runs, "{path}");
    }
}

#[test]
fn it_does_not_stand_in_the_way_of_a_stop_or_a_repair() {
    for values in [
        json!({"maintenance": {"enabled": true}}),
        json!({"replicas": 0}),
        json!({"upgrade": {"preflight": false}}),
        json!({"secretsJob": {"hook": false}}),
    ] {
        assert!(
            try_find(&render(&values), "Job", "opennebula-preflight").is_none(),
            "{values}"
        );
    }
}
