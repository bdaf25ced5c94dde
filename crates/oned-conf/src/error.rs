//! Errors of files, values and edits.
//!
//! No error carries a value: files of this grammar hold database passwords.

/// A file that OpenNebula would refuse, or read otherwise than it looks.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {kind}")]
pub struct ParseError {
    line: usize,
    kind: ParseErrorKind,
}

impl ParseError {
    pub(crate) fn at(text: &[u8], offset: usize, kind: ParseErrorKind) -> Self {
        let before = text.get(..offset).unwrap_or(text);
        Self {
            line: before.split(|byte| *byte == b'\n').count(),
            kind,
        }
    }

    /// The line, counted from 1.
    #[must_use]
    pub fn line(&self) -> usize {
        self.line
    }

    /// What is wrong there.
    #[must_use]
    pub fn kind(&self) -> &ParseErrorKind {
        &self.kind
    }
}

/// The reasons why a file is not read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ParseErrorKind {
    /// The bytes are not UTF-8.
    #[error("the text is not UTF-8")]
    NotUtf8,
    /// A NUL byte, at which OpenNebula ends the value.
    #[error("there is a NUL byte")]
    Nul,
    /// A carriage return outside quotes; OpenNebula takes it for a part of the value.
    #[error("there is a carriage return outside quotes: lines must end in a newline alone")]
    CarriageReturn,
    /// A comment that the file ends in the middle of.
    #[error("the last line is a comment without its newline: OpenNebula would read its words as settings")]
    UnfinishedComment,
    /// `]]>` in the line of a value.
    #[error(
        "`]]>` in the line of {name}'s value: OpenNebula stops reading there and uses defaults for \
         everything below, without an error"
    )]
    CutsTheRest {
        /// The attribute or key whose value it is.
        name: String,
    },
    /// A character where a name is expected.
    #[error("{0:?} is found where a name is expected")]
    Unexpected(char),
    /// A word without `=`. It is not shown: it may be the second word of a password without quotes.
    #[error("a word is not followed by `=` (a value with a space needs double quotes)")]
    ExpectedEquals,
    /// The file ends where a value is expected.
    #[error("{name} has no value and its line does not end")]
    MissingValue {
        /// The attribute or key.
        name: String,
    },
    /// One of `= # , ]` where a value must begin.
    #[error(
        "{found:?} is found where the value of {name} is expected: OpenNebula skips it and takes what follows for the \
         value"
    )]
    MisplacedCharacter {
        /// The attribute or key.
        name: String,
        /// The character.
        found: char,
    },
    /// `KEY =` at the end of a line inside a vector.
    #[error("{key} has no value: inside a vector an empty value is written \"\"")]
    EmptyInVector {
        /// The key.
        key: String,
    },
    /// A vector inside a vector.
    #[error("{key} begins a vector inside a vector")]
    NestedVector {
        /// The key.
        key: String,
    },
    /// A comma before the closing bracket.
    #[error("the vector {vector} has a comma behind its last value")]
    TrailingComma {
        /// The vector.
        vector: String,
    },
    /// Something else than a comma behind a value.
    #[error(
        "`,` or `]` is expected behind the value of {key} in {vector} (a value with a space needs double quotes)"
    )]
    ExpectedComma {
        /// The vector.
        vector: String,
        /// The key before it.
        key: String,
    },
    /// The file ends inside a vector.
    #[error("the vector {vector} is not closed")]
    UnclosedVector {
        /// The vector.
        vector: String,
    },
}

/// Why a value cannot be written so that OpenNebula reads it back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Inexpressible {
    /// `\"` is an escaped quote, so a quoted value with `\` at its end would not end.
    #[error(
        "it ends in a backslash and has characters that need quotes: the backslash would escape the closing quote"
    )]
    TrailingBackslash,
    /// `]]>` cuts the rest of the file.
    #[error("it contains `]]>`, at which OpenNebula stops reading the file")]
    CdataEnd,
    /// NUL ends a value.
    #[error("it contains a NUL byte")]
    Nul,
}

/// Why an edit was not made; the document is unchanged. Places are `NAME` or `VECTOR/KEY`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EditError {
    /// The grammar has no way to write the value of this place.
    #[error("the value of {0} cannot be written: {1}")]
    Inexpressible(String, #[source] Inexpressible),
    /// Not a name of the grammar.
    #[error("`{0}` is not a valid name: use letters, digits and underscores")]
    Name(String),
    /// The first attribute of this name is a vector, and OpenNebula looks no further.
    #[error("{0} is a vector: name one of its keys")]
    IsVector(String),
    /// The first attribute of this name is a single value, and OpenNebula looks no further.
    #[error("{0} is a single value and has no keys")]
    IsSingle(String),
    /// A new vector would replace OpenNebula's default vector as a whole: only [`crate::Document::add_vector`] does that.
    #[error("the file has no vector {0}")]
    NoVector(String),
    /// None of the repeated vectors has the requested value in the key that selects one.
    #[error("the file has no {vector} with this {key}{present}")]
    NoSuchVector {
        /// The vectors' name.
        vector: String,
        /// The key that selects one.
        key: String,
        /// Those in the file, in words; only when the key is `NAME`.
        present: String,
    },
    /// [`crate::Document::add_vector`] for a name that the file has.
    #[error("the file already has {0}: a second one would have no effect, the first wins")]
    Exists(String),
    /// [`crate::Document::put_vector`] with a key twice.
    #[error("{0} is given twice")]
    KeyTwice(String),
    /// [`crate::Document::put_vector`] with two values for the key that selects the vector.
    #[error("{0} selects the vector and cannot get another value")]
    OtherSelector(String),
    /// The text around the value would be read otherwise after the edit.
    #[error("changing {0} would change how OpenNebula reads the text around it")]
    Interferes(String),
}
