//! Several front-ends, of which one is active.

use serde_json::{Value, json};

use crate::{find, front_end, named, of_kind, pod, refuses, render, try_find};

#[test]
fn services_lead_to_the_active_pod_which_a_sidecar_labels() {
    let objects = render(&json!({
        "replicas": 2, "persistence": {"accessModes": ["ReadWriteMany"]}, "metrics": {"enabled": true},
    }));
    let role = "/spec/selector/opennebula-role";
    for (service, selected) in [
        ("opennebula-api", "active"),
        ("opennebula-fireedge", "active"),
        ("opennebula-monitord", "active"),
        ("opennebula-ssh", "active"),
    ] {
        assert_eq!(find(&objects, "Service", service).text(role), selected);
    }
    for service in ["opennebula-metrics", "opennebula-headless"] {
        assert!(find(&objects, "Service", service).at(role).is_null(), "{service}");
    }
    let pods = find(&objects, "Role", "opennebula-route").at("/rules/0").clone();
    assert_eq!(
        pods,
        json!({"apiGroups": [""], "resources": ["pods"], "resourceNames": ["opennebula-0", "opennebula-1"], "verbs": ["get", "patch"]})
    );
    let containers = find(&objects, "StatefulSet", "opennebula")
        .list("/spec/template/spec/containers")
        .to_vec();
    let has_token = |name: &str| {
        let container = containers
            .iter()
            .find(|container| container["name"] == name)
            .unwrap();
        container["volumeMounts"].to_string().contains("serviceaccount")
    };
    assert_eq!((has_token("opennebula"), has_token("route")), (false, true));
    assert!(try_find(&render(&json!({})), "Role", "opennebula-route").is_none());
}

#[test]
fn each_front_end_can_have_its_own_volume_beside_a_shared_one() {
    let objects = render(&json!({
        "replicas": 2, "persistence": {"size": "2Gi", "shared": {"enabled": true, "storageClass": "nfs"}},
    }));
    let claims: Vec<_> = of_kind(&objects, "PersistentVolumeClaim")
        .map(|claim| {
            let text = |path: &str| claim.text(path).to_owned();
            (
                claim.name().to_owned(),
                text("/spec/accessModes/0"),
                text("/spec/resources/requests/storage"),
            )
        })
        .filter(|(name, ..)| !name.contains("mariadb"))
        .collect();
    let expected = [
        ("data-opennebula-0", "ReadWriteOnce", "2Gi"),
        ("data-opennebula-1", "ReadWriteOnce", "2Gi"),
        ("opennebula-shared", "ReadWriteMany", "100Gi"),
    ];
    assert_eq!(
        claims,
        expected.map(|(a, b, c)| (a.to_owned(), b.to_owned(), c.to_owned()))
    );

    // Kubernetes refuses every change of the template, so no value has an effect on it.
    let template = |values: &Value| {
        let set = find(&render(values), "StatefulSet", "opennebula")
            .at("/spec/volumeClaimTemplates")
            .clone();
        assert_eq!(set[0]["metadata"]["name"], "data");
        set
    };
    let shared = |more: Value| {
        let mut values = json!({"persistence": {"shared": {"enabled": true, "existingClaim": "images"}}});
        values["persistence"]
            .as_object_mut()
            .unwrap()
            .extend(more.as_object().unwrap().clone());
        values
    };
    let others = json!({"size": "9Gi", "storageClass": "fast", "accessModes": ["ReadWriteOncePod"], "annotations": {"a": "b"}});
    assert_eq!(template(&shared(json!({}))), template(&shared(others)));

    let objects = render(&shared(json!({"enabled": false})));
    assert!(
        find(&objects, "StatefulSet", "opennebula")
            .at("/spec/volumeClaimTemplates")
            .is_null()
    );
    assert!(named(&pod(&objects, "opennebula")["volumes"], "data")["emptyDir"].is_object());
    let mounts = &front_end(&objects)["volumeMounts"];
    let datastores = mounts
        .as_array()
        .unwrap()
        .iter()
        .find(|mount| mount["mountPath"] == "/var/lib/one/datastores");
    assert_eq!(datastores.unwrap()["subPath"], "datastores");
    assert_eq!(
        named(&pod(&objects, "opennebula")["volumes"], "shared-data")["persistentVolumeClaim"]["claimName"],
        "images"
    );
}

