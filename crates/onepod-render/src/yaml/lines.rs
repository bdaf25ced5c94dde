//! Finds the positions of keys, values, comments and list items in a YAML file in block style.
//!
//! A line belongs to the nearest line above it with less indentation.

use std::cmp::Reverse;
use std::ops::Range;

use super::YamlError;
use super::scalar::Quote;

/// A text by its lines.
pub(super) struct Lines<'a> {
    text: &'a str,
    lines: Vec<Line<'a>>,
}

struct Line<'a> {
    start: usize,
    /// With its newline.
    text: &'a str,
    indent: usize,
    kind: LineKind<'a>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum LineKind<'a> {
    Blank,
    Comment,
    Item,
    /// Its name with leading colons, and the offset after the colon that ends it.
    Key(&'a str, usize),
    Other,
}

/// A key and the extent of its value.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    /// Number of its line, from 0.
    pub(super) line: usize,
    /// With leading colons.
    pub(super) key: String,
    /// Offset after the colon that ends the key.
    pub(super) behind_colon: usize,
    pub(super) shape: Shape,
    /// Indentation of the lines below it.
    pub(super) child_indent: usize,
    /// The line after its last line with content.
    end: usize,
    /// The line of the next key that is not below it; comments may precede it.
    next: usize,
    indent: usize,
}

/// The form of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    Empty,
    /// One value on the key's line, in this range of the text.
    Inline {
        from: usize,
        to: usize,
        quote: Quote,
    },
    /// Keys or items on the lines below.
    Block,
    Other,
}

/// Text that replaces a range of the file.
#[derive(Clone)]
pub(super) struct Splice {
    range: Range<usize>,
    text: String,
    /// The indentation of inserted lines; `None` for any other change.
    indent: Option<usize>,
}

impl Splice {
    pub(super) fn in_line(range: Range<usize>, text: String) -> Self {
        Self {
            range,
            text,
            indent: None,
        }
    }
}

impl Entry {
    /// Writes a value on the line of a key that has none there.
    pub(super) fn first_value(&self, value: &str) -> Splice {
        Splice::in_line(self.behind_colon..self.behind_colon, format!(" {value}"))
    }

    pub(super) fn form_error(&self) -> YamlError {
        YamlError::Form {
            line: self.line + 1,
            key: self.key.clone(),
        }
    }
}

impl<'a> Lines<'a> {
    pub(super) fn of(text: &'a str) -> Self {
        let mut start = 0;
        let lines = text.split_inclusive('\n').map(|line| {
            let content = line.trim_start_matches(' ');
            let indent = line.len() - content.len();
            let read = Line {
                start,
                text: line,
                indent,
                kind: kind(content.trim_end(), start + indent),
            };
            start += line.len();
            read
        });
        Self {
            lines: lines.collect(),
            text,
        }
    }

    /// The deepest existing key of the path, and how many keys of the path exist.
    pub(super) fn find(&self, path: &[String]) -> (Option<Entry>, usize) {
        let mut found: Option<Entry> = None;
        for (depth, key) in path.iter().enumerate() {
            let below = match &found {
                None => self.key_in(0..self.lines.len(), self.top_indent(), key),
                Some(entry) if entry.shape == Shape::Block => {
                    self.key_in(entry.line + 1..entry.end, entry.child_indent, key)
                }
                Some(_) => None,
            };
            match below {
                Some(entry) => found = Some(entry),
                None => return (found, depth),
            }
        }
        (found, path.len())
    }

    fn key_in(&self, range: Range<usize>, indent: usize, key: &str) -> Option<Entry> {
        let number = self.lines[range.clone()].iter().position(|line| {
            line.indent == indent && matches!(line.kind, LineKind::Key(name, _) if name == key)
        })?;
        Some(self.entry(range.start + number))
    }

