//! Decides what makes a part of the volume that of this release without losing anything of the user's. Pure.
//!
//! Three trees are compared: the release that was here before (`old`, from its manifest), this release (`new`), and the
//! volume (`found`). Configuration files that the user has changed stay; other
//! changed files are moved aside. A plan can be interrupted after any step: the next plan has the same result.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::path::{Path, PathBuf};

use onepod_status::RemoteKind;

use super::part::Part;
use super::tree::{Entry, Tree};

/// The release before, from its manifest.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct OldRelease {
    pub(super) tree: Tree,
    /// Files that both the user and a later release have changed, with the digests of the user's files at that time.
    pub(super) conflicts: BTreeMap<PathBuf, String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    /// Move the entry out of the tree, with everything below it.
    MoveAside,
    /// Remove a file or link that a release brought.
    Remove,
    /// Remove a directory that a release brought, if it is empty.
    RemoveDirectory,
    CreateDirectory,
    /// Write this release's file or link, over a file or link that is there.
    Write,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Plan {
    /// In the order of execution.
    pub(super) steps: Vec<(Action, PathBuf)>,
    /// What differs from this release, or did until this plan.
    pub(super) differences: Vec<(PathBuf, RemoteKind)>,
    /// Conflicts that the next start must know, see [`OldRelease::conflicts`].
    pub(super) conflicts: BTreeMap<PathBuf, String>,
}

/// How to treat everything below a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Below {
    Compare,
    /// The step for the path above removes it.
    Removed,
    /// It belongs to the user and stays.
    Kept,
}

/// Plans the update. Without an old release, everything that differs counts as changed by the user. What is at the paths in `given`
/// is always replaced, even if it is configuration.
pub(super) fn plan(
    part: &Part,
    old: Option<&OldRelease>,
    new: &Tree,
    found: &Tree,
    given: &BTreeSet<&Path>,
) -> Plan {
    let mut planner = Planner {
        part,
        old,
        found,
        given,
        plan: Plan::default(),
        old_directories: Vec::new(),
    };
    let mut paths: Vec<&PathBuf> = new.keys().chain(found.keys()).collect();
    paths.sort_unstable();
    paths.dedup();
    let mut parents: Vec<(&Path, Below)> = Vec::new();
    for path in paths {
        while parents
            .last()
            .is_some_and(|(parent, _)| !path.starts_with(parent))
        {
            parents.pop();
        }
        let below = match parents.last() {
            None | Some((_, Below::Compare)) => planner.compare(path, new.get(path), found.get(path)),
            Some((_, Below::Removed)) => planner.compare(path, new.get(path), None),
            Some((_, Below::Kept)) => Below::Kept,
        };
        parents.push((path, below));
    }
    // The deepest directories come first.
    for directory in planner.old_directories.into_iter().rev() {
        planner.plan.steps.push((Action::RemoveDirectory, directory));
    }
    planner.plan
}

struct Planner<'a> {
    part: &'a Part,
    old: Option<&'a OldRelease>,
    found: &'a Tree,
    given: &'a BTreeSet<&'a Path>,
    plan: Plan,
    /// Directories of the old release that this one does not have.
    old_directories: Vec<PathBuf>,
}

impl<'a> Planner<'a> {
    fn compare(&mut self, path: &Path, new: Option<&Entry>, found: Option<&Entry>) -> Below {
        let Some(found) = found else {
            if let Some(new) = new {
                self.bring(path, new);
            }
            return Below::Removed;
        };
        match (new, found, self.old(path)) {
            (_, Entry::Mount, _) => self.keep(path, RemoteKind::Mounted),
            (Some(new), found, _) if new == found => Below::Compare,
            (Some(new), found, _) => self.replace(path, new, found),
            (None, Entry::Directory, Some(Entry::Directory)) => {
                self.old_directories.push(path.to_owned());
                Below::Compare
            }
            (None, Entry::Directory, _) | (None, _, None) => self.keep(path, RemoteKind::Added),
            (None, found, Some(old)) if old == found => {
                self.step(Action::Remove, path);
                Below::Removed
            }
            (None, ..) if self.part.is_configuration(path) => self.keep(path, RemoteKind::Changed),
            (None, ..) => {
                self.move_aside(path);
                Below::Removed
            }
        }
    }

