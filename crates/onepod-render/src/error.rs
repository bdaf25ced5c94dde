//! Why a configuration file cannot be rendered.

use std::path::PathBuf;

use oned_conf::{EditError, ParseError};
use onepod_os::files::FileError;
use onepod_settings::ConfigErrors;

use crate::yaml::YamlError;

/// A configuration file cannot get the values of the settings.
#[derive(Debug, thiserror::Error)]
pub enum RenderError {
    /// The file cannot be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// Values of `ONEPOD_CONFIG` have a wrong type.
    #[error(transparent)]
    Config(#[from] ConfigErrors),
    /// The packages did not install the file.
    #[error("{} is missing: the image does not have all packages of OpenNebula", path.display())]
    Missing {
        /// The file.
        path: PathBuf,
    },
    /// The release does not have keys that onepod depends on.
    #[error(
        "OpenNebula {release} does not have keys that onepod reads, sets or guards: {}. Build a release of versions.json, or \
         add their new names to crates/onepod-settings/src/vendor/keys.rs",
        missing.join(", ")
    )]
    MissingKeys {
        /// The release of the image.
        release: String,
        /// Each key with its file.
        missing: Vec<String>,
    },
    /// The file is mounted and has other values.
    #[error(
        "{} is mounted into the pod, and onepod cannot write {} into it: remove the mount and set your values as \
         config.{section} of the chart (section {section} of the file that ONEPOD_CONFIG names), which changes single \
         values of this release's file; or give these keys the values of the settings in the mounted file{}",
        path.display(), keys.join(", "), super::own::fixed_values(section, keys)
    )]
    Mounted {
        /// The file.
        path: PathBuf,
        /// Its section in `ONEPOD_CONFIG`.
        section: &'static str,
        /// The keys with other values.
        keys: Vec<String>,
    },
    /// oned does not bootstrap an empty database with this value.
    #[error(
        "ONEPOD_CONFIG, {setting}: the database is empty, and oned creates its tables only as a single server, with \
         {required} here: remove the value for the first start, and set it when the front-end is ready"
    )]
    EmptyDatabase {
        /// Section, key and value.
        setting: String,
        /// The value that the key must have.
        required: &'static str,
    },
    /// The file cannot be edited.
    #[error("{}: {problem}", path.display())]
    Edit {
        /// The file.
        path: PathBuf,
        /// Why.
        #[source]
        problem: Box<Problem>,
    },
}

/// Why a file cannot be edited. `setting` is the setting's name, or the place in `ONEPOD_CONFIG`.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages say it")]
pub enum Problem {
    #[error("the file is not UTF-8")]
    NotUtf8,
    #[error(transparent)]
    Parse(#[from] ParseError),
    #[error("{setting}: {reason}")]
    Setting { setting: String, reason: EditError },
    #[error("{setting}: {reason}; to define a new one write `{vector}: {{KEY: value}}` with all of its keys")]
    NoSuchVector {
        setting: String,
        reason: Box<EditError>,
        vector: String,
    },
    #[error(
        "{setting}: the file has several {vector}, and only the first changes: write {vector}[NAME=…]/{key} with one of \
         {names}"
    )]
    Ambiguous {
        setting: String,
        vector: String,
        key: String,
        names: String,
    },
    #[error("{setting}: this release has no driver {name:?}: choose from {names}")]
    NoSuchDriver {
        setting: &'static str,
        name: String,
        names: String,
    },
    /// OpenNebula cannot work with the value.
    #[error("ONEPOD_CONFIG, {setting} {reason}")]
    Conflict { setting: String, reason: String },
    #[error("{setting} does not have its value after the edit; nothing was written")]
    NotApplied { setting: String },
    #[error("{setting}: {reason}")]
    Yaml { setting: String, reason: YamlError },
}
