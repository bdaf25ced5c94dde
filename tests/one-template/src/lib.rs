//! OpenNebula's template language as OpenNebula itself reads it: `oned.conf`, object templates, files for the command
//! line tools.
//!
//! Written rule by rule after the scanner and grammar of OpenNebula 7.0.2 (`src/parsers/template_parser.l`,
//! `template_syntax.y`): in each state the longest match wins, the earlier rule where two are equally long, and a byte
//! that no rule matches is skipped. The simulator reads with it, and the tests of `oned-conf` compare that crate with
//! it, so the two share no code.

use std::ops::Range;

/// What OpenNebula takes from a text.
#[derive(Debug, PartialEq, Eq)]
pub struct Template {
    /// Names in upper case, in the order of the text.
    pub attributes: Vec<(String, Content)>,
    /// Bytes that no rule matched.
    pub skipped: usize,
    /// Whether reading stopped at `]]>`, which OpenNebula does not report: the rest of the text has no effect.
    pub cut: bool,
}

/// What an attribute holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Content {
    /// `NAME = value`
    Single(Text),
    /// `NAME = [ KEY = value, … ]`: keys in upper case, with the first value of each.
    Vector(Vec<(String, Text)>),
}

/// A value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Text {
    /// Without quotes and escapes.
    pub value: String,
    /// Its place in the text, quotes included.
    pub span: Range<usize>,
}

/// Where and why OpenNebula refuses a text.
#[derive(Debug, PartialEq, Eq)]
pub struct SyntaxError {
    /// Counted from 1; that of the end of the unexpected token.
    pub line: usize,
    /// In OpenNebula's words.
    pub message: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TokenKind {
    Nothing,
    Variable,
    Equal,
    EqualEmpty,
    Comma,
    Open,
    Close,
    Cdata,
    Quoted,
    Bare,
    End,
}

type Token = (TokenKind, Range<usize>);
type Rule = (TokenKind, fn(&[u8]) -> usize);

/// Outside a value, in the order of the scanner's file.
const INITIAL: [Rule; 7] = [
    (TokenKind::Nothing, comment),
    (TokenKind::Nothing, |text| leading(text, is_space)),
    (TokenKind::Variable, |text| {
        leading(text, |byte| byte.is_ascii_alphanumeric() || byte == b'_')
    }),
    (TokenKind::Equal, equal),
    (TokenKind::EqualEmpty, equal_empty),
    (TokenKind::Comma, |text| mark(text, is_space, b',', is_space)),
    (TokenKind::Close, |text| mark(text, is_space, b']', is_space)),
];

/// Behind `=`.
const VALUE: [Rule; 4] = [
    (TokenKind::Open, |text| mark(text, is_blank, b'[', is_space)),
    (TokenKind::Cdata, cdata),
    (TokenKind::Quoted, quoted),
    (TokenKind::Bare, |text| {
        leading(text, |byte| !b"=# \t\n,[]".contains(&byte))
    }),
];

/// Reads a text.
pub fn read(text: &str) -> Result<Template, SyntaxError> {
    let (tokens, skipped) = scan(text.as_bytes());
    let mut tokens = Tokens {
        text,
        tokens: tokens.into_iter(),
    };
    let mut template = Template {
        attributes: Vec::new(),
        skipped,
        cut: false,
    };
    loop {
        let name = match tokens.next() {
            (TokenKind::End, _) => return Ok(template),
            (TokenKind::Variable, span) => text[span].to_ascii_uppercase(),
            other => return Err(tokens.unexpected(&other)),
        };
        let content = match tokens.next() {
            (TokenKind::EqualEmpty, span) => Content::Single(Text {
                value: String::new(),
                span: span.end - 1..span.end - 1,
            }),
            (TokenKind::Equal, _) => match tokens.next() {
                (TokenKind::Open, _) => Content::Vector(tokens.vector()?),
                (TokenKind::Cdata, _) => {
                    template.cut = true;
                    return Ok(template);
                }
                token => Content::Single(tokens.value(token)?),
            },
            other => return Err(tokens.unexpected(&other)),
        };
        template.attributes.push((name, content));
    }
}

fn scan(text: &[u8]) -> (Vec<Token>, usize) {
    let mut tokens = Vec::new();
    let mut at = 0;
    let mut skipped = 0;
    let mut rules = &INITIAL[..];
    while at < text.len() {
        let mut best = (TokenKind::Nothing, 0);
        for (kind, rule) in rules {
            let length = rule(&text[at..]);
            if length > best.1 {
                best = (*kind, length);
            }
        }
        let (kind, length) = best;
        if length == 0 {
            skipped += 1;
            at += 1;
            continue;
        }
        match kind {
            TokenKind::Equal => rules = &VALUE,
            TokenKind::Open | TokenKind::Cdata | TokenKind::Quoted | TokenKind::Bare => rules = &INITIAL,
            _ => {}
        }
        if kind != TokenKind::Nothing {
            tokens.push((kind, at..at + length));
        }
        at += length;
    }
    (tokens, skipped)
}

struct Tokens<'a> {
    text: &'a str,
    tokens: std::vec::IntoIter<Token>,
}

