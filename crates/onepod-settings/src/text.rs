//! Text as editors save it. Every text that a user gives passes through here, and leaves as UTF-8 with line feeds.

pub(crate) const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// The text of a file in UTF-8, or in UTF-16 with a byte order mark, which is what PowerShell's `>` writes.
pub fn decode(bytes: &[u8]) -> Option<String> {
    String::from_utf8(with_line_feeds(&as_utf8(bytes)?)).ok()
}

/// A file for other programs: a text gets line feeds and loses its byte order mark, in whatever encoding it is. Other files stay as
/// they are.
pub fn of_any_file(bytes: Vec<u8>) -> Vec<u8> {
    let is_binary = |byte: &u8| byte.is_ascii_control() && !b"\t\n\x0c\r\x1b".contains(byte);
    let Some(text) = as_utf8(&bytes).filter(|text| !text.iter().any(is_binary)) else {
        return bytes;
    };
    let text = with_line_feeds(&text);
    // The kernel looks for the interpreter in the first two bytes.
    match text.trim_ascii_start() {
        script if script.starts_with(b"#!") => script.to_vec(),
        _ => text,
    }
}

/// Without the blank lines around it. Blanks in its first and last line stay.
pub(crate) fn without_blank_lines(text: &str) -> &str {
    let first = text.len() - text.trim_start().len();
    let last = text.trim_end().len();
    let start = text[..first].rfind('\n').map_or(0, |index| index + 1);
    let end = text[last..].find('\n').map_or(text.len(), |index| last + index);
    text.get(start..end).unwrap_or_default()
}

fn as_utf8(bytes: &[u8]) -> Option<Vec<u8>> {
    let (rest, unit): (_, fn([u8; 2]) -> u16) = match bytes {
        [0xff, 0xfe, rest @ ..] => (rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => (rest, u16::from_be_bytes),
        _ => return Some(bytes.to_vec()),
    };
    let (pairs, []) = rest.as_chunks() else {
        return None;
    };
    let text: Result<String, _> = char::decode_utf16(pairs.iter().copied().map(unit)).collect();
    text.ok().map(String::into_bytes)
}

fn with_line_feeds(text: &[u8]) -> Vec<u8> {
    // Beside line feeds, a carriage return within a line is meant.
    let end = if text.contains(&b'\n') { b'\n' } else { b'\r' };
    let lines = text.split(|byte| *byte == end).map(|mut line| {
        // Files that were joined have one each.
        line = line.strip_prefix(BYTE_ORDER_MARK).unwrap_or(line);
        while let Some(shorter) = line.strip_suffix(b"\r") {
            line = shorter;
        }
        line
    });
    lines.collect::<Vec<_>>().join(&b'\n')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn binary_files_and_carriage_returns_within_lines_stay() {
        for bytes in [
            &b"\x89PNG\r\n\x1a\n"[..],
            b"\xff\xfe\r\n\0",
            b"\x7fELF\r\n",
            b"\n\nsed 's/\r$//'\n",
        ] {
            assert_eq!(of_any_file(bytes.to_vec()), bytes, "{bytes:?}");
        }
        assert_eq!(
            of_any_file(b"\r\n#!/bin/sh\r\n# \xe4\r\n".to_vec()),
            b"#!/bin/sh\n# \xe4\n"
        );
    }

    #[test]
    fn blanks_in_a_line_of_text_stay() {
        for (text, expected) in [(" \n\n a \n\t\n", " a "), ("a", "a"), ("\n \n", ""), ("", "")] {
            assert_eq!(without_blank_lines(text), expected, "{text:?}");
        }
    }
}
