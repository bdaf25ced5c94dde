//! `onepod preflight`: refuses an upgrade or a rollback that would lose data or stop the cloud. The chart's Job runs it.

use std::env;
use std::path::PathBuf;
use std::process::ExitCode;

use onepod_kubernetes::preflight::{self, Release, Scope};
use onepod_os::paths::Paths;
use onepod_settings as settings;

use super::{CommandResult, print, usage};

/// Arguments of `onepod preflight`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// JSON file with the `StatefulSets` of the new release, which the chart renders
    #[arg(value_name = "FILE")]
    release: PathBuf,
    /// Directory with a file for each variable of the running front-end
    #[arg(long, value_name = "DIRECTORY")]
    installed: PathBuf,
    /// Do not require a login to the database
    #[arg(long)]
    without_database: bool,
    /// Check only that the release keeps the database, the volume and the keys
    #[arg(long)]
    data_only: bool,
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let unreadable =
        |error: std::io::Error| usage(format!("cannot read {}: {error}", args.release.display()));
    let file = std::fs::read(&args.release).map_err(unreadable)?;
    let release: Release = serde_json::from_slice(&file).map_err(|error| unreadable(error.into()))?;
    let settings = match settings::load(env::vars_os()) {
        Err(errors) if !args.data_only => return Err(usage(errors)),
        loaded => loaded.ok(),
    };
    let scope = match &settings {
        Some(settings) if args.data_only => Scope::Data(Some(settings)),
        Some(settings) if args.without_database => Scope::WithoutLogin(settings),
        Some(settings) => Scope::All(settings),
        None => Scope::Data(None),
    };
    let warn = |warning: &str| print(&settings::helm::annotate(warning));
    preflight::run(&release, scope, &args.installed, paths, warn).await?;
    Ok(ExitCode::SUCCESS)
}
