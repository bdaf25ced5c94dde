//! Templates: the attributes of oned.conf, of objects, and of files for the command line tools.

use crate::xml::Element;
use one_template::{Content, SyntaxError};

pub(crate) type Pairs = Vec<(String, String)>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Value {
    Single(String),
    /// Keys in upper case, each once.
    Vector(Pairs),
}

/// Attributes in the order of the text, with names in upper case.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Template {
    pub(crate) attributes: Vec<(String, Value)>,
}

impl Template {
    /// Calls also take templates as XML.
    pub(crate) fn of_xml(root: &Element) -> Self {
        let value = |element: &Element| {
            if element.children.is_empty() {
                return Value::Single(element.text.trim().to_owned());
            }
            let has_value = |key: &&Element| key.cdata || !key.text.is_empty();
            let pair = |key: &Element| (key.name.clone(), key.text.trim().to_owned());
            Value::Vector(element.children.iter().filter(has_value).map(pair).collect())
        };
        let attributes = root
            .children
            .iter()
            .map(|child| (child.name.clone(), value(child)));
        Self {
            attributes: attributes.collect(),
        }
    }

    pub(crate) fn parse(text: &str) -> Result<Self, SyntaxError> {
        let attributes = one_template::read(text)?
            .attributes
            .into_iter()
            .map(|(name, content)| {
                let value = match content {
                    Content::Single(text) => Value::Single(text.value),
                    Content::Vector(pairs) => {
                        Value::Vector(pairs.into_iter().map(|(key, text)| (key, text.value)).collect())
                    }
                };
                (name, value)
            });
        Ok(Self {
            attributes: attributes.collect(),
        })
    }

    /// The first single value of that name, which wins.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find_map(|(n, v)| match v {
            Value::Single(v) if n == name => Some(v.as_str()),
            _ => None,
        })
    }

    /// Removes an attribute, and returns its value or an empty text.
    pub(crate) fn take(&mut self, name: &str) -> String {
        let value = self.get(name).unwrap_or_default().to_owned();
        self.attributes.retain(|(known, _)| known != name);
        value
    }

    pub(crate) fn set(&mut self, name: &str, value: impl Into<String>) {
        self.attributes.retain(|(known, _)| known != name);
        self.attributes
            .push((name.to_owned(), Value::Single(value.into())));
    }

    pub(crate) fn vectors(&self, name: &str) -> impl Iterator<Item = &Pairs> {
        self.attributes.iter().filter_map(move |(n, v)| match v {
            Value::Vector(pairs) if n == name => Some(pairs),
            _ => None,
        })
    }

    /// A key of the first vector of that name.
    pub(crate) fn get_in(&self, name: &str, key: &str) -> Option<&str> {
        self.vectors(name).next().and_then(|pairs| get(pairs, key))
    }

    /// The attributes as children of an element, values as CDATA, sorted by name like in real answers.
    pub(crate) fn to_xml(&self, root: &str) -> Element {
        let mut element = Element::new(root);
        for (name, value) in &self.attributes {
            element.children.push(match value {
                Value::Single(text) => Element::cdata(name, text),
                Value::Vector(pairs) => {
                    let mut child = Element::parent(name, pairs.iter().map(|(k, v)| Element::cdata(k, v)));
                    child.sort();
                    child
                }
            });
        }
        element.sort();
        element
    }
}

/// The value of a key of a vector.
pub(crate) fn get<'a>(pairs: &'a Pairs, key: &str) -> Option<&'a str> {
    pairs.iter().find(|(k, _)| k == key).map(|(_, v)| v.as_str())
}
