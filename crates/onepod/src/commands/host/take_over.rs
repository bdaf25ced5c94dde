//! `onepod host take-over`.

use std::process::ExitCode;
use std::time::Duration;
use std::{env, io};

use onepod_hosts::ownership::take_over;
use onepod_os::format;
use onepod_os::paths::Paths;
use tokio::time::{sleep, timeout};

use crate::commands::tools::CommandTools;
use crate::commands::{CommandResult, discover, print, print_error};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Arguments of `onepod host take-over`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Only these hosts [default: all that another installation manages]
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// How long to wait for the restart
    #[arg(long, value_name = "TIME", default_value = "10m", value_parser = discover::duration)]
    timeout: Duration,
}

pub(super) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let command = CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    let outcome = take_over::request(&args.names, paths)?;
    for (name, reason) in &outcome.left {
        print_error(&format!(
            "{name} was not taken: {reason}. Repeat this command when that is solved"
        ));
    }
    let code = if outcome.left.is_empty() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    };
    if outcome.taken.is_empty() {
        if outcome.left.is_empty() {
            print("No other installation manages these hosts, so nothing was changed\n");
        }
        return Ok(code);
    }
    let names = format::list(&outcome.taken.values().collect::<Vec<_>>());
    print(&format!(
        "Took {names}. The front-end restarts, and compares the guests with its database\n"
    ));
    if outcome.has_earlier_release {
        print(
            "The other front-end is of an earlier release or from packages, and does not stand back: stop it\n",
        );
    }
    let restart = async {
        // The database cannot be reached through a front-end that restarts.
        while !take_over::is_complete(&outcome, &command.settings, paths)
            .await
            .unwrap_or(false)
        {
            sleep(POLL_INTERVAL).await;
        }
    };
    timeout(args.timeout, restart).await.map_err(|_| {
        format!(
            "the hosts are not in service after {} s (--timeout): see `onepod status`",
            args.timeout.as_secs()
        )
    })?;
    print("The hosts are in service. `onepod recover` lists the guests that have changed meanwhile\n");
    Ok(code)
}
