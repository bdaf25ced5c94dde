//! Keeps the settings of this pod's revision: its environment, and the files of `ONEPOD_CONFIG` and `ONEPOD_FILES`.
//!
//! An upgrade changes the `ConfigMap` and the Secret of the outdated pod too. A front-end that starts again in that pod, after giving
//! way to a canary or in a new container, would otherwise get the very settings with which the canary fails.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::{env, fs};

use onepod_os::files::{self, FileError, failed};
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use onepod_status::StatusBoard;
use onepod_status::rollout::Position;

pub(super) type Environment = BTreeMap<OsString, OsString>;

/// Copies the settings, unless this process already uses the copies.
pub(super) fn keep(settings: &Settings, paths: &Paths) -> Result<(), FileError> {
    let mut environment: Environment = env::vars_os().collect();
    if kept_environment(paths).as_ref() == Some(&environment) {
        return Ok(());
    }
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
    if !settings.extra_files().is_empty() {
        environment.insert("ONEPOD_FILES".into(), root.into());
    }
    if let Some(config) = config {
        let path = directory.join("config.yaml");
        files::write(&path, &config, 0o600)?;
        environment.insert("ONEPOD_CONFIG".into(), path.into());
    }
    // Last, because this file says that the copies are complete.
    let text = serde_json::json!(Vec::from_iter(environment)).to_string();
    files::write(&environment_file(paths), text.as_bytes(), 0o600)
}

/// Tells the pod's next container whether the pod is outdated, which the sidecar reports only after the settings are read.
pub(super) async fn record_position(board: StatusBoard, paths: Paths) {
    loop {
        let recorded = match board.position_changed().await {
            Position::Outdated => files::write(&paths.outdated(), b"", 0o600),
            _ => files::remove(&paths.outdated()),
        };
        if let Err(error) = recorded {
            tracing::warn!("rollout: the next container may get the settings of another revision: {error}");
        }
    }
}

/// Whether this process runs in an outdated pod, with other settings than the kept ones.
pub(super) fn is_displaced(paths: &Paths) -> bool {
    let differs = |kept: Environment| kept != env::vars_os().collect();
    paths.outdated().exists() && kept_environment(paths).is_some_and(differs)
}

pub(super) fn kept_environment(paths: &Paths) -> Option<Environment> {
    let text = files::read(&environment_file(paths)).ok()??;
    let variables: Vec<(OsString, OsString)> = serde_json::from_slice(&text).ok()?;
    Some(variables.into_iter().collect())
}

fn environment_file(paths: &Paths) -> PathBuf {
    paths.own_revision().join("environment.json")
}
