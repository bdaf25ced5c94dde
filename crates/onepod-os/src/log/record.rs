//! Turns bytes into records: lines that belong together, such as those of a stack trace, become one record.
//!
//! A record is complete when another one starts. This module has no clock: the caller decides when to stop waiting and calls
//! [`RecordParser::flush`].

use super::Severity;
use super::colour::strip_colours;
use super::formats::{self, Line};

/// Longer lines are split, in bytes.
const MAX_LINE: usize = 16 * 1024;

/// How much of a line behind the point of a split is searched for secrets with what is before it, in bytes.
const LOOKAHEAD: usize = 4 * 1024;

/// Longer records are split, in bytes.
const MAX_RECORD: usize = 32 * 1024;

/// Records with more lines are split.
const MAX_RECORD_LINES: usize = 500;

/// The maximum number of lines before the first frame of an uncaught error of Node or Ruby.
const MAX_HEAD_LINES: usize = 16;

pub(super) trait Sink {
    /// Learns that the next record begins with a logger's time stamp.
    fn begin_message(&mut self) {}

    /// Takes one record, with `\n` between its lines. `headline` is the index of the line that says what happened.
    fn record(&mut self, severity: Severity, message: &[u8], headline: usize);

    /// Replaces the secrets in a line that is about to be split: none of them could be found in its halves.
    fn redact(&self, line: &mut Vec<u8>);
}

/// Parses one source of bytes.
#[derive(Debug, Default)]
pub(super) struct RecordParser {
    /// The start of a line without its end; at most [`MAX_LINE`] and [`LOOKAHEAD`].
    partial_line: Vec<u8>,
    pending: Pending,
}

/// The record to which the next line may belong.
#[derive(Debug, Default)]
struct Pending {
    text: Vec<u8>,
    lines: usize,
    kind: RecordKind,
    /// The kind after the first line.
    first_kind: RecordKind,
    severity: Option<Severity>,
}

/// Decides which lines continue a record.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum RecordKind {
    /// No record is pending.
    #[default]
    None,
    /// From a logger: every line without a logger's prefix continues it.
    Logged,
    /// Indented lines continue it.
    Plain,
    /// The start of an uncaught error of Node: every line up to the first frame continues it.
    NodeHead,
    /// The same of Ruby, which since 3.1 shows the source line and marks the position in it.
    RubyHead,
    /// Frames, the error's fields, and Node's version continue it.
    Frames,
    /// A traceback of Python: indented lines continue it, and one line that is not, the error itself.
    Python,
    /// Only blank lines continue it.
    Closed,
}

impl RecordParser {
    pub(super) fn feed(&mut self, chunk: &[u8], sink: &mut impl Sink) {
        for piece in chunk.split_inclusive(|byte| *byte == b'\n') {
            match piece.strip_suffix(b"\n") {
                // The usual case needs no copy.
                Some(line) if self.partial_line.is_empty() && line.len() <= MAX_LINE => {
                    self.pending.push_line(line, sink);
                }
                line => {
                    self.partial_line.extend_from_slice(line.unwrap_or(piece));
                    self.split_long_line(if line.is_some() { 0 } else { LOOKAHEAD }, sink);
                    if line.is_some() {
                        self.pending.push_line(&self.partial_line, sink);
                        self.partial_line.clear();
                    }
                }
            }
        }
        if self.partial_line.is_empty() {
            self.partial_line = Vec::new();
        }
    }

    /// Whether a record waits for further lines.
    pub(super) fn has_pending(&self) -> bool {
        self.pending.kind != RecordKind::None
    }

    /// Completes the pending record.
    pub(super) fn flush(&mut self, sink: &mut impl Sink) {
        self.pending.complete(sink);
        if self.pending.text.capacity() > MAX_LINE {
            self.pending.text = Vec::new();
        }
    }

    /// Completes everything at the end of the source, including a last line without a newline.
    pub(super) fn finish(&mut self, sink: &mut impl Sink) {
        if !self.partial_line.is_empty() {
            self.split_long_line(0, sink);
            self.pending.push_line(&self.partial_line, sink);
            self.partial_line = Vec::new();
        }
        self.flush(sink);
    }

    /// Turns the front of a partial line into lines until the rest is at most [`MAX_LINE`] and `lookahead`.
    fn split_long_line(&mut self, lookahead: usize, sink: &mut impl Sink) {
        if self.partial_line.len() > MAX_LINE + lookahead {
            sink.redact(&mut self.partial_line);
        }
        while self.partial_line.len() > MAX_LINE + lookahead {
            let end = char_boundary(&self.partial_line, MAX_LINE);
            let line = self.partial_line.get(..end).unwrap_or_default();
            self.pending.push_line(line, sink);
            self.partial_line.drain(..end);
        }
    }
}

impl Pending {
    fn push_line(&mut self, line: &[u8], sink: &mut impl Sink) {
        let line = line.strip_suffix(b"\r").unwrap_or(line);
        match strip_colours(line) {
            Some((text, severity)) => {
                let mut parsed = formats::parse(&text);
                parsed.severity = parsed.severity.or(severity);
                self.push(&text, &parsed, sink);
            }
            None => self.push(line, &formats::parse(line), sink),
        }
    }