    fn entry(&self, number: usize) -> Entry {
        let (key, behind_colon) = match self.lines[number].kind {
            LineKind::Key(key, behind) => (key, behind),
            _ => ("", self.lines[number].start),
        };
        let indent = self.lines[number].indent;
        let mut end = number + 1;
        let mut next = self.lines.len();
        let mut first = None;
        for (offset, line) in self.lines[number + 1..].iter().enumerate() {
            let here = number + 1 + offset;
            match line.kind {
                LineKind::Blank | LineKind::Comment => {}
                // Items may have the same indentation as their key.
                _ if line.indent > indent || (line.indent == indent && line.kind == LineKind::Item) => {
                    first = first.or(Some(here));
                    end = here + 1;
                }
                _ => {
                    next = here;
                    break;
                }
            }
        }
        let rest = self.text[behind_colon..].lines().next().unwrap_or_default();
        let shape = match (inline(rest), first) {
            (Inline::Nothing, None) => Shape::Empty,
            (Inline::Nothing, Some(first)) => match self.lines[first].kind {
                LineKind::Item | LineKind::Key(..) => Shape::Block,
                _ => Shape::Other,
            },
            (Inline::Value { from, to, quote }, None) => Shape::Inline {
                from: behind_colon + from,
                to: behind_colon + to,
                quote,
            },
            _ => Shape::Other,
        };
        Entry {
            line: number,
            key: key.to_owned(),
            behind_colon,
            shape,
            child_indent: match first {
                Some(first) if shape == Shape::Block => self.lines[first].indent,
                _ => indent + 2,
            },
            end,
            next,
            indent,
        }
    }

    /// The lines of a key's items.
    pub(super) fn items(&self, entry: &Entry) -> Vec<usize> {
        (entry.line + 1..entry.end)
            .filter(|number| {
                self.lines[*number].kind == LineKind::Item && self.lines[*number].indent == entry.child_indent
            })
            .collect()
    }

    pub(super) fn indent(&self, line: usize) -> usize {
        self.lines[line].indent
    }

    /// The offset of a line, or the end of the text.
    fn start(&self, line: usize) -> usize {
        self.lines.get(line).map_or(self.text.len(), |line| line.start)
    }

    /// Indentation of the keys at the top.
    pub(super) fn top_indent(&self) -> usize {
        let key = self
            .lines
            .iter()
            .find(|line| matches!(line.kind, LineKind::Key(..)));
        key.map_or(0, |line| line.indent)
    }

    /// The line after the commented-out sample of a new key below `parent`, if a key of that indentation can be there.
    pub(super) fn sample(&self, parent: Option<&Entry>, key: &str, indent: usize) -> Option<usize> {
        let (from, to) = match parent {
            Some(entry) => (entry.line + 1, entry.next),
            None => (0, self.lines.len()),
        };
        let found = (from..to).find(|number| {
            let line = &self.lines[*number];
            line.kind == LineKind::Comment && is_sample(commented(line.text).1, key)
        })?;
        // A comment with less indentation than the keys below `parent` is not about them.
        if parent.is_some_and(|entry| self.lines[found].indent <= entry.indent) {
            return None;
        }
        let (depth, _) = commented(self.lines[found].text);
        let mut at = found + 1;
        while at < to && self.lines[at].kind == LineKind::Comment {
            let (deeper, text) = commented(self.lines[at].text);
            if deeper <= depth || text.is_empty() {
                break;
            }
            at += 1;
        }
        let next = self.lines[at..]
            .iter()
            .find(|line| !matches!(line.kind, LineKind::Blank | LineKind::Comment));
        // Not inside of the value of another key.
        next.is_none_or(|line| line.indent <= indent && line.kind != LineKind::Item)
            .then_some(at)
    }

    /// The line after the last one that belongs to `parent`, or after the last line of the file.
    pub(super) fn end(&self, parent: Option<&Entry>) -> usize {
        parent.map_or(self.lines.len(), |entry| entry.end)
    }

    /// Inserts whole lines before a line. The first of them has this indentation.
    pub(super) fn insertion(&self, line: usize, indent: usize, text: String) -> Splice {
        Splice {
            range: self.start(line)..self.start(line),
            text,
            indent: Some(indent),
        }
    }

    pub(super) fn removal(&self, line: usize) -> Splice {
        Splice::in_line(self.start(line)..self.start(line + 1), String::new())
    }

    /// The text with all splices.
    pub(super) fn spliced(&self, mut splices: Vec<Splice>) -> String {
        // At one offset, a line is completed first, and deeper lines precede the others, below which they would otherwise belong.
        splices.sort_by_key(|splice| (splice.range.start, Reverse(splice.indent.unwrap_or(usize::MAX))));
        let mut text = String::new();
        let mut from = 0;
        for splice in splices {
            text.push_str(&self.text[from..splice.range.start.max(from)]);
            if splice.indent.is_some() && !text.is_empty() && !text.ends_with('\n') {
                text.push('\n');
            }
            text.push_str(&splice.text);
            from = splice.range.end.max(from);
        }
        text + &self.text[from..]
    }
}

