//! Schemas of small charts.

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

fn made(text: &str) -> Value {
    schema(&chart("app", text), &[], &json!({"type": "object"})).unwrap()
}

fn wrong(text: &str) -> String {
    let found = schema(&chart("app", text), &[], &json!({})).unwrap_err();
    found[0].to_string()
}

#[test]
fn infers_types_from_defaults() {
    let schema = made("a: true\nb: 1\nc: x\nd: 0.5\ne: [p, q]\nf: {g: 1}\n# About h.\nh:\n  i: \"\"\n");
    let p = &schema["properties"];
    assert_eq!(p["a"], json!({"type": "boolean"}));
    assert_eq!(p["b"], json!({"type": "integer"}));
    assert_eq!(p["c"], json!({"type": "string"}));
    assert_eq!(p["d"], json!({"type": "number"}));
    assert_eq!(p["e"], json!({"type": "array", "items": {"type": "string"}}));
    assert_eq!(
        p["f"],
        json!({"type": "object", "additionalProperties": false, "properties": {"g": {"type": "integer"}}})
    );
    assert_eq!(p["h"]["description"], "About h.");
    assert_eq!(schema["additionalProperties"], false);
}

#[test]
fn schema_lines_refine_types() {
    let schema = made(
        "# @schema port\n# @schema {\"minimum\": 1024}\na: 4124\n# @schema {\"enum\": [\"x\", \"y\"]}\nb: x\n# @schema boolean\nc: null\n",
    );
    let p = &schema["properties"];
    assert_eq!(
        p["a"],
        json!({"type": "integer", "minimum": 1024, "maximum": 65535})
    );
    assert_eq!(p["b"], json!({"type": "string", "enum": ["x", "y"]}));
    assert_eq!(p["c"], json!({"type": ["boolean", "null"]}));
}

#[test]
fn leaves_global_and_dependencies_open() {
    let schema = made("global:\n  a: x\n  b:\n    c: x\ndb:\n  auth:\n    user: x\n");
    let p = &schema["properties"];
    for open in ["/global", "/global/properties/b", "/db", "/db/properties/auth"] {
        let map = p.pointer(open).unwrap();
        assert_eq!(map.get("additionalProperties"), None, "{open}");
        assert!(map["properties"].is_object(), "{open}");
    }
    assert_eq!(p["enabled"]["type"], "boolean");
    assert_eq!(made("a: 1\n")["properties"]["global"], json!({"type": "object"}));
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
    let cases: Vec<[String; 2]> = serde_saphyr::from_str(include_str!("untyped.yaml")).unwrap();
    for [text, words] in &cases {
        let found = wrong(text);
        assert!(
            found.ends_with(words) || found.contains(&words["values.yaml".len()..]),
            "{text:?}: {found}"
        );
    }
}
