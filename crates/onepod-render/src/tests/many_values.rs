//! Files of overrides with so many values that work for each pair of them would outlast the test's time limit.

use std::fmt::Write as _;

use super::*;

const COUNT: usize = 30_000;

/// `pattern` for each number, which stands in the place of `#`.
fn repeated(pattern: &str) -> String {
    (0..COUNT).fold(String::new(), |mut text, number| {
        let _ = write!(text, "{}", pattern.replace('#', &number.to_string()));
        text
    })
}

fn written(section: &str, text: &str, values: &str) -> Result<String, String> {
    let settings = load_with(&[("OPENNEBULA_HOSTNAME", "x")], &format!("{section}:\n{values}"));
    edited(section, text, &settings)
}

/// How often the written file has `part`.
fn count(section: &str, text: &str, values: &str, part: &str) -> usize {
    written(section, text, values).unwrap().matches(part).count()
}

#[test]
fn attributes() {
    assert_eq!(count("oned", ONED, &repeated(" K#: 4711\n"), " = 4711\n"), COUNT);
}

#[test]
fn keys_of_one_vector() {
    assert_eq!(
        count("oned", ONED, &repeated(" VM_MAD/K#: 4711\n"), " = 4711"),
        COUNT
    );
}

#[test]
fn vectors_of_one_name() {
    let values = repeated(" VM_MAD[NAME=d#]: {K: 4711}\n");
    assert_eq!(count("oned", ONED, &values, " = 4711\n"), COUNT);
}

#[test]
fn additions_to_many_lists() {
    assert_eq!(
        count("oned", ONED, &repeated(" K#_ATTR+: 4711\n"), " = 4711\n"),
        COUNT
    );
}

#[test]
fn changes_of_one_list_of_arguments() {
    let text = format!("{ONED}TM_MAD = [ ARGUMENTS = \"-t 15 -d fs\" ]\n");
    let values = format!(
        " TM_MAD/ARGUMENTS+: '{}'\n TM_MAD/ARGUMENTS-: '{}'",
        repeated("-d a#,kept# "),
        repeated("-d a# ")
    );
    let new = written("oned", &text, &values).unwrap();
    assert!(new.contains(&format!("\"-t 15 -d fs{}\"", repeated(",kept#"))));
}

#[test]
fn nested_keys_of_yaml() {
    let values = repeated(" permissions/k#/a: true\n");
    assert_eq!(count("onegate", ONEGATE, &values, "\n    :a: true\n"), COUNT);
}

#[test]
fn an_error_behind_many_keys_of_yaml() {
    // Reading the result after each key is so slow that fewer keys suffice.
    let values: String = repeated(" k#: 1\n")
        .split_inclusive('\n')
        .take(COUNT / 3)
        .chain([" port/z: 1\n"])
        .collect();
    let error = written("onegate", ONEGATE, &values).unwrap_err();
    assert!(error.contains("port/z"), "{error}");
}
