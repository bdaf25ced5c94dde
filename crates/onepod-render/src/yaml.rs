//! Edits the vendor's YAML files: replaces or adds single values and keeps every other byte.
//!
//! It finds keys by their lines and indentation, and refuses forms that it cannot edit this way. A YAML parser reads the result,
//! which must be the old content with the wanted values and nothing else. General editors of YAML quote new keys that begin with a
//! colon, which Ruby then reads as text instead of symbols, and do not put new keys beside their commented-out samples.

use onepod_settings::vendor::Grammar;
use serde_json::{Map, Value};
use serde_saphyr::options::DuplicateKeyPolicy;

use super::{Edit, Edited, Problem};

mod lines;
mod scalar;

use lines::{Entry, Lines, Shape};

/// A YAML file cannot be edited as wanted.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "the messages say it")]
pub enum YamlError {
    #[error("the file is not the expected YAML: {0}")]
    Invalid(String),
    #[error("line {line}: the value of `{key}` has a form that onepod cannot edit")]
    Form { line: usize, key: String },
    #[error("`{0}` has a form that onepod cannot edit")]
    NotFound(String),
    /// The edit would not lead to the wanted content.
    #[error("setting `{0}` would change other values of the file")]
    Interferes(String),
    #[error("the file must have one of the keys {0}, for the address to listen on")]
    NoAddress(String),
}

pub(super) fn edit(text: &str, grammar: Grammar, edits: &[Edit]) -> Result<Edited, Problem> {
    // Reading the result of each edit takes long, and is only needed to find the one that failed.
    set_all(text, grammar, edits).or_else(|_| {
        let mut edited = set_all(text, grammar, &[])?;
        for edit in edits {
            let next = set_all(&edited.text, grammar, std::slice::from_ref(edit))?;
            edited.text = next.text;
            edited.keys.extend(next.keys);
        }
        Ok(edited)
    })
}

/// The text with these values: texts, numbers, switches, and lists of them.
fn set_all(text: &str, grammar: Grammar, edits: &[Edit]) -> Result<Edited, Problem> {
    let mut text = text.to_owned();
    let mut keys = Vec::new();
    let Some(last) = edits.last() else {
        return Ok(Edited {
            text,
            keys,
            doubts: Vec::new(),
        });
    };
    let failed = |edit: &Edit, reason| Problem::Yaml {
        setting: edit.setting.clone(),
        reason,
    };
    let mut content = read(&text).map_err(|reason| failed(last, reason))?;
    let interferes = |edit: &Edit, content: &Value| {
        failed(
            edit,
            YamlError::Interferes(spelled(content, grammar, &edit.value.place.path).join("/")),
        )
    };
    for edit in edits {
        let path = spelled(&content, grammar, &edit.value.place.path);
        let value = &edit.value.value;
        if get(&content, &path) == Some(value) {
            continue;
        }
        text = write(&text, &content, &path, value).map_err(|reason| failed(edit, reason))?;
        if !put(&mut content, &path, value) {
            return Err(interferes(edit, &content));
        }
        keys.push(edit.value.place.to_string());
    }
    if !keys.is_empty() && read(&text).ok().as_ref() != Some(&content) {
        return Err(interferes(last, &content));
    }
    Ok(Edited {
        text,
        keys,
        doubts: Vec::new(),
    })
}

/// The content: a map, which is empty if the file has only comments.
pub(super) fn read(text: &str) -> Result<Value, YamlError> {
    match serde_saphyr::from_str(text).map_err(|error| invalid(&error))? {
        Value::Null => Ok(Value::Object(Map::new())),
        content @ Value::Object(_) => Ok(content),
        _ => Err(YamlError::Invalid("it must be a map".to_owned())),
    }
}

/// The content of a file that is not edited, as Ruby reads it: of any form, and with the last value of a repeated key.
pub fn read_any(text: &str) -> Result<Value, YamlError> {
    let options = serde_saphyr::options! { duplicate_keys: DuplicateKeyPolicy::LastWins };
    serde_saphyr::from_str_with_options(text, options).map_err(|error| invalid(&error))
}

fn invalid(error: &serde_saphyr::Error) -> YamlError {
    YamlError::Invalid(error.to_string().lines().next().unwrap_or_default().to_owned())
}

/// The value of a key, written with or without a colon in front.
pub(super) fn find<'a>(content: &'a Value, path: &[String]) -> Option<&'a Value> {
    get(content, &spelled(content, Grammar::Symbols, path))
}

/// The path as the file writes its keys; keys that it does not have are written as the grammar does.
fn spelled(content: &Value, grammar: Grammar, path: &[String]) -> Vec<String> {
    let mut here = Some(content);
    let mut spelled = Vec::new();
    for part in path {
        let symbol = format!(":{part}");
        let known = |name: &str| here.and_then(|value| value.get(name)).is_some();
        let is_symbol = match (known(&symbol), known(part)) {
            (true, false) => true,
            (false, true) => false,
            _ => grammar == Grammar::Symbols,
        };
        let name = if is_symbol { symbol } else { part.clone() };
        here = here.and_then(|value| value.get(&name));
        spelled.push(name);
    }
    spelled
}

fn get<'a>(content: &'a Value, path: &[String]) -> Option<&'a Value> {
    path.iter().try_fold(content, |value, key| value.get(key))
}

