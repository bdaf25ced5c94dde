//! Adds the entries of a bot's pull request to CHANGELOG.md.

use anyhow::{Context as _, Result};

use super::ChartVersion;

const CHANGED: &str = "### Changed";

/// Adds entries under "Changed" in the section of `version`. If that is not the `current` version, the current one is published: the
/// new section goes directly above it, below what is planned for later versions.
pub(super) fn add(
    log: &str,
    current: &ChartVersion,
    version: &ChartVersion,
    entries: &[String],
) -> Result<String> {
    let mut lines: Vec<String> = log.trim_end().lines().map(str::to_owned).collect();
    lines.push(String::new());
    let find = |lines: &[String], version: &ChartVersion| {
        let start = lines.iter().position(|line| is_heading_of(line, version));
        start.with_context(|| format!("has no section \"## [{version}]\": describe what changed for users"))
    };
    if version != current {
        let published = find(&lines, current)?;
        if lines[published].contains("Unreleased") {
            lines[published] = format!("## [{current}]");
        }
        if find(&lines, version).is_err() {
            lines.splice(published..published, [format!("## [{version}]"), String::new()]);
        }
    }
    let section = find(&lines, version)?;
    let end = next_heading(&lines, section, "## ");
    let entries = entries.iter().map(|entry| format!("- {entry}."));
    if let Some(changed) = (section..end).find(|at| lines[*at] == CHANGED) {
        let last = (changed..next_heading(&lines, changed, "##")).rfind(|at| !lines[*at].is_empty());
        let after = last.unwrap_or(changed) + 1;
        lines.splice(after..after, entries);
    } else {
        let heading = [CHANGED.to_owned(), String::new()];
        lines.splice(
            end..end,
            heading.into_iter().chain(entries).chain([String::new()]),
        );
    }
    Ok(lines.join("\n"))
}

/// Such as `## [0.3.1] – 2026-12-01` or `## [Unreleased] – 0.3.1`.
pub(super) fn is_heading_of(line: &str, version: &ChartVersion) -> bool {
    let number = version.to_string();
    line.starts_with("## ")
        && line
            .split(['[', ']', ' ', '–', '(', ')'])
            .any(|word| word == number)
}

fn next_heading(lines: &[String], after: usize, start: &str) -> usize {
    (after + 1..lines.len())
        .find(|at| lines[*at].starts_with(start))
        .unwrap_or(lines.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: &str = "## [0.3.0]\n\n### Added\n\n- a\n";
    const PATCH: &str = "## [0.3.1]\n\n### Changed\n\n- New.\n\n";

    fn added(log: &str, version: &str) -> String {
        let [current, version] = ["0.3.0", version].map(|text| text.parse().unwrap());
        add(log, &current, &version, &["New".to_owned()]).unwrap()
    }

    #[test]
    fn a_patch_goes_above_a_published_version_that_is_still_called_unreleased() {
        let log = "# Changelog\n\n## [Unreleased] – 0.3.0\n\n### Added\n\n- a\n";
        assert_eq!(added(log, "0.3.1"), format!("# Changelog\n\n{PATCH}{FIRST}"));
    }

    #[test]
    fn a_patch_goes_below_a_later_version() {
        let later = "## [Unreleased] – 0.4.0\n\n### Changed\n\n- b\n\n";
        assert_eq!(
            added(&format!("{later}{FIRST}"), "0.3.1"),
            format!("{later}{PATCH}{FIRST}")
        );
    }

    #[test]
    fn an_existing_section_gets_the_entry() {
        let planned = "## [Unreleased] – 0.3.1\n\n### Changed\n\n- b\n  c\n\n### Fixed\n\n- d\n\n";
        assert_eq!(
            added(&format!("{planned}{FIRST}"), "0.3.1"),
            planned.replace("  c\n", "  c\n- New.\n") + FIRST
        );
        assert_eq!(added(FIRST, "0.3.0"), format!("{FIRST}\n### Changed\n\n- New.\n"));
    }
}
