//! Takes an element apart, and refuses one of another form.

use one_objects::xml::{Element, is_space, shorten};

use crate::read_error::ReadError;

pub(crate) trait Shape: Sized {
    /// The element itself, if it has this name.
    fn named(self, name: &str) -> Result<Self, ReadError>;

    /// The child elements, between which only white space is allowed.
    fn into_children(self) -> Result<Vec<Self>, ReadError>;

    /// The only child, which must have this name.
    fn into_child(self, name: &str) -> Result<Self, ReadError>;

    /// The text, if there are no children.
    fn into_text(self) -> Result<String, ReadError>;
}

impl Shape for Element {
    fn named(self, name: &str) -> Result<Self, ReadError> {
        if self.name == name {
            Ok(self)
        } else {
            Err(ReadError::WrongElement(shorten(&self.name), name.to_owned()))
        }
    }

    fn into_children(self) -> Result<Vec<Self>, ReadError> {
        if self.text.trim_matches(is_space).is_empty() {
            Ok(self.children)
        } else {
            Err(ReadError::TextAmongElements(shorten(&self.name)))
        }
    }

    fn into_child(self, name: &str) -> Result<Self, ReadError> {
        let mut children = self.into_children()?.into_iter();
        let missing = || ReadError::Missing(name.to_owned());
        let child = children.next().ok_or_else(missing)?.named(name)?;
        match children.next() {
            None => Ok(child),
            Some(other) => Err(ReadError::ExtraElement(shorten(&other.name))),
        }
    }

    fn into_text(self) -> Result<String, ReadError> {
        match self.children.first() {
            None => Ok(self.text),
            Some(child) => Err(ReadError::ElementInValue(shorten(&child.name))),
        }
    }
}

// An answer may hold passwords, and errors are logged.
#[test]
fn errors_quote_only_the_beginning_of_a_name() {
    let long = "x".repeat(1000);
    for text in [format!("<{long}/>"), format!("<a><{long}/></a>")] {
        let root = Element::parse(&text).unwrap();
        let error = root.named("a").and_then(Element::into_text).unwrap_err();
        assert!(error.to_string().len() < 200, "{error}");
    }
}
