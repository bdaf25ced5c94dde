//! Reads XML by paths, and changes single elements while all other bytes stay.

use std::collections::BTreeMap;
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

/// The element as it stands in its document.
pub(crate) fn source<'a>(node: Node<'a, 'a>) -> &'a str {
    &node.document().input_text()[node.range()]
}

/// The attributes of a template or of a vector, by their names.
pub(crate) type Values<'a> = BTreeMap<&'a str, String>;

/// Without empty ones.
pub(crate) fn values<'a>(parent: Node<'a, 'a>) -> Values<'a> {
    let children = parent.children().filter(Node::is_element);
    children
        .filter_map(|child| {
            Some((
                child.tag_name().name(),
                child.text().filter(|text| !text.is_empty())?.to_owned(),
            ))
        })
        .collect()
}

/// The attributes with these names. A later parent overrides an earlier one.
pub(crate) fn inherited<'a>(
    parents: impl IntoIterator<Item = Node<'a, 'a>>,
    names: &[impl AsRef<str>],
) -> Values<'a> {
    let all = parents.into_iter().flat_map(values);
    all.filter(|(name, _)| names.iter().any(|wanted| wanted.as_ref() == *name))
        .collect()
}

/// For pairs of a name and a path, the texts at that path, with commas between several.
pub(crate) fn copied<const N: usize>(
    object: Node<'_, '_>,
    pairs: [(&'static str, &str); N],
) -> Values<'static> {
    let texts = |path| {
        object
            .all(path)
            .iter()
            .filter_map(Node::text)
            .collect::<Vec<_>>()
            .join(",")
    };
    pairs.map(|(name, path)| (name, texts(path))).into()
}

/// A vector attribute of a template, such as `DISK`. Empty values are left out.
pub(crate) fn vector<K: AsRef<str>>(name: &str, values: impl IntoIterator<Item = (K, String)>) -> String {
    let values = values.into_iter().filter(|(_, value)| !value.is_empty());
    let children: String = values.map(|(key, value)| element(key.as_ref(), &value)).collect();
    format!("<{name}>{children}</{name}>")
}

/// The document with the changes that `change` asks for at its root.
pub(crate) fn edit(text: &str, change: impl FnOnce(Node<'_, '_>, &mut Edits)) -> Result<String, BoxError> {
    let mut edits = Edits::default();
    change(parse(text)?.root_element(), &mut edits);
    Ok(edits.apply(text))
}

/// Changes of one document, which must not overlap.
#[derive(Debug, Default)]
pub(crate) struct Edits(Vec<(Range<usize>, String)>);

impl Edits {
    pub(crate) fn set(&mut self, parent: Node<'_, '_>, name: &str, text: &(impl ToString + ?Sized)) {
        self.replace(parent, name, element(name, text));
    }

    /// Puts XML in the place of a child, or else appends it.
    pub(crate) fn replace(&mut self, parent: Node<'_, '_>, name: &str, xml: String) {
        match parent.at(name) {
            Some(child) => self.0.push((child.range(), xml)),
            None => self.append(parent, xml),
        }
    }

    /// Adds XML after the children, of which there must be one.
    pub(crate) fn append(&mut self, parent: Node<'_, '_>, xml: String) {
        let end = parent.last_child().map(|last| last.range().end);
        self.0.extend(end.map(|end| (end..end, xml)));
    }

    pub(crate) fn remove<'a>(&mut self, nodes: impl IntoIterator<Item = Node<'a, 'a>>) {
        self.0
            .extend(nodes.into_iter().map(|node| (node.range(), String::new())));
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
