//! `onepod zone`: adds a zone to a federation, repairs it, and takes it out again.

use std::env;
use std::process::ExitCode;

use one_xmlrpc::Endpoint;
use onepod_federation::commands::{self, Entry, WithoutMaster};
use onepod_federation::role;
use onepod_os::paths::Paths;
use onepod_settings::federation::{Role, zone_address, zone_name};
use onepod_settings::{self as settings, Database};

use super::front_end::LocalFrontEnd;
use super::quiesce::Api;
use super::{CommandResult, print, print_verbatim, usage};

const NOT_A_MASTER: &str = "only the master links zones, and this front-end's ONEPOD_ZONE_ROLE (federation.role of the chart) is not master";

const NOT_A_SLAVE: &str =
    "this front-end does not have the role slave, so nothing was changed. Run the command in a slave's pod";

/// Commands of `onepod zone`.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// On the master: register a slave, and print the Secret with which it joins
    Link {
        /// Name of the new zone
        #[arg(value_parser = zone_name)]
        name: String,
        /// URL at which the master and the other zones reach the new zone's API; `https://HOST/RPC2` behind an Ingress
        #[arg(long, value_name = "http://HOST:2633/RPC2", value_parser = zone_address)]
        address: Endpoint,
        /// Former id of a slave that a restored master has forgotten [default: ask the slave at the address]
        #[arg(long, value_parser = clap::value_parser!(i32).range(1..i64::from(i32::MAX)))]
        id: Option<i32>,
        /// Name of the Secret
        #[arg(long, value_name = "NAME", default_value = "opennebula-federation")]
        secret: String,
        #[command(flatten)]
        api: Api,
    },
    /// On a slave: copy the shared tables from the master again
    Sync(Api),
    /// On a slave: leave the federation, and keep a copy of its users
    Leave {
        /// Leave although the master cannot be told
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        api: Api,
    },
}

pub(crate) async fn run(command: Command, paths: &Paths) -> CommandResult {
    let settings = &settings::load(env::vars_os()).map_err(usage)?;
    let front_end = &LocalFrontEnd { settings, paths };
    match command {
        Command::Link {
            name,
            address,
            id,
            secret,
            api,
        } => {
            let own = match settings.zone_role() {
                Some(Role::Master { name, address }) => Entry::new(name, address),
                _ => return Err(usage(NOT_A_MASTER)),
            };
            let client = api.log_in(paths).await?;
            let link = commands::link(&client, own, Entry::new(&name, &address), id, front_end).await?;
            print_verbatim(&commands::manifest(&secret, &link, settings, paths)?);
        }
        Command::Sync(api) => {
            let link = settings.zone_link().ok_or_else(|| usage(NOT_A_SLAVE))?;
            let Database::MySql(server) = settings.database() else {
                return Err(usage(NOT_A_SLAVE));
            };
            role::expect_following(settings, paths).await.map_err(usage)?;
            commands::sync(&api.log_in(paths).await?, link, server, front_end).await?;
            onepod_cloud::declared::request_apply(paths)?;
            print(&format!(
                "The shared tables of {} are equal to the master's\n",
                link.zone_name
            ));
        }
        Command::Leave { force, api } => {
            let link = settings.zone_link().ok_or_else(|| usage(NOT_A_SLAVE))?;
            let without_master = if force {
                WithoutMaster::Leave
            } else {
                WithoutMaster::Stay
            };
            commands::leave(&api.log_in(paths).await?, link, without_master, front_end).await?;
            print(&format!(
                "{} has left the federation, and is a cloud of its own. Remove its role now\n",
                link.zone_name
            ));
        }
    }
    Ok(ExitCode::SUCCESS)
}
