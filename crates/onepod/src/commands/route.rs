//! `onepod route`: the chart's sidecar that leads the Services to the active one of several front-ends.

use std::process::ExitCode;

use onepod_kubernetes::route::Sidecar;
use onepod_os::error::Explain as _;
use onepod_os::process::signals::StopRequests;
use onepod_settings::table::LISTEN_ADDRESS;

use super::{CommandResult, print, print_error, probe};

/// Arguments of `onepod route`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name of this pod
    #[arg(long, value_name = "NAME", env = "HOSTNAME", hide_env_values = true)]
    pod: String,
    /// Names of the pods of all front-ends
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    all: Vec<String>,
    /// Health address of this pod
    #[arg(long, value_name = "ADDRESS:PORT", default_value = LISTEN_ADDRESS)]
    listen: std::net::SocketAddr,
}

pub(crate) async fn run(args: Args) -> CommandResult {
    // PID 1 of a container only receives signals that it handles.
    let mut stop = StopRequests::listen().explain(|error| format!("cannot handle signals: {error}"))?;
    let sidecar = Sidecar::new(args.pod, args.all, probe::local_address(args.listen));
    let routing = sidecar.run(|label| match label {
        Ok(role) => print(&format!("this front-end is {role}\n")),
        Err(error) => print_error(&format!("{error}; trying again")),
    });
    tokio::select! {
        ended = routing => match ended? {},
        () = stop.next() => Ok(ExitCode::SUCCESS),
    }
}
