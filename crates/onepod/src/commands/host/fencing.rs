//! `onepod host check-fencing` and `onepod host fence`.

use std::process::ExitCode;

use onepod_hosts::fencing::commands;
use onepod_os::paths::Paths;

use crate::commands::quiesce::Api;
use crate::commands::{CommandResult, print};

/// Arguments of `onepod host fence`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The host's name in OpenNebula
    name: String,
    /// Refuse if the front-end does the work of the hook onepod-fencing
    #[arg(long, hide = true)]
    unless_replaced: bool,
    #[command(flatten)]
    api: Api,
}

pub(super) async fn check(api: &Api, paths: &Paths) -> CommandResult {
    let (command, client) = super::connect(api, paths).await?;
    let mut code = ExitCode::SUCCESS;
    commands::check(&client, paths, &command.tools, |name, result| match result {
        Ok(power) => print(&format!("{name}: power is {power}\n")),
        Err(error) => {
            print(&format!("{name}: {error}\n"));
            code = ExitCode::FAILURE;
        }
    })
    .await?;
    if let Some(silence) = command.settings.fencing_silence()
        && let Some(warning) = commands::gap_between_reports(silence, paths)?
    {
        tracing::warn!("fencing: {warning}");
    }
    onepod_hosts::sync::look_again(&[], paths);
    Ok(code)
}

pub(super) async fn fence(args: &Args, paths: &Paths) -> CommandResult {
    let name = &args.name;
    let (command, client) = super::connect(&args.api, paths).await?;
    if args.unless_replaced {
        commands::expect_hook_in_charge(&client).await?;
    }
    let fenced = commands::power_off(name, &client, paths, &command.tools).await;
    fenced.map_err(|error| format!("{name} is not fenced, and its guests stay: {error}"))?;
    print(&format!("{name} is powered off.\n"));
    Ok(ExitCode::SUCCESS)
}
