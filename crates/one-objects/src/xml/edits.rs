//! Changes single elements of a document, while all other bytes stay.

use std::collections::BTreeSet;
use std::ops::Range;

use super::{Document, Error, Node, element};

/// The document with the changes that `change` asks for at its root.
pub fn edit(text: &str, change: impl FnOnce(Node<'_>, &mut Edits)) -> Result<String, Error> {
    let document = Document::parse(text)?;
    let mut edits = Edits::default();
    change(document.root(), &mut edits);
    Ok(edits.apply(&document))
}

/// Changes of one document. The first replacement of an element makes other changes of it and inside it void.
#[derive(Debug, Default)]
pub struct Edits {
    replacements: Vec<(Range<usize>, String)>,
    /// The positions of the elements `<A/>` that have become `<A></A>`.
    expanded: BTreeSet<usize>,
}

impl Edits {
    /// Gives a child this text, or else appends such a child.
    pub fn set(&mut self, parent: Node<'_>, name: &str, text: &(impl ToString + ?Sized)) {
        self.replace(parent, name, element(name, text));
    }

    /// Puts XML in the place of a child, or else appends it.
    pub fn replace(&mut self, parent: Node<'_>, name: &str, xml: String) {
        match parent.find(name) {
            Some(child) => self.swap(child, xml),
            None => self.append(parent, xml),
        }
    }

    /// Puts XML in the place of this element.
    pub fn swap(&mut self, node: Node<'_>, xml: String) {
        self.replacements.push((node.range(), xml));
    }

    /// Adds XML before the children.
    pub fn prepend(&mut self, parent: Node<'_>, xml: String) {
        self.insert(parent, |content| content.start, xml);
    }

    /// Adds XML after the children.
    pub fn append(&mut self, parent: Node<'_>, xml: String) {
        self.insert(parent, |content| content.end, xml);
    }

    /// Removes these elements.
    pub fn remove<'a>(&mut self, nodes: impl IntoIterator<Item = Node<'a>>) {
        for node in nodes {
            self.swap(node, String::new());
        }
    }

    /// The changed text of the document that the nodes are from.
    #[must_use]
    pub fn apply(mut self, document: &Document<'_>) -> String {
        let text = document.text();
        self.replacements
            .sort_by_key(|(range, _)| (range.start, range.end));
        let mut changed = String::with_capacity(text.len());
        let mut position = 0;
        for (range, xml) in self.replacements {
            if range.start >= position {
                changed += &text[position..range.start];
                changed += &xml;
                position = range.end;
            }
        }
        changed + &text[position..]
    }

    fn insert(&mut self, parent: Node<'_>, choose_position: fn(Range<usize>) -> usize, xml: String) {
        if !xml.is_empty() {
            let position = parent
                .content()
                .map_or_else(|| self.expand(parent), choose_position);
            self.replacements.push((position..position, xml));
        }
    }

    /// Turns `<A/>` into `<A></A>`, and returns the position for its content.
    fn expand(&mut self, parent: Node<'_>) -> usize {
        let end = parent.range().end;
        let slash = end - "/>".len();
        if self.expanded.insert(slash) {
            self.replacements.push((slash..slash, ">".to_owned()));
            self.replacements
                .push((slash..end, format!("</{}>", parent.name())));
        }
        slash
    }
}