/// Puts a value into the content; false if a key of the path has a value that is not a map.
fn put(content: &mut Value, path: &[String], value: &Value) -> bool {
    let Some((first, rest)) = path.split_first() else {
        *content = value.clone();
        return true;
    };
    if content.is_null() {
        *content = Value::Object(Map::new());
    }
    match content.as_object_mut() {
        Some(map) => put(map.entry(first.clone()).or_insert(Value::Null), rest, value),
        None => false,
    }
}

fn write(text: &str, content: &Value, path: &[String], value: &Value) -> Result<String, YamlError> {
    let lines = Lines::of(text);
    let (found, depth) = lines.find(path);
    match found {
        Some(entry) if depth == path.len() => replace(&lines, &entry, get(content, path), value),
        // The parser found more keys of the path than their lines show.
        parent if get(content, &path[..=depth]).is_some() => match parent {
            Some(entry) => Err(entry.form_error()),
            None => Err(YamlError::NotFound(path[..=depth].join("/"))),
        },
        Some(entry) if entry.shape != Shape::Block && entry.shape != Shape::Empty => Err(entry.form_error()),
        parent => Ok(add(&lines, parent.as_ref(), &path[depth..], value)),
    }
}

/// Replaces the value of an existing key.
fn replace(lines: &Lines<'_>, entry: &Entry, old: Option<&Value>, new: &Value) -> Result<String, YamlError> {
    match (entry.shape, new) {
        (Shape::Inline { from, to, quote }, value) => {
            Ok(lines.spliced(from..to, &scalar::inline(value, quote)))
        }
        (Shape::Empty, Value::Array(items)) if !items.is_empty() => {
            let items = item_lines(items, entry.child_indent);
            Ok(lines.inserted(entry.line + 1, &items))
        }
        (Shape::Empty, value) => {
            let written = scalar::inline(value, scalar::Quote::Plain);
            Ok(lines.spliced(entry.behind_colon..entry.behind_colon, &format!(" {written}")))
        }
        (Shape::Block, Value::Array(items)) => replace_items(lines, entry, old, items),
        (Shape::Block | Shape::Other, _) => Err(entry.form_error()),
    }
}

/// Replaces the items of a block list. Items that stay keep their lines and comments.
fn replace_items(
    lines: &Lines<'_>,
    entry: &Entry,
    old: Option<&Value>,
    wanted: &[Value],
) -> Result<String, YamlError> {
    let there = lines.items(entry);
    let Some(Value::Array(old)) = old else {
        return Err(entry.form_error());
    };
    if there.len() != old.len() || old.iter().any(|item| item.is_array() || item.is_object()) {
        return Err(entry.form_error());
    }
    let indent = there
        .first()
        .map_or(entry.child_indent, |line| lines.indent(*line));
    // Items stay as long as they are in the wanted order.
    let mut next = 0;
    let mut before: Vec<Vec<Value>> = Vec::new();
    let mut stays = Vec::new();
    for item in old {
        let ahead = wanted.iter().skip(next).position(|value| value == item);
        stays.push(ahead.is_some());
        before.push(match ahead {
            Some(ahead) => wanted[next..next + ahead].to_vec(),
            None => Vec::new(),
        });
        next += ahead.map_or(0, |ahead| ahead + 1);
    }
    let rest = &wanted[next..];
    let mut text = String::new();
    for (number, line) in lines.all().enumerate() {
        if number == entry.line && wanted.is_empty() {
            let (head, tail) = line.split_at(entry.behind_colon - lines.start(number));
            text.extend([head, " []", tail]);
            continue;
        }
        let Some(item) = there.iter().position(|item| *item == number) else {
            text.push_str(line);
            continue;
        };
        text.push_str(&item_lines(&before[item], indent));
        if stays[item] {
            text.push_str(&with_newline(line));
        }
        if item + 1 == there.len() {
            text.push_str(&item_lines(rest, indent));
        }
    }
    Ok(text)
}

/// Adds the keys of `path` below an entry, or at the top.
fn add(lines: &Lines<'_>, parent: Option<&Entry>, path: &[String], value: &Value) -> String {
    let mut indent = parent.map_or_else(|| lines.top_indent(), |entry| entry.child_indent);
    let first_indent = indent;
    let mut text = String::new();
    for (depth, key) in path.iter().enumerate() {
        let blanks = " ".repeat(indent);
        if depth + 1 < path.len() {
            text.extend([&blanks, key, ":\n"]);
        } else if let Value::Array(items) = value
            && !items.is_empty()
        {
            text.extend([&blanks, key, ":\n", &item_lines(items, indent + 2)]);
        } else {
            let value = scalar::inline(value, scalar::Quote::Plain);
            text.extend([&blanks, key, ": ", &value, "\n"]);
        }
        indent += 2;
    }
    let key = path.first().map_or("", String::as_str);
    let at = lines
        .sample(parent, key, first_indent)
        .unwrap_or_else(|| lines.end(parent));
    lines.inserted(at, &text)
}

fn item_lines(items: &[Value], indent: usize) -> String {
    let blanks = " ".repeat(indent);
    let mut text = String::new();
    for item in items {
        text.extend([&blanks, "- ", &scalar::inline(item, scalar::Quote::Plain), "\n"]);
    }
    text
}

fn with_newline(line: &str) -> String {
    if line.ends_with('\n') {
        line.to_owned()
    } else {
        format!("{line}\n")
    }
}

#[cfg(test)]
mod tests;
