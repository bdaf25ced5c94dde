//! Derives other values for each value of the charts from their schemas.

use boon::{Compiler, Draft, Schemas};
use chart_tests::object::{Object, items};
use serde_json::{Value, json};

use crate::{of_kind, text, yaml};

pub(super) struct Change {
    /// As in `persistence.enabled=false`.
    pub(super) name: String,
    pub(super) values: Value,
}

/// A value gets the first of these that its schema accepts.
fn samples() -> Value {
    json!([
        [{"name": "other"}], ["other"], ["192.0.2.0/24"], [30001], [{"podSelector": {}}], [{"secretName": "other"}],
        [{"secretKeyRef": {"name": "other", "key": "other"}}],
        {"other": "other"}, {"other": {}}, {"other": [{"name": "OTHER"}]}, {"/etc/one/other": {"content": "other"}},
        {"other": {"host": "other", "base": "other"}}, {"other": {"issuer": "other", "idp_cert": "other"}},
        "other", 30001, "77", "7m", "@daily", "daily=3", "/backup", "http://other:2633/RPC2", "192.0.2.7", "30000-31000",
        format!("sha256:{}", "7".repeat(64)),
    ])
}

/// What no schema suggests: contents of free-form values that aim at the data, and changes that need two values.
fn aimed() -> Value {
    let mount = |path: &str| {
        json!({
            "extraVolumes": [{"name": "other", "persistentVolumeClaim": {"claimName": "other"}}],
            "extraVolumeMounts": [{"name": "other", "mountPath": path}],
        })
    };
    let external = json!({"host": "other", "existingSecret": "other"});
    json!([
        {"extraEnv": [{"name": "DB_NAME", "value": "other"}]},
        {"extraEnv": [{"name": "DB_BACKEND", "value": "sqlite"}]},
        {"mariadb": {"options": {"datadir": "/tmp/other"}}},
        {"mariadb": {"options": {"datadir": "/var/lib/mysql/other"}}},
        {"mariadb": mount("/var/lib/mysql/opennebula")},
        mount("/other"),
        {"mariadb": {"enabled": false}, "mariadbOperator": {"enabled": false}, "externalDatabase": external},
        {"mariadb": {"enabled": false}, "mariadbOperator": {"enabled": true}},
        {"mariadb": {"enabled": true}, "mariadbOperator": {"enabled": false}},
        {"persistence": {"enabled": false}, "maintenance": {"enabled": true}},
        {"persistence": {"enabled": false}, "replicas": 0},
    ])
}

/// The changes to a release that has these values and manifests.
pub(super) fn all(values: &Value, manifests: &[Object]) -> Vec<Change> {
    let charts = ["charts/opennebula", "charts/opennebula/charts/mariadb"];
    let [own, database] = charts.map(|chart| yaml(format!("{chart}/values.yaml")));
    let current = merged(&merged(&json!({"mariadb": database}), &own), values);
    let [own, database] = charts
        .map(|chart| serde_json::from_str::<Value>(&text(format!("{chart}/values.schema.json"))).unwrap());
    let schema = merged(&own, &json!({"properties": {"mariadb": database}}));

    let mut changes = Vec::new();
    for (path, schema) in leaves(&[], &schema) {
        let name = path.join(".");
        let current = path.iter().fold(&current, |group, part| &group[part]);
        changes.extend(
            alternatives(&name, schema, current, manifests)
                .into_iter()
                .map(|value| Change {
                    name: format!("{name}={value}"),
                    values: path.iter().rfold(value, |inner, part| json!({*part: inner})),
                }),
        );
    }
    changes.extend(items(&aimed()).iter().map(|values| Change {
        name: values.to_string(),
        values: values.clone(),
    }));
    changes
}

/// The paths and schemas of all values that are not groups.
fn leaves<'a>(path: &[&'a str], schema: &'a Value) -> Vec<(Vec<&'a str>, &'a Value)> {
    match schema["properties"]
        .as_object()
        .filter(|members| !members.is_empty())
    {
        Some(members) => members
            .iter()
            .flat_map(|(name, member)| leaves(&[path, &[name]].concat(), member))
            .collect(),
        None => vec![(path.to_vec(), schema)],
    }
}

fn alternatives(name: &str, schema: &Value, current: &Value, manifests: &[Object]) -> Vec<Value> {
    let mut compiler = Compiler::new();
    let mut schemas = Schemas::new();
    compiler.set_default_draft(Draft::V7);
    compiler
        .add_resource("file:///value.json", schema.clone())
        .unwrap();
    let index = compiler.compile("file:///value.json", &mut schemas).unwrap();
    let is_alternative =
        |value: &Value| !value.is_null() && value != current && schemas.validate(value, index).is_ok();

    let mut found = vec![json!(true), json!(false), schema["const"].clone()];
    found.extend_from_slice(items(&schema["enum"]));
    found.extend(items(&schema["items"]["enum"]).iter().map(|item| json!([item])));
    if let Some(number) = current.as_i64() {
        // Most numbers of Kubernetes have 32 bits.
        let next = (number + 1).min(i32::MAX.into());
        found.extend([json!(next), schema["minimum"].clone()]);
    } else {
        found.extend(
            items(&samples())
                .iter()
                .find(|sample| is_alternative(sample))
                .cloned(),
        );
    }
    if current.is_string() && schema["enum"].is_null() {
        found.push(json!(""));
    }
    // Helm deletes an object of the release if a value names it as the user's own.
    for (ending, kind) in [("Claim", "PersistentVolumeClaim"), ("Secret", "Secret")] {
        if name.ends_with(ending) {
            let lasting = of_kind(manifests, kind).filter(|object| !object.name().contains("preflight"));
            found.extend(lasting.map(|object| json!(object.name())));
        }
    }
    found.retain(is_alternative);
    let has_one_choice = items(&schema["enum"]).contains(current);
    assert!(
        !found.is_empty() || has_one_choice,
        "add a sample that {name} accepts: {schema}"
    );
    found
}

/// Merges two files of values as Helm does.
pub(super) fn merged(first: &Value, second: &Value) -> Value {
    let Some(members) = second.as_object().filter(|_| first.is_object()) else {
        return second.clone();
    };
    let mut all = first.clone();
    for (name, value) in members {
        all[name] = merged(&first[name], value);
    }
    all
}
