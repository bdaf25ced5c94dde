//! `onepod host`: prepares, checks, adds and fences hypervisors.

use std::os::unix::net::UnixStream;
use std::process::ExitCode;
use std::{env, io};

use one_xmlrpc::Client;
use onepod_hosts::join::{self, NodePackage};
use onepod_os::paths::Paths;
use onepod_render as render;
use onepod_settings as settings;

use super::quiesce::Api;
use super::tools::CommandTools;
use super::{CommandResult, Failure, advice, cloud, print_verbatim, ssh_key, usage};

mod add;
mod check;
mod fencing;
mod forget_key;
mod onegate;
mod take_over;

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
    /// Ask each host's BMC for its power state, and check that the front-end and the witnesses would notice its death
    CheckFencing {
        #[command(flatten)]
        api: Api,
    },
    /// Power a silent host off, for a hook of your own; it moves no guest
    Fence(fencing::Args),
    /// Accept the new ssh key of a reinstalled host, on the front-end and on all other hosts
    ForgetKey(forget_key::Args),
    /// Take hosts from another installation, which then stands back; this restarts the front-end
    TakeOver(take_over::Args),
    /// Give the guests with another address for OneGate that of this front-end
    UpdateOnegate(onegate::Args),
}

pub(crate) async fn run(command: Command, paths: &Paths) -> CommandResult {
    match command {
        Command::JoinScript { package, cloud_init } => {
            let settings = settings::load(env::vars_os()).map_err(usage)?;
            let keys = ssh_key::public_keys(paths);
            // In maintenance mode, no start creates it.
            if !keys.is_empty() && UnixStream::connect(paths.control()).is_err() {
                onepod_prepare::ssh::create_host_key(&settings, paths)?;
            }
            let next_command = advice::command(join::NEXT_COMMAND);
            let script = join::script_before(
                &next_command,
                &package,
                &render::release(paths),
                &keys,
                &settings,
                paths,
            )?;
            cloud::wait::until_created(&settings.cloud_files().into(), paths).await;
            print_verbatim(&if cloud_init {
                join::cloud_init(&script)
            } else {
                script
            });
            Ok(ExitCode::SUCCESS)
        }
        Command::Add(args) => add::run(&args, paths).await,
        Command::Check(args) => check::run(&args, paths).await,
        Command::CheckFencing { api } => fencing::check(&api, paths).await,
        Command::Fence(args) => fencing::fence(&args, paths).await,
        Command::ForgetKey(args) => forget_key::run(&args, paths).await,
        Command::TakeOver(args) => take_over::run(&args, paths).await,
        Command::UpdateOnegate(args) => onegate::run(&args, paths).await,
    }
}

async fn connect(api: &Api, paths: &Paths) -> Result<(CommandTools, Client), Failure> {
    let command = CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    let client = api
        .log_in(paths)
        .await
        .map_err(|error| format!("{error}: this front-end must be active and ready, see `onepod status`"))?;
    Ok((command, client.with_timeout(onepod_hosts::API_TIMEOUT)))
}
