//! Reads values.yaml with its comments:
//!
//! - The comment directly above a key, in the same column, describes it. A comment with a blank line below it is only for readers of
//!   the file.
//! - `# @section TITLE`, in column 0 and with a blank line after it, begins a section; the lines below it are its text.
//! - `# @schema NAME` names one of the [`types`](super::types); the keys of `# @schema {…}` override the type's or the inferred
//!   ones. A map with such a line is a single value; a map without one is a group of values.
//! - Lists, empty maps and null must have such a line.
//! - Comment lines with two spaces after `#` are examples, not part of a description.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::keys::{self, Key};
use super::{Finding, below};

#[derive(Debug, Default)]
pub(super) struct Values {
    /// In the order of the file.
    pub(super) sections: Vec<Section>,
    pub(super) defaults: Value,
}

#[derive(Debug, Default)]
pub(super) struct Section {
    /// Empty for the values before the first heading.
    pub(super) title: String,
    pub(super) text: String,
    pub(super) entries: Vec<Entry>,
}

/// One key of values.yaml.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) path: Vec<String>,
    pub(super) line: usize,
    pub(super) notes: Notes,
    pub(super) default: Value,
    pub(super) content: Content,
}

#[derive(Debug)]
pub(super) enum Content {
    /// One value, which can be a map or a list.
    Single,
    Group(Vec<Entry>),
}

/// The comment above a key.
#[derive(Debug, Default)]
pub(super) struct Notes {
    pub(super) text: String,
    pub(super) rules: Vec<(usize, Rule)>,
}

/// A line with `@schema`.
#[derive(Debug)]
pub(super) enum Rule {
    /// The name of a type.
    Named(String),
    /// Keys of JSON Schema.
    Merged(Map<String, Value>),
}

impl Values {
    /// Every key, groups before what is in them.
    pub(super) fn all(&self) -> Vec<&Entry> {
        fn add<'a>(entries: &'a [Entry], all: &mut Vec<&'a Entry>) {
            for entry in entries {
                all.push(entry);
                if let Content::Group(inner) = &entry.content {
                    add(inner, all);
                }
            }
        }
        let mut all = Vec::new();
        for section in &self.sections {
            add(&section.entries, &mut all);
        }
        all
    }
}

/// Reads a values.yaml, or returns all errors in its comments.
pub(super) fn parse(file: &str, text: &str) -> Result<Values, Vec<Finding>> {
    let invalid = |error| vec![Finding::new(file, 1, format!("is not valid YAML: {error}"))];
    let defaults: Value = serde_saphyr::from_str(text).map_err(invalid)?;
    let keys = keys::read(text, &defaults).map_err(invalid)?;
    let mut reader = Reader {
        file,
        comments: comments(text),
        findings: Vec::new(),
    };
    let mut sections = reader.sections();
    for key in &keys {
        let entry = reader.entry(&[], key, &defaults);
        if let Some((_, section)) = sections.range_mut(..key.line).next_back() {
            section.entries.push(entry);
        }
    }
    for (line, comment) in std::mem::take(&mut reader.comments) {
        if comment.text.starts_with('@') {
            reader.error(
                line,
                "this comment must be directly above the value that it describes",
            );
        }
    }
    if !reader.findings.is_empty() {
        reader.findings.sort();
        return Err(reader.findings);
    }
    let sections = sections
        .into_values()
        .filter(|section| !section.entries.is_empty());
    Ok(Values {
        sections: sections.collect(),
        defaults,
    })
}

struct Reader<'a> {
    file: &'a str,
    /// The comments that nothing has used yet, by line.
    comments: BTreeMap<usize, Comment<'a>>,
    findings: Vec<Finding>,
}

/// A line that has only a comment.
struct Comment<'a> {
    indent: usize,
    /// Empty for an example.
    text: &'a str,
    is_above_blank: bool,
}

