//! Keeps the files with the settings of this pod's revision.
//!
//! An upgrade changes the mounted `ConfigMap` and Secret in the running pods too. A front-end that has given way to a canary would
//! otherwise start again with the very settings with which the canary fails.

use std::fs;
use std::path::PathBuf;

use onepod_os::files::{self, FileError, failed};
use onepod_os::paths::Paths;
use onepod_settings::Settings;

/// Copies the files, and returns the variables that name the copies.
pub(super) fn keep(settings: &Settings, paths: &Paths) -> Result<Vec<(&'static str, PathBuf)>, FileError> {
    // After a restart in the same container, the settings name the earlier copies.
    let read = |path| fs::read(path).map_err(failed("read", path));
    let config = settings.config().map(read).transpose()?;
    let directory = paths.own_revision();
    if directory.exists() {
        fs::remove_dir_all(&directory).map_err(failed("remove", &directory))?;
    }
    let root = directory.join("files");
    fs::create_dir_all(&root).map_err(failed("create", &root))?;
    files::private_directory(&directory)?;
    for file in settings.extra_files() {
        let path = root.join(file.place.path());
        let parent = path.parent().unwrap_or(&root);
        fs::create_dir_all(parent).map_err(failed("create", parent))?;
        files::write(&path, &file.content, file.mode())?;
    }
    let mut variables = Vec::new();
    if !settings.extra_files().is_empty() {
        variables.push(("ONEPOD_FILES", root));
    }
    if let Some(config) = config {
        let path = directory.join("config.yaml");
        files::write(&path, &config, 0o600)?;
        variables.push(("ONEPOD_CONFIG", path));
    }
    Ok(variables)
}
