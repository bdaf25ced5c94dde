//! Why a text is not one of oned's documents.

use quick_xml::errors::IllFormedError;

use super::MAX_DEPTH;

/// In characters.
const MAX_QUOTED_NAME: usize = 40;

/// It quotes only the beginning of a name, and never a value, which may be a password.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The parser has refused the text, or could not read it.
    #[error("not well-formed XML: {}", describe(.0))]
    Syntax(#[from] quick_xml::Error),
    /// The text is not exactly one element.
    #[error("{0}")]
    Structure(&'static str),
    /// See [`MAX_DEPTH`].
    #[error("elements nested deeper than {MAX_DEPTH}")]
    TooDeep,
    /// A reference to an entity, or to a character that XML cannot carry.
    #[error("&{0};, which XML does not define")]
    UnknownReference(String),
    /// Such a character itself.
    #[error("the character {0:?}, which XML cannot carry")]
    Character(char),
}

/// An element's name for a message: a tenant can choose its length.
#[must_use]
pub fn shorten(name: &str) -> String {
    if name.chars().count() <= MAX_QUOTED_NAME {
        name.to_owned()
    } else {
        name.chars().take(MAX_QUOTED_NAME).chain(['…']).collect()
    }
}

/// quick-xml's own messages quote the names of elements in full.
fn describe(error: &quick_xml::Error) -> String {
    let quick_xml::Error::IllFormed(flaw) = error else {
        return error.to_string();
    };
    match flaw {
        IllFormedError::MissingEndTag(name) => format!("<{}> is not closed", shorten(name)),
        IllFormedError::UnmatchedEndTag(name) => format!("</{}> closes nothing", shorten(name)),
        IllFormedError::MismatchedEndTag { expected, found } => {
            format!("<{}> is closed by </{}>", shorten(expected), shorten(found))
        }
        IllFormedError::MissingDeclVersion(_) => "a declaration without version".to_owned(),
        _ => error.to_string(),
    }
}
