//! `onepod host forget-key`.

use std::process::ExitCode;

use onepod_hosts::{self as hosts, HostName, host_key, sync};
use onepod_os::paths::Paths;

use crate::commands::quiesce::Api;
use crate::commands::{CommandResult, print, print_error};

/// Arguments of `onepod host forget-key`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The host's name in OpenNebula
    name: HostName,
    #[command(flatten)]
    api: Api,
}

pub(super) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let name = &args.name;
    let (command, client) = super::connect(&args.api, paths).await?;
    let mut code = ExitCode::SUCCESS;
    host_key::forget(name, &client, &command.tools, |other, result| match result {
        Ok(()) => print(&format!("{other} has forgotten the key of {name}\n")),
        Err(error) => {
            print_error(&format!(
                "{other} may still have the old key: {}. Repeat this command when that is solved",
                error.to_string().trim_end_matches('.')
            ));
            code = ExitCode::FAILURE;
        }
    })
    .await?;
    let registered = hosts::registered(&client).await?;
    let host = registered.iter().find(|host| host.is_named(name));
    sync::look_again(host.map(|host| host.id).as_slice(), paths);
    print(&format!("The front-end accepts the present key of {name}\n"));
    Ok(code)
}
