//! XML as this crate needs it: a tree of elements with their text, and escaping.
//!
//! Attributes, comments and processing instructions are skipped. A document type and entities that XML does not predefine
//! are refused: oned sends neither, and expanding them turns a small answer into a large one.

use quick_xml::errors::IllFormedError;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesRef, Event};
use quick_xml::{Error, Reader};

/// oned's deepest answers have about 12 levels.
pub(crate) const DEPTH_LIMIT: usize = 64;

/// Why the XML of an answer cannot be read. Names of elements in it are shortened.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReadError {
    #[error("not well-formed XML: {}", describe(.0))]
    Syntax(#[from] Error),
    #[error("{0}")]
    Unexpected(&'static str),
    #[error("elements nested deeper than {DEPTH_LIMIT}")]
    TooDeep,
    #[error("an object or a text longer than {0} bytes")]
    TooLong(u64),
    #[error("&{0};, which XML does not define")]
    UnknownReference(String),
    #[error("no <{0}>")]
    Missing(String),
    #[error("<{0}> instead of <{1}>")]
    WrongElement(String, String),
    #[error("an unexpected <{0}>")]
    ExtraElement(String),
    #[error("an unexpected <{0}> in a member")]
    ExtraInMember(String),
    #[error("another element than <{0}> in the pool")]
    ExtraInPool(&'static str),
    #[error("<{0}> inside a plain value")]
    ElementInValue(String),
    #[error("text directly in <{0}>")]
    TextAmongElements(String),
    #[error("<{0}> has elements instead of a text")]
    NotText(String),
    #[error("{0} is not a whole number: {1}")]
    InvalidField(String, String),
    #[error("an <{0}> that is not a whole number")]
    InvalidInteger(String),
    #[error("a value of the type <{0}>, which oned does not send")]
    UnknownType(String),
}

impl From<&'static str> for ReadError {
    fn from(finding: &'static str) -> Self {
        Self::Unexpected(finding)
    }
}

/// The first character of `text` that XML 1.0 cannot carry, not even as a character reference (production `Char`,
/// section 2.2).
pub(crate) fn inexpressible(text: &str) -> Option<char> {
    text.chars().find(
        |c| matches!(c, '\0'..='\u{8}' | '\u{b}' | '\u{c}' | '\u{e}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}'),
    )
}

/// Appends `text` to `out` as character data.
///
/// A carriage return becomes a reference, because every XML reader turns a bare one into a line feed.
pub(crate) fn escape_into(out: &mut String, text: &str) {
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

/// An element. Errors of its methods quote names of elements only: the text may hold passwords.
#[derive(Debug, Default)]
pub struct Element {
    /// Its tag.
    pub name: String,
    /// All text directly inside, with CDATA sections and references resolved.
    pub text: String,
    /// In the order of the document.
    pub children: Vec<Element>,
}

impl std::str::FromStr for Element {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        parse(text).map_err(|error| error.to_string())
    }
}

impl Element {
    /// The first element at a path below this one, such as `HOST_SHARE/MAX_MEM`.
    #[must_use]
    pub fn find(&self, path: &str) -> Option<&Self> {
        path.split('/').try_fold(self, |element, name| {
            element.children.iter().find(|child| child.name == name)
        })
    }

    /// The text at a path, without white space around it. Empty if there is no such element.
    #[must_use]
    pub fn text_at(&self, path: &str) -> &str {
        self.find(path)
            .map_or("", |element| element.text.trim_matches(is_space))
    }

    /// The elements directly below a path.
    #[must_use]
    pub fn children_at(&self, path: &str) -> &[Self] {
        self.find(path).map_or(&[], |element| &element.children)
    }

    /// The element itself, if it has this name.
    pub(crate) fn named(self, name: &str) -> Result<Self, ReadError> {
        if self.name == name {
            Ok(self)
        } else {
            Err(ReadError::WrongElement(shorten(&self.name), name.to_owned()))
        }
    }

    /// The child elements, between which only white space is allowed.
    pub(crate) fn into_children(self) -> Result<Vec<Self>, ReadError> {
        if self.text.trim_matches(is_space).is_empty() {
            Ok(self.children)
        } else {
            Err(ReadError::TextAmongElements(shorten(&self.name)))
        }
    }

    /// The only child, which must have this name.
    pub(crate) fn into_child(self, name: &str) -> Result<Self, ReadError> {
        let mut children = self.into_children()?.into_iter();
        let missing = || ReadError::Missing(name.to_owned());
        let child = children.next().ok_or_else(missing)?.named(name)?;
        match children.next() {
            None => Ok(child),
            Some(other) => Err(ReadError::ExtraElement(shorten(&other.name))),
        }
    }

    /// The text, if there are no children.
    pub(crate) fn into_text(self) -> Result<String, ReadError> {
        match self.children.first() {
            None => Ok(self.text),
            Some(child) => Err(ReadError::ElementInValue(shorten(&child.name))),
        }
    }
}

/// Reads a document: exactly one root element, every element closed.
pub(crate) fn parse(text: &str) -> Result<Element, ReadError> {
    let mut reader = Reader::from_str(text);
    // `<a/>` then reads as `<a></a>`.
    reader.config_mut().expand_empty_elements = true;
    let mut open: Vec<Element> = Vec::new();
    let mut root = None;
    loop {
        let text = match reader.read_event()? {
            Event::Start(_) if root.is_some() => return Err("more than one root element".into()),
            Event::Start(_) if open.len() == DEPTH_LIMIT => return Err(ReadError::TooDeep),
            Event::Start(start) => {
                let name = start.name().as_ref().to_owned();
                open.push(Element {
                    name,
                    ..Element::default()
                });
                continue;
            }
            Event::End(_) => {
                let element = open.pop().ok_or("an element is closed that was never opened")?;
                match open.last_mut() {
                    Some(parent) => parent.children.push(element),
                    None => root = Some(element),
                }
                continue;
            }
            Event::Text(text) => text.xml10_content(),
            Event::CData(data) => data.xml10_content(),
            Event::GeneralRef(reference) => resolve(&reference)?.into(),
            Event::DocType(_) => return Err("a document type, which oned never sends".into()),
            Event::Eof if !open.is_empty() => return Err("it ends inside an element".into()),
            Event::Eof => return root.ok_or(ReadError::Unexpected("no element in it")),
            // `Empty` does not occur: such elements are expanded.
            Event::Empty(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) => continue,
        };
        match open.last_mut() {
            Some(element) => element.text.push_str(&text),
            None if text.trim_matches(is_space).is_empty() => {}
            None => return Err("text outside the root element".into()),
        }
    }
}

/// XML's white space, which is less than Unicode's.
pub(crate) fn is_space(character: char) -> bool {
    matches!(character, ' ' | '\t' | '\r' | '\n')
}

/// An element's name for a message: the server chooses its length.
pub(crate) fn shorten(name: &str) -> String {
    if name.chars().count() <= 40 {
        name.to_owned()
    } else {
        name.chars().take(40).chain(['…']).collect()
    }
}

/// quick-xml's own messages quote the names of elements in full.
fn describe(error: &Error) -> String {
    match error {
        Error::IllFormed(IllFormedError::MissingEndTag(name)) => format!("<{}> is not closed", shorten(name)),
        Error::IllFormed(IllFormedError::UnmatchedEndTag(name)) => {
            format!("</{}> closes nothing", shorten(name))
        }
        Error::IllFormed(IllFormedError::MismatchedEndTag { expected, found }) => {
            format!("<{}> is closed by </{}>", shorten(expected), shorten(found))
        }
        Error::IllFormed(IllFormedError::MissingDeclVersion(_)) => "a declaration without version".to_owned(),
        other => other.to_string(),
    }
}

/// The text behind `&name;`.
pub(crate) fn resolve(reference: &BytesRef<'_>) -> Result<String, ReadError> {
    let text = match reference.resolve_char_ref() {
        Ok(Some(character)) => Some(character.to_string()).filter(|text| inexpressible(text).is_none()),
        Ok(None) => resolve_xml_entity(reference).map(str::to_owned),
        Err(_) => None,
    };
    text.ok_or_else(|| ReadError::UnknownReference(shorten(reference)))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn root_text(xml: &str) -> Result<String, ReadError> {
        parse(xml)?.named("a")?.into_text()
    }

    #[test]
    fn joins_text_cdata_and_references() {
        for (xml, text) in [
            ("<a>x &lt;&#65;&#x42;&amp; <![CDATA[<b>]]>y</a>", "x <AB& <b>y"),
            ("<?xml version=\"1.0\"?>\r\n<!-- c --><a\tz='1'/>\n", ""),
        ] {
            assert_eq!(root_text(xml).unwrap(), text, "{xml:?}");
        }
    }

    #[test]
    fn refuses_anything_but_one_plain_document() {
        let nested = |depth: usize| format!("{}{}", "<a>".repeat(depth), "</a>".repeat(depth));
        assert!(parse(&nested(DEPTH_LIMIT)).is_ok());
        for (xml, reason) in [
            ("", "no element"),
            ("<a>", "ends inside"),
            ("<a></b>", "not well-formed XML: <a> is closed by </b>"),
            ("<a/><a/>", "more than one root"),
            ("<a/>x", "outside"),
            ("<a>&b;</a>", "does not define"),
            ("<a>&#0;</a>", "does not define"),
            ("<a>&#7;</a>", "does not define"),
            ("<a>&#xD800;</a>", "does not define"),
            ("<a>&#+65;</a>", "does not define"),
            ("<a>& b</a>", "not well-formed"),
            ("<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>", "document type"),
            (&nested(DEPTH_LIMIT + 1), "deeper"),
        ] {
            let found = root_text(xml).unwrap_err().to_string();
            assert!(found.contains(reason), "{xml}: {found}");
        }
    }

    // An answer may hold passwords, and errors are logged.
    #[test]
    fn errors_quote_only_the_beginning_of_a_name() {
        let long = "x".repeat(1000);
        for text in [
            format!("<a></{long}>"),
            format!("<{long}></a>"),
            format!("</{long}>"),
            format!("<{long}>"),
            format!("<?xml {long}='1'?><a/>"),
            format!("<a>&{long};</a>"),
            format!("<a><![CDATA[{long}"),
            format!("<a b='{long}"),
            format!("<!DOCTYPE {long}"),
            format!("<{long}/>"),
            format!("<a><{long}/></a>"),
        ] {
            let error = root_text(&text).map_or_else(|error| error.to_string(), |_| String::new());
            assert!(error.len() < 200, "{error}");
        }
    }

    proptest! {
        #[test]
        fn escaped_text_is_read_back(text in any::<String>()) {
            prop_assume!(inexpressible(&text).is_none());
            let mut xml = String::from("<a>");
            escape_into(&mut xml, &text);
            xml.push_str("</a>");
            prop_assert_eq!(root_text(&xml).unwrap(), text);
        }

        #[test]
        fn no_text_causes_a_panic(text in "(<|>|/|a|&|;|#|x|!|\\[|\\]|CDATA|--|\\?|'|\"| |é){0,40}") {
            let _ = parse(&text);
        }
    }
}
