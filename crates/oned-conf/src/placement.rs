//! Where new text goes in a file, in the layout of its neighbours.
//!
//! A new attribute goes below the commented-out sample of its name if the file has one, else to the end; a new key goes
//! behind the last key of its vector, in the same column.

use std::collections::HashMap;

use crate::document::Document;
use crate::splice::Splice;
use crate::syntax::{Entry, Vector};

/// By its name in upper case, the offset behind the first commented-out `NAME =`, and behind the rest of it where it is a vector over
/// several comment lines.
pub(crate) type Samples = HashMap<String, usize>;

/// Inserts the text of a new attribute behind the last one of its name, else below its sample, else at the end.
pub(crate) fn attribute(document: &Document, samples: &Samples, name: &str, line: &str) -> Splice {
    let text = &document.text;
    let at = match document
        .contents
        .last(name)
        .map(|number| &document.attributes[number])
    {
        Some(last) => match behind_line(text, last.end()) {
            Some(at) => at,
            None => return Splice::insert(last.end(), format!("\n{line}\n")),
        },
        None => samples.get(name).copied().unwrap_or(text.len()),
    };
    let unfinished = at > 0 && !text[..at].ends_with('\n');
    Splice::insert(at, format!("{}{line}\n", if unfinished { "\n" } else { "" }))
}

/// The offset behind the line, when only a comment stands on the rest of it.
fn behind_line(text: &str, end: usize) -> Option<usize> {
    let length = text[end..]
        .find('\n')
        .map_or(text.len() - end, |newline| newline + 1);
    let rest = text[end..end + length].trim_ascii_start();
    (rest.is_empty() || rest.starts_with('#')).then_some(end + length)
}

/// Inserts new keys of a vector with their written values, and the comma that they need before them.
pub(crate) fn keys(document: &Document, vector: &Vector, new: &[(&str, String)]) -> Vec<Splice> {
    let text = &document.text;
    let joined = |indent: &str, width: usize, separator: &str| {
        let entries = new
            .iter()
            .map(|(key, value)| format!("{indent}{key:width$} = {value}"));
        entries.collect::<Vec<_>>().join(separator)
    };
    let Some(last) = vector.entries.last() else {
        return vec![Splice::insert(vector.open + 1, joined(" ", 0, ","))];
    };
    let end = last.value.span.end;
    let Some(indent) = own_line_indent(text, last) else {
        return vec![Splice::insert(end, format!(",{}", joined(" ", 0, ",")))];
    };
    let lines = joined(&indent, key_width(text, last), ",\n");
    let rest = &text[end..vector.close];
    let comment = rest.trim_start_matches([' ', '\t']);
    match (comment.starts_with('#'), rest.find('\n')) {
        // The comment on the last key's line stays with that key.
        (true, Some(newline)) => vec![
            Splice::insert(end, ",".to_owned()),
            Splice::insert(end + newline + 1, format!("{lines}\n")),
        ],
        _ => vec![Splice::insert(end, format!(",\n{lines}"))],
    }
}

/// The indentation of the last entry; `None` when it shares its line with another entry or with the vector's name.
fn own_line_indent(text: &str, last: &Entry) -> Option<String> {
    let start = text[..last.key.start].rfind('\n')? + 1;
    let before = &text[start..last.key.start];
    before
        .bytes()
        .all(|byte| byte == b' ' || byte == b'\t')
        .then(|| before.to_owned())
}

/// The width that the last entry's key is padded to; 0 without padding.
fn key_width(text: &str, last: &Entry) -> usize {
    let between = &text[last.key.end..last.value.span.start];
    let padding = between.len() - between.trim_start_matches(' ').len();
    if padding > 1 {
        last.key.len() + padding - 1
    } else {
        0
    }
}

pub(crate) fn samples(document: &Document) -> Samples {
    let text = &document.text;
    let mut samples = Samples::new();
    let mut from = 0;
    let parts = document
        .attributes
        .iter()
        .map(|attribute| (attribute.name.start, attribute.end()));
    for (start, end) in parts.chain([(text.len(), text.len())]) {
        for (name, offset) in samples_in(text.get(from..start).unwrap_or_default()) {
            samples.entry(name.to_ascii_uppercase()).or_insert(from + offset);
        }
        // A comment on the line of a value is about that value, not a sample.
        from = text[end..]
            .find('\n')
            .map_or(text.len(), |newline| end + newline + 1);
    }
    samples
}

fn samples_in(gap: &str) -> Vec<(&str, usize)> {
    let mut samples = Vec::new();
    let mut lines = gap.split_inclusive('\n').scan(0, |offset, line| {
        *offset += line.len();
        Some((*offset, line))
    });
    while let Some((mut end, line)) = lines.next() {
        let Some((name, value)) = commented(line) else {
            continue;
        };
        if value.contains('[') && !value.contains(']') {
            for (next_end, next) in lines
                .clone()
                .take_while(|(_, next)| next.trim_start().starts_with('#'))
            {
                end = next_end;
                if next.contains(']') {
                    break;
                }
            }
        }
        samples.push((name, end));
    }
    samples
}

/// The name and the text behind `=` of a comment line that reads `# NAME = …`.
fn commented(line: &str) -> Option<(&str, &str)> {
    let (name, value) = line.trim_start().strip_prefix('#')?.split_once('=')?;
    Some((
        name.trim_start_matches(['#', ' ', '\t'])
            .trim_end_matches([' ', '\t']),
        value,
    ))
}
