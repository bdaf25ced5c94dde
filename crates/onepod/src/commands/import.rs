//! `onepod import`: takes over an OpenNebula that ran without this image, in a pod whose front-end does not run.

use std::env;
use std::io;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::ExitCode;

use onepod_os::paths::Paths;
use onepod_prepare::import::{self, Request};
use onepod_status::StatusBoard;

use super::tools::CommandTools;
use super::{CommandResult, print};

/// Arguments of `onepod import`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Archive (tar), directory or dump; - is standard input
    source: PathBuf,
    /// Replace this database although it is not empty (sqlite: one.db)
    #[arg(long, value_name = "DATABASE")]
    overwrite: Option<String>,
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    if UnixStream::connect(paths.control()).is_ok() {
        return Err("a front-end runs in this container: nothing was changed. Use maintenance mode".into());
    }
    // Standard output is for the values.
    let command = CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    let request = Request {
        from: &args.source,
        overwrite: args.overwrite.as_deref(),
        is_own: false,
    };
    let board = StatusBoard::new();
    let import = import::run(&request, &command.settings, paths, &board, &command.tools);
    let imported = Box::pin(import).await?;
    tracing::info!("import: {}", imported.summary);
    print(&imported.values);
    Ok(ExitCode::SUCCESS)
}
