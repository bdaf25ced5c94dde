//! Writes elements whose text stays text.

/// The first character of `text` that XML 1.0 cannot carry, not even as a character reference (production `Char`, section 2.2).
#[must_use]
pub fn inexpressible(text: &str) -> Option<char> {
    text.chars().find(
        |c| matches!(c, '\0'..='\u{8}' | '\u{b}' | '\u{c}' | '\u{e}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}'),
    )
}

/// Appends `text` to `out` as character data.
///
/// A carriage return becomes a reference, because every XML reader turns a bare one into a line feed.
pub fn escape_into(out: &mut String, text: &str) {
    for character in text.chars() {
        match character {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '\r' => out.push_str("&#13;"),
            other => out.push(other),
        }
    }
}

/// `<NAME>text</NAME>`, as oned writes an object's own elements.
#[must_use]
pub fn element(name: &str, text: &(impl ToString + ?Sized)) -> String {
    let mut escaped = String::new();
    escape_into(&mut escaped, &text.to_string());
    format!("<{name}>{escaped}</{name}>")
}

/// `<NAME><![CDATA[value]]></NAME>`, as oned writes the attributes of a template, if that form can carry the value.
#[must_use]
pub fn attribute(name: &str, value: &str) -> String {
    if value.contains("]]>") || value.contains('\r') {
        return element(name, value);
    }
    format!("<{name}><![CDATA[{value}]]></{name}>")
}

/// A vector attribute of a template, such as `DISK`. Empty values are left out.
pub fn vector<K: AsRef<str>>(name: &str, values: impl IntoIterator<Item = (K, String)>) -> String {
    let values = values.into_iter().filter(|(_, value)| !value.is_empty());
    let children: String = values.map(|(key, value)| element(key.as_ref(), &value)).collect();
    format!("<{name}>{children}</{name}>")
}
