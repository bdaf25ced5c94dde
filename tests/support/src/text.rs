//! Assertions about texts: outputs, logs and answers of the API.

use anyhow::{Result, ensure};

/// Fails unless the text contains all of these parts, and names the first one that is missing.
pub fn expect(text: &str, parts: &[&str]) -> Result<()> {
    for part in parts {
        ensure!(text.contains(part), "no {part:?} in {text}");
    }
    Ok(())
}
