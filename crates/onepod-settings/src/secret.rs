//! Text that must not be shown: passwords and keys.
//!
//! It prevents accidents, such as a `{:?}` in a log line or an error that quotes its input, and does not protect the memory of
//! this process.

use std::fmt;

/// Stands for a secret where values are shown.
pub const HIDDEN: &str = "***";

/// `Debug` does not show the text, and there is no `Display`.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// The text itself.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(hidden)")
    }
}
