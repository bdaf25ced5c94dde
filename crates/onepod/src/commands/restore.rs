//! `onepod restore`: restores a backup in a pod whose front-end does not run.

use std::os::unix::net::UnixStream;
use std::process::ExitCode;

use jiff::Timestamp;
use onepod_backup::installation::restore_marker::RestoreMarker;
use onepod_os::paths::Paths;
use onepod_prepare as prepare;
use onepod_settings::Restore;
use onepod_status::StatusBoard;

use super::tools::CommandTools;
use super::{CommandResult, print, usage};

/// Arguments of `onepod restore`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// latest, an id of `onepod backup list`, or a time such as "2026-12-24 18:00"
    backup: String,
    /// Replace this database although it is not empty (sqlite: one.db)
    #[arg(long, value_name = "DATABASE")]
    overwrite: Option<String>,
    /// The original still runs: leave its hosts, hooks, scheduled actions and remote datastores alone
    #[arg(long)]
    clone: bool,
    /// Restore the files of the volume, and keep the database
    #[arg(long, conflicts_with_all = ["overwrite", "clone"])]
    volume_only: bool,
}

pub(crate) async fn run(args: Args, paths: &Paths) -> CommandResult {
    if UnixStream::connect(paths.control()).is_ok() {
        return Err("a front-end runs in this container: nothing was changed. Use maintenance mode, or ONEPOD_RESTORE_SNAPSHOT".into());
    }
    let token = format!("{}, {}", RestoreMarker::BY_HAND, Timestamp::now());
    let request = Restore {
        // The same selection in the settings would be another request.
        selected: token.clone(),
        overwrite: args.overwrite,
        is_clone: args.clone,
        is_volume_only: args.volume_only,
        ..Restore::new(&args.backup, Some(&token)).map_err(usage)?
    };
    let tools = CommandTools::new(paths)?;
    // A pod with the values of a clone never becomes the original by hand.
    let is_clone = request.is_clone || tools.settings.restore().is_some_and(|wanted| wanted.is_clone);
    let request = Restore { is_clone, ..request };
    let board = StatusBoard::new();
    if !prepare::only_restore(&request, &tools.settings, paths, &board, &tools.tools).await? {
        return Err("nothing was restored".into());
    }
    print("the next start of the front-end uses what was restored\n");
    Ok(ExitCode::SUCCESS)
}
