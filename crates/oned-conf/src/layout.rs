//! Turns the difference between a document and its edited contents into splices, so that all other text stays as it was.
//!
//! `placement.rs` finds where new text goes; `splice.rs` checks the result before it counts.

use std::collections::HashMap;
use std::ops::Range;

use crate::contents::{Contents, Held};
use crate::document::{Content, Document};
use crate::error::{EditError, Inexpressible};
use crate::placement;
use crate::splice::{Readings, Splice};
use crate::syntax::{Attribute, Form, Scalar, Value};
use crate::value::{encode, ends_bare, usual_form};

/// The other keys of a new vector are not padded to the length of a longer key.
const MAX_KEY_WIDTH: usize = 64;

/// The document that says `edited`. `place` is for an error.
pub(crate) fn write(document: &Document, edited: &Contents, place: &str) -> Result<Document, EditError> {
    let inexpressible = |reason| EditError::Inexpressible(place.to_owned(), reason);
    let (old, new) = edited.items.split_at(document.attributes.len());
    let mut splices = Vec::new();
    // With their offsets in the old text. A new attribute precedes an old one of the same offset.
    let mut items = Vec::new();
    let samples = placement::samples(document);
    let mut groups = by_name(new);
    // What just goes to the end must not part another attribute from its sample or from the others of its name.
    groups.sort_by_key(|group| !document.contains(&group[0].0) && !samples.contains_key(&group[0].0));
    for group in groups {
        let lines: Result<Vec<String>, _> = group.iter().map(|(name, held)| attribute(name, held)).collect();
        let lines = lines.map_err(inexpressible)?.join("\n");
        let splice = placement::attribute(document, &samples, &group[0].0, &lines);
        items.extend(group.into_iter().map(|item| (splice.range.start, item)));
        splices.push(splice);
    }
    for (attribute, item) in document.attributes.iter().zip(old) {
        splices.extend(changes(document, attribute, &item.1).map_err(inexpressible)?);
        items.push((attribute.name.start, item));
    }
    items.sort_by_key(|(offset, _)| *offset);
    let expected: Readings<'_> = items
        .into_iter()
        .filter_map(|(_, (name, held))| Some((name.as_str(), content(held)?)))
        .collect();
    document.checked(splices, &expected, place)
}

/// New attributes of one name are written together. No group is empty.
fn by_name(new: &[(String, Held)]) -> Vec<Vec<&(String, Held)>> {
    let mut positions = HashMap::new();
    let mut groups: Vec<Vec<_>> = Vec::new();
    for item in new.iter().filter(|(_, held)| *held != Held::Removed) {
        let position = *positions.entry(&item.0).or_insert_with(|| {
            groups.push(Vec::new());
            groups.len() - 1
        });
        groups[position].push(item);
    }
    groups
}

/// The text of a new attribute.
fn attribute(name: &str, held: &Held) -> Result<String, Inexpressible> {
    match held {
        Held::Single(value) => Ok(format!("{name} = {}", encode(value, usual_form(value))?)),
        Held::Vector(keys) => {
            let lengths = keys.entries.iter().map(|(key, _)| key.len());
            let width = lengths
                .filter(|length| *length <= MAX_KEY_WIDTH)
                .max()
                .unwrap_or(0);
            let line = |(key, value)| format!("    {key:width$} = {value}");
            let lines: Vec<String> = written(&keys.entries)?.into_iter().map(line).collect();
            Ok(format!("{name} = [\n{}\n]", lines.join(",\n")))
        }
        Held::Removed => Ok(String::new()),
    }
}

/// New keys with their values as the file writes them.
fn written(entries: &[(String, String)]) -> Result<Vec<(&str, String)>, Inexpressible> {
    let entries = entries.iter();
    entries
        .map(|(key, value)| Ok((key.as_str(), encode(value, usual_form(value))?)))
        .collect()
}

/// The splices after which an attribute of the document holds this.
fn changes(document: &Document, attribute: &Attribute, held: &Held) -> Result<Vec<Splice>, Inexpressible> {
    let mut splices = Vec::new();
    match (&attribute.value, held) {
        (Value::Single(scalar), Held::Single(value)) => splices.extend(replacement(document, scalar, value)?),
        (Value::Vector(vector), Held::Vector(keys)) => {
            let (old, new) = keys.entries.split_at(vector.entries.len());
            for (entry, (_, value)) in vector.entries.iter().zip(old) {
                splices.extend(replacement(document, &entry.value, value)?);
            }
            if !new.is_empty() {
                splices.extend(placement::keys(document, vector, &written(new)?));
            }
        }
        _ => splices.push(document.removal(attribute.name.start..attribute.end())),
    }
    Ok(splices)
}

/// The splice that replaces another value, in the same form where that can carry the new one.
fn replacement(document: &Document, scalar: &Scalar, value: &str) -> Result<Option<Splice>, Inexpressible> {
    let Range { start, end } = scalar.span;
    if document.read(scalar) == value {
        return Ok(None);
    }
    let form = if scalar.form == Form::Empty {
        usual_form(value)
    } else {
        scalar.form
    };
    let mut text = encode(value, form)?;
    if scalar.form == Form::Empty && document.text[..start].ends_with('=') {
        text.insert(0, ' ');
    }
    // Text that follows without a blank would be read as a part of the value.
    let next = document.text.as_bytes().get(end);
    if next.is_some_and(|byte| !ends_bare(*byte)) {
        text.push(' ');
    }
    Ok(Some(Splice {
        range: start..end,
        text,
    }))
}

fn content(held: &Held) -> Option<Content<'_>> {
    match held {
        Held::Single(value) => Some(Content::Single(value.into())),
        Held::Vector(keys) => {
            let entries = keys
                .entries
                .iter()
                .map(|(key, value)| (key.as_str(), value.into()));
            Some(Content::Vector(entries.collect()))
        }
        Held::Removed => None,
    }
}
