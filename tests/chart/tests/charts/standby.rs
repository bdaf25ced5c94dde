//! Several front-ends, of which one is active.

use serde_json::{Value, json};

use crate::{find, front_end, named, of_kind, pod, render};

#[test]
fn only_the_sidecar_that_labels_the_active_pod_has_a_token() {
    let objects = render(&json!({
        "replicas": 2, "persistence": {"accessModes": ["ReadWriteMany"]}, "metrics": {"enabled": true},
    }));
    let containers = &pod(&objects, "opennebula")["containers"];
    let has_token = |name| {
        named(containers, name)["volumeMounts"]
            .to_string()
            .contains("serviceaccount")
    };
    assert_eq!((has_token("opennebula"), has_token("route")), (false, true));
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
