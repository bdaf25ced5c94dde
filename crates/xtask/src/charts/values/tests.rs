//! Valid and invalid comments in values.yaml.

use serde::Deserialize;
use serde_json::json;

use super::*;
use crate::charts::dotted;

fn read(text: &str) -> Values {
    parse("values.yaml", text).unwrap_or_else(|wrong| panic!("{wrong:?}"))
}

/// A case of `descriptions.yaml`.
#[derive(Deserialize)]
struct Case {
    file: String,
    values: Vec<Described>,
}

#[derive(Debug, PartialEq, Deserialize)]
struct Described {
    path: String,
    description: String,
}

#[test]
fn finds_the_values_and_their_descriptions() {
    cases::check(include_str!("descriptions.yaml"), |case: Case| {
        let values = read(&case.file);
        let described = |entry: &Entry| Described {
            path: dotted(&entry.path),
            description: entry.notes.text.clone(),
        };
        let found: Vec<_> = values.all().into_iter().map(described).collect();
        assert_eq!(found, case.values);
    });
}

#[test]
fn sections_have_a_title_and_a_text() {
    let values =
        read("x: 1\n\n# @section One\n# About one.\n# More.\n\n# An a.\na: 1\n\n# @section Two\n\nb: 2\n");
    let sections: Vec<(&str, &str, usize)> = values
        .sections
        .iter()
        .map(|section| {
            (
                section.title.as_str(),
                section.text.as_str(),
                section.entries.len(),
            )
        })
        .collect();
    assert_eq!(
        sections,
        [("", "", 1), ("One", "About one. More.", 1), ("Two", "", 1)]
    );
}

#[test]
fn a_map_with_a_schema_is_the_default_of_one_value() {
    let values = read("# @schema resources\na:\n  # inside\n  b: {c: 1}\n");
    assert_eq!(values.all()[0].default, json!({"b": {"c": 1}}));
}

#[test]
fn reads_schema_lines() {
    let values = read("# Text.\n# @schema port\n# @schema {\"minimum\": 1024}\na: 4124\n");
    let notes = &values.all()[0].notes;
    assert!(matches!(&notes.rules[0], (2, Rule::Named(name)) if name == "port"));
    assert!(matches!(&notes.rules[1], (3, Rule::Merged(json)) if json["minimum"] == 1024));
    assert_eq!(notes.text, "Text.");
}

#[test]
fn errors_have_the_line() {
    for (text, line, words) in [
        ("a: [\n", 1, "not valid YAML"),
        ("a: 1\na: 2\n", 1, "not valid YAML"),
        ("# @schema {\"enum\": [}\na: 1\n", 1, "valid JSON"),
        ("# @schema\na: 1\n", 1, "the name of a type"),
        ("# @shema port\na: 1\n", 1, "must be @section"),
        ("b: 1\n# @schema port\n\na: 1\n", 2, "directly above the value"),
        ("# @section\n\na: 1\n", 1, "a section must be"),
        ("# @section Title\na: 1\n", 1, "a section must be"),
        ("a:\n  b: 1\n  # About c?\nc: 1\n", 3, "in the column"),
    ] {
        let found = parse("values.yaml", text).unwrap_err();
        let place = format!("values.yaml:{line}: ");
        let mut findings = found.iter().map(Finding::to_string);
        assert!(
            findings.any(|finding| finding.starts_with(&place) && finding.contains(words)),
            "{text:?}: {found:?}"
        );
    }
}
