//! The render stage: writes settings into the vendor's configuration files by changing single values.
//!
//! [`plan`] reads the files of a directory and returns the changes, for `onepod check`; [`render`] writes them. `own` has the
//! values of onepod's settings for each file, `known` checks those of `ONEPOD_CONFIG` against the file of the release, and
//! `extra_files` places whole files of the user's. `protected` keeps OpenNebula from copying the front-end's secrets.
//! `attributes` edits OpenNebula's own grammar and `yaml` the files of the servers: pure functions from text to text, which read
//! their result again before anything is written. All other values, the comments and the layout stay as the packages ship them.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::fs;
use std::path::{Path, PathBuf};

use onepod_os::files::{self, mounts};
use onepod_os::paths::Paths;
use onepod_settings::overrides::{Operation, Override};
use onepod_settings::vendor::{FILES, File, Grammar};
use onepod_settings::{ConfigError, ConfigErrors, Database, Settings};

use self::known::KnownKeys;

mod attributes;
mod conflicts;
mod dropped;
mod encrypted;
mod error;
mod expected;
mod external_auth;
pub mod extra_files;
mod hypervisors;
mod known;
mod lists;
mod own;
mod protected;
mod yaml;

pub use conflicts::check_bootstrap;
pub use error::{Problem, RenderError};
pub use expected::check_keys;
pub use protected::protect_dump;
pub use yaml::YamlError;
pub use yaml::read_any as read_yaml;

/// What a start changes in OpenNebula's files.
#[derive(Debug, Default)]
pub struct Plan {
    pub changes: Vec<Change>,
    /// A sentence each.
    pub warnings: Vec<String>,
}

pub struct Change {
    pub file: &'static File,
    /// The text as the packages ship it.
    pub old: String,
    pub new: String,
}

/// Without the texts, which hold the database's password.
impl std::fmt::Debug for Change {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Change({})", self.file.path)
    }
}

/// A value for a file.
struct Edit {
    /// Where it comes from, for errors.
    setting: String,
    value: Override,
}

/// A file's text with the settings, and the keys that had other values.
#[derive(Debug)]
struct Edited {
    text: String,
    keys: Vec<String>,
    /// Problems with which OpenNebula runs, and which are therefore warnings.
    doubts: Vec<Problem>,
}

/// Edits the files below `/etc/one` and returns the paths of those that changed. Nothing is written unless every file can be
/// edited, and each is written in one step.
pub fn render(settings: &Settings, paths: &Paths) -> Result<Vec<PathBuf>, RenderError> {
    render_with_notes(settings, paths, &|text| tracing::warn!("render: {text}"))
}

/// The same, with the warnings for `note`.
pub fn render_with_notes(
    settings: &Settings,
    paths: &Paths,
    note: &dyn Fn(&str),
) -> Result<Vec<PathBuf>, RenderError> {
    let plan = plan(settings, &release(paths), &paths.etc_one(), &paths.etc_one())?;
    for warning in &plan.warnings {
        note(warning);
    }
    protected::write_list(settings, paths)?;
    let mut written = Vec::new();
    for change in plan.changes {
        let path = paths.etc_one().join(change.file.path);
        files::write(&path, change.new.as_bytes(), change.file.mode)?;
        written.push(path);
    }
    external_auth::prepare_mappings(settings.external_auth(), paths)?;
    extra_files::write_configuration(settings.extra_files(), paths)?;
    Ok(written)
}

/// What a start would change in the image's copy of the files, or `None` outside of the image. Writes nothing. Fails also if the
/// user's own files cannot be used.
pub fn preview(settings: &Settings, paths: &Paths) -> Result<Option<Plan>, RenderError> {
    let etc = paths.pristine_etc();
    if !etc.is_dir() {
        return Ok(None);
    }
    extra_files::check(settings.extra_files(), paths)?;
    conflicts::check_drivers(settings, &paths.drivers())?;
    let plan = plan(settings, &release(paths), &etc, &paths.etc_one())?;
    // The tables of a server are looked at in the stage database.
    if matches!(settings.database(), Database::Sqlite)
        && fs::metadata(paths.sqlite()).map_or(true, |found| found.len() == 0)
    {
        check_bootstrap(settings)?;
    }
    Ok(Some(plan))
}

