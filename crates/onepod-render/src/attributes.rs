//! Edits files of OpenNebula's own grammar.

use std::borrow::Cow;

use oned_conf::{Document, EditError, Editor};
use onepod_settings::overrides::{Operation, Override, Place};
use onepod_settings::vendor::{Grammar, is_repeated};

use super::{Edit, Edited, Problem, conflicts, with_first_failure};

/// A warning lists at most this many vectors. Each key can have such a warning.
const MAX_LISTED_VECTORS: usize = 40;

pub(super) fn edit(text: &str, edits: &[Edit]) -> Result<Edited, Problem> {
    let original = Document::parse(text)?;
    let other = edits.iter().filter(|edit| !has_value(&original, &edit.value));
    let keys = other.map(|edit| edit.value.place.to_string()).collect();
    let (document, mut doubts) = with_first_failure(edits, |edits| write_all(&original, edits))?;
    let text = document.to_string();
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

/// The document as OpenNebula will read it, and the doubts about the edits.
fn write_all(original: &Document, edits: &[Edit]) -> Result<(Document, Vec<Problem>), Problem> {
    let Some(last) = edits.last() else {
        return Ok((original.clone(), Vec::new()));
    };
    let mut editor = Editor::new(original);
    let mut doubts = Vec::new();
    // The keys of a new vector are written together.
    for group in edits.chunk_by(|a, b| a.value.creates_vector && is_same_vector(&a.value, &b.value)) {
        let [first, ..] = group else { continue };
        doubts.extend(ambiguous(&editor, first));
        write(&mut editor, group).map_err(|reason| failed(first, reason))?;
    }
    Ok((editor.finish().map_err(|reason| failed(last, reason))?, doubts))
}

fn write(editor: &mut Editor<'_>, group: &[Edit]) -> Result<(), EditError> {
    let [Edit { value: one, .. }, ..] = group else {
        return Ok(());
    };
    let texts = one.texts(Grammar::Attributes);
    let text = texts.join(",");
    match (one.place.path.as_slice(), &one.place.selection) {
        ([vector], _) if one.operation == Operation::Remove => {
            for name in &texts {
                editor.remove_where(vector, "NAME", name);
            }
            Ok(())
        }
        ([vector, _], Some(selection)) if one.creates_vector => {
            let keys: Vec<(&str, String)> = group
                .iter()
                .filter_map(|edit| {
                    let key = edit.value.place.path.last()?;
                    Some((key.as_str(), edit.value.texts(Grammar::Attributes).join(",")))
                })
                .collect();
            let keys: Vec<(&str, &str)> = keys.iter().map(|(key, text)| (*key, text.as_str())).collect();
            editor.put_vector(vector, &selection.key, &selection.value, &keys)
        }
        ([vector, key], Some(selection)) => {
            editor.set_in_where(vector, &selection.key, &selection.value, key, &text)
        }
        ([vector, key], None) if editor.contains(vector) => editor.set_in(vector, key, &text),
        ([vector, key], None) => editor.add_vector(vector, &[(key, &text)]),
        ([name, ..], _) if is_repeated(name) => {
            let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
            editor.set_all(name, &texts)
        }
        ([name, ..], _) => editor.set(name, &text),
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
fn ambiguous(editor: &Editor<'_>, edit: &Edit) -> Option<Problem> {
    let Place { path, selection } = &edit.value.place;
    let [vector, key] = path.as_slice() else {
        return None;
    };
    let selection = selection
        .as_ref()
        .map(|wanted| (wanted.key.as_str(), wanted.value.as_str()));
    let mut selected = editor.vector_names(vector, selection);
    let listed = selected.by_ref().take(MAX_LISTED_VECTORS);
    let mut names: Vec<&str> = listed.map(|name| name.unwrap_or("(without a NAME)")).collect();
    names.extend(selected.next().map(|_| "and more"));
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
