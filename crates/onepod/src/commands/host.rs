//! `onepod host`: prepares, checks and adds hypervisors.

use std::env;
use std::process::ExitCode;

use onepod_cloud::hosts::join::{self, NodePackage};
use onepod_os::paths::Paths;
use onepod_render as render;
use onepod_settings as settings;

use super::{CommandResult, cloud, print, ssh_key, usage};

mod add;
mod check;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Print the script that prepares a machine as a hypervisor; run it there as root
    ///
    /// Right after a start it first waits, for a minute at most, until the declared objects exist, so that the next command can use them.
    JoinScript {
        #[command(flatten)]
        package: NodePackage,
        /// Print it as user data for cloud-init
        #[arg(long)]
        cloud_init: bool,
    },
    /// Check a host, register it, and wait until it is monitored
    Add(add::Args),
    /// Check one host or all, and their connections
    Check(check::Args),
}

pub(crate) async fn run(command: Command, paths: &Paths) -> CommandResult {
    match command {
        Command::JoinScript { package, cloud_init } => {
            let settings = settings::load(env::vars_os()).map_err(usage)?;
            let keys = ssh_key::public_keys(paths);
            let script = join::script(&package, &render::release(paths), &keys, &settings, paths)?;
            cloud::wait::until_created(&settings.cloud_files().into(), paths).await;
            print(&if cloud_init {
                join::cloud_init(&script)
            } else {
                script
            });
            Ok(ExitCode::SUCCESS)
        }
        Command::Add(args) => add::run(&args, paths).await,
        Command::Check(args) => check::run(&args, paths).await,
    }
}
