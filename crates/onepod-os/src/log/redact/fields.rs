//! Replaces the values of fields that hold users' password hashes and tokens, which onepod does not know. Drivers and libraries quote
//! objects of the API as XML or JSON in their errors.

use std::borrow::Cow;
use std::sync::LazyLock;

use memchr::memmem::{self, Finder};

use super::REPLACEMENT;

/// Finds where a value ends in the rest of its line.
type FindEnd = fn(&[u8]) -> Option<usize>;

/// What precedes a value, and how it ends.
const FIELDS: [(&str, FindEnd); 5] = [
    ("PASSWORD\":\"", json_end),
    ("\"TOKEN\":\"", json_end),
    ("<PASSWORD>", xml_end),
    ("<TOKEN_PASSWORD>", xml_end),
    ("<TOKEN>", xml_end),
];

static STARTS: LazyLock<[Finder<'static>; FIELDS.len()]> =
    LazyLock::new(|| FIELDS.map(|(start, _)| Finder::new(start)));

pub(super) fn redact(mut text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
    for (start, (_, end)) in STARTS.iter().zip(FIELDS) {
        if start.find(&text).is_some() {
            text = Cow::Owned(replace_values(&text, start, end));
        }
    }
    text
}

fn replace_values(mut rest: &[u8], start: &Finder<'_>, end: FindEnd) -> Vec<u8> {
    let mut redacted = Vec::new();
    while let Some(index) = start.find(rest) {
        let (before, after) = rest.split_at(index + start.needle().len());
        redacted.extend_from_slice(before);
        // Loggers cut long lines, also within a value.
        let line = after.split(|byte| *byte == b'\n').next().unwrap_or_default();
        let length = end(line).unwrap_or(line.len());
        if length > 0 {
            redacted.extend_from_slice(REPLACEMENT);
        }
        rest = after.split_at(length).1;
    }
    redacted.extend_from_slice(rest);
    redacted
}

/// The first quote that is not escaped. Templates have passwords in clear text, with any character.
fn json_end(line: &[u8]) -> Option<usize> {
    let mut is_escaped = false;
    line.iter().position(|byte| {
        let is_end = *byte == b'"' && !is_escaped;
        is_escaped = *byte == b'\\' && !is_escaped;
        is_end
    })
}

fn xml_end(line: &[u8]) -> Option<usize> {
    memmem::find(line, b"</")
}

#[cfg(test)]
mod tests {
    use crate::log::redact::Redactor;

    #[test]
    fn replaces_hashes_and_tokens_of_users() {
        #[derive(serde::Deserialize)]
        struct Case {
            record: String,
            redacted: String,
        }
        cases::check(include_str!("fields.yaml"), |case: Case| {
            let redacted = Redactor::default().redact(case.record.as_bytes());
            assert_eq!(String::from_utf8_lossy(&redacted), case.redacted);
        });
    }
}
