//! Properties of every pod, hooks and the test included, and of the front-end's.

use std::sync::LazyLock;

use chart_tests::object::{Object, items};
use chart_tests::restricted::violations;
use serde_json::{Value, json};

use crate::defaults::everything;
use crate::{find, front_end, of_kind, render};

/// The objects that create pods, with values that change the pods.
static PODS: LazyLock<Vec<Object>> = LazyLock::new(|| {
    let variants = [
        json!({}),
        everything(),
        crate::database::external(),
        json!({"service": {"monitord": {"type": "LoadBalancer"}}, "mariadb": {"metrics": {"enabled": true}}}),
        json!({"global": {"openshift": {"enabled": true}}}),
    ];
    let objects = variants.iter().flat_map(render);
    objects.filter(|object| object.pod().is_some()).collect()
});

#[test]
fn every_pod_passes_the_restricted_standard() {
    // Front-end, database, four Jobs, drill and test; the API proxy with everything; no database with an external one.
    assert_eq!(PODS.len(), 8 + 9 + 7 + 8 + 8);
    for object in &*PODS {
        assert_eq!(
            violations(object.pod().unwrap()),
            Vec::<String>::new(),
            "{}",
            object.name()
        );
    }
}

#[test]
fn every_root_file_system_is_read_only_and_only_pods_with_a_role_have_a_token() {
    for object in &*PODS {
        let name = object.name();
        let pod = object.pod().unwrap();
        for container in object.containers() {
            assert_eq!(
                container["securityContext"]["readOnlyRootFilesystem"], true,
                "{name}"
            );
            assert!(container["resources"]["requests"]["memory"].is_string(), "{name}");
        }
        assert_eq!(
            pod["automountServiceAccountToken"],
            ["-secrets-", "-preflight", "-verify"]
                .iter()
                .any(|part| name.contains(part)),
            "{name}"
        );
        assert_eq!(pod["enableServiceLinks"], false, "{name}");
    }
}

/// The image of the chart's own line is for amd64, that of 7.0 for arm64, and that of 7.2 for both.
#[test]
fn every_pod_requires_a_node_that_can_run_its_image() {
    for object in &*PODS {
        let selector = &object.pod().unwrap()["nodeSelector"];
        assert_eq!(selector["kubernetes.io/os"], "linux", "{}", object.name());
        assert_ne!(selector["kubernetes.io/arch"], "auto", "{}", object.name());
    }
    let chart = crate::defaults::chart_with_fixed_versions();
    let select = |architecture: Value| json!({"nodeSelector": {"kubernetes.io/arch": architecture}});
    for (values, front_end, database) in [
        (json!({}), Some("amd64"), Some("amd64")),
        (json!({"image": {"tag": "latest"}}), Some("amd64"), Some("amd64")),
        (
            json!({"image": {"tag": "7.0.0-r1"}}),
            Some("arm64"),
            Some("amd64"),
        ),
        (json!({"image": {"tag": "7.2.0"}}), None, Some("amd64")),
        (select(json!("arm64")), Some("arm64"), Some("amd64")),
        (select(Value::Null), None, Some("amd64")),
        (
            json!({"mariadb": select(json!("arm64"))}),
            Some("amd64"),
            Some("arm64"),
        ),
        (json!({"mariadb": select(Value::Null)}), Some("amd64"), None),
    ] {
        let objects = crate::objects(&crate::manifests_of(chart.path(), "opennebula", &values));
        for object in objects.iter().filter(|object| object.pod().is_some()) {
            let name = object.name();
            let selector = &object.pod().unwrap()["nodeSelector"];
            let expected = if name.ends_with("-mariadb") {
                database
            } else {
                front_end
            };
            assert_eq!(
                selector["kubernetes.io/arch"].as_str(),
                expected,
                "{name} with {values}"
            );
        }
    }
}