    fn bring(&mut self, path: &Path, new: &Entry) {
        let action = match new {
            Entry::Directory => Action::CreateDirectory,
            _ => Action::Write,
        };
        self.step(action, path);
    }

    /// Handles a path that differs from this release's entry.
    fn replace(&mut self, path: &Path, new: &Entry, found: &Entry) -> Below {
        let is_configuration = self.part.is_configuration(path) && !self.given.contains(path);
        if self.is_unchanged(path, found) || (!is_configuration && self.has_release_content(path, new, found))
        {
            self.clear(path, new, found);
        } else if is_configuration {
            return self.keep_configuration(path, new, found);
        } else if self.below(path).iter().any(|(_, entry)| **entry == Entry::Mount) {
            return self.keep(path, RemoteKind::Mounted);
        } else {
            self.move_aside(path);
        }
        self.bring(path, new);
        Below::Removed
    }

    /// Removes an entry of the old release, unless writing replaces it anyway.
    fn clear(&mut self, path: &Path, new: &Entry, found: &Entry) {
        if *found == Entry::Directory {
            for (below, entry) in self.below(path).into_iter().rev() {
                match entry {
                    Entry::Directory => self.step(Action::RemoveDirectory, below),
                    _ => self.step(Action::Remove, below),
                }
            }
            self.step(Action::RemoveDirectory, path);
        } else if *new == Entry::Directory {
            self.step(Action::Remove, path);
        }
    }

    /// Keeps a configuration file that the user has changed. It is a conflict if the release has changed it too, until the
    /// user edits the file again.
    fn keep_configuration(&mut self, path: &Path, new: &Entry, found: &Entry) -> Below {
        let known = self.old.and_then(|old| old.conflicts.get(path));
        let is_known = known.is_some() && known.map(String::as_str) == found.digest();
        let release_changed = self.old.is_some() && self.old(path) != Some(new);
        if !release_changed && !is_known {
            return self.keep(path, RemoteKind::Changed);
        }
        if let Some(digest) = found.digest() {
            self.plan.conflicts.insert(path.to_owned(), digest.to_owned());
        }
        self.keep(path, RemoteKind::Conflict)
    }

    /// Whether a file has the content of a release, and only its executable bit differs.
    fn has_release_content(&self, path: &Path, new: &Entry, found: &Entry) -> bool {
        new.has_content_of(found) || self.old(path).is_some_and(|old| old.has_content_of(found))
    }

    /// Whether an entry, with everything below it, is still the old release's.
    fn is_unchanged(&self, path: &Path, found: &Entry) -> bool {
        self.old(path) == Some(found)
            && (*found != Entry::Directory
                || self
                    .below(path)
                    .into_iter()
                    .all(|(path, entry)| self.old(path) == Some(entry)))
    }

    fn below(&self, path: &Path) -> Vec<(&'a Path, &'a Entry)> {
        self.found
            .range::<Path, _>((Bound::Excluded(path), Bound::Unbounded))
            .map(|(below, entry)| (below.as_path(), entry))
            .take_while(|(below, _)| below.starts_with(path))
            .collect()
    }

    fn old(&self, path: &Path) -> Option<&'a Entry> {
        self.old?.tree.get(path)
    }

    fn step(&mut self, action: Action, path: &Path) {
        self.plan.steps.push((action, path.to_owned()));
    }

    fn move_aside(&mut self, path: &Path) {
        self.step(Action::MoveAside, path);
        self.plan
            .differences
            .push((path.to_owned(), RemoteKind::Replaced));
    }

    fn keep(&mut self, path: &Path, kind: RemoteKind) -> Below {
        self.plan.differences.push((path.to_owned(), kind));
        Below::Kept
    }
}

#[cfg(test)]
mod tests;