fn comments(text: &str) -> BTreeMap<usize, Comment<'_>> {
    let lines: Vec<&str> = text.lines().collect();
    let mut comments = BTreeMap::new();
    for (number, line) in (1..).zip(&lines) {
        if let Some(text) = line.trim_start().strip_prefix('#') {
            let comment = Comment {
                indent: line.len() - line.trim_start().len(),
                text: if text.starts_with("  ") { "" } else { text.trim() },
                is_above_blank: lines.get(number).is_none_or(|next| next.trim().is_empty()),
            };
            comments.insert(number, comment);
        }
    }
    comments
}

impl Reader<'_> {
    /// The sections by their first line, without entries.
    fn sections(&mut self) -> BTreeMap<usize, Section> {
        let mut sections = BTreeMap::from([(0, Section::default())]);
        let headings = self.comments.iter().filter_map(|(line, comment)| {
            Some((
                *line,
                comment.indent,
                comment.text.strip_prefix("@section")?.trim(),
            ))
        });
        for (line, indent, title) in headings.collect::<Vec<_>>() {
            let block: Vec<_> = (line..).map_while(|line| self.comments.remove(&line)).collect();
            if indent > 0 || title.is_empty() || !block.last().is_some_and(|last| last.is_above_blank) {
                self.error(
                    line,
                    "a section must be `# @section TITLE` in column 0 with a blank line below it",
                );
            }
            let section = Section {
                title: title.to_owned(),
                text: prose(block.iter().skip(1).map(|comment| comment.text)),
                entries: Vec::new(),
            };
            sections.insert(line, section);
        }
        sections
    }

    /// Reads a key with everything below it.
    fn entry(&mut self, path: &[String], key: &Key, parent: &Value) -> Entry {
        let path = below(path, &key.name);
        let default = parent[&key.name].clone();
        let notes = self.notes(key);
        let content = if key.inner.is_empty() || !notes.rules.is_empty() {
            Content::Single
        } else {
            let inner = key.inner.iter().map(|key| self.entry(&path, key, &default));
            Content::Group(inner.collect())
        };
        Entry {
            path,
            line: key.line,
            notes,
            default,
            content,
        }
    }

    fn notes(&mut self, key: &Key) -> Notes {
        let above = (1..key.line)
            .rev()
            .map_while(|line| self.comments.remove_entry(&line));
        let block: Vec<_> = above.filter(|(_, comment)| !comment.text.is_empty()).collect();
        let mut rules = Vec::new();
        let mut text = Vec::new();
        for (line, comment) in block.into_iter().rev() {
            if comment.indent != key.indent {
                self.error(
                    line,
                    "this comment must be in the column of the key below it; if it does not describe that key, put a blank line \
                     between them or, for an example, two spaces after #",
                );
            }
            if let Some(rule) = comment.text.strip_prefix("@schema") {
                match read_rule(rule.trim()) {
                    Ok(rule) => rules.push((line, rule)),
                    Err(why) => self.error(line, why),
                }
            } else if comment.text.starts_with('@') {
                self.error(line, format!("{:?} must be @section or @schema", comment.text));
            } else {
                text.push(comment.text);
            }
        }
        Notes {
            text: prose(text.into_iter()),
            rules,
        }
    }

    fn error(&mut self, line: usize, text: impl Into<String>) {
        self.findings.push(Finding::new(self.file, line, text));
    }
}

fn read_rule(text: &str) -> Result<Rule, String> {
    if text.starts_with('{') {
        return serde_json::from_str(text)
            .map(Rule::Merged)
            .map_err(|error| format!("@schema must be followed by valid JSON: {error}"));
    }
    if text.is_empty() || !text.chars().all(|letter| letter.is_ascii_alphanumeric()) {
        return Err(format!(
            "@schema must be followed by the name of a type or by JSON in one line, not {text:?}"
        ));
    }
    Ok(Rule::Named(text.to_owned()))
}

/// Joins lines to one paragraph.
fn prose<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    let words: Vec<&str> = lines.map(str::trim).filter(|line| !line.is_empty()).collect();
    words.join(" ")
}

#[cfg(test)]
mod tests;