/// What a start would change in the files of `release` below `from`, to write them below `to`. A file that is mounted there must
/// have the values already.
pub fn plan(settings: &Settings, release: &str, from: &Path, to: &Path) -> Result<Plan, RenderError> {
    let mut plan = Plan::default();
    let mut errors = external_auth::plan(settings, release, from, to, &mut plan)?;
    for file in FILES {
        let section = settings.overrides().section(file.section);
        if section.is_none() && !own::has_values(file) {
            continue;
        }
        let target = to.join(file.path);
        let is_fixed = is_fixed(&target, to);
        let path = if is_fixed { target } else { from.join(file.path) };
        let Some(old) = files::read(&path)? else {
            if file.required {
                return Err(RenderError::Missing { path });
            }
            plan.warnings.extend(section.map(|_| {
                format!(
                    "OpenNebula {release} of this image does not have {}: the values for it have no effect (ONEPOD_CONFIG, {})",
                    file.name(),
                    file.section
                )
            }));
            continue;
        };
        let failed = |problem| RenderError::Edit {
            path: path.clone(),
            problem: Box::new(problem),
        };
        let old = String::from_utf8(old).map_err(|_| failed(Problem::NotUtf8))?;
        let mut edits = own::edits(file, settings, release, &old, is_fixed).map_err(failed)?;
        if let Some(section) = section {
            let keys = KnownKeys::read(file, &old).map_err(failed)?;
            let resolved = lists::resolve(file, &section.values, &old);
            let (mut values, wrong) = typed(&keys, file, resolved.values);
            errors.extend(resolved.errors.into_iter().chain(wrong));
            plan.warnings.extend(resolved.warnings);
            let unknown = values.iter().filter_map(|one| keys.warning(one, release));
            plan.warnings.extend(unknown);
            plan.warnings
                .extend(dropped::warnings(file, &section.values, &old));
            plan.warnings.extend(conflicts::without_effect(section, settings));
            plan.warnings.extend(conflicts::fireedge_logins(section, release));
            plan.warnings.extend(conflicts::local_api(section));
            plan.warnings.extend(conflicts::moved_drivers(section));
            values.retain(|one| !own::is_for_filter(file, one));
            // A value of the user's takes precedence.
            edits.retain(|edit| values.iter().all(|one| one.place != edit.value.place));
            edits.extend(values.into_iter().map(|value| Edit {
                setting: format!("ONEPOD_CONFIG, {}: {value}", file.section),
                value,
            }));
        }
        edits.extend(hypervisors::edit(file, settings, &old).map_err(failed)?);
        encrypted::complete(file, release, &old, &mut edits).map_err(failed)?;
        if !errors.is_empty() {
            continue;
        }
        let edited = match file.grammar {
            Grammar::Attributes => attributes::edit(&old, &edits),
            Grammar::Symbols | Grammar::Yaml => yaml::edit(&old, file.grammar, &edits),
        };
        let Edited {
            text: mut new,
            keys,
            doubts,
        } = edited.map_err(failed)?;
        plan.warnings.extend(doubts.iter().map(Problem::to_string));
        match file.section {
            "oned" if is_fixed => plan
                .warnings
                .extend(protected::context_warning(&new, settings).map_err(failed)?),
            "oned" => new = protected::restrict_context(new, settings).map_err(failed)?,
            _ => {}
        }
        if new == old {
            continue;
        }
        if is_fixed {
            let section = file.section;
            return Err(RenderError::Mounted { path, section, keys });
        }
        plan.changes.push(Change { file, old, new });
    }
    match settings.config() {
        Some(path) if !errors.is_empty() => {
            let errors = errors.iter().map(|error| ConfigError::in_overrides(path, error));
            Err(ConfigErrors::new(errors.collect()).into())
        }
        _ => Ok(plan),
    }
}

/// Makes all edits in one attempt. The result of an attempt is checked only as a whole, and an error blames the last edit, so after a
/// failure a binary search finds the shortest series that fails.
fn with_first_failure<T>(
    edits: &[Edit],
    attempt: impl Fn(&[Edit]) -> Result<T, Problem>,
) -> Result<T, Problem> {
    attempt(edits).map_err(|mut problem| {
        let (mut working, mut failing) = (0, edits.len());
        while working + 1 < failing {
            let middle = working.midpoint(failing);
            match attempt(&edits[..middle]) {
                Ok(_) => working = middle,
                Err(earlier) => (failing, problem) = (middle, earlier),
            }
        }
        problem
    })
}

/// The values of a section as the file writes them, and an error for each that has a wrong type.
fn typed(keys: &KnownKeys, file: &File, given: Vec<Override>) -> (Vec<Override>, Vec<String>) {
    let mut values = Vec::new();
    let mut errors = Vec::new();
    for one in given {
        match keys.typed(&one) {
            _ if one.operation == Operation::Remove => values.push(one),
            Ok(one) => values.push(one),
            Err(problem) => errors.push(format!("{}: {problem}", file.section)),
        }
    }
    (values, errors)
}

/// Whether a file below `etc` is mounted, alone or with a folder that cannot be written.
pub fn is_fixed(path: &Path, etc: &Path) -> bool {
    let mut folders = path.ancestors().skip(1).take_while(|folder| *folder != etc);
    mounts::is_mount_point(path)
        || folders.any(|folder| mounts::is_mount_point(folder) && !mounts::is_writable(folder))
}

/// The installed release of OpenNebula.
pub fn release(paths: &Paths) -> String {
    fs::read_to_string(paths.release())
        .map_or_else(|_| "(unknown release)".to_owned(), |text| text.trim().to_owned())
}

/// The line of a release, such as (7, 4) of 7.4.1.
fn line(release: &str) -> Option<(u32, u32)> {
    let mut numbers = release.split('.').map_while(|part| part.parse().ok());
    numbers.next().zip(numbers.next())
}

#[cfg(test)]
mod tests;
