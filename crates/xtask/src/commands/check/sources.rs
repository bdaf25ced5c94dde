//! The files of the repository that lints read.

use std::fs;

use anyhow::Result;

use crate::repo::Repo;

/// A file of the repository.
#[derive(Debug)]
pub(super) struct Source {
    pub(super) path: String,
    /// The program in its `#!` line without a version, or empty.
    pub(super) interpreter: String,
}

impl Source {
    pub(super) fn new(path: &str, content: &[u8]) -> Self {
        let first = content.split(|&byte| byte == b'\n').next().unwrap_or_default();
        let line = String::from_utf8_lossy(first.strip_prefix(b"#!").unwrap_or_default());
        let mut names = line.split_whitespace().filter_map(|word| word.rsplit('/').next());
        let name = names.find(|name| *name != "env" && !name.starts_with('-'));
        let is_version = |c: char| c.is_ascii_digit() || c == '.';
        Self {
            path: path.to_owned(),
            interpreter: name.unwrap_or_default().trim_end_matches(is_version).to_owned(),
        }
    }
}

pub(super) fn sources(repo: &Repo) -> Result<Vec<Source>> {
    let read = |path: &String| Some(Source::new(path, &fs::read(repo.root.join(path)).ok()?));
    Ok(repo.files(&[])?.iter().filter_map(read).collect())
}
