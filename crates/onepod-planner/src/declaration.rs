//! The objects that a user has declared below `cloud`, and the problems for which they are refused.

use std::collections::BTreeMap;
use std::fmt;

use crate::Kind;
use crate::declared::Declared;
use crate::secrets::Secrets;

mod context;
mod ignored;
mod numbers;
mod parse;
mod read;
mod references;
mod tolerated;
mod units;
mod validate;

#[derive(Default)]
pub struct Declaration {
    pub(crate) objects: BTreeMap<(Kind, String), Declared>,
    pub(crate) secrets: Secrets,
    pub(crate) warnings: Vec<String>,
    /// Values that mean what is typed in this file, and something else among Helm's values.
    pub(crate) misread_by_helm: Vec<Problem>,
    /// Warnings about overlapping networks. Only a plan can tell whether an overlap is new.
    overlaps: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Problem {
    /// In the values, such as `cloud.networks.guests.AR[0].SIZE`.
    pub path: String,
    pub message: String,
}

/// Why nothing of a declaration is applied; never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invalid(pub Vec<Problem>);

impl Declaration {
    /// Refuses a file whose preview would differ from its deployment by Helm.
    pub fn check_as_helm_values(&self) -> Result<(), Invalid> {
        match self.misread_by_helm.as_slice() {
            [] => Ok(()),
            problems => Err(Invalid(problems.to_vec())),
        }
    }

    /// What is accepted although it may not be meant, and the objects that a plan will hold, as far as the file alone shows: a line each.
    pub fn warnings(&self) -> Vec<String> {
        let held = self.objects.iter().filter_map(|((kind, name), declared)| {
            let reason = declared.altered_secret.as_ref()?;
            Some(format!("{} is not applied: {reason}", kind.path(name)))
        });
        [held.collect(), self.warnings_of_values(), self.overlaps.clone()].concat()
    }

    /// The warnings that hold whatever exists in OpenNebula.
    pub(crate) fn warnings_of_values(&self) -> Vec<String> {
        let misread = self.misread_by_helm.iter();
        let misread = misread.map(|problem| format!("{}: {}", problem.path, problem.message));
        misread.chain(self.warnings.iter().cloned()).collect()
    }

    /// The number of objects.
    pub fn count(&self) -> usize {
        self.objects.len()
    }

    /// A message of oned or of a driver without the declared secrets.
    pub fn hide_secrets(&self, text: &str) -> String {
        self.secrets.hide_in(text)
    }

    pub(crate) fn get(&self, kind: Kind, name: &str) -> Option<&Declared> {
        self.objects.get(&(kind, name.to_owned()))
    }

    pub(crate) fn all(&self, kind: Kind) -> impl Iterator<Item = (&String, &Declared)> {
        let objects = self.objects.iter().filter(move |((other, _), _)| *other == kind);
        objects.map(|((_, name), declared)| (name, declared))
    }

    /// The `owner` of an object, if the object is declared with one.
    pub(crate) fn owner(&self, kind: Kind, name: &str) -> Option<&str> {
        self.get(kind, name)?.owner.as_deref()
    }
}

impl Problem {
    pub fn new(path: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            message: message.into(),
        }
    }
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MAX_SHOWN: usize = 50;
        let count = onepod_os::format::count(self.0.len(), "error", "errors");
        write!(f, "invalid cloud: {count}, nothing was changed")?;
        for Problem { path, message } in self.0.iter().take(MAX_SHOWN) {
            write!(f, "\n  - {path}: {message}")?;
        }
        if self.0.len() > MAX_SHOWN {
            f.write_str("\n  - …")?;
        }
        Ok(())
    }
}

impl std::error::Error for Invalid {}
