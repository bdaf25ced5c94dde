//! Why an answer cannot be read.

use one_objects::xml;

use crate::error::ObjectName;

/// It quotes no text of the answer, which may hold passwords. Names of elements in it are shortened.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReadError {
    #[error(transparent)]
    Xml(#[from] xml::Error),
    #[error("{0}")]
    Unexpected(&'static str),
    #[error("{0}: {1}")]
    InObject(ObjectName, Box<Self>),
    #[error("an object or a text longer than {0} bytes")]
    TooLong(u64),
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
    #[error("a value of the unknown type <{0}>")]
    UnknownType(String),
}

impl From<&'static str> for ReadError {
    fn from(finding: &'static str) -> Self {
        Self::Unexpected(finding)
    }
}

impl ReadError {
    /// Blames the object that was being read, if its id has arrived.
    pub(crate) fn in_object(self, element: &str, id: Option<i32>) -> Self {
        match id {
            Some(id) => Self::InObject(ObjectName::new(element, id), Box::new(self)),
            None => self,
        }
    }
}
