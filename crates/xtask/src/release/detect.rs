//! Updates `versions.json` to the vendor's signed package indexes.
//!
//! Each release line is checked alone: a line that fails keeps its entry, and the others are updated. A new line is only reported,
//! because building it is a maintainer's decision.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;

use super::repository::{Lists, Repositories, Vendor};
use crate::versions::{Architecture, CORE, Entry, Line, Presence, Version, Versions, list, packages_of};

const ARCHITECTURES: [Architecture; 2] = [Architecture::Amd64, Architecture::Arm64];
/// The vendor never withdraws a release, so a shorter index is a fault.
const RETRY: &str = "try again later, or correct versions.json if the vendor withdrew a release";

#[derive(Debug)]
pub(crate) struct Detected {
    pub(crate) versions: Versions,
    /// A Markdown list with an item for each line.
    pub(crate) report: String,
    /// The lines that could not be checked.
    pub(crate) failed: Vec<Line>,
    /// The lines that the vendor publishes and `versions.json` does not have.
    pub(crate) new: Vec<Line>,
}

pub(crate) fn detect(vendor: &Vendor, before: &Versions) -> Result<Detected> {
    let repositories = Repositories::open(vendor)?;
    let mut versions = before.clone();
    let mut items = Vec::new();
    let mut failed = Vec::new();
    let mut new = Vec::new();
    for (line, entry) in before.lines() {
        match check(&repositories, line, entry) {
            Ok((entry, text)) => {
                versions = versions.with(line, entry);
                items.push(format!("- {line}: {text}"));
            }
            Err(error) => {
                failed.push(line);
                items.push(format!(
                    "- {line}: **failed**, stays at {}: {error:#}",
                    entry.version
                ));
            }
        }
    }
    if let Some((newest, entry)) = before.lines().next_back() {
        for line in newest.successors() {
            match read(&repositories, &line.to_string(), line, entry) {
                Ok(None) => {}
                Ok(Some(index)) => {
                    if let Some(version) = index.newest() {
                        new.push(line);
                        items.push(format!("- {line}: new line with {version}, which is not built"));
                    }
                }
                Err(error) => {
                    failed.push(line);
                    items.push(format!("- {line}: **failed**: {error:#}"));
                }
            }
        }
    }
    Ok(Detected {
        versions,
        report: items.join("\n"),
        failed,
        new,
    })
}

/// Reads the repository of a line. If there is none, the repository of its release.
fn check(repositories: &Repositories, line: Line, entry: &Entry) -> Result<(Entry, String)> {
    if let Some(index) = read(repositories, &line.to_string(), line, entry)? {
        return update(line, entry, &index);
    }
    let index = read(repositories, &entry.version.to_string(), line, entry)?;
    let index = index.context("the vendor has neither a repository of the line nor of the release (404)")?;
    let (entry, text) = update(line, entry, &index)?;
    Ok((
        entry,
        format!("{text}; the line has no repository, newer releases are not found"),
    ))
}

/// What matters of a package index.
#[derive(Debug)]
struct Index {
    /// When it was signed.
    date: Timestamp,
    /// Without pre-releases and packages of other lines.
    packages: BTreeSet<(Architecture, String, Version)>,
}

fn read(repositories: &Repositories, name: &str, line: Line, entry: &Entry) -> Result<Option<Index>> {
    let lists = repositories.read(&format!("{name}/{}", entry.distribution))?;
    lists.map(|lists| Index::of(&lists, line)).transpose()
}

impl Index {
    fn of(lists: &Lists, line: Line) -> Result<Self> {
        let names: Vec<&str> = packages_of(line).into_iter().map(|(name, _)| name).collect();
        let mut packages = BTreeSet::new();
        for architecture in ARCHITECTURES {
            for (name, version) in lists.versions(&names, architecture)? {
                let release = Version::of_package(&version);
                let release = release.filter(|release| release.line() == line && !release.is_preview());
                packages.extend(release.map(|release| (architecture, name, release)));
            }
        }
        Ok(Self {
            date: lists.date()?,
            packages,
        })
    }

    fn newest(&self) -> Option<Version> {
        let core = self.packages.iter().filter(|(_, name, _)| name == CORE);
        core.map(|(_, _, version)| *version).max()
    }
}

/// The new entry of a line, and a description for people.
fn update(line: Line, before: &Entry, index: &Index) -> Result<(Entry, String)> {
    let version = index.newest().context("the index has no release of this line")?;
    let present = before.version;
    ensure!(
        version >= present,
        "the newest release in the index is {version}: {RETRY}"
    );
    if let Some(last) = before.index {
        ensure!(
            index.date >= last,
            "the index was signed on {}, and a newer one of {last} was already accepted: a mirror is outdated, or somebody replays an \
             old index",
            index.date
        );
    }
    let missing = |architecture: Architecture, presence: Presence| -> Vec<&str> {
        let wanted = packages_of(line).into_iter().filter(|(_, of)| *of == presence);
        wanted
            .map(|(name, _)| name)
            .filter(|name| {
                !index
                    .packages
                    .contains(&(architecture, (*name).to_owned(), version))
            })
            .collect()
    };
    let complete = |architecture: &Architecture| missing(*architecture, Presence::Always).is_empty();
    let architectures: BTreeSet<Architecture> = ARCHITECTURES.into_iter().filter(complete).collect();
    ensure!(
        !architectures.is_empty(),
        "{version} is incomplete, there is no {} for amd64: the vendor may be publishing it right now, try again later",
        missing(Architecture::Amd64, Presence::Always).join(", ")
    );
    let dropped = list(before.architectures.difference(&architectures));
    ensure!(
        dropped.is_empty() || version > present,
        "{version} is no longer complete for {dropped}: {RETRY}"
    );
    let change = if version == present {
        String::new()
    } else {
        format!("{present} → ")
    };
    let mut remarks = vec![format!("{change}{version} for {}", list(&architectures))];
    if !dropped.is_empty() {
        remarks.push(format!("no longer for {dropped}"));
    }
    let absent: BTreeSet<&str> = architectures
        .iter()
        .flat_map(|architecture| missing(*architecture, Presence::Optional))
        .collect();
    remarks.extend(absent.into_iter().map(|name| format!("without {name}")));
    // The vendor signs an unchanged index again, which is not worth a commit.
    let is_unchanged = before.index.is_some() && version == present && architectures == before.architectures;
    let index = if is_unchanged {
        before.index
    } else {
        Some(index.date)
    };
    let entry = Entry {
        version,
        architectures,
        index,
        ..before.clone()
    };
    Ok((entry, remarks.join("; ")))
}

#[cfg(test)]
mod tests;