fn kind(content: &str, start: usize) -> LineKind<'_> {
    let Some(first) = content.chars().next() else {
        return LineKind::Blank;
    };
    match first {
        '#' => LineKind::Comment,
        '-' if content == "-" || content.starts_with("- ") => LineKind::Item,
        first if first.is_ascii_alphanumeric() || first == '_' || first == ':' => match end_of_key(content) {
            Some(end) => LineKind::Key(&content[..end], start + end + 1),
            None => LineKind::Other,
        },
        _ => LineKind::Other,
    }
}

/// The offset of the colon that ends a key.
fn end_of_key(content: &str) -> Option<usize> {
    let (end, _) = content.match_indices(':').find(|(offset, _)| {
        let behind = content[offset + 1..].chars().next();
        *offset > 0 && behind.is_none_or(|c| c == ' ' || c == '\t')
    })?;
    let plain = !content[..end].contains(['"', '\'', '#', '{', '[', ' ']);
    plain.then_some(end)
}

enum Inline {
    Nothing,
    Value { from: usize, to: usize, quote: Quote },
    Other,
}

/// Reads the rest of a key's line, after the colon.
fn inline(rest: &str) -> Inline {
    let value = rest.trim_start_matches([' ', '\t']);
    let from = rest.len() - value.len();
    let end = |length: usize, quote| {
        let behind = value[length..].trim_start_matches([' ', '\t']);
        let apart = behind.len() < value.len() - length;
        if behind.trim_end().is_empty() || (apart && behind.starts_with('#')) {
            Inline::Value {
                from,
                to: from + length,
                quote,
            }
        } else {
            Inline::Other
        }
    };
    match value.chars().next() {
        None | Some('\r') => Inline::Nothing,
        Some('#') if from > 0 => Inline::Nothing,
        Some('\'') => quoted(value).map_or(Inline::Other, |length| end(length, Quote::Single)),
        Some('"') => double_quoted(value).map_or(Inline::Other, |length| end(length, Quote::Double)),
        Some('[') if !value.contains(['\'', '"', '#', '{']) && value.matches('[').count() == 1 => value
            .find(']')
            .map_or(Inline::Other, |close| end(close + 1, Quote::Plain)),
        Some(first)
            if first.is_ascii_alphanumeric() || matches!(first, ':' | '/' | '.' | '~' | '_' | '$') =>
        {
            plain(value, from)
        }
        Some('-') if value[1..].starts_with(|c: char| c.is_ascii_alphanumeric()) => plain(value, from),
        Some(_) => Inline::Other,
    }
}

/// A plain value ends at a comment or at the end of the line.
fn plain(value: &str, from: usize) -> Inline {
    let length = value
        .find(" #")
        .or_else(|| value.find("\t#"))
        .unwrap_or(value.len());
    Inline::Value {
        from,
        to: from + value[..length].trim_end().len(),
        quote: Quote::Plain,
    }
}

/// The length of a text in single quotes; a quote in it is doubled.
fn quoted(value: &str) -> Option<usize> {
    let mut rest = 1;
    loop {
        let close = rest + value.get(rest..)?.find('\'')?;
        if value[close + 1..].starts_with('\'') {
            rest = close + 2;
        } else {
            return Some(close + 1);
        }
    }
}

/// The length of a text in double quotes without escapes.
fn double_quoted(value: &str) -> Option<usize> {
    let close = 1 + value[1..].find('"')?;
    (!value[..close].contains('\\')).then_some(close + 1)
}

/// The text of a comment line and its column.
fn commented(line: &str) -> (usize, &str) {
    let content = line.trim_end().trim_start_matches(' ').trim_start_matches('#');
    let text = content.trim_start_matches(' ');
    (line.trim_end().len() - text.len(), text)
}

/// Whether the text of a comment is `key: …`.
fn is_sample(text: &str, key: &str) -> bool {
    text.strip_prefix(key)
        .and_then(|rest| rest.strip_prefix(':'))
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
}
