//! `onepod host update-onegate`.

use std::process::ExitCode;

use onepod_hosts::{onegate, sync};
use onepod_os::paths::Paths;
use onepod_prepare::move_record::Record;

use crate::commands::quiesce::Api;
use crate::commands::{CommandResult, print, print_error};

/// Arguments of `onepod host update-onegate`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Only these virtual machines [default: all]
    #[arg(value_name = "ID")]
    ids: Vec<i32>,
    #[command(flatten)]
    api: Api,
}

pub(super) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    if Record::load(paths)?.is_some_and(|record| record.has_way_back()) {
        return Err("a move is under way, and changed guests could not go back. Its step finish gives them the new address".into());
    }
    let (command, client) = super::connect(&args.api, paths).await?;
    let endpoint = onegate::endpoint(paths)?.ok_or(onepod_hosts::NO_ADDRESS)?;
    let outdated = onegate::outdated(&command.settings, paths).await?;
    let wanted = if args.ids.is_empty() { &outdated } else { &args.ids };
    if wanted.is_empty() {
        print(&format!("No guest has another address than {endpoint}\n"));
    }
    let mut code = ExitCode::SUCCESS;
    for id in wanted {
        if !outdated.contains(id) {
            print(&format!("VM {id} is not among the guests with another address\n"));
        } else if let Err(error) = onegate::update(*id, &endpoint, &client).await {
            print_error(&format!(
                "VM {id}: {error}. Repeat this when it is unlocked, and runs or is powered off"
            ));
            code = ExitCode::FAILURE;
        } else {
            print(&format!("VM {id} has {endpoint}\n"));
        }
    }
    sync::look_again(&[], paths);
    Ok(code)
}
