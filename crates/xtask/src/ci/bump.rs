//! The pull request that adopts new releases of the vendor.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use crate::progress;
use crate::release::chart::checkout::follow;
use crate::release::detect::detect;
use crate::release::report::report;
use crate::release::repository::{Repositories, Vendor};
use crate::repo::Repo;
use crate::versions::{Version, Versions, list};

/// Updates `versions.json`, and the chart if it has another release or other architectures. Writes the body of the pull request, and prints
/// the outputs of the step: `title`, empty if nothing changed, and `new-lines`.
///
/// Fails at the end if a line could not be checked.
pub(crate) fn bump(repo: &Repo, vendor: &Vendor, body: &Path) -> Result<()> {
    let before = Versions::read(&repo.versions())?;
    let detected = detect(vendor, &before)?;
    let after = detected.versions;
    progress::aside(&detected.report);
    after.write(&repo.versions())?;
    let changes = chart_changes(&before, &after)?;
    if !changes.is_empty() {
        follow(&repo.root, &changes)?;
    }
    let mut text = format!("The vendor's signed package indexes:\n\n{}\n", detected.report);
    let repositories = Repositories::open(vendor)?;
    for releases in new_releases(&before, &after) {
        let distribution = &after.line(releases[1].line())?.distribution;
        let report = report(&repositories, distribution, releases);
        // The new release is worth a pull request even if the old packages are gone.
        text += &report.map_or_else(
            |error| format!("\nNo report: {error:#}\n"),
            |report| format!("\n{report}\n"),
        );
    }
    fs::write(body, text).with_context(|| body.display().to_string())?;
    progress::say(&format!("title={}", title(&before, &after)));
    progress::say(&format!("new-lines={}", list(&detected.new)));
    ensure!(
        detected.failed.is_empty(),
        "could not check the lines {}",
        list(&detected.failed)
    );
    Ok(())
}

/// What changes for users of the chart, as entries of the changelog.
fn chart_changes(before: &Versions, after: &Versions) -> Result<Vec<String>> {
    let release = after.default_release()?;
    let mut changes = Vec::new();
    if release != before.default_release()? {
        changes.push(format!("OpenNebula {release}"));
    }
    for ((line, old), (_, new)) in before.lines().zip(after.lines()) {
        if old.architectures != new.architectures {
            changes.push(format!(
                "The images of OpenNebula {line} are built for {}",
                list(&new.architectures)
            ));
        }
    }
    Ok(changes)
}

/// The old and the new release of each line that has one.
fn new_releases(before: &Versions, after: &Versions) -> Vec<[Version; 2]> {
    let pairs = before.lines().zip(after.lines());
    pairs
        .map(|((_, old), (_, new))| [old.version, new.version])
        .filter(|[old, new]| old != new)
        .collect()
}

fn title(before: &Versions, after: &Versions) -> String {
    let releases: Vec<Version> = new_releases(before, after)
        .into_iter()
        .map(|[_, new]| new)
        .collect();
    if before == after {
        String::new()
    } else if releases.is_empty() {
        "chore(image): package indexes and architectures of OpenNebula".to_owned()
    } else {
        format!("feat(image): OpenNebula {}", list(&releases))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versions::tests::versions;
    use crate::versions::{Architecture, Entry};

    #[test]
    fn the_chart_changes_with_its_release_and_with_the_architectures_of_every_line() {
        let before = versions(&[("7.0", "7.0.0"), ("7.2", "7.2.0")]);
        let changes = |after: &Versions| chart_changes(&before, after).unwrap();
        assert!(changes(&versions(&[("7.0", "7.0.0"), ("7.2", "7.2.1")])).is_empty());
        assert_eq!(
            changes(&versions(&[("7.0", "7.0.1"), ("7.2", "7.2.0")])),
            ["OpenNebula 7.0.1"]
        );
        let line = "7.2".parse().unwrap();
        let entry = Entry {
            architectures: [Architecture::Amd64, Architecture::Arm64].into(),
            ..before.line(line).unwrap().clone()
        };
        assert_eq!(
            changes(&before.clone().with(line, entry)),
            ["The images of OpenNebula 7.2 are built for amd64, arm64"]
        );
    }

    #[test]
    fn the_title_has_the_new_releases() {
        let before = versions(&[("7.0", "7.0.0"), ("7.2", "7.2.0"), ("7.4", "7.4.0")]);
        let after = versions(&[("7.0", "7.0.1"), ("7.2", "7.2.0"), ("7.4", "7.4.2")]);
        assert_eq!(title(&before, &after), "feat(image): OpenNebula 7.0.1, 7.4.2");
        assert_eq!(title(&before, &before), "");
    }
}
