//! Reads and edits oned's documents, from its API, its database or a `vm.xml`.
//!
//! A tenant chooses much of a document. oned takes any name for an attribute that XML allows, such as `A:B`, and puts a value between
//! `<![CDATA[` and `]]>` without escaping it, so a value can also add elements and comments. It only makes sure that the result is
//! well-formed. Hence:
//!
//! - A name is plain text, and there are no namespaces.
//! - Of several elements at a path, the first counts, as for oned. It writes its own elements before those of a template.
//!
//! [`Tokenizer`] decides what is accepted, for both kinds of tree and for streams. A [`Document`] borrows its text and knows where each
//! element stands, so [`Edits`] can change it. An [`Element`] owns its values, so it can come from a stream.
//!
//! Out of scope: document types and their entities. oned writes none, and expanding them turns a small text into a large one.

mod document;
mod edits;
mod element;
mod error;
mod tokens;
mod write;

pub use document::{Document, Node};
pub use edits::{Edits, edit};
pub use element::{Element, ElementBuilder};
pub use error::{Error, shorten};
pub use tokens::{MAX_DEPTH, Tag, Text, Token, Tokenizer};
pub use write::{attribute, element, escape_into, inexpressible, vector};

/// XML's white space, which is less than Unicode's.
#[must_use]
pub fn is_space(character: char) -> bool {
    matches!(character, ' ' | '\t' | '\r' | '\n')
}

#[cfg(test)]
mod tests;
