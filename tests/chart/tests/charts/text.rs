//! A user's text stays text, and is never dropped.

use std::fs;

use serde_json::{Value, json};

use crate::defaults::{chart_with_fixed_versions, everything};
use crate::{RELEASE, find, manifests_of, refuses, render, yaml};

const AWKWARD: &str = r#"Ops' team: "a\b" #[{c, <d>"#;

#[test]
fn the_result_of_a_template_stays_text() {
    let annotations =
        json!({"keep": "me", "owner": "{{ .Values.commonAnnotations.team }}", "braces": "{{ `{{` }}"});
    let common = json!({"team": AWKWARD});
    let values = json!({"podAnnotations": annotations, "commonAnnotations": common});
    let objects =
        render(&json!({"podAnnotations": annotations, "commonAnnotations": common, "mariadb": values}));
    for set in ["opennebula", "opennebula-mariadb"] {
        let found = find(&objects, "StatefulSet", set).at("/spec/template/metadata/annotations");
        assert_eq!(
            [&found["keep"], &found["owner"], &found["braces"]],
            ["me", AWKWARD, "{{"]
        );
    }
    refuses(
        &json!({"podAnnotations": {"a": "{{ \"it\\x27s\" | indent 0 }}"}}),
        &["do not give valid YAML"],
    );
}

/// Gives the awkward text to every value that may be any text.
fn fill(values: &mut Value, schema: &Value) {
    let is_free = |schema: &Value| {
        schema["type"].to_string().contains("string")
            && ["pattern", "enum", "items"]
                .iter()
                .all(|rule| schema.get(rule).is_none())
    };
    if is_free(schema) {
        *values = json!(AWKWARD);
    } else if is_free(&schema["additionalProperties"]) {
        values["awkward"] = json!(AWKWARD);
    }
    for (name, inner) in schema["properties"].as_object().into_iter().flatten() {
        if !values[name].is_null() || inner["deprecated"] != true && is_free(inner) {
            fill(&mut values[name], inner);
        }
    }
}

/// Helm's `fromYaml` returns its error as data. In this copy of the chart, every such error fails.
#[test]
fn the_chart_can_read_all_yaml_that_it_writes() {
    let copy = chart_with_fixed_versions();
    let check = r#"{{ define "parsable" }}{{ with (print "a:" (nindent 2 .) | fromYaml).Error }}{{ fail (print . $) }}{{ end }}{{ . }}{{ end }}"#;
    for folder in ["templates", "templates/tests", "charts/mariadb/templates"] {
        for file in fs::read_dir(copy.path().join(folder))
            .unwrap()
            .map(|entry| entry.unwrap().path())
        {
            if file.ends_with("checks.yaml") {
                fs::write(file, check).unwrap();
            } else if let Ok(text) = fs::read_to_string(&file) {
                fs::write(
                    file,
                    text.replace("| fromYaml", "| include \"parsable\" | fromYaml"),
                )
                .unwrap();
            }
        }
    }
    let mut values = everything();
    fill(&mut values, &yaml("charts/opennebula/values.schema.json"));
    fill(&mut values["mariadb"], &yaml("charts/mariadb/values.schema.json"));
    assert!(manifests_of(copy.path(), RELEASE, &values).matches("Ops").count() > 100);
}
