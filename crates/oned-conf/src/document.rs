//! A parsed file: the text as it was read, and the values that OpenNebula takes from it. Edits are in `edit.rs`.

use std::borrow::Cow;
use std::fmt;

use crate::contents::Contents;
use crate::error::{ParseError, ParseErrorKind};
use crate::parse;
use crate::syntax::{Attribute, Scalar, Value};
use crate::value::decode;

/// A file of OpenNebula's configuration grammar, byte for byte.
///
/// Names are compared without regard to case. The getters return what takes effect: the first attribute of a name
/// and the first key of a vector win (OpenNebula 7.0.2: `include/Template.h`, `src/parsers/template_syntax.y`).
#[derive(Clone, PartialEq, Eq)]
pub struct Document {
    pub(crate) text: String,
    pub(crate) attributes: Vec<Attribute>,
    /// The values of `attributes`, under the same numbers.
    pub(crate) contents: Contents,
}

/// What an attribute holds.
#[derive(Clone, PartialEq, Eq)]
pub enum Content<'a> {
    /// `NAME = value`
    Single(Cow<'a, str>),
    /// `NAME = [ KEY = value, … ]`, with the keys as they are written.
    Vector(Vec<(&'a str, Cow<'a, str>)>),
}

impl Document {
    /// Reads a file.
    ///
    /// Fails, with the line and the reason, where OpenNebula would refuse the file or silently misread it.
    pub fn parse(text: impl AsRef<[u8]>) -> Result<Self, ParseError> {
        let bytes = text.as_ref();
        let text = std::str::from_utf8(bytes)
            .map_err(|error| ParseError::at(bytes, error.valid_up_to(), ParseErrorKind::NotUtf8))?;
        Self::from_text(text.to_owned())
    }

    pub(crate) fn from_text(text: String) -> Result<Self, ParseError> {
        let attributes = parse::attributes(&text)?;
        let mut document = Self {
            text,
            attributes,
            contents: Contents::default(),
        };
        let mut contents = Contents::default();
        for (name, content) in document.attributes() {
            match content {
                Content::Single(value) => contents.push_single(name, &value),
                Content::Vector(keys) => {
                    let entries = keys
                        .into_iter()
                        .map(|(key, value)| (key.to_owned(), value.into_owned()));
                    contents.push_vector(name, entries);
                }
            }
        }
        document.contents = contents;
        Ok(document)
    }

    /// The text: what was read, with the edits made since.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The same as bytes.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        self.text.clone().into_bytes()
    }

    /// The value of a single attribute; `None` when the name is absent or its first attribute is a vector.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<Cow<'_, str>> {
        self.contents
            .single(self.contents.first(name)?)
            .map(Cow::Borrowed)
    }

    /// All values of a single attribute that is meant to be repeated (`VM_RESTRICTED_ATTR`), in order.
    pub fn get_all(&self, name: &str) -> impl Iterator<Item = Cow<'_, str>> {
        let numbers = self.contents.singles(name);
        numbers.filter_map(|number| self.contents.single(number).map(Cow::Borrowed))
    }

    /// A key of a vector; `None` when the first attribute of that name is not a vector or has no such key.
    #[must_use]
    pub fn get_in(&self, vector: &str, key: &str) -> Option<Cow<'_, str>> {
        self.read_key(self.contents.first(vector)?, key)
    }

    /// A key of the first of the repeated vectors whose `selector_key` has the value `selector_value`.
    #[must_use]
    pub fn get_in_where(
        &self,
        vector: &str,
        selector_key: &str,
        selector_value: &str,
        key: &str,
    ) -> Option<Cow<'_, str>> {
        self.read_key(self.contents.selected(vector, selector_key, selector_value)?, key)
    }

    /// Everything in the file, in its order and with names as written, including repetitions that have no effect.
    pub fn attributes(&self) -> impl Iterator<Item = (&str, Content<'_>)> {
        self.attributes.iter().map(|attribute| {
            let content = match &attribute.value {
                Value::Single(scalar) => Content::Single(self.read(scalar)),
                Value::Vector(vector) => Content::Vector(
                    vector
                        .entries
                        .iter()
                        .map(|entry| (&self.text[entry.key.clone()], self.read(&entry.value)))
                        .collect(),
                ),
            };
            (self.name(attribute), content)
        })
    }

    /// Whether the file has an attribute of that name, single or vector.
    #[must_use]
    pub fn contains(&self, name: &str) -> bool {
        self.contents.first(name).is_some()
    }

    pub(crate) fn name(&self, attribute: &Attribute) -> &str {
        &self.text[attribute.name.clone()]
    }

    pub(crate) fn read(&self, scalar: &Scalar) -> Cow<'_, str> {
        decode(&self.text[scalar.content()])
    }

    fn read_key(&self, number: usize, key: &str) -> Option<Cow<'_, str>> {
        self.contents.keys(number)?.get(key).map(Cow::Borrowed)
    }
}

impl fmt::Display for Document {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.text)
    }
}

/// Omits the values: one may be a database password.
impl fmt::Debug for Content<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Single(_) => formatter.write_str("Single"),
            Self::Vector(entries) => {
                let keys = entries.iter().map(|(key, _)| key);
                formatter.write_str("Vector ")?;
                formatter.debug_list().entries(keys).finish()
            }
        }
    }
}

/// Omits the text: it may hold a database password.
#[expect(clippy::missing_fields_in_debug, reason = "the contents hold the same values")]
impl fmt::Debug for Document {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Document")
            .field("bytes", &self.text.len())
            .field("attributes", &self.attributes.len())
            .finish()
    }
}
