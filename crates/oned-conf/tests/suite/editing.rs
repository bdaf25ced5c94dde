//! What an edit changes, what it keeps, and what it refuses.

use oned_conf::{Document, EditError, Inexpressible, check_value};
use serde::Deserialize;

use crate::FRONT_END;

#[derive(Deserialize)]
struct Case {
    /// The file before the edit; front-end.conf by default.
    text: Option<String>,
    edit: Edit,
    /// The lines that the edit removes and adds.
    change: Option<String>,
    /// The whole file after the edit, in place of `change`.
    result: Option<String>,
    /// Why the edit is refused and changes nothing.
    error: Option<String>,
}

/// A method of [`Document`] with its arguments. The key `by` with the value `chosen` selects a vector.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Edit {
    Set {
        name: String,
        value: String,
    },
    SetAll {
        name: String,
        values: Vec<String>,
    },
    SetIn {
        name: String,
        key: String,
        value: String,
    },
    SetInWhere {
        name: String,
        by: String,
        chosen: String,
        key: String,
        value: String,
    },
    AddVector {
        name: String,
        keys: Vec<(String, String)>,
    },
    PutVector {
        name: String,
        by: String,
        chosen: String,
        keys: Vec<(String, String)>,
    },
}

fn borrowed(keys: &[(String, String)]) -> Vec<(&str, &str)> {
    keys.iter()
        .map(|(key, value)| (key.as_str(), value.as_str()))
        .collect()
}

fn apply(document: &mut Document, edit: &Edit) -> Result<(), EditError> {
    match edit {
        Edit::Set { name, value } => document.set(name, value),
        Edit::SetAll { name, values } => {
            let values: Vec<_> = values.iter().map(String::as_str).collect();
            document.set_all(name, &values)
        }
        Edit::SetIn { name, key, value } => document.set_in(name, key, value),
        Edit::SetInWhere {
            name,
            by,
            chosen,
            key,
            value,
        } => document.set_in_where(name, by, chosen, key, value),
        Edit::AddVector { name, keys } => document.add_vector(name, &borrowed(keys)),
        Edit::PutVector {
            name,
            by,
            chosen,
            keys,
        } => document.put_vector(name, by, chosen, &borrowed(keys)),
    }
}

/// The lines in which two texts differ, old and new.
fn change(old: &str, new: &str) -> String {
    let old: Vec<_> = old.lines().collect();
    let new: Vec<_> = new.lines().collect();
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
    cases::check(include_str!("../fixtures/edits.yaml"), |case: Case| {
        let before = case.text.as_deref().unwrap_or(FRONT_END);
        let mut document = Document::parse(before).unwrap();
        let error = apply(&mut document, &case.edit).err();
        assert_eq!(error.map(|error| error.to_string()), case.error);
        let after = document.as_str();
        match case.change {
            Some(lines) => assert_eq!(change(before, after), lines),
            None => assert_eq!(after, case.result.as_deref().unwrap_or(before)),
        }
    });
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
