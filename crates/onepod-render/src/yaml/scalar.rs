//! Values as YAML text that every version of YAML, Ruby's and JavaScript's, reads alike.

use std::net::Ipv4Addr;

use onepod_settings::overrides::{decimal, is_yaml_keyword};
use serde_json::Value;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Quote {
    Plain,
    Single,
    Double,
}

/// A value, or a list of them, on one line. Text gets these quotes if it can have them.
pub(super) fn inline(value: &Value, quote: Quote) -> String {
    match value {
        Value::Array(items) => {
            let quote = |item: &Value| match item {
                Value::String(text) if text.contains(',') => Quote::Single,
                _ => Quote::Plain,
            };
            let items: Vec<String> = items.iter().map(|item| inline(item, quote(item))).collect();
            format!("[{}]", items.join(", "))
        }
        Value::String(text) => self::text(text, quote),
        Value::Number(number) => decimal(number),
        other => other.to_string(),
    }
}

fn text(text: &str, quote: Quote) -> String {
    match quote {
        Quote::Plain if is_plain(text) => text.to_owned(),
        Quote::Double if !text.contains(['"', '\\']) => format!("\"{text}\""),
        _ => format!("'{}'", text.replace('\'', "''")),
    }
}

/// Whether every version of YAML reads the text as text without quotes: words, paths, URLs, addresses.
fn is_plain(text: &str) -> bool {
    let first = text.chars().next();
    let safe = |c: char| {
        c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.' | '/' | ':' | '@' | '+' | '=' | '%' | ',')
    };
    let begins =
        first.is_some_and(|c| c.is_ascii_alphabetic() || c == '/') || text.parse::<Ipv4Addr>().is_ok();
    begins && text.chars().all(safe) && !text.ends_with(':') && !is_yaml_keyword(text)
}
