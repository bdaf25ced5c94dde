//! Digests of inputs, so that something is built again only when they change, and SHA-256 of bytes.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use sha2::{Digest as _, Sha256};

use crate::files;

/// The inputs of something that is built.
#[derive(Default)]
pub(crate) struct Inputs(Sha256);

impl Inputs {
    pub(crate) fn word(mut self, word: &str) -> Self {
        self.0.update((word.len() as u64).to_le_bytes());
        self.0.update(word);
        self
    }

    /// The content of a file, or the names and contents of all files in a folder.
    pub(crate) fn path(mut self, path: &Path) -> Result<Self> {
        if path.is_dir() {
            for entry in files::list(path)? {
                self = self.word(&files::name(&entry)).path(&entry)?;
            }
            return Ok(self);
        }
        let bytes = fs::read(path).with_context(|| path.display().to_string())?;
        self.0.update((bytes.len() as u64).to_le_bytes());
        self.0.update(bytes);
        Ok(self)
    }

    /// The first 16 hexadecimal digits of the digest.
    pub(crate) fn number(self) -> String {
        hexadecimal(&self.0.finalize()[..8])
    }
}

pub(crate) fn sha256(bytes: &[u8]) -> String {
    hexadecimal(&Sha256::digest(bytes))
}

fn hexadecimal(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_change_changes_the_digest() {
        let dir = tempfile::tempdir().unwrap();
        let number = || Inputs::default().path(dir.path()).unwrap().number();
        fs::create_dir(dir.path().join("a")).unwrap();
        fs::write(dir.path().join("a/x"), "1").unwrap();
        let first = number();
        assert_eq!(first, number());
        fs::write(dir.path().join("a/x"), "2").unwrap();
        let second = number();
        assert_ne!(first, second);
        fs::rename(dir.path().join("a/x"), dir.path().join("a/y")).unwrap();
        assert_ne!(second, number());
    }

    #[test]
    fn adjacent_words_are_separate() {
        assert_ne!(
            Inputs::default().word("ab").word("c").number(),
            Inputs::default().word("a").word("bc").number()
        );
    }
}
