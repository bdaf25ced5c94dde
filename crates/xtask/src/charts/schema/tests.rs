//! Schemas of small charts.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::*;
use crate::charts::{renamed, values};

pub(crate) fn chart(name: &str, text: &str) -> Chart {
    Chart {
        folder: PathBuf::new(),
        shown: name.to_owned(),
        name: name.to_owned(),
        dependencies: ["db".to_owned()].into(),
        values: values::parse("values.yaml", text).unwrap(),
        renamed: Vec::new(),
    }
}

fn wrong(text: &str) -> String {
    let found = schema(&chart("app", text), &[], &json!({})).unwrap_err();
    found[0].to_string()
}

/// A case of `schemas.yaml`.
#[derive(serde::Deserialize)]
struct Case {
    file: String,
    parts: BTreeMap<String, Value>,
}

#[test]
fn schemas_follow_the_defaults_and_their_comments() {
    cases::check(include_str!("schemas.yaml"), |case: Case| {
        let schema = schema(&chart("app", &case.file), &[], &json!({"type": "object"})).unwrap();
        for (pointer, part) in &case.parts {
            assert_eq!(schema.pointer(pointer), Some(part), "{pointer}");
        }
    });
}

#[test]
fn accepts_old_names_in_the_chart_and_its_dependency() {
    let mut app = chart("app", "db:\n  size: x\n");
    app.renamed = renamed::parse(
        "renamed.yaml",
        "- {old: db.disk, new: db.size}\n- {old: proxy, why: gone}",
    )
    .unwrap();
    let db = chart("db", "size: x\n");
    let config = json!({});
    let charts = [app, db];
    let of_app = schema(&charts[0], &charts, &config).unwrap();
    let of_db = schema(&charts[1], &charts, &config).unwrap();
    assert_eq!(of_app["properties"]["proxy"]["deprecated"], true);
    assert_eq!(
        of_app["properties"]["db"]["properties"]["disk"]["deprecated"],
        true
    );
    assert_eq!(of_db["properties"]["disk"]["description"], "Now db.size.");
    assert!(of_db["properties"].get("proxy").is_none());
}

#[test]
fn requires_a_type_where_the_default_has_none() {
    for (text, error) in [
        ("x: 1\na: {}\n", "values.yaml:2: a is an empty map"),
        ("a:\n  b: []\n", "values.yaml:2: a.b is an empty list"),
        (
            "a: [{b: 1}]\n",
            "values.yaml:1: a is an empty list or a list of maps",
        ),
        ("a: null\n", "values.yaml:1: a is null"),
        (
            "# @schema prot\na: 1\n",
            "values.yaml:1: @schema prot: there is no such type",
        ),
        (
            "# @schema port\n# @schema seconds\na: 1\n",
            "values.yaml:2: a must have one type",
        ),
    ] {
        let found = wrong(text);
        assert!(found.contains(error), "{text:?}: {found}");
    }
}
