//! Converts a section of CHANGELOG.md to Artifact Hub's list of changes
//! (artifacthub.io/docs/topics/annotations/helm, `artifacthub.io/changes`).

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::ChartVersion;
use super::changelog::is_heading_of;

/// The kinds of changes in Artifact Hub. Headings begin with one of them.
const KINDS: [&str; 6] = ["added", "changed", "deprecated", "removed", "fixed", "security"];

/// Fails if the section is missing or empty, or has a heading of another kind.
pub(super) fn of(changelog: &str, version: &ChartVersion) -> Result<Vec<Value>> {
    let number = version.to_string();
    let mut lines = changelog.lines().skip_while(|line| !is_heading_of(line, version));
    lines
        .next()
        .with_context(|| format!("has no section \"## [{number}]\": describe what changed for users"))?;
    let mut changes: Vec<(String, String)> = Vec::new();
    let mut kind = String::new();
    for line in lines.take_while(|line| !line.starts_with("## ")) {
        if let Some(heading) = line.strip_prefix("### ") {
            kind = heading.split(' ').next().unwrap_or_default().to_lowercase();
        } else if let Some(text) = line.strip_prefix("- ") {
            ensure!(
                KINDS.contains(&kind.as_str()),
                "{number}: the heading \"### {kind}\" above \"{line}\" must begin with one of {}",
                KINDS.join(", ")
            );
            changes.push((kind.clone(), text.to_owned()));
        } else if let (Some(more), Some((_, text))) = (line.strip_prefix("  "), changes.last_mut()) {
            text.push(' ');
            text.push_str(more);
        }
    }
    ensure!(
        !changes.is_empty(),
        "{number}: the section has no changes: describe what changed for users"
    );
    let list = changes.into_iter();
    Ok(list
        .map(|(kind, text)| json!({"kind": kind, "description": text.replace("**", "")}))
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_version(text: &str, version: &str) -> Result<Vec<Value>> {
        of(text, &version.parse().unwrap())
    }

    #[test]
    fn converts_a_section() {
        let log = "# Changelog\n\n## [Unreleased] – 0.4.0\n\nWords.\n\n### Added\n\n- **One**: \"a\"\n  and b.\n\nNo change.\n\n### Changed from 0.2.6\n\n- Two\n\n\
                   ## [0.3.10] – 2026-01-01\n\n### Security\n\n- Three\n\n## [0.3.1]\n\n### Fixed\n\n- Four\n";
        assert_eq!(
            of_version(log, "0.4.0").unwrap(),
            [
                json!({"kind": "added", "description": "One: \"a\" and b."}),
                json!({"kind": "changed", "description": "Two"})
            ]
        );
        assert_eq!(
            of_version(log, "0.3.1").unwrap(),
            [json!({"kind": "fixed", "description": "Four"})],
            "not the section of 0.3.10"
        );
    }

    #[test]
    fn refuses_missing_and_empty_sections() {
        let refused = |text: &str| of_version(text, "0.4.0").unwrap_err().to_string();
        assert!(refused("# x\n").contains("has no section \"## [0.4.0]\""));
        assert!(refused("## [0.4.0]\n\n## [0.3.0]\n### Added\n- x\n").contains("has no changes"));
        assert!(refused("## [0.4.0]\n- x\n").contains("must begin with one of"));
        assert!(refused("## [0.4.0]\n### Better\n- x\n").contains("\"### better\""));
    }
}
