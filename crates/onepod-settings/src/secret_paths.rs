//! The files and directories with secrets that the settings name, wherever the user has put them.

use std::env;
use std::path::{Path, PathBuf};

use super::table::{self, Form};
use super::{Origin, Settings};

/// Settings whose value is the path of a file or directory that can contain passwords.
const PATH_SETTINGS: [&str; 3] = ["ONEPOD_CONFIG", "ONEPOD_CLOUD", "ONEPOD_CLOUD_SECRETS"];

impl Settings {
    /// The paths as they were given, so they can be relative or lead through links.
    pub fn secret_paths(&self) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        for row in &self.rows {
            let is_secret =
                table::find(row.name).is_some_and(|found| matches!(found.form, Form::Secret | Form::Url));
            match &row.origin {
                Origin::File { path, .. } if is_secret => paths.push(path.clone()),
                Origin::Environment if row.name == "ONEPOD_FILES" => {
                    paths.extend(env::split_paths(&row.value));
                }
                Origin::Environment if PATH_SETTINGS.contains(&row.name) => {
                    paths.push(row.value.clone().into());
                }
                _ => {}
            }
        }
        paths.extend(self.external_auth.password_files().cloned());
        let repository = self
            .backup
            .as_ref()
            .and_then(|backup| backup.repository.directory());
        paths.extend(repository.map(Path::to_owned));
        let identity = self.source.identity().into_iter();
        let tokens = identity.filter(|(name, _)| name.ends_with("_FILE") || name.ends_with("_CREDENTIALS"));
        paths.extend(tokens.map(|(_, path)| path.into()));
        paths
    }
}
