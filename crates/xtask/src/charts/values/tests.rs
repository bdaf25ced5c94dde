//! Valid and invalid comments in values.yaml.

use serde_json::json;

use super::*;
use crate::charts::dotted;

fn read(text: &str) -> Values {
    parse("values.yaml", text).unwrap_or_else(|wrong| panic!("{wrong:?}"))
}

fn wrong(text: &str) -> Vec<String> {
    parse("values.yaml", text)
        .err()
        .unwrap_or_default()
        .iter()
        .map(Finding::to_string)
        .collect()
}

fn described(values: &Values) -> Vec<(String, String)> {
    values
        .all()
        .into_iter()
        .map(|entry| (dotted(&entry.path), entry.notes.text.clone()))
        .collect()
}

#[test]
fn the_comment_directly_above_a_key_is_its_description() {
    let values = read(
        "# About the file.\n\n# The first\n# in two lines.\na: 1\nb:\n  # Inside.\n  c: x\n\n  # Not about d.\n\n  d: y\n",
    );
    assert_eq!(
        described(&values),
        [
            ("a", "The first in two lines."),
            ("b", ""),
            ("b.c", "Inside."),
            ("b.d", ""),
        ]
        .map(|(path, text)| (path.to_owned(), text.to_owned()))
    );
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
fn examples_are_not_part_of_descriptions() {
    let values = read(
        "config:\n  # @schema object\n  oned: {}\n  #  KEY: 1\n  #  OTHER: 2\n  # About monitord.\n  # @schema object\n  monitord: {}\n\
         # @schema object\nroute:\n  enabled: false\n  #  parentRefs: []\n#  more: 1\nlast: 1\n",
    );
    assert_eq!(
        described(&values)[2],
        ("config.monitord".to_owned(), "About monitord.".to_owned())
    );
    assert_eq!(described(&values)[4], ("last".to_owned(), String::new()));
}

#[test]
fn a_map_without_schema_is_a_group() {
    let values = read("# @schema resources\na:\n  # inside\n  b: {c: 1}\nd:\n  e: 1\nf: {g: {h: 1}}\n");
    let paths: Vec<String> = described(&values).into_iter().map(|(path, _)| path).collect();
    assert_eq!(paths, ["a", "d", "d.e", "f", "f.g", "f.g.h"]);
    assert_eq!(values.all()[0].default, json!({"b": {"c": 1}}));
}

#[test]
fn keys_inside_values_are_not_values() {
    let values =
        read("a:\n  - b: 1\n    c: 2\ne: |\n  f: 1\n\n  g: 2\nk: [\"#\", '}'] # l: 1\n\"m/n\": \"x # y\"\n");
    let paths: Vec<String> = described(&values).into_iter().map(|(path, _)| path).collect();
    assert_eq!(paths, ["a", "e", "k", "m/n"]);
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
        let found = wrong(text);
        assert!(
            found
                .iter()
                .any(|finding| finding.starts_with(&format!("values.yaml:{line}: "))
                    && finding.contains(words)),
            "{text:?}: {found:?}"
        );
    }
}
