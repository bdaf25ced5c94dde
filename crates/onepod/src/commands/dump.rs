//! `onepod dump`: writes a consistent dump of the database while OpenNebula uses it. `onepod import` reads it.

use std::path::PathBuf;
use std::process::ExitCode;

use onepod_database::dump::ClientPrograms;
use onepod_database::sqlite;
use onepod_os::paths::Paths;
use onepod_settings::Database;

use super::CommandResult;
use super::tools::CommandTools;

/// Arguments of `onepod dump`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// New file
    file: PathBuf,
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let command = CommandTools::new(paths)?;
    onepod_render::protect_dump(&args.file, paths)?;
    match command.settings.database() {
        Database::Sqlite => sqlite::copy(&paths.sqlite(), &args.file)?,
        Database::MySql(server) => {
            let programs = ClientPrograms::new(server, paths, &command.tools)?;
            programs.dump_to(&args.file).await?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
