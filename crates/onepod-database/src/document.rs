//! Reads and changes single attributes of the XML documents in oned's tables, and keeps all other bytes.

/// The text of the first element with this name in one of oned's documents, or an empty text.
pub fn attribute<'a>(document: &'a str, name: &str) -> &'a str {
    let (_rest, value) = take(document, name);
    value
}

/// The text of the first element with this name. oned writes its own elements before those of the template.
pub(crate) fn element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = xml.split_once(&format!("<{name}>"))?;
    let (text, _) = rest.split_once(&format!("</{name}>"))?;
    Some(text.trim_start_matches("<![CDATA[").trim_end_matches("]]>"))
}

/// The document without an attribute, and the attribute's value.
pub(crate) fn take<'a>(body: &'a str, attribute: &str) -> (String, &'a str) {
    let found = body.split_once(&format!("<{attribute}>"));
    match found.and_then(|(before, rest)| Some((before, rest.split_once(&format!("</{attribute}>"))?))) {
        Some((before, (value, after))) => (
            format!("{before}{after}"),
            value.trim_start_matches("<![CDATA[").trim_end_matches("]]>"),
        ),
        None => (body.to_owned(), ""),
    }
}

pub(crate) fn put(body: &str, attribute: &str, value: &str) -> Option<String> {
    let (head, template) = body.split_once("<TEMPLATE>")?;
    Some(format!(
        "{head}<TEMPLATE><{attribute}><![CDATA[{value}]]></{attribute}>{template}"
    ))
}
