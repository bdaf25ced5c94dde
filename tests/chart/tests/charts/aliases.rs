//! The chart twice in one release, as two dependencies of another chart: two installations that share nothing.

use std::collections::BTreeSet;

use serde_json::json;

use crate::packaging::parent;
use crate::{HELMS, objects, of_kind, selects};

#[test]
fn two_aliases_share_no_object_no_database_and_no_pod() {
    let aliases =
        "{name: opennebula, alias: east, version: 0.x}, {name: opennebula, alias: west, version: 0.x}";
    let long = "a-release-whose-name-fills-all-the-room-there-is-east";
    for helm in &*HELMS {
        let parent = parent(helm, aliases);
        for release in ["cloud", "east", "east-west", long] {
            let values = json!({"east": {"ingress": {"enabled": true}}});
            let objects = objects(&helm.template(parent.path(), release, &values).unwrap());
            let mut names = BTreeSet::new();
            for object in &objects {
                let name = (object.kind(), object.name());
                assert!(object.name().len() <= 63, "{name:?}");
                assert!(names.insert(name), "{release} has two objects {name:?}");
            }
            let hosts = objects.iter().map(|object| object.text("/data/DB_HOST"));
            let databases: BTreeSet<&str> = hosts.filter(|host| !host.is_empty()).collect();
            assert_eq!(databases.len(), 2, "{databases:?}");
            assert!(
                databases.iter().all(|host| names.contains(&("Service", host))),
                "{databases:?}"
            );
            // Each Service leads to the pods of one StatefulSet.
            let sets = of_kind(&objects, "StatefulSet").map(|set| set.at("/spec/template/metadata/labels"));
            let sets: Vec<_> = sets.collect();
            assert_eq!(sets.len(), 4);
            for service in of_kind(&objects, "Service") {
                let selector = service.at("/spec/selector");
                let found = sets.iter().filter(|labels| selects(selector, labels)).count();
                assert_eq!(
                    found,
                    1,
                    "Service {} leads to {found} StatefulSets",
                    service.name()
                );
            }
        }
    }
}

#[test]
fn an_alias_that_makes_invalid_names_is_blamed() {
    let helm = &HELMS[0];
    for alias in ["privateCloud", "private_cloud"] {
        let parent = parent(
            helm,
            &format!("{{name: opennebula, alias: {alias}, version: 0.x}}"),
        );
        let error = format!("{:#}", helm.template(parent.path(), "p", &json!({})).unwrap_err());
        assert!(
            error.contains(&format!("Change the alias \"{alias}\"")),
            "{error}"
        );
    }
}
