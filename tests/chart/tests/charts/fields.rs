//! Values, and the fields that they must give the rendered objects. Tests that compare objects with each other are in the other modules.
//!
//! A file in `fields/` has rules, each with a list of cases:
//!
//! ```yaml
//! What the rule guards:
//!   - values: {ingress: {enabled: true}}
//!     objects:
//!       Backup/*: null                 # no such object may exist; `*` is the rest of the name
//!       Ingress/opennebula:            # the object must exist
//!         equals:
//!           /spec/rules/0/host: a.org
//!           /spec/tls: null            # the field must be absent, and its parent must exist
//!         contains: {/spec: [a.org]}   # the field must exist, and its JSON must contain each of these texts
//!         lacks: {/spec: ['"b"']}      # the field must exist, and its JSON must contain none of them
//! ```
//!
//! Paths are JSON pointers. In a list, a step that is not a number selects the item with that name. The text of `config.yaml` is read
//! as YAML, so a path can continue in it.

use std::collections::BTreeMap;

use chart_tests::object::Object;
use serde::Deserialize;
use serde_json::Value;

use crate::{named, render};

#[derive(Deserialize)]
struct Case {
    values: Value,
    objects: BTreeMap<String, Option<Fields>>,
}

/// The expectations for one object, by the path of the field.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    equals: BTreeMap<String, Value>,
    contains: BTreeMap<String, Vec<String>>,
    lacks: BTreeMap<String, Vec<String>>,
}

#[test]
fn values_of_the_network_reach_their_fields() {
    check(include_str!("fields/network.yaml"));
}

#[test]
fn addresses_reach_their_fields() {
    check(include_str!("fields/addresses.yaml"));
}

#[test]
fn values_of_pods_reach_their_fields() {
    check(include_str!("fields/pods.yaml"));
}

#[test]
fn values_of_storage_and_databases_reach_their_fields() {
    check(include_str!("fields/storage.yaml"));
}

#[test]
fn settings_reach_their_fields() {
    check(include_str!("fields/settings.yaml"));
}

#[test]
fn values_of_a_federation_reach_their_fields() {
    check(include_str!("fields/federation.yaml"));
}

#[test]
fn values_of_the_api_proxy_reach_their_fields() {
    check(include_str!("fields/api_proxy.yaml"));
}

#[test]
#[should_panic = "Service/opennebula-api at /sepc/nodePort: the parent /sepc is absent"]
fn null_below_a_misspelt_parent_fails() {
    check("rule: [{values: {}, objects: {Service/opennebula-api: {equals: {/sepc/nodePort: null}}}}]");
}

#[test]
#[should_panic = "has the unknown field"]
fn a_misspelt_comparison_fails() {
    check("rule: [{values: {}, objects: {Service/opennebula-api: {equal: {/spec/type: ClusterIP}}}}]");
}

fn check(table: &str) {
    cases::check(table, |rule: Vec<Case>| rule.iter().for_each(check_case));
}

fn check_case(case: &Case) {
    let objects = render(&case.values);
    for (pattern, fields) in &case.objects {
        let place = format!("with {}, {pattern}", case.values);
        let found: Vec<_> = objects
            .iter()
            .filter(|object| is_named(object, pattern))
            .collect();
        let Some(fields) = fields else {
            assert!(found.is_empty(), "{place} must not exist");
            continue;
        };
        assert!(!found.is_empty(), "{place} must exist");
        for object in found {
            check_fields(object.value(), fields, &place);
        }
    }
}

fn check_fields(object: &Value, fields: &Fields, place: &str) {
    for (path, expected) in &fields.equals {
        assert_eq!(&field(object, path, place), expected, "{place} at {path}");
    }
    let json_at = |path: &str| {
        let found = field(object, path, place);
        assert!(!found.is_null(), "{place} at {path}: the field is absent");
        found.to_string()
    };
    for (path, texts) in &fields.contains {
        let json = json_at(path);
        for text in texts {
            assert!(
                json.contains(text),
                "{place} at {path}: {text:?} is not in {json}"
            );
        }
    }
    for (path, texts) in &fields.lacks {
        let json = json_at(path);
        for text in texts {
            assert!(!json.contains(text), "{place} at {path}: {text:?} is in {json}");
        }
    }
}

fn is_named(object: &Object, pattern: &str) -> bool {
    let name = format!("{}/{}", object.kind(), object.name());
    match pattern.strip_suffix('*') {
        Some(start) => name.starts_with(start),
        None => name == pattern,
    }
}

/// The field at `path`, or null. Only the last step may be missing, so that a misspelt parent cannot pass for an absent field.
fn field(object: &Value, path: &str, place: &str) -> Value {
    let mut value = object.clone();
    let mut parent = String::new();
    for step in path.strip_prefix('/').unwrap().split_terminator('/') {
        value = match &value {
            Value::Array(_) => match step.parse::<usize>() {
                Ok(index) => value[index].clone(),
                Err(_) => named(&value, step).clone(),
            },
            Value::Object(_) if step == "config.yaml" => {
                serde_saphyr::from_str(value[step].as_str().unwrap()).unwrap()
            }
            Value::Object(_) => value[step.replace("~1", "/")].clone(),
            Value::Null => panic!("{place} at {path}: the parent {parent} is absent"),
            _ => panic!("{place} at {path}: the parent {parent} is {value}, which has no fields"),
        };
        parent = format!("{parent}/{step}");
    }
    value
}