    fn push(&mut self, line: &[u8], parsed: &Line<'_>, sink: &mut impl Sink) {
        let next = if parsed.is_logged {
            None
        } else {
            self.kind.after(line, self.lines)
        };
        let Some(kind) = next else {
            self.complete(sink);
            if parsed.message.len() < line.len() {
                sink.begin_message();
            }
            self.start(parsed);
            return;
        };
        if self.text.len() + line.len() >= MAX_RECORD || self.lines >= MAX_RECORD_LINES {
            let severity = self.severity;
            self.complete(sink);
            self.severity = severity;
        } else {
            self.text.push(b'\n');
        }
        self.text.extend_from_slice(line);
        if matches!(kind, RecordKind::Frames | RecordKind::Python) && self.severity.is_none() {
            self.severity = Some(Severity::Error);
        }
        self.kind = kind;
        self.lines += 1;
    }

    fn start(&mut self, line: &Line<'_>) {
        self.text.extend_from_slice(line.message);
        self.lines = 1;
        self.severity = line.severity;
        self.kind = if line.is_logged {
            RecordKind::Logged
        } else if line.message.starts_with(b"Traceback (most recent call last):") {
            RecordKind::Python
        } else if is_source_position(line.message) {
            RecordKind::NodeHead
        } else if is_ruby_error(line.message) {
            self.severity = self.severity.or(Some(Severity::Error));
            RecordKind::RubyHead
        } else {
            RecordKind::Plain
        };
        self.first_kind = self.kind;
    }

    fn complete(&mut self, sink: &mut impl Sink) {
        if self.kind != RecordKind::None {
            let text = if self.lines > 1 {
                self.text.trim_ascii_end()
            } else {
                &self.text
            };
            let severity = self.severity.unwrap_or(Severity::Info);
            sink.record(severity, text, self.first_kind.headline(text));
        }
        self.text.clear();
        self.lines = 0;
        self.severity = None;
        self.kind = RecordKind::None;
    }
}

impl RecordKind {
    /// The kind of the record with `line` added, or `None` if the line does not belong to it.
    fn after(self, line: &[u8], lines: usize) -> Option<Self> {
        let indented = matches!(line.first(), Some(b' ' | b'\t'));
        let blank = line.iter().all(u8::is_ascii_whitespace);
        match self {
            Self::None => None,
            Self::Logged => Some(Self::Logged),
            Self::NodeHead | Self::RubyHead | Self::Plain | Self::Frames if is_frame(line) => {
                Some(Self::Frames)
            }
            Self::NodeHead | Self::RubyHead => (lines < MAX_HEAD_LINES).then_some(self),
            Self::Plain if blank && lines > 1 => Some(Self::Closed),
            Self::Plain => (indented && !blank).then_some(self),
            Self::Frames => (indented
                || blank
                || matches!(line.first(), Some(b'}' | b']'))
                || line.starts_with(b"Node.js v")
                || line.starts_with(b"Caused by"))
            .then_some(self),
            Self::Python if indented => Some(self),
            Self::Python => (!blank).then_some(Self::Closed),
            Self::Closed => blank.then_some(self),
        }
    }

    /// The index of the line that says what happened, in a record that started with this kind. In an error of Node the source
    /// line comes first, in one of Python the frames.
    fn headline(self, text: &[u8]) -> usize {
        let mut lines = text.split(|byte| *byte == b'\n').enumerate();
        let blank = |line: &[u8]| line.trim_ascii().is_empty();
        match self {
            Self::NodeHead => {
                let blank_line = lines.find(|(_, line)| blank(line));
                blank_line.and_then(|_| lines.find(|(_, line)| !blank(line)))
            }
            Self::Python => lines.filter(|(_, line)| !blank(line)).last(),
            _ => None,
        }
        .map_or(0, |(index, _)| index)
    }
}

/// `    at f (file:1:2)` of Node, or `\tfrom file:1:in 'f'` of Ruby.
fn is_frame(line: &[u8]) -> bool {
    let text = line.trim_ascii_start();
    text.len() < line.len() && (text.starts_with(b"at ") || text.starts_with(b"from "))
}

/// A file and a line number alone: `/usr/lib/one/fireedge/dist/index.js:1` or `node:internal/errors:540`.
fn is_source_position(line: &[u8]) -> bool {
    let Some(colon) = line.iter().rposition(|byte| *byte == b':') else {
        return false;
    };
    let (file, number) = line.split_at(colon);
    let digits = number.get(1..).unwrap_or_default();
    (file.starts_with(b"/") || file.starts_with(b"node:") || file.starts_with(b"file:"))
        && !file.contains(&b' ')
        && !digits.is_empty()
        && digits.iter().all(u8::is_ascii_digit)
}

/// The first line of an uncaught error of Ruby: ``/usr/lib/one/x.rb:22:in `f': undefined method `g' (NoMethodError)``.
fn is_ruby_error(line: &[u8]) -> bool {
    if !line.starts_with(b"/") || !line.ends_with(b")") {
        return false;
    }
    let function = |window: &[u8]| window == b":in `" || window == b":in '";
    line.windows(5).position(function).is_some_and(|index| {
        let (position, function) = line.split_at(index);
        is_source_position(position) && function.windows(3).any(|window| window == b"': ")
    })
}

/// The last index up to `limit` that does not split a UTF-8 character.
fn char_boundary(bytes: &[u8], limit: usize) -> usize {
    let starts_character = |index: &usize| bytes.get(*index).is_none_or(|byte| byte & 0xc0 != 0x80);
    // A character has at most four bytes. Without a boundary among them, the text is not UTF-8.
    (limit.saturating_sub(3)..=limit)
        .rev()
        .find(starts_character)
        .unwrap_or(limit)
}

#[cfg(test)]
mod tests;
