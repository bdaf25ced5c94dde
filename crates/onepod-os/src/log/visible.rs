//! Escapes control characters in foreign text, so that it can neither control the reader's terminal nor forge another log line.

use std::borrow::Cow;
use std::io::{self, Write};

use serde::Serialize;
use serde_json::Serializer;
use serde_json::ser::Formatter;

/// Replaces control characters by escapes such as `\u{1b}`. Tabs and line feeds stay.
///
/// Control characters are those of C0 and C1, DEL, line separators other than the line feed, and those that change the direction
/// of text (Unicode, `Bidi_Control`).
pub fn visible(text: &str) -> Cow<'_, str> {
    if is_printable_ascii(text) || !text.contains(is_control) {
        return Cow::Borrowed(text);
    }
    let mut escaped = String::with_capacity(text.len() + 16);
    for char in text.chars() {
        if is_control(char) {
            escaped.extend(char.escape_default());
        } else {
            escaped.push(char);
        }
    }
    Cow::Owned(escaped)
}

/// True for nearly all lines.
fn is_printable_ascii(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

fn is_control(char: char) -> bool {
    match char {
        '\t' | '\n' => false,
        '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => true,
        char => char.is_control(),
    }
}

/// Writes a value as JSON on one line, with every control character as a JSON escape. Parsing gives the original text.
pub fn write_json(out: &mut impl Write, value: &impl Serialize) -> serde_json::Result<()> {
    value.serialize(&mut Serializer::with_formatter(out, EscapeControl))
}

/// Also escapes the control characters that JSON allows.
struct EscapeControl;

impl Formatter for EscapeControl {
    fn write_string_fragment<W: ?Sized + Write>(&mut self, writer: &mut W, fragment: &str) -> io::Result<()> {
        if is_printable_ascii(fragment) {
            return writer.write_all(fragment.as_bytes());
        }
        let mut rest = fragment;
        while let Some((place, char)) = rest.char_indices().find(|(_, char)| is_control(*char)) {
            let (before, after) = rest.split_at(place);
            write!(writer, "{before}\\u{:04x}", u32::from(char))?;
            rest = after.get(char.len_utf8()..).unwrap_or_default();
        }
        writer.write_all(rest.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn escapes_control_characters() {
        for (text, escaped) in [
            ("plain\ttext\nof ä lines 日本", "plain\ttext\nof ä lines 日本"),
            ("\u{1b}]52;c;aGk=\u{7}", "\\u{1b}]52;c;aGk=\\u{7}"),
            ("a\rb\u{8}\u{7f}\0", "a\\rb\\u{8}\\u{7f}\\u{0}"),
            ("\u{9b}31m\u{85}\u{2028}", "\\u{9b}31m\\u{85}\\u{2028}"),
            (
                "\u{202e}gnp\u{2066}\u{61c}\u{200f}",
                "\\u{202e}gnp\\u{2066}\\u{61c}\\u{200f}",
            ),
        ] {
            assert_eq!(visible(text), escaped, "{text:?}");
        }
        assert!(matches!(visible("plain"), Cow::Borrowed("plain")));
    }

    proptest! {
        #[test]
        fn escapes_everything_and_json_keeps_the_text(
            text in prop_oneof![any::<String>(), "[\u{0}-\u{a0}\u{2020}-\u{206f}\"\\\\]{0,40}"]
        ) {
            prop_assert!(!visible(&text).contains(is_control));
            let mut json = Vec::new();
            write_json(&mut json, &text).unwrap();
            let json = String::from_utf8(json).unwrap();
            prop_assert!(!json.contains(is_control));
            prop_assert!(!json.contains('\n'));
            prop_assert_eq!(serde_json::from_str::<String>(&json).unwrap(), text);
        }
    }
}