#[test]
fn several_front_ends_are_spread_and_lost_ones_are_given_up_early() {
    let pod = |more: Value| {
        let mut values = json!({"replicas": 2, "persistence": {"accessModes": ["ReadWriteMany"]}});
        values
            .as_object_mut()
            .unwrap()
            .extend(more.as_object().unwrap().clone());
        pod(&render(&values), "opennebula").clone()
    };
    let tolerations = |more: Value| -> Vec<(String, Value)> {
        let pod = pod(more);
        let all = pod["tolerations"].as_array().cloned().unwrap_or_default();
        all.iter()
            .map(|one| {
                (
                    one["key"].as_str().unwrap_or_default().to_owned(),
                    one["tolerationSeconds"].clone(),
                )
            })
            .collect()
    };
    let (not_ready, unreachable) = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable");
    let short = |key: &str| (key.to_owned(), json!(30));
    assert_eq!(tolerations(json!({})), [short(not_ready), short(unreachable)]);
    let own = json!({"tolerations": [{"key": unreachable, "operator": "Exists", "tolerationSeconds": 7}]});
    assert_eq!(
        tolerations(own),
        [(unreachable.to_owned(), json!(7)), short(not_ready)]
    );
    let all = json!({"tolerations": [{"operator": "Exists"}]});
    assert_eq!(tolerations(all), [(String::new(), Value::Null)]);
    assert_eq!(tolerations(json!({"replicas": 1})), []);

    let spread = |more: Value| pod(more)["topologySpreadConstraints"].clone();
    assert_eq!(spread(json!({}))[0]["whenUnsatisfiable"], "ScheduleAnyway");
    let own = json!([{"maxSkew": 2, "topologyKey": "rack", "whenUnsatisfiable": "DoNotSchedule"}]);
    assert_eq!(spread(json!({"topologySpreadConstraints": own})), own);
    assert!(spread(json!({"replicas": 1})).is_null());
}

#[test]
fn nothing_keeps_tools_in_two_pods_apart_so_maintenance_has_one() {
    let replicas = |replicas: u32, maintenance: bool| {
        let values = json!({
            "replicas": replicas, "maintenance": {"enabled": maintenance}, "persistence": {"accessModes": ["ReadWriteMany"]},
        });
        find(&render(&values), "StatefulSet", "opennebula")
            .at("/spec/replicas")
            .clone()
    };
    for (wanted, maintenance, found) in [(2, false, 2), (2, true, 1), (0, false, 0), (0, true, 0)] {
        assert_eq!(replicas(wanted, maintenance), found);
    }
}

#[test]
fn what_would_lose_images_keys_or_writes_is_refused() {
    let modes = [
        "persistence.accessModes={ReadWriteMany}",
        "persistence.shared.enabled=true",
    ];
    refuses(&json!({"replicas": 2}), &modes);
    let with_shared = |more: Value| {
        let mut values = json!({"replicas": 2, "persistence": {"shared": {"enabled": true}}});
        values
            .as_object_mut()
            .unwrap()
            .extend(more.as_object().unwrap().clone());
        values
    };
    render(&with_shared(json!({})));
    let external =
        json!({"mariadb": {"enabled": false}, "externalDatabase": {"host": "db", "existingSecret": "db"}});
    // The proxy also works without encryption.
    render(&with_shared(external));
    render(&with_shared(json!({"mariadb": {"tls": {"enabled": false}}})));
    let keys = json!({"opennebula": {"existingSecret": "mine", "existingSecretKeys": {"oneKey": "", "sshPrivateKey": ""}}});
    for (values, words) in [
        (
            keys,
            &[
                "existingSecretKeys.oneKey is empty",
                "existingSecretKeys.sshPrivateKey is empty",
            ][..],
        ),
        (
            json!({"extraEnv": [{"name": "DB_BACKEND", "value": "sqlite"}]}),
            &["extraEnv has DB_BACKEND"],
        ),
        (
            json!({"persistence": {"existingClaim": "a", "shared": {"enabled": true}}}),
            &["persistence.existingClaim is set"],
        ),
        (
            json!({"persistence": {"shared": {"existingClaim": "a"}}}),
            &["persistence.shared.enabled is false"],
        ),
    ] {
        refuses(&with_shared(values), words);
    }
}
