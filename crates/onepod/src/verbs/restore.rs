//! `onepod restore`: restores a backup in a pod whose front-end does not run.

use std::os::unix::net::UnixStream;
use std::process::ExitCode;

use jiff::Timestamp;

use super::tools::CommandTools;
use super::{VerbResult, print, usage};
use crate::paths::Paths;
use crate::prepare;
use crate::settings::Restore;
use crate::status::StatusBoard;

/// Arguments of `onepod restore`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// latest, an id of `onepod backup list`, or a time such as "2026-12-24 18:00"
    backup: String,
    /// Replace this database although it is not empty (sqlite: one.db)
    #[arg(long, value_name = "DATABASE")]
    overwrite: Option<String>,
}

pub(crate) async fn run(args: Args, paths: &Paths) -> VerbResult {
    if UnixStream::connect(paths.control()).is_ok() {
        return Err("a front-end runs in this container: nothing was changed. Use maintenance mode, or ONEPOD_RESTORE_SNAPSHOT".into());
    }
    let request = Restore {
        snapshot: args.backup.parse().map_err(usage)?,
        token: format!("by hand, {:.0}", Timestamp::now()),
        overwrite: args.overwrite,
    };
    let tools = CommandTools::new(paths)?;
    let board = StatusBoard::new();
    if !prepare::only_restore(&request, &tools.settings, paths, &board, &tools.tools).await? {
        return Err("nothing was restored".into());
    }
    print("the next start of the front-end uses the restored database and files\n");
    Ok(ExitCode::SUCCESS)
}
