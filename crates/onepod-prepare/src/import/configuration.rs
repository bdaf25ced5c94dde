//! What the user has changed in the old `/etc/one`, as values of the chart.
//!
//! The files are compared with those of the same release: of this image, or of the packages that the archive has as `defaults`.
//! Otherwise defaults that have changed since would look like the user's values.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_settings::external_auth::Driver;
use onepod_settings::extra_files::Place;
use onepod_settings::vendor::{LDAP, SAML};
use serde_json::{Value, json};

use super::machine::Machine;
use super::source::Source;

mod keys;
mod lists;
mod missing;
mod values;
mod whole_files;

use values::Values;

const NOT_COMPARED: &str = "Your settings are left out, because the archive lacks the original files of their release, as defaults/etc/one. \
    The script of `onepod import --archive-script` adds them.";

/// The paths in these settings need not exist on the front-end.
const OTHER_PATHS: [&str; 3] = [
    "SCRIPTS_REMOTE_DIR",
    "CONTEXT_RESTRICTED_DIRS",
    "CONTEXT_SAFE_DIRS",
];

/// It prints as YAML.
#[derive(Debug, Default)]
pub(super) struct Changes {
    sections: BTreeMap<&'static str, Values>,
    /// Whole files, by their paths below `/etc/one`.
    files: BTreeMap<String, String>,
    /// Other values of the chart, as YAML.
    chart_values: Vec<String>,
    /// The changes that a pod does not need, a sentence each.
    remarks: Vec<String>,
    /// The changes that are lost unless the operator acts.
    pub(super) unsettled: Vec<String>,
    /// Those of them without which the cloud may not work for its users.
    pub(super) essential: BTreeSet<String>,
}

struct Comparison<'a> {
    /// The operator's `/etc/one`.
    old: &'a Path,
    /// The same as the old packages have it.
    defaults: &'a Path,
    /// The same as this image has it.
    release: &'a Path,
    /// The programs of this image's drivers.
    drivers: &'a Path,
    /// The files below `/etc/one` that the pod's values already give.
    given: Vec<PathBuf>,
    machine: &'a Machine,
}

/// `is_same_release` says that this image has the release of the old front-end.
pub(super) fn changes(
    source: &Source,
    is_same_release: bool,
    settings: &Settings,
    paths: &Paths,
) -> Result<Changes, BoxError> {
    let Some(old) = &source.configuration else {
        return Ok(Changes::default());
    };
    let release = paths.pristine_etc();
    let Some(defaults) = source.defaults.as_ref().or(is_same_release.then_some(&release)) else {
        let changed = source
            .changed
            .iter()
            .flatten()
            .filter(|path| path.starts_with("/etc/one"));
        return Ok(Changes {
            unsettled: vec![NOT_COMPARED.to_owned()],
            essential: [NOT_COMPARED.to_owned()].into(),
            remarks: changed
                .map(|path| format!("{} was changed.", path.display()))
                .collect(),
            ..Changes::default()
        });
    };
    Comparison {
        old,
        defaults,
        release: &release,
        drivers: &paths.drivers(),
        given: given_files(settings),
        machine: &source.machine,
    }
    .changes()
}

fn given_files(settings: &Settings) -> Vec<PathBuf> {
    let files = settings
        .extra_files()
        .iter()
        .filter_map(|file| match &file.place {
            Place::Configuration(name) => Some(name.into()),
            Place::Remote(_) | Place::SshClient => None,
        });
    let logins = settings
        .external_auth()
        .drivers
        .iter()
        .map(|login| match login.driver {
            Driver::Ldap => LDAP.path.into(),
            Driver::Saml => SAML.path.into(),
        });
    files.chain(logins).collect()
}

impl Comparison<'_> {
    fn changes(&self) -> Result<Changes, BoxError> {
        let mut changes = Changes::default();
        keys::compare(self, &mut changes)?;
        whole_files::compare(self, &mut changes)?;
        Ok(changes)
    }
}

impl Changes {
    /// The files that the values name, each with its setting.
    pub(super) fn paths(&self) -> Vec<(String, PathBuf)> {
        let mut paths = Vec::new();
        for (section, values) in &self.sections {
            for (name, value) in values
                .iter()
                .filter(|(name, _)| !OTHER_PATHS.contains(&name.as_str()))
            {
                let parts = value
                    .as_object()
                    .into_iter()
                    .flat_map(|vector| vector.values())
                    .chain([value]);
                let words = parts.filter_map(Value::as_str).flat_map(str::split_whitespace);
                paths.extend(
                    words
                        .filter(|word| word.starts_with('/'))
                        .map(|path| (format!("config.{section}.{name}"), path.into())),
                );
            }
        }
        paths
    }
}

/// The comments come last: for Helm, a section with only comments would delete that section of another file.
impl fmt::Display for Changes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.sections.is_empty() {
            writeln!(f, "config:")?;
        }
        for file in onepod_settings::vendor::FILES {
            let Some(values) = self.sections.get(file.section) else {
                continue;
            };
            writeln!(f, "  {}:", file.section)?;
            for (name, value) in values {
                writeln!(f, "    {}: {value}", json!(name))?;
            }
        }
        if !self.files.is_empty() {
            writeln!(f, "files:")?;
        }
        for (path, content) in &self.files {
            writeln!(f, "  {}:\n    content: |2", json!(format!("/etc/one/{path}")))?;
            for line in content.lines() {
                writeln!(f, "      {}", one_line(line))?;
            }
        }
        for value in &self.chart_values {
            writeln!(f, "{value}")?;
        }
        self.unsettled
            .iter()
            .chain(&self.remarks)
            .try_for_each(|comment| writeln!(f, "# {}", one_line(comment)))
    }
}

/// Without the characters that end a line of YAML, or that YAML forbids.
fn one_line(text: &str) -> String {
    text.replace(
        |letter: char| (letter.is_control() && letter != '\t') || matches!(letter, '\u{2028}' | '\u{2029}'),
        " ",
    )
}

#[cfg(test)]
mod tests;
