//! The files of an unpacked image. Links are not followed, because they lead out of it.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use anyhow::{Context as _, Result};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EntryKind {
    File,
    Directory,
    Link,
    /// A socket, a pipe or a device.
    Other,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Entry {
    /// The path in the image, for example `/usr/bin/ruby`.
    pub(crate) path: String,
    pub(crate) kind: EntryKind,
    /// Permissions with setuid, setgid and sticky bit.
    pub(crate) mode: u32,
    pub(crate) size: u64,
}

impl Entry {
    pub(crate) fn new(path: &str, kind: EntryKind, size: u64) -> Self {
        Self {
            path: path.to_owned(),
            kind,
            mode: 0o644,
            size,
        }
    }

    pub(crate) fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }
}

/// Everything below a folder, sorted by path. A folder comes before its contents.
pub(crate) fn walk(root: &Path) -> Result<Vec<Entry>> {
    let mut entries = Vec::new();
    walk_below(root, "", &mut entries)?;
    Ok(entries)
}

fn walk_below(root: &Path, place: &str, entries: &mut Vec<Entry>) -> Result<()> {
    let folder = root.join(place.trim_start_matches('/'));
    let children = fs::read_dir(&folder).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let mut children = children.with_context(|| folder.display().to_string())?;
    children.sort_by_key(fs::DirEntry::file_name);
    for child in children {
        let path = format!("{place}/{}", child.file_name().display());
        let metadata = child.metadata().with_context(|| path.clone())?;
        let kind = match metadata.file_type() {
            kind if kind.is_dir() => EntryKind::Directory,
            kind if kind.is_file() => EntryKind::File,
            kind if kind.is_symlink() => EntryKind::Link,
            _ => EntryKind::Other,
        };
        entries.push(Entry {
            mode: metadata.mode() & 0o7777,
            ..Entry::new(&path, kind, metadata.len())
        });
        if kind == EntryKind::Directory {
            walk_below(root, &path, entries)?;
        }
    }
    Ok(())
}

#[test]
fn links_are_listed_and_not_followed() {
    let root = tempfile::tempdir().unwrap();
    fs::create_dir(root.path().join("a")).unwrap();
    fs::write(root.path().join("a/file"), "12345").unwrap();
    std::os::unix::fs::symlink("/", root.path().join("b")).unwrap();
    let entries = walk(root.path()).unwrap();
    let found: Vec<_> = entries
        .iter()
        .map(|entry| (entry.path.as_str(), entry.kind))
        .collect();
    assert_eq!(
        found,
        [
            ("/a", EntryKind::Directory),
            ("/a/file", EntryKind::File),
            ("/b", EntryKind::Link)
        ]
    );
    assert_eq!((entries[1].size, entries[1].name()), (5, "file"));
}
