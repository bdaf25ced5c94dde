//! Reads XML by paths, and changes single elements while all other bytes stay.

use std::ops::Range;
use std::str::FromStr;

use onepod_os::error::{BoxError, fail};
use quick_xml::events::Event;
use roxmltree::{Document, Node};

/// roxmltree calls itself for each level, so a damaged file could exhaust the stack.
const MAX_DEPTH: usize = 32;

pub(crate) fn parse(text: &str) -> Result<Document<'_>, BoxError> {
    let mut reader = quick_xml::Reader::from_str(text);
    let mut depth = 0_usize;
    loop {
        match reader.read_event()? {
            Event::Start(_) if depth == MAX_DEPTH => return fail("its elements are nested too deeply"),
            Event::Start(_) => depth += 1,
            Event::End(_) => depth = depth.saturating_sub(1),
            Event::Eof => return Ok(Document::parse(text)?),
            _ => {}
        }
    }
}

/// Paths such as `TEMPLATE/NIC` below an element. Namespaces do not count.
pub(crate) trait Path<'a>: Copy {
    fn all(self, path: &str) -> Vec<Node<'a, 'a>>;

    fn at(self, path: &str) -> Option<Node<'a, 'a>> {
        self.all(path).pop()
    }

    /// Empty if there is no such element.
    fn string(self, path: &str) -> &'a str {
        self.at(path).and_then(|node| node.text()).unwrap_or_default()
    }

    fn number<N: FromStr>(self, path: &str) -> Option<N> {
        self.string(path).trim().parse().ok()
    }
}

impl<'a> Path<'a> for Node<'a, 'a> {
    fn all(self, path: &str) -> Vec<Self> {
        path.split('/').fold(vec![self], |parents, name| {
            let children = parents.iter().flat_map(Node::children);
            children.filter(|child| child.tag_name().name() == name).collect()
        })
    }
}

pub(crate) fn element(name: &str, text: &(impl ToString + ?Sized)) -> String {
    format!("<{name}>{}</{name}>", quick_xml::escape::escape(text.to_string()))
}

/// Changes of one document, which must not overlap.
#[derive(Debug, Default)]
pub(crate) struct Edits(Vec<(Range<usize>, String)>);

impl Edits {
    pub(crate) fn set(&mut self, parent: Node<'_, '_>, name: &str, text: &(impl ToString + ?Sized)) {
        self.replace(parent, name, element(name, text));
    }

    /// Puts XML in the place of a child. A missing child comes after the others, of which there must be one.
    pub(crate) fn replace(&mut self, parent: Node<'_, '_>, name: &str, xml: String) {
        let end = parent.last_child().map(|last| last.range().end..last.range().end);
        let range = parent.at(name).map(|child| child.range()).or(end);
        self.0.extend(range.map(|range| (range, xml)));
    }

    pub(crate) fn apply(mut self, text: &str) -> String {
        self.0.sort_by_key(|(range, _)| (range.start, range.end));
        let mut text = text.to_owned();
        for (range, xml) in self.0.into_iter().rev() {
            text.replace_range(range, &xml);
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_finds_elements_and_not_text_that_looks_like_them() {
        let text = "<VM><T><![CDATA[<A>ä</A>]]><A/></T><A>1</A></VM>";
        let document = parse(text).unwrap();
        let mut edits = Edits::default();
        edits.set(document.root_element(), "B", "</B>");
        edits.set(document.root_element(), "A", &2);
        assert_eq!(
            edits.apply(text),
            "<VM><T><![CDATA[<A>ä</A>]]><A/></T><A>2</A><B>&lt;/B&gt;</B></VM>"
        );
    }

    #[test]
    fn deep_nesting_is_an_error() {
        assert!(
            parse(&"<a>".repeat(300_000))
                .unwrap_err()
                .to_string()
                .contains("nested")
        );
    }
}
