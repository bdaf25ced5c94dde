//! Reads the YAML of the file that `ONEPOD_CONFIG` names, within limits. Every value costs an edit of one of OpenNebula's files.

use onepod_os::error::{BoxError, fail};
use serde_json::{Map, Value};

use crate::vendor::UMASK;

pub(crate) const MAX_FILE_BYTES: usize = 256 * 1024;

/// Each item of a list is a value.
pub(crate) const MAX_VALUES: usize = 1000;
pub(crate) const MAX_NAME_BYTES: usize = 128;
pub(crate) const MAX_TEXT_BYTES: usize = 8 * 1024;

/// The sections. The error is a clause.
pub(crate) fn read(yaml: &str) -> Result<Map<String, Value>, BoxError> {
    if yaml.len() > MAX_FILE_BYTES {
        return fail(format!(
            "the file has {} bytes, and the limit is {MAX_FILE_BYTES}",
            yaml.len()
        ));
    }
    let lines = || {
        yaml.lines()
            .map(|line| line.split('#').next().unwrap_or_default().trim())
    };
    if lines().all(|line| line.is_empty() || line == "---") {
        return Ok(Map::new());
    }
    // The parser would make 63 of 0o77, and oned would read that as octal digits.
    let has_radix = |line: &str| {
        let value = line
            .split_once(UMASK)
            .map(|(_, rest)| rest.trim_start_matches(['"', '\'', ':', ' ']));
        value.is_some_and(|value| ["0O", "0X", "0B"].iter().any(|radix| value.starts_with(radix)))
    };
    if lines().any(|line| has_radix(&line.to_ascii_uppercase())) {
        return fail(format!(
            "oned: {UMASK} must be up to three octal digits in quotes, such as \"077\""
        ));
    }
    let too_many = || format!("the file has more than {MAX_VALUES} values and items of lists");
    let options = serde_saphyr::options! {
        leading_zero_numbers_as_strings: true,
        // A value has a name, and can have maps of its own above it.
        budget: serde_saphyr::budget! { max_nodes: 6 * MAX_VALUES },
    };
    let sections = serde_saphyr::from_str_with_options(yaml, options).map_err(|error| {
        match error.without_snippet() {
            serde_saphyr::Error::Budget { .. } => too_many(),
            _ => yaml_error(&error.to_string()),
        }
    })?;
    if count_in(&sections)? > MAX_VALUES {
        return fail(too_many());
    }
    Ok(sections)
}

fn count_in(map: &Map<String, Value>) -> Result<usize, BoxError> {
    let count_one = |(name, value): (&String, &Value)| {
        if name.len() > MAX_NAME_BYTES {
            let start: String = name.chars().take(20).collect();
            return fail(format!(
                "the name that begins with {start:?} has more than {MAX_NAME_BYTES} bytes"
            ));
        }
        count(name, value)
    };
    map.iter().map(count_one).sum()
}

fn count(name: &str, value: &Value) -> Result<usize, BoxError> {
    match value {
        Value::Object(map) => count_in(map),
        Value::Array(items) => items.iter().map(|item| count(name, item)).sum(),
        Value::String(text) if text.len() > MAX_TEXT_BYTES => {
            fail(format!("{name} has a text of more than {MAX_TEXT_BYTES} bytes"))
        }
        _ => Ok(1),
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
