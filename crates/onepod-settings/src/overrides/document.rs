//! Reads the YAML of the file that `ONEPOD_CONFIG` names, within limits.

use onepod_os::error::{BoxError, fail};
use serde_json::{Map, Value};

use crate::vendor::UMASK;

/// The parser's default, which the first releases had. Each name, value, list and map is a node.
pub(crate) const MAX_NODES: usize = 250_000;

const USUAL_FILE_BYTES: usize = 256 * 1024;
const USUAL_VALUES: usize = 1000;
const USUAL_NAME_BYTES: usize = 128;
const USUAL_TEXT_BYTES: usize = 8 * 1024;

const SIZE_WARNING: &str = "ONEPOD_CONFIG has more than 256 KiB or 1000 values, a name of more than 128 bytes, or a text of more than \
                            8 KiB, which can slow down a start: use ONEPOD_FILES for whole files";
pub(super) const UMASK_WARNING: &str = "DEFAULT_UMASK (ONEPOD_CONFIG, oned) gives other permissions than it seems to: write up to \
                                        three octal digits in quotes, such as \"077\"";

/// The sections. The error is a clause.
pub(crate) fn read(yaml: &str) -> Result<Map<String, Value>, BoxError> {
    if without_comments(yaml).all(|line| line.is_empty() || line == "---") {
        return Ok(Map::new());
    }
    let options = serde_saphyr::options! {
        leading_zero_numbers_as_strings: true,
        budget: serde_saphyr::budget! { max_nodes: MAX_NODES },
    };
    serde_saphyr::from_str_with_options(yaml, options).or_else(|error| match error.without_snippet() {
        serde_saphyr::Error::Budget { .. } => {
            fail(format!("the file has more than {MAX_NODES} names and values"))
        }
        _ => fail(yaml_error(&error.to_string())),
    })
}

/// The warnings about a file, whose `sections` are read.
pub(super) fn warnings(yaml: &str, sections: &Map<String, Value>) -> Vec<&'static str> {
    // The parser makes 63 of 0o77, and oned reads that as octal digits.
    let has_radix = |line: &str| {
        let value = line
            .split_once(UMASK)
            .map(|(_, rest)| rest.trim_start_matches(['"', '\'', ':', ' ']));
        value.is_some_and(|value| ["0O", "0X", "0B"].iter().any(|radix| value.starts_with(radix)))
    };
    let mut warnings = Vec::new();
    if yaml.len() > USUAL_FILE_BYTES || count_in(sections) > USUAL_VALUES || sections.values().any(is_long) {
        warnings.push(SIZE_WARNING);
    }
    if without_comments(yaml).any(|line| has_radix(&line.to_ascii_uppercase())) {
        warnings.push(UMASK_WARNING);
    }
    warnings
}

fn without_comments(yaml: &str) -> impl Iterator<Item = &str> {
    yaml.lines()
        .map(|line| line.split('#').next().unwrap_or_default().trim())
}

fn count_in(map: &Map<String, Value>) -> usize {
    map.values().map(count).sum()
}

fn count(value: &Value) -> usize {
    match value {
        Value::Object(map) => count_in(map),
        Value::Array(items) => items.iter().map(count).sum(),
        _ => 1,
    }
}

fn is_long(value: &Value) -> bool {
    match value {
        Value::Object(map) => map
            .iter()
            .any(|(name, value)| name.len() > USUAL_NAME_BYTES || is_long(value)),
        Value::Array(items) => items.iter().any(is_long),
        Value::String(text) => text.len() > USUAL_TEXT_BYTES,
        _ => false,
    }
}

/// The parser's message without what is meant for programmers. Its first line says what is wrong and where, the others quote
/// the text, which may hold secrets.
pub fn yaml_error(message: &str) -> String {
    let line = message.lines().next().unwrap_or_default();
    let line = line.strip_prefix("error: ").unwrap_or(line);
    let line = line.split(", set DuplicateKeyPolicy").next().unwrap_or(line);
    if line.contains("from_str_multiple") {
        return "the file has several documents: remove the \"---\" between them".to_owned();
    }
    line.replace("expected mapping start", "must be a map, {NAME: value}")
        .replace(
            "cannot deserialize null into string; use Option<String>",
            "a name is missing, or must be in quotes if it is null",
        )
}
