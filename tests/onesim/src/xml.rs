//! A small XML tree for database bodies, templates and XML-RPC messages.
//!
//! It remembers whether a text came as CDATA, because OpenNebula writes template values that way and clients see the
//! difference. Attributes are dropped.

use std::fmt::{Display, Write as _};

use quick_xml::Reader;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::Event;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Element {
    pub(crate) name: String,
    pub(crate) children: Vec<Element>,
    pub(crate) text: String,
    /// Whether the text is written as CDATA.
    pub(crate) cdata: bool,
}

impl Element {
    pub(crate) fn new(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            ..Self::default()
        }
    }

    pub(crate) fn leaf(name: &str, text: impl Display) -> Self {
        Self {
            text: text.to_string(),
            ..Self::new(name)
        }
    }

    pub(crate) fn cdata(name: &str, text: impl Display) -> Self {
        Self {
            cdata: true,
            ..Self::leaf(name, text)
        }
    }

    pub(crate) fn parent(name: &str, children: impl IntoIterator<Item = Self>) -> Self {
        Self {
            children: children.into_iter().collect(),
            ..Self::new(name)
        }
    }

    /// The same element with one more child.
    pub(crate) fn with(mut self, child: Self) -> Self {
        self.children.push(child);
        self
    }

    pub(crate) fn child(&self, name: &str) -> Option<&Self> {
        self.children.iter().find(|c| c.name == name)
    }

    pub(crate) fn child_mut(&mut self, name: &str) -> Option<&mut Self> {
        self.children.iter_mut().find(|c| c.name == name)
    }

    /// The children of a child, such as the ids in `VMS`; none if the child is missing.
    pub(crate) fn items(&self, name: &str) -> &[Self] {
        self.child(name).map_or(&[], |list| &list.children)
    }

    /// The text at a path such as `TEMPLATE/CPU`; empty when there is none.
    pub(crate) fn text_at(&self, path: &str) -> &str {
        let found = path.split('/').try_fold(self, |here, name| here.child(name));
        found.map_or("", |element| &element.text)
    }

    pub(crate) fn number_at(&self, path: &str) -> Option<i64> {
        self.text_at(path).trim().parse().ok()
    }

    /// Sets the text of a child, which is added if it is missing.
    pub(crate) fn set(&mut self, name: &str, text: impl Display) {
        match self.child_mut(name) {
            Some(child) => child.text = text.to_string(),
            None => self.children.push(Self::leaf(name, text)),
        }
    }

    /// Real answers have the attributes of a template in the order of their names.
    pub(crate) fn sort(&mut self) {
        self.children.sort_by(|a, b| a.name.cmp(&b.name));
    }

    /// Replaces the first child of the same name, or appends.
    pub(crate) fn replace(&mut self, child: Self) {
        match self.child_mut(&child.name) {
            Some(old) => *old = child,
            None => self.children.push(child),
        }
    }

    /// The element as OpenNebula writes it: no blanks, `<A></A>` for an empty leaf.
    pub(crate) fn render(&self) -> String {
        let mut out = String::new();
        self.write(&mut out);
        out
    }

    fn write(&self, out: &mut String) {
        let is_empty = self.children.is_empty() && self.text.is_empty() && !self.cdata;
        if is_empty && SELF_CLOSED.contains(&&*self.name) {
            let _ = write!(out, "<{}/>", self.name);
            return;
        }
        let _ = write!(out, "<{}>", self.name);
        if self.cdata {
            out.push_str(&cdata(&self.text));
        } else {
            out.push_str(&escape(&self.text));
        }
        for child in &self.children {
            child.write(out);
        }
        let _ = write!(out, "</{}>", self.name);
    }
}

/// Elements that the real answers write as `<NAME/>` when they are empty.
const SELF_CLOSED: [&str; 3] = ["MONITORING", "HISTORY_RECORDS", "USER_TEMPLATE"];

pub(crate) fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}

/// A text as a CDATA section.
pub(crate) fn cdata(text: &str) -> String {
    format!("<![CDATA[{}]]>", text.replace("]]>", "]]]]><![CDATA[>"))
}

/// Reads the root element; `None` when the text is not well-formed.
pub(crate) fn parse(text: &str) -> Option<Element> {
    let mut reader = Reader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    let mut open: Vec<Element> = Vec::new();
    loop {
        let text = match reader.read_event().ok()? {
            Event::Start(start) => {
                open.push(Element::new(start.name().as_ref()));
                continue;
            }
            Event::End(_) => {
                let mut element = open.pop()?;
                if !element.children.is_empty() && !element.cdata {
                    element.text.clear();
                }
                match open.last_mut() {
                    Some(parent) => parent.children.push(element),
                    None => return Some(element),
                }
                continue;
            }
            Event::Text(text) => text.xml10_content().into_owned(),
            Event::CData(data) => {
                open.last_mut()?.cdata = true;
                data.xml10_content().into_owned()
            }
            Event::GeneralRef(reference) => match reference.resolve_char_ref().ok()? {
                Some(character) => character.to_string(),
                None => resolve_xml_entity(&reference)?.to_owned(),
            },
            Event::Eof => return None,
            _ => continue,
        };
        if let Some(element) = open.last_mut() {
            element.text.push_str(&text);
        } else if !text.trim().is_empty() {
            return None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_survives_parse_and_render() {
        let body = "<USER><ID>0</ID><GROUPS><ID>0</ID></GROUPS><PASSWORD><![CDATA[a<b]]></PASSWORD><TEMPLATE></TEMPLATE></USER>";
        assert_eq!(parse(body).unwrap().render(), body);
    }

    #[test]
    fn reads_entities_and_refuses_invalid_documents() {
        let document = parse("<?xml version=\"1.0\"?>\n<a x=\"1\"><b>1 &lt; 2 &#65;</b></a>").unwrap();
        assert_eq!(document.text_at("b"), "1 < 2 A");
        assert!(parse("<a><b></a>").is_none());
        assert!(parse("not xml").is_none());
    }
}
