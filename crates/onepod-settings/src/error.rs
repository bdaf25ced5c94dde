//! Errors in the settings: the setting, where its value came from, what is wrong, and what to do about it.

use std::fmt;
use std::path::{Path, PathBuf};

use super::table::TABLE;

/// Where a value came from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Origin {
    Unset,
    /// The environment variable of the setting's own name.
    Environment,
    /// A file, and the environment variable that names it.
    File {
        variable: String,
        path: PathBuf,
    },
    /// The pod's host name.
    Pod,
}

impl Origin {
    pub(crate) fn file(variable: impl Into<String>, path: &Path) -> Self {
        Self::File {
            variable: variable.into(),
            path: path.to_owned(),
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unset => f.write_str("not set"),
            Self::Environment => f.write_str("environment"),
            Self::File { variable, path } => write!(f, "{variable}={}", path.display()),
            Self::Pod => f.write_str("the pod's host name"),
        }
    }
}

/// One error: `problem` is a clause, `advice` a sentence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigError {
    pub(super) setting: String,
    origin: Origin,
    problem: String,
    advice: String,
}

impl ConfigError {
    pub(crate) fn new(
        setting: impl Into<String>,
        origin: Origin,
        problem: impl Into<String>,
        advice: impl Into<String>,
    ) -> Self {
        Self {
            setting: setting.into(),
            origin,
            problem: problem.into(),
            advice: advice.into(),
        }
    }

    /// An error in the file that `ONEPOD_CONFIG` names.
    pub fn in_overrides(path: &Path, problem: &str) -> Self {
        let origin = Origin::file("ONEPOD_CONFIG", path);
        Self::new(
            "ONEPOD_CONFIG",
            origin,
            problem.trim_end_matches('.'),
            "Correct the file.",
        )
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            setting,
            origin,
            problem,
            advice,
        } = self;
        let end = if problem.ends_with('?') { "" } else { "." };
        write!(f, "{setting} ({origin}): {problem}{end} {advice}")
    }
}

/// Every error in the settings of one start, in the order of the table of settings; never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigErrors(pub(super) Vec<ConfigError>);

impl ConfigErrors {
    pub fn new(mut errors: Vec<ConfigError>) -> Self {
        let position = |error: &ConfigError| TABLE.iter().position(|setting| setting.name == error.setting);
        errors.sort_by_key(|error| position(error).unwrap_or(usize::MAX));
        Self(errors)
    }
}

impl fmt::Display for ConfigErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = if self.0.len() == 1 { "" } else { "s" };
        write!(
            f,
            "invalid configuration: {} error{plural}, nothing was changed",
            self.0.len()
        )?;
        self.0.iter().try_for_each(|error| write!(f, "\n  - {error}"))
    }
}

impl std::error::Error for ConfigErrors {}
