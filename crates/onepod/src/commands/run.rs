//! `onepod run`, the image's entrypoint: reads settings and services, and starts the pod.
//!
//! `onepod supervise` does the same without the preparation, for tests of a services.toml.

use std::env;
use std::path::{Path, PathBuf};

use onepod_os::paths::Paths;
use onepod_os::process::signals::StopRequests;
use onepod_prepare as prepare;
use onepod_render as render;
use onepod_settings as settings;
use onepod_supervisor::services::Config;

use super::{CommandResult, usage};
use crate::pod::restart::{self, Restart};
use crate::pod::{Pod, StartError, tasks, termination_message, volumes};

/// Prepares and supervises until a signal ends it. If a file of services is given, nothing is prepared.
pub(crate) async fn run(services: Option<PathBuf>, paths: Paths) -> CommandResult {
    let root = paths.root().to_owned();
    let outcome = start(services, paths).await;
    outcome.inspect_err(|failure| termination_message::write(&root, &failure.error.to_string()))
}

async fn start(services: Option<PathBuf>, paths: Paths) -> CommandResult {
    restart::return_to_own_revision(&paths).map_err(StartError::OwnRevision)?;
    // Before any work: the kernel drops signals for PID 1 until it handles them, and the pod would stay for its whole grace period.
    let stop = StopRequests::listen().map_err(StartError::Signals)?;
    let stop_of_restart = StopRequests::listen().map_err(StartError::Signals)?;
    let file = services.clone().unwrap_or_else(|| paths.services());
    // Programs are always looked up below /, also if tests use another root.
    let config = Config::load(&file, Path::new("/"), &tasks::builtin_names()).map_err(usage)?;
    let settings = settings::load_with_services(env::vars_os(), &config.names()).map_err(usage)?;
    if services.is_none() {
        render::preview(&settings, &paths).map_err(usage)?;
    }
    let pod = Pod::start(&settings, paths, stop)?;
    for warning in tasks::ignored_variables(&config, &settings) {
        tracing::warn!("{warning}");
    }
    let config = config.with_settings(&settings);
    if services.is_some() {
        return Ok(pod.run(config, None, async { Ok(None) }).await);
    }
    let board = pod.context.board.clone();
    let paths = pod.context.paths.clone();
    tokio::spawn(volumes::watch(paths.clone(), board.clone()));
    let tools = pod.context.tools();
    let stages = async {
        // On the heap, which is free again when the services run.
        let prepared = Box::pin(prepare::prepare(&settings, &paths, &board, &tools)).await;
        prepared.map(Some)
    };
    let restart = Restart::new(&settings, &paths, stop_of_restart);
    Ok(pod.run(config, Some(restart), stages).await)
}
