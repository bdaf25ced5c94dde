//! The annotation `checksum/release`, by which an upgrade recognizes that it needs none of its Jobs.

use serde_json::{Value, json};

use crate::{RELEASE, find, render};

fn checksum(values: &Value) -> String {
    let objects = render(values);
    find(&objects, "StatefulSet", RELEASE)
        .text("/metadata/annotations/checksum~1release")
        .to_owned()
}

#[test]
fn it_changes_also_where_the_pod_of_the_front_end_does_not() {
    for values in [
        json!({"mariadb": {"persistence": {"existingClaim": "opennebula-mariadb-data"}}}),
        json!({"mariadb": {"options": {"max-connections": 500}}}),
        json!({"persistence": {"retain": false}}),
        json!({"extraObjects": [{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "more"}}]}),
        json!({"upgrade": {"preflight": false}}),
    ] {
        assert_ne!(checksum(&values), checksum(&json!({})), "{values}");
    }
}

#[test]
fn no_password_can_be_guessed_from_it() {
    let [first, second] = ["first-password", "second-password"].map(|password| {
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "more"}, "stringData": {"key": password}});
        checksum(&json!({
            "opennebula": {"adminPassword": password},
            "mariadb": {"enabled": false},
            "externalDatabase": {"host": "db.example.org", "password": password},
            "extraObjects": [secret],
        }))
    });
    assert_eq!(first, second);
}

#[test]
fn the_first_declaration_leaves_it_alone() {
    assert_eq!(
        checksum(&json!({"cloud": {"groups": {"new": {}}}})),
        checksum(&json!({}))
    );
}
