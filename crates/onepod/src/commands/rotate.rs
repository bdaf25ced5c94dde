//! `onepod rotate`: replaces a secret that is only on the volume. It leaves a request, which the task `credentials` carries out.

use std::process::ExitCode;
use std::time::Duration;
use std::{env, io};

use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::federation;
use onepod_status::ServiceState;
use tokio::time;

use super::tools::CommandTools;
use super::{CommandResult, Failure, print, restart};

const FIREEDGE: &str = "fireedge";
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_mins(2);

/// Arguments of `onepod rotate`.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
FireEdge, OneFlow and OneGate restart, and the users of Sunstone must log in again. Guests are not affected.

Exit codes:
   0  the secret is replaced
   1  it comes from a setting or from the master of a federation, or OpenNebula cannot be reached
  64  an argument is not valid

Examples:
  onepod rotate serveradmin
  kubectl opennebula rotate serveradmin")]
pub(crate) struct Args {
    /// Whose secret
    #[arg(value_parser = ["serveradmin"])]
    user: String,
}

pub(crate) async fn run(Args { user }: Args, paths: &Paths) -> CommandResult {
    let CommandTools { settings, .. } = &CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    if federation::follows_master(paths)? {
        return Err(
            format!("{user} belongs to the master of the federation: rotate its secret there").into(),
        );
    }
    if settings.serveradmin_secret().is_some() {
        let origin = settings.origin("SERVERADMIN_SECRET");
        return Err(format!("the secret comes from {origin}: change it there, with the chart in the Secret's serveradmin-secret").into());
    }
    replace_secret(paths, |line| print(&format!("{line}\n"))).await?;
    print(&format!("{user} has a new secret\n"));
    Ok(ExitCode::SUCCESS)
}

/// The secret must be one that only the volume has.
pub(super) async fn replace_secret(paths: &Paths, show_progress: impl Fn(&str)) -> Result<(), Failure> {
    let fireedge = restart::find(&paths.control(), FIREEDGE)
        .await
        .ok()
        .and_then(|service| service.pid);
    let request = paths.serveradmin_rotation();
    files::write(&request, b"", 0o600)?;
    let outcome = reconcile(paths, &show_progress).await;
    let is_open = request.exists();
    files::remove(&request)?;
    outcome?;
    if is_open {
        return Err("serveradmin has kept its secret: `onepod status` says why".into());
    }
    if let Some(pid) = fireedge {
        show_progress("Waiting for the restart of Sunstone");
        let restarted = time::timeout(TIMEOUT, wait_for_successor(pid, paths)).await;
        restarted
            .map_err(|_| "serveradmin has a new secret, but Sunstone is not ready: see `onepod status`")??;
    }
    Ok(())
}

/// Runs the task `credentials` now. It prints nothing itself, because a move's standard output belongs to the plugin.
pub(super) async fn reconcile(paths: &Paths, show_progress: impl Fn(&str)) -> Result<(), Failure> {
    let done = restart::request_silently("credentials", TIMEOUT, paths).await?;
    show_progress(&restart::describe(&done));
    Ok(())
}

async fn wait_for_successor(pid: u32, paths: &Paths) -> Result<(), Failure> {
    loop {
        let service = restart::find(&paths.control(), FIREEDGE).await?;
        if service.pid != Some(pid) && service.state == ServiceState::Ready {
            return Ok(());
        }
        time::sleep(POLL_INTERVAL).await;
    }
}
