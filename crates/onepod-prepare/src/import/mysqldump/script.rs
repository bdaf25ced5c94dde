//! Splits a dump into statements as the client `mysql` does. It knows quotes, comments and delimiters, and no SQL.

use std::io::{self, BufRead, ErrorKind};

/// Begins the first line of MariaDB's dumps. No server has this version: the line is for the client.
const CLIENT_ONLY: [&[u8]; 2] = [b"/*M!999999", b"/*!999999"];

/// Begins a comment whose content servers execute.
const EXECUTABLE: [&[u8]; 2] = [b"/*!", b"/*M!"];

const DELIMITER_COMMAND: &[u8] = b"DELIMITER ";

/// Beginnings of what can have several lines in a dump.
const LONG_STATEMENTS: [&str; 7] = ["/*", "#", "SET ", "CREATE ", "ALTER ", "INSERT ", "REPLACE "];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// A line between statements, without its two dashes.
    Comment(String),
    /// A line that a program has printed into the dump, such as a warning.
    Message(String),
    Statement(Text),
}

/// A statement without delimiter and comments. Executable comments stay.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Text {
    pub(super) bytes: Vec<u8>,
    /// Where it begins, counted from 1.
    pub(super) line: usize,
    /// It has a semicolon or a backslash outside of quotes, at which the client would begin something else.
    pub(super) is_compound: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Inside {
    Code,
    Quotes(u8),
    Comment,
}

#[derive(Debug)]
pub(super) struct Script<R> {
    input: R,
    line: Vec<u8>,
    /// How much of `line` was used.
    position: usize,
    number: usize,
    delimiter: Vec<u8>,
    /// At the beginning and after a message, any text can follow.
    allows_prose: bool,
}

impl<R: BufRead> Script<R> {
    pub(super) fn new(input: R) -> Self {
        Self {
            input,
            line: Vec::new(),
            position: 0,
            number: 0,
            delimiter: b";".to_vec(),
            allows_prose: true,
        }
    }

    /// Fails with [`ErrorKind::UnexpectedEof`] if the input ends within a statement.
    pub(super) fn next(&mut self) -> io::Result<Option<Part>> {
        let mut text = Text::default();
        let mut inside = Inside::Code;
        loop {
            if self.position == self.line.len() {
                let is_between = inside == Inside::Code && text.bytes.is_empty();
                if !self.read_line()? {
                    return if is_between {
                        Ok(None)
                    } else {
                        Err(ErrorKind::UnexpectedEof.into())
                    };
                }
                if is_between && let Some(part) = self.whole_line() {
                    return Ok(Some(part));
                }
                continue;
            }
            let rest = &self.line[self.position..];
            if inside == Inside::Code && rest.starts_with(&self.delimiter) {
                self.position += self.delimiter.len();
                if text.bytes.is_empty() {
                    continue;
                }
                return Ok(Some(Part::Statement(text)));
            }
            if text.bytes.is_empty() {
                text.line = self.number;
            }
            let used;
            (used, inside) = match inside {
                Inside::Code => code(rest, &mut text),
                Inside::Quotes(quote) => quoted(rest, quote, &mut text),
                Inside::Comment => match memchr::memmem::find(rest, b"*/") {
                    Some(end) => (end + 2, Inside::Code),
                    None => (rest.len(), Inside::Comment),
                },
            };
            self.position += used;
        }
    }

    fn read_line(&mut self) -> io::Result<bool> {
        self.line.clear();
        self.position = 0;
        self.number += 1;
        Ok(self.input.read_until(b'\n', &mut self.line)? > 0)
    }

    /// Uses up a line between statements, unless it begins one.
    fn whole_line(&mut self) -> Option<Part> {
        let line = self.line.trim_ascii();
        let lossy = |bytes: &[u8]| String::from_utf8_lossy(bytes.trim_ascii()).into_owned();
        let part = if let Some(comment) = line.strip_prefix(b"--") {
            Some(Part::Comment(lossy(comment)))
        } else if let Some(delimiter) = after(line, DELIMITER_COMMAND) {
            self.delimiter = delimiter.trim_ascii().to_vec();
            None
        } else if line.is_empty() {
            None
        } else if is_labelled(line) || (self.allows_prose && !looks_like_sql(line)) {
            self.allows_prose = true;
            Some(Part::Message(lossy(line)))
        } else {
            self.allows_prose = false;
            return None;
        };
        self.position = self.line.len();
        part
    }
}

