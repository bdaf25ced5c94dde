//! What an edit changes, what it keeps, and what it refuses.

use std::collections::BTreeMap;

use oned_conf::{Document, EditError, Inexpressible, check_value};
use serde::Deserialize;

use crate::FRONT_END;

/// A case of `fixtures/edits.toml`, which describes the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    text: Option<String>,
    edit: Vec<String>,
    change: Option<String>,
    result: Option<String>,
    error: Option<String>,
}

fn keys<'a>(words: &[&'a str]) -> Vec<(&'a str, &'a str)> {
    words.iter().map(|word| word.split_once('=').unwrap()).collect()
}

fn apply(document: &mut Document, edit: &[String]) -> Result<(), EditError> {
    let words: Vec<&str> = edit.iter().map(String::as_str).collect();
    match words.as_slice() {
        ["set", name, value] => document.set(name, value),
        ["set_all", name, values @ ..] => document.set_all(name, values),
        ["set_in", name, key, value] => document.set_in(name, key, value),
        ["set_in_where", name, by, chosen, key, value] => document.set_in_where(name, by, chosen, key, value),
        ["add_vector", name, rest @ ..] => document.add_vector(name, &keys(rest)),
        ["put_vector", name, by, chosen, rest @ ..] => document.put_vector(name, by, chosen, &keys(rest)),
        _ => panic!("{edit:?} is not an edit"),
    }
}

/// The lines in which two texts differ, old and new.
fn change(old: &str, new: &str) -> String {
    let (old, new): (Vec<_>, Vec<_>) = (old.lines().collect(), new.lines().collect());
    let start = old.iter().zip(&new).take_while(|(a, b)| a == b).count();
    let left = old.len().min(new.len()) - start;
    let both = old.iter().rev().zip(new.iter().rev()).take(left);
    let end = both.take_while(|(a, b)| a == b).count();
    let removed = old[start..old.len() - end]
        .iter()
        .map(|line| format!("-{line}\n"));
    let added = new[start..new.len() - end]
        .iter()
        .map(|line| format!("+{line}\n"));
    removed.chain(added).collect()
}

#[test]
fn edits_change_only_their_place_or_are_refused() {
    let rules: BTreeMap<String, Vec<Case>> = toml::from_str(include_str!("../fixtures/edits.toml")).unwrap();
    for (rule, cases) in rules {
        for case in cases {
            let what = format!("{rule}: {:?}", case.edit);
            let before = case.text.as_deref().unwrap_or(FRONT_END);
            let mut document = Document::parse(before).unwrap();
            let error = apply(&mut document, &case.edit).err();
            assert_eq!(error.map(|error| error.to_string()), case.error, "{what}");
            let after = document.as_str();
            match case.change {
                Some(lines) => assert_eq!(change(before, after), lines, "{what}"),
                None => assert_eq!(after, case.result.as_deref().unwrap_or(before), "{what}"),
            }
        }
    }
}

#[test]
fn knows_which_values_the_grammar_can_carry() {
    assert_eq!(check_value("\"\\"), Err(Inexpressible::TrailingBackslash));
    for valid in [
        "",
        " ",
        "\"",
        "\\\"",
        "a\\",
        "\\",
        "a b",
        "#=,[]",
        "line\nline",
        "\r",
        "é",
        "a\"b\\",
    ] {
        assert_eq!(check_value(valid), Ok(()), "{valid:?}");
    }
}

#[test]
fn removes_attributes_and_keys_and_keeps_comments() {
    let text = "A = 1\nV = [ NAME = a, K = 1 ] # first\nA = 2\nV = [\n  NAME = b, # one, two\n  K = 2,\n  K = 3\n]\n";
    let mut document = Document::parse(text).unwrap();
    assert_eq!(
        document.remove_in("A", "K"),
        Err(EditError::IsSingle("A".to_owned()))
    );
    assert_eq!(document.remove_in_where("V", "NAME", "b", "K"), Ok(true));
    assert_eq!(document.remove_in("v", "name"), Ok(true));
    assert_eq!(
        (document.get_in("V", "NAME"), document.get_in("V", "K").as_deref()),
        (None, Some("1"))
    );
    assert_eq!(document.remove_where("V", "K", "1"), Ok(true));
    assert_eq!(
        [document.remove("a"), document.remove("a")],
        [Ok(true), Ok(false)]
    );
    document.add("A", "3").unwrap();
    assert_eq!(
        document.to_bytes(),
        b" # first\nV = [\n  NAME = b # one, two\n]\nA = 3\n"
    );
    assert_eq!(
        Document::parse("A = \0").unwrap_err().kind(),
        &oned_conf::ParseErrorKind::Nul
    );
}
