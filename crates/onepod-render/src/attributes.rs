//! Edits files of OpenNebula's own grammar.

use std::borrow::Cow;

use oned_conf::{Content, Document, EditError};
use onepod_settings::overrides::{Operation, Override, Place};
use onepod_settings::vendor::{Grammar, is_repeated};

use super::{Edit, Edited, Problem, conflicts};

pub(super) fn edit(text: &str, edits: &[Edit]) -> Result<Edited, Problem> {
    let mut document = Document::parse(text)?;
    let other = edits.iter().filter(|edit| !has_value(&document, &edit.value));
    let keys = other.map(|edit| edit.value.place.to_string()).collect();
    let mut doubts = Vec::new();
    // The keys of a new vector are written together.
    for group in edits.chunk_by(|a, b| a.value.creates_vector && is_same_vector(&a.value, &b.value)) {
        let [first, ..] = group else { continue };
        doubts.extend(ambiguous(&document, first));
        write(&mut document, group).map_err(|reason| failed(first, reason))?;
    }
    // As OpenNebula will read it.
    let text = document.to_string();
    let document = Document::parse(&text)?;
    if let Some(lost) = edits.iter().find(|edit| !has_value(&document, &edit.value)) {
        return Err(Problem::NotApplied {
            setting: lost.setting.clone(),
        });
    }
    doubts.extend(conflicts::of_logins(&document));
    match conflicts::find(&document) {
        Some(conflict) => Err(conflict),
        None => Ok(Edited { text, keys, doubts }),
    }
}

fn write(document: &mut Document, group: &[Edit]) -> Result<(), EditError> {
    let [Edit { value: one, .. }, ..] = group else {
        return Ok(());
    };
    let texts = one.texts(Grammar::Attributes);
    let text = texts.join(",");
    match (one.place.path.as_slice(), &one.place.selection) {
        ([vector], _) if one.operation == Operation::Remove => texts
            .iter()
            .try_for_each(|name| document.remove_where(vector, "NAME", name).map(drop)),
        ([vector, _], Some(selection)) if one.creates_vector => {
            let keys: Vec<(&str, String)> = group
                .iter()
                .filter_map(|edit| {
                    let key = edit.value.place.path.last()?;
                    Some((key.as_str(), edit.value.texts(Grammar::Attributes).join(",")))
                })
                .collect();
            let keys: Vec<(&str, &str)> = keys.iter().map(|(key, text)| (*key, text.as_str())).collect();
            document.put_vector(vector, &selection.key, &selection.value, &keys)
        }
        ([vector, key], Some(selection)) => {
            document.set_in_where(vector, &selection.key, &selection.value, key, &text)
        }
        ([vector, key], None) if document.contains(vector) => document.set_in(vector, key, &text),
        ([vector, key], None) => document.add_vector(vector, &[(key, &text)]),
        ([name, ..], _) if is_repeated(name) => {
            let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
            document.set_all(name, &texts)
        }
        ([name, ..], _) => document.set(name, &text),
        ([], _) => Ok(()),
    }
}

/// The value that takes effect.
pub(super) fn read<'a>(document: &'a Document, place: &Place) -> Option<Cow<'a, str>> {
    match (place.path.as_slice(), &place.selection) {
        ([name], _) => document.get(name),
        ([vector, key], None) => document.get_in(vector, key),
        ([vector, key], Some(selection)) => {
            document.get_in_where(vector, &selection.key, &selection.value, key)
        }
        _ => None,
    }
}

fn has_value(document: &Document, one: &Override) -> bool {
    let mut wanted = one.texts(Grammar::Attributes);
    match one.place.path.as_slice() {
        [vector] if one.operation == Operation::Remove => wanted
            .iter()
            .all(|name| document.get_in_where(vector, "NAME", name, "NAME").is_none()),
        [name] if is_repeated(name) => {
            let mut found: Vec<_> = document.get_all(name).collect();
            found.sort();
            wanted.sort();
            wanted.dedup();
            found == wanted
        }
        _ => read(document, &one.place).as_deref() == Some(wanted.join(",").as_str()),
    }
}

fn is_same_vector(a: &Override, b: &Override) -> bool {
    a.place.selection == b.place.selection && a.place.path.first() == b.place.path.first()
}

/// The problem of a key that several vectors have, without a selection of one of them.
fn ambiguous(document: &Document, edit: &Edit) -> Option<Problem> {
    let Place { path, selection } = &edit.value.place;
    let [vector, key] = path.as_slice() else {
        return None;
    };
    let value_of = |keys: &[(&str, Cow<'_, str>)], wanted: &str| {
        let found = keys.iter().find(|(key, _)| key.eq_ignore_ascii_case(wanted));
        found.map(|(_, value)| value.clone().into_owned())
    };
    let vectors = document.attributes().filter_map(|(name, content)| match content {
        Content::Vector(keys) if name.eq_ignore_ascii_case(vector) => Some(keys),
        _ => None,
    });
    let selected = vectors.filter(|keys| {
        selection
            .as_ref()
            .is_none_or(|wanted| value_of(keys, &wanted.key).as_ref() == Some(&wanted.value))
    });
    let names: Vec<String> = selected
        .map(|keys| value_of(&keys, "NAME").unwrap_or_else(|| "(without a NAME)".to_owned()))
        .collect();
    (names.len() > 1).then(|| Problem::Ambiguous {
        setting: edit.setting.clone(),
        vector: vector.clone(),
        key: key.clone(),
        names: names.join(", "),
    })
}

fn failed(edit: &Edit, reason: EditError) -> Problem {
    let setting = edit.setting.clone();
    match (reason, &edit.value.place.selection) {
        (reason @ EditError::NoSuchVector { .. }, Some(_)) => {
            let place = edit.value.place.to_string();
            let vector = place
                .rsplit_once('/')
                .map_or(place.as_str(), |(vector, _)| vector);
            Problem::NoSuchVector {
                setting,
                reason: Box::new(reason),
                vector: vector.to_owned(),
            }
        }
        (reason, _) => Problem::Setting { setting, reason },
    }
}
