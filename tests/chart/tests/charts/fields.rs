//! Values, and the fields that they must give the rendered objects. Tests that compare objects with each other are in the other modules.
//!
//! A file in `fields/` has rules, each with a list of cases:
//!
//! ```yaml
//! What the rule guards:
//!   - values: {ingress: {enabled: true}}
//!     Ingress/opennebula:          # the object must exist
//!       /spec/rules/0/host: a.org  # the field must equal this value
//!       /spec/tls: null            # the field must be absent
//!       /spec contains: [a.org]    # the field must exist, and its JSON must contain each of these texts
//!       /spec lacks: ['"b"']       # the field must exist, and its JSON must contain none of them
//!     Backup/*: null               # no such object may exist; `*` is the rest of the name
//! ```
//!
//! Paths are JSON pointers. In a list, a step that is not a number selects the item with that name. The text of `config.yaml` is read
//! as YAML, so a path can continue in it.

use std::collections::BTreeMap;

use chart_tests::object::Object;
use serde_json::{Map, Value};

use crate::{named, render};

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

fn check(file: &str) {
    let rules: BTreeMap<String, Vec<Map<String, Value>>> = serde_saphyr::from_str(file).unwrap();
    for (rule, cases) in rules {
        for mut case in cases {
            let values = case.remove("values").unwrap();
            let objects = render(&values);
            for (pattern, fields) in case {
                let place = format!("{rule}: with {values}, {pattern}");
                let found: Vec<_> = objects
                    .iter()
                    .filter(|object| is_named(object, &pattern))
                    .collect();
                assert_eq!(
                    found.is_empty(),
                    fields.is_null(),
                    "{place} names {} objects",
                    found.len()
                );
                for object in found {
                    for (key, expected) in fields.as_object().unwrap() {
                        check_field(object.value(), key, expected, &format!("{place} at {key}"));
                    }
                }
            }
        }
    }
}

fn check_field(object: &Value, key: &str, expected: &Value, place: &str) {
    let (path, verb) = key.split_once(' ').unwrap_or((key, "equals"));
    let found = field(object, path);
    match verb {
        "equals" => assert_eq!(&found, expected, "{place}"),
        "contains" | "lacks" => {
            assert!(!found.is_null(), "{place}: the field is absent");
            for text in expected.as_array().unwrap() {
                let is_there = found.to_string().contains(text.as_str().unwrap());
                assert_eq!(is_there, verb == "contains", "{place}: {text} in {found}");
            }
        }
        _ => panic!("{place}: unknown comparison"),
    }
}

fn is_named(object: &Object, pattern: &str) -> bool {
    let name = format!("{}/{}", object.kind(), object.name());
    match pattern.strip_suffix('*') {
        Some(start) => name.starts_with(start),
        None => name == pattern,
    }
}

fn field(object: &Value, path: &str) -> Value {
    let steps = path.strip_prefix('/').unwrap().split_terminator('/');
    steps.fold(object.clone(), |value, step| {
        match (&value, step.parse::<usize>()) {
            (Value::Array(_), Ok(index)) => value[index].clone(),
            (Value::Array(_), Err(_)) => named(&value, step).clone(),
            _ if step == "config.yaml" => serde_saphyr::from_str(value[step].as_str().unwrap()).unwrap(),
            _ => value[step.replace("~1", "/")].clone(),
        }
    })
}