impl Tokens<'_> {
    fn next(&mut self) -> Token {
        let end = self.text.len();
        self.tokens.next().unwrap_or((TokenKind::End, end..end))
    }

    /// The entries of a vector, up to its closing bracket.
    fn vector(&mut self) -> Result<Vec<(String, Text)>, SyntaxError> {
        let mut entries: Vec<(String, Text)> = Vec::new();
        loop {
            let key = match self.next() {
                (TokenKind::Variable, span) => self.text[span].to_ascii_uppercase(),
                (TokenKind::Close, _) if entries.is_empty() => return Ok(entries),
                other => return Err(self.unexpected(&other)),
            };
            match self.next() {
                (TokenKind::Equal, _) => {}
                other => return Err(self.unexpected(&other)),
            }
            let token = self.next();
            let value = self.value(token)?;
            if entries.iter().all(|(known, _)| *known != key) {
                entries.push((key, value));
            }
            match self.next() {
                (TokenKind::Comma, _) => {}
                (TokenKind::Close, _) => return Ok(entries),
                other => return Err(self.unexpected(&other)),
            }
        }
    }

    /// The text of a value; `\"` is its only escape.
    fn value(&self, (kind, span): Token) -> Result<Text, SyntaxError> {
        let content = match kind {
            TokenKind::Quoted => span.start + 1..span.end - 1,
            TokenKind::Bare => span.clone(),
            _ => return Err(self.unexpected(&(kind, span))),
        };
        let value = self.text[content].replace("\\\"", "\"");
        Ok(Text { value, span })
    }

    fn unexpected(&self, (kind, span): &Token) -> SyntaxError {
        let name = match kind {
            TokenKind::Nothing | TokenKind::End => "end of file",
            TokenKind::Variable => "VARIABLE",
            TokenKind::Equal => "EQUAL",
            TokenKind::EqualEmpty => "EQUAL_EMPTY",
            TokenKind::Comma => "COMMA",
            TokenKind::Open => "OBRACKET",
            TokenKind::Close => "CBRACKET",
            TokenKind::Cdata => "CCDATA",
            TokenKind::Quoted | TokenKind::Bare => "STRING",
        };
        SyntaxError {
            line: self.text[..span.end].matches('\n').count() + 1,
            message: format!("syntax error, unexpected {name}"),
        }
    }
}

fn is_blank(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t')
}

fn is_space(byte: u8) -> bool {
    is_blank(byte) || byte == b'\n'
}

fn leading(text: &[u8], belongs: fn(u8) -> bool) -> usize {
    text.iter().position(|byte| !belongs(*byte)).unwrap_or(text.len())
}

/// A byte with the white space around it.
fn mark(text: &[u8], before: fn(u8) -> bool, wanted: u8, behind: fn(u8) -> bool) -> usize {
    let at = leading(text, before);
    if text.get(at) != Some(&wanted) {
        return 0;
    }
    at + 1 + leading(&text[at + 1..], behind)
}

fn comment(text: &[u8]) -> usize {
    if text.get(leading(text, is_blank)) != Some(&b'#') {
        return 0;
    }
    text.iter()
        .position(|byte| *byte == b'\n')
        .map_or(0, |newline| newline + 1)
}

fn equal(text: &[u8]) -> usize {
    mark(text, is_blank, b'=', is_blank)
}

fn equal_empty(text: &[u8]) -> usize {
    match equal(text) {
        length if length > 0 && text.get(length) == Some(&b'\n') => length + 1,
        _ => 0,
    }
}

fn cdata(text: &[u8]) -> usize {
    let line = leading(text, |byte| byte != b'\n');
    if text[..line].windows(3).any(|three| three == b"]]>") {
        line
    } else {
        0
    }
}

/// The longest `"…"` in which every inner quote has a backslash before it.
fn quoted(text: &[u8]) -> usize {
    if text.first() != Some(&b'"') {
        return 0;
    }
    let mut quotes = (1..text.len()).filter(|at| text[*at] == b'"').peekable();
    while let Some(at) = quotes.next() {
        if text[at - 1] != b'\\' || quotes.peek().is_none() {
            return at + 1;
        }
    }
    0
}

#[cfg(test)]
mod tests {
    use super::*;

    fn single(text: &str, name: &str) -> Option<String> {
        let template = read(text).unwrap();
        template
            .attributes
            .into_iter()
            .find_map(|(found, content)| match content {
                Content::Single(text) if found == name => Some(text.value),
                _ => None,
            })
    }

    #[test]
    fn reads_quoted_text_between_comments() {
        let text = "# head\nDB = [ # why\n  BACKEND = \"my # sql\", # more\n  port = 0 ]\nA = \"two\nlines\" # end\n";
        assert_eq!(single(text, "A").as_deref(), Some("two\nlines"));
        let Content::Vector(entries) = &read(text).unwrap().attributes[0].1 else {
            panic!("DB is a vector")
        };
        let entries: Vec<_> = entries.iter().map(|(key, text)| (&**key, &*text.value)).collect();
        assert_eq!(entries, [("BACKEND", "my # sql"), ("PORT", "0")]);
    }

    #[test]
    fn refuses_with_the_line_behind_the_unexpected_token() {
        for (text, line, token) in [
            // The closing bracket's token takes the newline behind it.
            ("A=1\nDB = [ A = 1, ]\n", 3, "CBRACKET"),
            ("A = two words\n", 2, "end of file"),
            ("A = 1\n# end", 2, "end of file"),
        ] {
            let error = read(text).unwrap_err();
            assert_eq!(
                (error.line, error.message),
                (line, format!("syntax error, unexpected {token}")),
                "{text}"
            );
        }
    }

    #[test]
    fn the_end_of_cdata_cuts_the_file_without_an_error() {
        let template = read("A = 1\nX = \"a]]>b\"\nB = 2\n").unwrap();
        assert!(template.cut);
        assert!(template.attributes.len() == 1);
    }

    #[test]
    fn an_escaped_closing_quote_continues_to_the_next_quote() {
        assert!(read("A = \"end\\\"\nB = \"x\"\n").is_err());
        assert_eq!(single("A = \"end\\\"\n", "A").as_deref(), Some("end\\"));
        assert_eq!(single("A = a\\b\\\n", "A").as_deref(), Some("a\\b\\"));
    }
}
