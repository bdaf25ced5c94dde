//! The operator's files in `remotes/etc`, which stay as they are and so miss the new keys of this release.

use std::collections::BTreeSet;
use std::path::Path;

use onepod_os::error::BoxError;

use super::{Finding, Survey, Topic};
use crate::import::machine::{effective_lines, read_text};
use crate::import::source::files_below;

const FOLDER: &str = "remotes/etc";

pub(super) fn findings(survey: &Survey<'_>) -> Result<Vec<Finding>, BoxError> {
    let mut findings = Vec::new();
    for name in files_below(&survey.home.join(FOLDER))? {
        if survey.is_given_remote(&format!("etc/{name}")) {
            continue;
        }
        let read = |home: &Path| read_text(&home.join(FOLDER).join(&name)).map(Option::unwrap_or_default);
        let (own, release) = (read(survey.home)?, read(&survey.paths.pristine_data())?);
        // The operator may have made a key a comment on purpose.
        let known: BTreeSet<_> = own.lines().filter_map(key).collect();
        let missing: Vec<_> = effective_lines(&release)
            .filter(|line| key(line).is_some_and(|key| !known.contains(key)))
            .map(str::trim)
            .collect();
        if !missing.is_empty() {
            findings.push(Finding::blocking(Topic::Drivers, format!(
                "/var/lib/one/{FOLDER}/{name} stays as you have it. Add the new settings of this release on the old machine: `{}`.",
                missing.join("`, `")
            )));
        }
    }
    Ok(findings)
}

/// Of a line of shell or YAML.
fn key(line: &str) -> Option<&str> {
    let (start, _) = line
        .trim_start_matches([' ', '\t', '#', ':'])
        .split_once(['=', ':'])?;
    start.split_whitespace().next_back()
}