/// Takes the beginning of `rest`. Returns its length, and what follows.
fn code(rest: &[u8], text: &mut Text) -> (usize, Inside) {
    let starts = |marks: &[&[u8]]| marks.iter().any(|mark| rest.starts_with(mark));
    let (kept, used, inside) = match *rest {
        [quote @ (b'\'' | b'"' | b'`'), ..] => (quote, 1, Inside::Quotes(quote)),
        [b'#', ..] | [b'-', b'-', ..=b' ', ..] => (b'\n', rest.len(), Inside::Code),
        [b'/', b'*', ..] if starts(&CLIENT_ONLY) || !starts(&EXECUTABLE) => (b' ', 2, Inside::Comment),
        [byte, ..] => (byte, 1, Inside::Code),
        [] => return (0, Inside::Code),
    };
    text.is_compound |= matches!(kept, b';' | b'\\');
    if !(text.bytes.is_empty() && kept.is_ascii_whitespace()) {
        text.bytes.push(kept);
    }
    (used, inside)
}

/// The same inside of quotes. A doubled quote ends one text and begins the next.
fn quoted(rest: &[u8], quote: u8, text: &mut Text) -> (usize, Inside) {
    let (used, inside) = match closing_quote(rest, quote) {
        Some(end) => (end + 1, Inside::Code),
        None => (rest.len(), Inside::Quotes(quote)),
    };
    text.bytes.extend_from_slice(&rest[..used]);
    (used, inside)
}

/// The position of the first quote that no backslash escapes.
pub(super) fn closing_quote(bytes: &[u8], quote: u8) -> Option<usize> {
    let mut position = 0;
    loop {
        position += memchr::memchr2(quote, b'\\', bytes.get(position..)?)?;
        if bytes[position] == quote {
            return Some(position);
        }
        // Names have no escapes.
        position += if quote == b'`' { 1 } else { 2 };
    }
}

/// The rest of a line that begins with `start` in any case.
fn after<'a>(line: &'a [u8], start: &[u8]) -> Option<&'a [u8]> {
    let (found, rest) = line.split_at_checked(start.len())?;
    found.eq_ignore_ascii_case(start).then_some(rest)
}

fn looks_like_sql(line: &[u8]) -> bool {
    let mut starts = LONG_STATEMENTS.iter();
    line.ends_with(b";") || starts.any(|start| after(line, start.as_bytes()).is_some())
}

/// Whether the first word ends with a colon, as in `mysqldump: [Warning] …`. No statement begins so.
fn is_labelled(line: &[u8]) -> bool {
    let mut words = line.split(u8::is_ascii_whitespace);
    words.next().is_some_and(|word| word.ends_with(b":"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parts(text: &str) -> io::Result<Vec<String>> {
        let mut script = Script::new(text.as_bytes());
        let mut parts = Vec::new();
        while let Some(part) = script.next()? {
            parts.push(match part {
                Part::Comment(text) => format!("comment {text}"),
                Part::Message(text) => format!("message {text}"),
                Part::Statement(text) => format!("{} {}", text.line, String::from_utf8(text.bytes).unwrap()),
            });
        }
        Ok(parts)
    }

    #[test]
    fn quotes_hide_delimiters_comments_and_messages() {
        let insert = "INSERT INTO `a;\\` VALUES ('x;\n\n-- y\nWarning: z\\'; /* \\\\','it''s',\n-1--1)";
        assert_eq!(
            parts(&format!("{insert};USE b; # it's\n")).unwrap(),
            [format!("1 {insert}"), "5 USE b".to_owned()]
        );
    }

    #[test]
    fn separates_messages_comments_and_programs_from_statements() {
        let text = "Defaulted container \"db\"\n/*M!999999\\- enable the sandbox mode */ \n-- It's\r\n\
                    /*!40101 SET a=1 */;\r\nmysqldump: Couldn't\nIt's so.\nDELIMITER ;;\n\
                    CREATE x BEGIN a; -- it's\nEND ;;\ndelimiter ;\n/* b;\n' */ SET c=2;\n";
        assert_eq!(
            parts(text).unwrap(),
            [
                "message Defaulted container \"db\"",
                "comment It's",
                "4 /*!40101 SET a=1 */",
                "message mysqldump: Couldn't",
                "message It's so.",
                "8 CREATE x BEGIN a; \nEND ",
                "12 SET c=2"
            ]
        );
    }

    #[test]
    fn fails_if_the_input_ends_within_a_statement() {
        for text in ["SET a=1", "SET a='b;\n", "SET a='\\", "/* a;\n"] {
            assert_eq!(
                parts(text).unwrap_err().kind(),
                ErrorKind::UnexpectedEof,
                "{text}"
            );
        }
    }
}