#[test]
fn the_database_runs_on_any_node_if_the_default_image_has_several_architectures() {
    let chart = crate::defaults::chart_with_fixed_versions();
    let file = chart.path().join("charts/mariadb/Chart.yaml");
    let mut database = crate::yaml(&file);
    database["annotations"]["opennebula-kubernetes/architectures"] = json!(r#"["amd64","arm64"]"#);
    std::fs::write(file, database.to_string()).unwrap();
    let objects = crate::objects(&crate::manifests_of(chart.path(), "opennebula", &json!({})));
    let mut pods = objects
        .iter()
        .filter(|object| object.name().ends_with("-mariadb"));
    let pod = pods.find_map(|object| object.pod()).unwrap();
    assert_eq!(pod["nodeSelector"], json!({"kubernetes.io/os": "linux"}));
}

#[test]
fn registry_and_pull_secrets_apply_to_every_pod_and_placement_to_all_but_the_database() {
    for object in &render(&everything()) {
        let (name, Some(pod)) = (object.name(), object.pod()) else {
            continue;
        };
        assert_eq!(
            pod["imagePullSecrets"],
            json!([{"name": "one"}, {"name": "two"}]),
            "{name}"
        );
        for container in object.containers() {
            let image = container["image"].as_str().unwrap();
            assert!(image.starts_with("registry.example.org/"), "{image}");
        }
        if !name.ends_with("-mariadb") {
            assert_eq!(pod["nodeSelector"]["kubernetes.io/os"], "linux", "{name}");
            assert_eq!(pod["nodeSelector"]["zone"], "a", "{name}");
            assert_eq!(pod["tolerations"][0]["key"], "dedicated", "{name}");
        }
    }
}

#[test]
fn the_front_end_writes_only_to_its_volumes() {
    let objects = render(&json!({}));
    let mounts = items(&front_end(&objects)["volumeMounts"]).iter();
    let writable = mounts
        .filter(|mount| mount["readOnly"] != true)
        .map(|mount| &mount["mountPath"]);
    let expected = [
        "/var/lib/one",
        "/etc/one",
        "/run",
        "/var/log/one",
        "/tmp",
        "/var/tmp",
        "/backup/in-cluster",
    ];
    assert_eq!(writable.collect::<Vec<_>>(), expected);
}

/// Server-side apply refuses a variable that is there twice.
#[test]
fn another_uid_gets_a_name_unless_the_values_preload_a_library() {
    let own = json!([{"name": "LD_PRELOAD", "value": "mine.so"}]);
    for (variables, expected) in [(json!([]), "libnss_wrapper.so"), (own, "mine.so")] {
        let objects = render(&json!({"podSecurityContext": {"runAsUser": 1234}, "extraEnv": variables}));
        let all = items(&front_end(&objects)["env"]).iter();
        let preloads = all.filter(|variable| variable["name"] == "LD_PRELOAD");
        let found: Vec<_> = preloads.map(|variable| &variable["value"]).collect();
        assert_eq!(found, [expected]);
    }
}

#[test]
fn pod_labels_cannot_replace_the_labels_of_the_selector() {
    let values = json!({"podLabels": {"app.kubernetes.io/name": "other", "team": "cloud"}});
    let objects = render(&values);
    let set = find(&objects, "StatefulSet", "opennebula");
    let labels = set.at("/spec/template/metadata/labels");
    assert_eq!(labels["team"], "cloud");
    assert!(crate::selects(set.at("/spec/selector/matchLabels"), labels));
}

/// A label with the chart's version in the pod would restart OpenNebula and its database at every release of the chart.
#[test]
fn a_new_version_of_the_chart_alone_restarts_no_pod() {
    let chart = crate::yaml("charts/opennebula/Chart.yaml");
    let version = chart["version"].as_str().unwrap();
    for set in of_kind(&render(&json!({})), "StatefulSet") {
        let template = set.at("/spec/template").to_string();
        assert!(!template.contains("helm.sh/chart"), "{template}");
        assert!(!template.contains(version), "{template}");
    }
}

#[test]
fn every_job_is_configurable_alike() {
    let aliases = json!([{"ip": "192.0.2.1", "hostnames": ["a"]}]);
    let zone = json!([{"name": "TZ", "value": "UTC"}]);
    let objects = render(&json!({
        "jobs": {"podAnnotations": {"a": "1"}, "podLabels": {"b": "2"}, "serviceAccountName": "mine", "extraEnv": zone},
        "commonAnnotations": {"linkerd.io/inject": "disabled"}, "hostAliases": aliases, "extraEnv": zone,
        "backup": {"repository": "s3:https://s3.example.org/b"}, "upgrade": {"rehearse": true},
    }));
    let jobs: Vec<_> = objects
        .iter()
        .filter(|object| object.pod().is_some() && object.kind() != "StatefulSet")
        .collect();
    assert_eq!(jobs.len(), 7);
    for job in jobs {
        let places = [
            "/spec/jobTemplate/spec/template/metadata",
            "/spec/template/metadata",
            "/metadata",
        ];
        let metadata = places
            .iter()
            .map(|path| job.at(path))
            .find(|found| found.is_object())
            .unwrap();
        let annotations = &metadata["annotations"];
        let pod = job.pod().unwrap();
        assert_eq!(
            json!([
                annotations["a"],
                annotations["linkerd.io/inject"],
                metadata["labels"]["b"],
                pod["serviceAccountName"],
                pod["hostAliases"]
            ]),
            json!(["1", "disabled", "2", "mine", aliases]),
            "{}",
            job.name()
        );
        for container in job.containers() {
            assert_eq!(
                items(&container["env"])
                    .iter()
                    .filter(|one| **one == zone[0])
                    .count(),
                1,
                "{}",
                job.name()
            );
        }
    }
}

/// A `ResourceQuota` refuses a pod with a container that lacks one of its amounts.
#[test]
fn the_documented_values_for_a_quota_limit_every_container() {
    let page = crate::text("docs/cluster-policies.md");
    let block = page
        .split_once("## Under a ResourceQuota")
        .unwrap()
        .1
        .split("```yaml\n")
        .nth(1)
        .unwrap();
    let mut values: Value = serde_saphyr::from_str(block.split("```").next().unwrap()).unwrap();
    values["backup"]["repository"] = json!("s3:https://s3.example.org/b");
    values["mariadb"]["metrics"]["enabled"] = json!(true);
    values["service"] = json!({"monitord": {"type": "LoadBalancer"}});
    values["upgrade"] = json!({"rehearse": true});
    for container in render(&values).iter().flat_map(Object::containers) {
        for amount in [
            "/requests/cpu",
            "/requests/memory",
            "/limits/cpu",
            "/limits/memory",
        ] {
            assert!(
                container["resources"].pointer(amount).is_some(),
                "{amount} of {}",
                container["name"]
            );
        }
    }
}
