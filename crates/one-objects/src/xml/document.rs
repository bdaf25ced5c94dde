//! A tree that borrows its text, and knows where each element stands in it.

use std::borrow::Cow;
use std::ops::Range;
use std::str::FromStr;

use quick_xml::escape::unescape;
use quick_xml::events::attributes::Attributes;

use super::tokens::{self, Token};
use super::{Error, inexpressible};

/// A stored document. Unlike in an answer of the API, a character that XML cannot carry is an error: oned cannot load that object.
#[derive(Debug)]
pub struct Document<'a> {
    text: &'a str,
    /// In the order of their start tags, so an element's descendants follow it.
    elements: Vec<Entry<'a>>,
}

#[derive(Debug)]
struct Entry<'a> {
    name: &'a str,
    text: Cow<'a, str>,
    /// With both tags.
    range: Range<usize>,
    /// Between the tags. For `<A/>`, it is empty and lies at the end.
    content: Range<usize>,
    /// The index after that of its last descendant.
    next: usize,
}

impl<'a> Document<'a> {
    /// Reads exactly one root element.
    pub fn parse(text: &'a str) -> Result<Self, Error> {
        if let Some(character) = inexpressible(text) {
            return Err(Error::Character(character));
        }
        let mut elements: Vec<Entry<'a>> = Vec::new();
        let mut open: Vec<usize> = Vec::new();
        tokens::each_of_root(text, |token, bytes| {
            match (token, open.last().copied()) {
                (Token::Open(tag), _) => {
                    open.push(elements.len());
                    elements.push(Entry {
                        name: &text[bytes.start + "<".len()..][..tag.name().len()],
                        text: Cow::default(),
                        content: bytes.end..bytes.end,
                        range: bytes,
                        next: 0,
                    });
                }
                (Token::Text(piece), Some(index)) => elements[index].text += piece.resolve()?,
                (Token::Close, Some(index)) => {
                    open.pop();
                    elements[index].content.end = bytes.start;
                    elements[index].range.end = bytes.end;
                    elements[index].next = elements.len();
                }
                _ => {}
            }
            Ok(())
        })?;
        Ok(Self { text, elements })
    }

    /// The object that the document describes.
    #[must_use]
    pub fn root(&self) -> Node<'_> {
        Node {
            document: self,
            index: 0,
        }
    }

    /// The root and all elements below it.
    pub fn elements(&self) -> impl Iterator<Item = Node<'_>> {
        (0..self.elements.len()).map(|index| Node {
            document: self,
            index,
        })
    }

    /// All of it, as it was given.
    #[must_use]
    pub fn text(&self) -> &'a str {
        self.text
    }
}

/// An element of a [`Document`]. A path such as `TEMPLATE/NIC` begins below it.
#[derive(Debug, Clone, Copy)]
pub struct Node<'a> {
    document: &'a Document<'a>,
    index: usize,
}

impl<'a> Node<'a> {
    /// Its tag.
    #[must_use]
    pub fn name(self) -> &'a str {
        self.entry().name
    }

    /// All text directly inside, with CDATA sections and references resolved.
    #[must_use]
    pub fn text(self) -> &'a str {
        &self.entry().text
    }

    /// The element as it stands in its document.
    #[must_use]
    pub fn source(self) -> &'a str {
        &self.document.text[self.range()]
    }

    /// The elements directly inside.
    pub fn children(self) -> impl Iterator<Item = Self> {
        let child_at = move |index| (index < self.entry().next).then_some(Self { index, ..self });
        std::iter::successors(child_at(self.index + 1), move |child| {
            child_at(child.entry().next)
        })
    }

    /// The elements at a path, in the order of the document.
    #[must_use]
    pub fn all(self, path: &str) -> Vec<Self> {
        let mut found = vec![self];
        for name in path.split('/') {
            let children = found.into_iter().flat_map(Self::children);
            found = children.filter(|child| child.name() == name).collect();
        }
        found
    }

    /// The first element at a path.
    #[must_use]
    pub fn find(self, path: &str) -> Option<Self> {
        self.all(path).first().copied()
    }

    /// The text at a path. Empty if there is no such element.
    #[must_use]
    pub fn string(self, path: &str) -> &'a str {
        self.find(path).map_or("", Self::text)
    }

    /// The text at a path, if it has this form.
    #[must_use]
    pub fn number<N: FromStr>(self, path: &str) -> Option<N> {
        self.string(path).trim().parse().ok()
    }

    /// The same for all elements at a path, such as `VMS/ID`.
    #[must_use]
    pub fn numbers<N: FromStr>(self, path: &str) -> Vec<N> {
        let texts = self.all(path).into_iter().map(Self::text);
        texts.filter_map(|text| text.trim().parse().ok()).collect()
    }

    /// An attribute in XML's sense, which only libvirt's documents have.
    #[must_use]
    pub fn tag_attribute(self, name: &str) -> Option<String> {
        let entry = self.entry();
        let tag = &self.document.text[entry.range.start + "<".len()..entry.content.start - ">".len()];
        let mut attributes = Attributes::new(tag.trim_end_matches('/'), entry.name.len()).flatten();
        let found = attributes.find(|attribute| attribute.key.into_inner() == name)?;
        unescape(&found.value).ok().map(Cow::into_owned)
    }

    pub(super) fn range(self) -> Range<usize> {
        self.entry().range.clone()
    }

    /// The bytes between its tags. `None` for the form `<A/>`.
    pub(super) fn content(self) -> Option<Range<usize>> {
        let entry = self.entry();
        (entry.content.end < entry.range.end).then(|| entry.content.clone())
    }

    fn entry(self) -> &'a Entry<'a> {
        &self.document.elements[self.index]
    }
}
