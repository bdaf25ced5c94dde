//! Edits the vendor's YAML files: replaces or adds single values and keeps every other byte.
//!
//! It finds keys by their lines and indentation, and refuses forms that it cannot edit this way. A YAML parser reads the result,
//! which must be the old content with the wanted values and nothing else. General editors of YAML quote new keys that begin with a
//! colon, which Ruby then reads as text instead of symbols, and do not put new keys beside their commented-out samples.

use std::collections::BTreeMap;

use onepod_settings::vendor::Grammar;
use serde_json::{Map, Value};
use serde_saphyr::options::DuplicateKeyPolicy;

use super::{Edit, Edited, Problem, with_first_failure};

mod lines;
mod scalar;

use lines::{Entry, Lines, Shape, Splice};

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
    with_first_failure(edits, |edits| set_all(text, grammar, edits))
}

/// The text with these values: texts, numbers, switches, and lists of them. All places are looked up in the old text, which is
/// rewritten once.
fn set_all(text: &str, grammar: Grammar, edits: &[Edit]) -> Result<Edited, Problem> {
    let edited = |text, keys| Edited {
        text,
        keys,
        doubts: Vec::new(),
    };
    let Some(last) = edits.last() else {
        return Ok(edited(text.to_owned(), Vec::new()));
    };
    let failed = |edit: &Edit, reason| Problem::Yaml {
        setting: edit.setting.clone(),
        reason,
    };
    let old = read(text).map_err(|reason| failed(last, reason))?;
    let lines = Lines::of(text);
    let mut content = old.clone();
    let mut keys = Vec::new();
    // By the line of their key.
    let mut replacements = BTreeMap::new();
    let mut additions = Vec::new();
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
        match target(&lines, &old, &path).map_err(|reason| failed(edit, reason))? {
            Target::Existing(entry) => {
                let splices = replace(&lines, &entry, get(&old, &path), value);
                replacements.insert(entry.line, splices.map_err(|reason| failed(edit, reason))?);
            }
            // The value would replace keys that an earlier edit has added.
            Target::New(_) if get(&content, &path).is_some_and(Value::is_object) => {
                return Err(interferes(edit, &content));
            }
            Target::New(addition) if get(&content, &addition.path).is_none() => additions.push(addition),
            Target::New(_) => {}
        }
        if !put(&mut content, &path, value) {
            return Err(interferes(edit, &content));
        }
        keys.push(edit.value.place.to_string());
    }
    // What just goes to the end must not part another key from its sample.
    additions.sort_by_cached_key(|addition| addition.sample(&lines).is_none());
    let written = |position: &dyn Fn(&Addition) -> usize| {
        let added = additions
            .iter()
            .map(|addition| addition.splice(&lines, position(addition), &content));
        let text = lines.spliced(replacements.values().flatten().cloned().chain(added).collect());
        (read(&text).ok().as_ref() == Some(&content)).then_some(text)
    };
    // A key at its sample can come between another new key and that key's parent.
    let text = written(&|addition| addition.sample(&lines).unwrap_or_else(|| addition.end(&lines)))
        .or_else(|| written(&|addition| addition.end(&lines)))
        .ok_or_else(|| interferes(last, &content))?;
    Ok(edited(text, keys))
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

/// Where the value of a path goes.
enum Target {
    Existing(Entry),
    New(Addition),
}

/// A key that the file does not have. It is written with all new keys below it.
struct Addition {
    /// `None` at the top.
    parent: Option<Entry>,
    path: Vec<String>,
    indent: usize,
}

