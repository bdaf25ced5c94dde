//! The operator's drivers and hooks, which an import brings to one volume only. A standby with its own volume would lack them.

use onepod_os::error::BoxError;
use onepod_os::{files, format};
use serde_json::{Map, json};

use super::{Finding, Survey, Topic};
use crate::import::source::files_below;

const REMOTES: &str = "/var/lib/one/remotes";

pub(super) fn findings(survey: &Survey<'_>) -> Result<Vec<Finding>, BoxError> {
    if !survey.settings.has_own_volume() {
        return Ok(Vec::new());
    }
    let remotes = survey.home.join("remotes");
    let mut texts = Map::new();
    let mut others = Vec::new();
    for name in files_below(&remotes)? {
        if survey.is_given_remote(&name) {
            continue;
        }
        match String::from_utf8(files::read(&remotes.join(&name))?.unwrap_or_default()) {
            Ok(content) if !content.lines().any(onepod_settings::vendor::is_secret) => {
                texts.insert(format!("{REMOTES}/{name}"), json!({"content": content}));
            }
            _ => others.push(format!("{REMOTES}/{name}")),
        }
    }
    let lack = |paths: &[String]| {
        format!(
            "Each front-end has its own volume, so a standby would lack {}.",
            format::list(paths)
        )
    };
    let mut findings = Vec::new();
    if !texts.is_empty() {
        let text = lack(&texts.keys().cloned().collect::<Vec<_>>()) + " Put them into the value `files`.";
        findings.push(Finding::blocking(Topic::Drivers, text).with_values(json!({"files": texts})));
    }
    if !others.is_empty() {
        let text = lack(&others)
            + " They are binary or may have a secret, so put them into a Secret, and name that in the value `files`.";
        findings.push(Finding::blocking(Topic::Drivers, text));
    }
    Ok(findings)
}
