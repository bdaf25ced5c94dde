//! Removes terminal colours from a line. The colour of a whole line shows its severity.
//!
//! FireEdge writes its messages to standard output in green, yellow and red (`messageTerminal` in its `general.js`).

use super::Severity;

/// Removes the colours and returns the severity that the colour at the start stands for. Most lines have none: `None`.
///
/// A line that starts with a colour also loses the spaces around it.
pub(super) fn strip_colours(line: &[u8]) -> Option<(Vec<u8>, Option<Severity>)> {
    memchr::memchr(0x1b, line)?;
    let mut text = Vec::with_capacity(line.len());
    let mut first = None;
    let mut rest = line;
    while let Some((byte, after)) = rest.split_first() {
        if let Some((parameters, after)) = parse_colour(rest) {
            if text.is_empty() && first.is_none() {
                first = Some(parameters);
            }
            rest = after;
        } else {
            text.push(*byte);
            rest = after;
        }
    }
    match first {
        Some(parameters) => Some((text.trim_ascii().to_owned(), severity(parameters))),
        None => (text.len() < line.len()).then_some((text, None)),
    }
}

/// The parameters of a sequence `ESC [ … m` at the start of a text, and the text after it.
fn parse_colour(text: &[u8]) -> Option<(&[u8], &[u8])> {
    let text = text.strip_prefix(b"\x1b[")?;
    let end = text
        .iter()
        .position(|byte| !matches!(byte, b'0'..=b'9' | b';' | b':'))?;
    let (parameters, rest) = text.split_at(end);
    Some((parameters, rest.strip_prefix(b"m")?))
}

fn severity(parameters: &[u8]) -> Option<Severity> {
    parameters
        .split(|byte| *byte == b';')
        .find_map(|parameter| match parameter {
            b"31" | b"91" => Some(Severity::Error),
            b"33" | b"93" => Some(Severity::Warning),
            _ => None,
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_are_removed_and_show_the_severity() {
        let error = Some(Severity::Error);
        for (line, text, severity) in [
            ("\x1b[31m Error: refused \x1b[0m", "Error: refused", error),
            ("\x1b[33m slow \x1b[0m", "slow", Some(Severity::Warning)),
            ("\x1b[32m Server listening \x1b[0m", "Server listening", None),
            ("\x1b[1;91mred\x1b[m", "red", error),
            ("  a \x1b[31mword\x1b[0m ", "  a word ", None),
            ("\x1b[31m\x1b[0m", "", error),
            ("\x1b[31mred\x1b[2J", "red\x1b[2J", error),
        ] {
            let expected = Some((text.as_bytes().to_owned(), severity));
            assert_eq!(strip_colours(line.as_bytes()), expected, "{line:?}");
        }
        for line in ["plain", "\x1b]52;c;x\x07", "\x1b[31", "\x1b[2J", "\x1b"] {
            assert_eq!(strip_colours(line.as_bytes()), None, "{line:?}");
        }
    }
}
