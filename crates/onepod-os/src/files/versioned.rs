//! JSON that outlives the release that wrote it: an object with the version of its format. docs/maintainers/stored-formats.md lists them.

use std::io;
use std::path::Path;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{FileError, failed};

/// A stored type. A new field with a default needs no new version, because earlier releases ignore it.
pub trait Versioned: Serialize + DeserializeOwned {
    /// The format as messages name it.
    const NAME: &'static str;
    /// The version that this release writes, and the newest that it reads.
    const VERSION: u32;
}

#[derive(Debug, thiserror::Error)]
pub enum FormatError {
    #[error(
        "{name} has format version {found}, and this image reads versions up to {known}: a newer release wrote it. Use the image \
         of that release"
    )]
    Newer {
        name: &'static str,
        found: u32,
        known: u32,
    },
    #[error("{name} is damaged: {source}")]
    Damaged {
        name: &'static str,
        source: serde_json::Error,
    },
}

/// Text without a version has version 1.
pub fn parse<T: Versioned>(text: &[u8]) -> Result<T, FormatError> {
    #[derive(Deserialize)]
    struct Header {
        version: Option<u32>,
    }
    let name = T::NAME;
    let damaged = |source| FormatError::Damaged { name, source };
    let header: Header = serde_json::from_slice(text).map_err(damaged)?;
    match header.version.unwrap_or(1) {
        found if found > T::VERSION => Err(FormatError::Newer {
            name,
            found,
            known: T::VERSION,
        }),
        _ => serde_json::from_slice(text).map_err(damaged),
    }
}

pub fn to_json<T: Versioned>(value: &T) -> serde_json::Result<String> {
    #[derive(Serialize)]
    struct Stored<'a, T> {
        version: u32,
        #[serde(flatten)]
        value: &'a T,
    }
    let version = T::VERSION;
    Ok(serde_json::to_string_pretty(&Stored { version, value })? + "\n")
}

/// `None` if the file does not exist.
pub fn load<T: Versioned>(path: &Path) -> Result<Option<T>, FileError> {
    let parsed = super::read(path)?.map(|text| parse(&text)).transpose();
    parsed.map_err(|error| failed("read", path)(io::Error::other(error)))
}

pub fn save<T: Versioned>(path: &Path, value: &T, mode: u32) -> Result<(), FileError> {
    let text = to_json(value).map_err(|error| failed("write", path)(error.into()))?;
    super::write(path, text.as_bytes(), mode)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Note {
        text: String,
    }

    impl Versioned for Note {
        const NAME: &'static str = "the note";
        const VERSION: u32 = 2;
    }

    #[test]
    fn reads_earlier_versions_and_refuses_newer_ones_by_name() {
        let note = Note { text: "a".to_owned() };
        let written = to_json(&note).unwrap();
        assert!(written.contains("\"version\": 2"), "{written}");
        for text in [
            written.as_str(),
            r#"{"text": "a"}"#,
            r#"{"version": 1, "text": "a"}"#,
        ] {
            assert_eq!(parse::<Note>(text.as_bytes()).unwrap(), note, "{text:?}");
        }
        let error = parse::<Note>(br#"{"version": 3, "lines": []}"#).unwrap_err();
        assert!(
            error.to_string().starts_with("the note has format version 3"),
            "{error}"
        );
        assert!(matches!(parse::<Note>(b"{"), Err(FormatError::Damaged { .. })));
    }
}
