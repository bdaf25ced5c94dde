//! Several front-ends, of which one is active.

use serde_json::{Value, json};

use crate::{find, of_kind, render};

#[test]
fn each_front_end_can_have_its_own_volume_beside_a_shared_one() {
    let objects = render(&json!({
        "replicas": 2, "persistence": {"size": "2Gi", "shared": {"enabled": true, "storageClass": "nfs"}},
    }));
    let claims = of_kind(&objects, "PersistentVolumeClaim").filter(|claim| !claim.name().contains("mariadb"));
    let paths = [
        "/metadata/name",
        "/spec/accessModes/0",
        "/spec/resources/requests/storage",
    ];
    let claims: Vec<_> = claims.map(|claim| paths.map(|path| claim.text(path))).collect();
    let expected = [
        ["data-opennebula-0", "ReadWriteOnce", "2Gi"],
        ["data-opennebula-1", "ReadWriteOnce", "2Gi"],
        ["opennebula-shared", "ReadWriteMany", "100Gi"],
        ["opennebula-local-backup", "ReadWriteMany", "100Gi"],
    ];
    assert_eq!(claims, expected);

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
}
