//! Checks of what a program has said.

use anyhow::{Result, bail, ensure};

/// The text must contain all of these words.
pub(crate) fn expect_words(text: &str, words: &[&str]) -> Result<()> {
    for word in words {
        ensure!(text.contains(word), "{word:?} is not in: {text}");
    }
    Ok(())
}

/// The result must be an error that has all of these words.
pub(crate) fn expect_failure<T>(result: Result<T>, words: &[&str]) -> Result<()> {
    match result {
        Ok(_) => bail!("it has succeeded"),
        Err(error) => expect_words(&format!("{error:#}"), words),
    }
}
