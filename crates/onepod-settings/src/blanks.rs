//! Finds characters that look like a space, or like nothing, and that YAML reads as letters. Text that is copied from a web page has them.
//!
//! Such a character is valid in a key and in a value, so a finding explains an error or is a warning, and never refuses a file.

use serde_json::Value;

/// A clause about the first such character at either end of a key or value. It does not quote the line, which may hold a secret.
pub fn in_syntax(yaml: &str) -> Option<String> {
    yaml.lines().zip(1_usize..).find_map(|(line, number)| {
        let code = line.split(" #").next().filter(|code| !code.starts_with('#'))?;
        let content = code.trim_start_matches([' ', '-']);
        let blank = content.split(':').find_map(|part| {
            let part = part.trim_matches([' ', '"', '\'']);
            part.chars()
                .take(1)
                .chain(part.chars().next_back())
                .find_map(describe)
        })?;
        Some(format!("line {number} has {blank}, {ADVICE}"))
    })
}

/// A clause about the first key with such a character. The key is quoted only up to there, because a secret value may have become its rest.
pub fn in_keys(document: &Value) -> Option<String> {
    match document {
        Value::Array(items) => items.iter().find_map(in_keys),
        Value::Object(map) => map
            .iter()
            .find_map(|(key, value)| in_key(key).or_else(|| in_keys(value))),
        _ => None,
    }
}

const ADVICE: &str = "which YAML reads as a letter: delete it, or type an ordinary space";

fn in_key(key: &str) -> Option<String> {
    key.char_indices().find_map(|(index, letter)| {
        let blank = describe(letter)?;
        Some(match &key[..index] {
            "" => format!("a key begins with {blank}, {ADVICE}"),
            start => format!("the key {start:?} is followed by {blank}, {ADVICE}"),
        })
    })
}

fn describe(letter: char) -> Option<String> {
    let name = match letter {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => "a no-break space",
        '\u{ad}'
        | '\u{200b}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{2069}'
        | '\u{feff}' => "an invisible character",
        _ if letter.is_whitespace() && !letter.is_ascii() => "a typographic space",
        _ => return None,
    };
    Some(format!("{name} (U+{:04X})", u32::from(letter)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn names_the_line_and_the_character() {
        for (yaml, expected) in [
            ("a:\u{a0}\n  b: 1", "line 1 has a no-break space (U+00A0)"),
            ("a:\n  b\u{202f}: 1", "line 2 has a no-break space (U+202F)"),
            ("a:\n\u{3000}b: 1", "line 2 has a typographic space (U+3000)"),
            ("a:\n  -\u{a0}b", "line 2 has a no-break space (U+00A0)"),
            ("{\"a\u{200b}\":1}", "line 1 has an invisible character (U+200B)"),
        ] {
            assert_eq!(in_syntax(yaml), Some(format!("{expected}, {ADVICE}")), "{yaml:?}");
        }
    }

    #[test]
    fn comments_and_the_inside_of_values_are_not_blamed() {
        for yaml in ["# a:\u{a0}b", "a: 1 # b:\u{a0}c", "a: 10\u{a0}GB", ""] {
            assert_eq!(in_syntax(yaml), None, "{yaml:?}");
        }
    }

    #[test]
    fn a_key_is_quoted_without_the_value_that_has_joined_it() {
        assert_eq!(
            in_keys(&json!({"a": [{"password:\u{a0}secret": null}]})),
            Some(format!(
                "the key \"password:\" is followed by a no-break space (U+00A0), {ADVICE}"
            ))
        );
    }
}