fn target(lines: &Lines<'_>, content: &Value, path: &[String]) -> Result<Target, YamlError> {
    let (found, depth) = lines.find(path);
    match found {
        Some(entry) if depth == path.len() => Ok(Target::Existing(entry)),
        // The parser found more keys of the path than their lines show.
        parent if get(content, &path[..=depth]).is_some() => match parent {
            Some(entry) => Err(entry.form_error()),
            None => Err(YamlError::NotFound(path[..=depth].join("/"))),
        },
        Some(entry) if entry.shape != Shape::Block && entry.shape != Shape::Empty => Err(entry.form_error()),
        parent => Ok(Target::New(Addition {
            indent: parent
                .as_ref()
                .map_or_else(|| lines.top_indent(), |entry| entry.child_indent),
            parent,
            path: path[..=depth].to_vec(),
        })),
    }
}

/// Replaces the value of an existing key.
fn replace(
    lines: &Lines<'_>,
    entry: &Entry,
    old: Option<&Value>,
    new: &Value,
) -> Result<Vec<Splice>, YamlError> {
    let splice = match (entry.shape, new) {
        (Shape::Inline { from, to, quote }, value) => Splice::in_line(from..to, scalar::inline(value, quote)),
        (Shape::Empty, Value::Array(items)) if !items.is_empty() => lines.insertion(
            entry.line + 1,
            entry.child_indent,
            item_lines(items, entry.child_indent),
        ),
        (Shape::Empty, value) => entry.first_value(&scalar::inline(value, scalar::Quote::Plain)),
        (Shape::Block, Value::Array(items)) => return replace_items(lines, entry, old, items),
        (Shape::Block | Shape::Other, _) => return Err(entry.form_error()),
    };
    Ok(vec![splice])
}

/// Replaces the items of a block list. Items that stay keep their lines and comments.
fn replace_items(
    lines: &Lines<'_>,
    entry: &Entry,
    old: Option<&Value>,
    wanted: &[Value],
) -> Result<Vec<Splice>, YamlError> {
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
    let insertion = |line, items: &[Value]| {
        (!items.is_empty()).then(|| lines.insertion(line, indent, item_lines(items, indent)))
    };
    let mut splices = Vec::from_iter(wanted.is_empty().then(|| entry.first_value("[]")));
    // Items stay as long as they are in the wanted order.
    let mut rest = wanted;
    for (item, line) in old.iter().zip(&there) {
        match rest.iter().position(|value| value == item) {
            Some(ahead) => {
                splices.extend(insertion(*line, &rest[..ahead]));
                rest = &rest[ahead + 1..];
            }
            None => splices.push(lines.removal(*line)),
        }
    }
    splices.extend(insertion(there.last().unwrap_or(&entry.line) + 1, rest));
    Ok(splices)
}

impl Addition {
    fn key(&self) -> &str {
        self.path.last().map_or("", String::as_str)
    }

    fn sample(&self, lines: &Lines<'_>) -> Option<usize> {
        lines.sample(self.parent.as_ref(), self.key(), self.indent)
    }

    fn end(&self, lines: &Lines<'_>) -> usize {
        lines.end(self.parent.as_ref())
    }

    /// Inserts the key before a line, with what `content` has there.
    fn splice(&self, lines: &Lines<'_>, line: usize, content: &Value) -> Splice {
        let text = get(content, &self.path).map(|value| key_lines(self.key(), value, self.indent));
        lines.insertion(line, self.indent, text.unwrap_or_default())
    }
}

fn key_lines(key: &str, value: &Value, indent: usize) -> String {
    let blanks = " ".repeat(indent);
    let below = match value {
        Value::Object(map) => map
            .iter()
            .map(|(key, value)| key_lines(key, value, indent + 2))
            .collect(),
        Value::Array(items) if !items.is_empty() => item_lines(items, indent + 2),
        value => return format!("{blanks}{key}: {}\n", scalar::inline(value, scalar::Quote::Plain)),
    };
    format!("{blanks}{key}:\n{below}")
}

fn item_lines(items: &[Value], indent: usize) -> String {
    let blanks = " ".repeat(indent);
    let mut text = String::new();
    for item in items {
        text.extend([&blanks, "- ", &scalar::inline(item, scalar::Quote::Plain), "\n"]);
    }
    text
}

#[cfg(test)]
mod tests;
