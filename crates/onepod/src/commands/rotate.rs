//! `onepod rotate`: replaces secrets that no setting has. For serveradmin's it leaves a request, which the task `credentials` carries out.

use std::process::ExitCode;
use std::time::Duration;
use std::{env, io};

use onepod_credentials::accounts;
use onepod_database::key_exposure;
use onepod_database::rows::Rows;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_settings::{Settings, federation};
use onepod_status::ServiceState;
use tokio::time;

use super::quiesce::Api;
use super::tools::CommandTools;
use super::{CommandResult, Failure, print, restart};

const FIREEDGE: &str = "fireedge";
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_mins(2);

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Give serveradmin a new secret
    #[command(after_help = "\
FireEdge, OneFlow and OneGate restart, and the users of Sunstone must log in again. Guests are not affected.

Exit codes:
   0  the secret is replaced
   1  it comes from a setting or from the master of a federation, or OpenNebula cannot be reached
  64  an argument is not valid

Examples:
  onepod rotate serveradmin
  kubectl opennebula rotate serveradmin")]
    Serveradmin,
    /// Revoke the tokens that oned has generated for users
    #[command(after_help = "\
Programs that log in with such a token need a new one. Guests that these users have created lose OneGate until they are powered off
and resumed. Other tokens stay.

Exit codes:
   0  the users have no such token left
   1  a user does not exist, this zone is a slave, or OpenNebula cannot be reached
  64  an argument is not valid

Examples:
  onepod rotate tokens 4 7
  kubectl opennebula rotate tokens 4")]
    Tokens {
        /// The users, as the status names them
        #[arg(required = true, value_name = "ID", value_parser = clap::value_parser!(i32).range(0..))]
        users: Vec<i32>,
        #[command(flatten)]
        api: Api,
    },
    /// Record that you have changed the passwords that one_key encrypts
    #[command(after_help = "\
OpenNebula cannot change the key itself. This only ends the status's finding that tenants could read it.

Exit codes:
   0  it is recorded
   1  this zone is a slave, or the database cannot be reached
  64  an argument is not valid

Examples:
  onepod rotate one-key --settled
  kubectl opennebula rotate one-key --settled")]
    #[expect(clippy::doc_markdown, reason = "the text of the help")]
    OneKey {
        /// The passwords are changed, or you trust all who were tenants
        #[arg(long, required = true)]
        settled: bool,
    },
}

pub(crate) async fn run(command: Command, paths: &Paths) -> CommandResult {
    let CommandTools { settings, .. } = &CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    if federation::follows_master(paths)? {
        return Err("this secret belongs to the master of the federation: run the command there".into());
    }
    match command {
        Command::Serveradmin => rotate_serveradmin(settings, paths).await?,
        Command::Tokens { users, api } => {
            let client = api.log_in(paths).await?;
            for user in users {
                let done = accounts::replace_tokens(user, &client).await?;
                print(&format!("user {user}: {done}\n"));
            }
            update_status(paths).await?;
        }
        Command::OneKey { .. } => {
            key_exposure::settle(Rows::new(settings, paths)).await?;
            update_status(paths).await?;
            print("The status no longer names one_key, which is unchanged\n");
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn update_status(paths: &Paths) -> Result<(), Failure> {
    restart::request_silently("check-accounts", TIMEOUT, paths)
        .await
        .map(drop)
}

async fn rotate_serveradmin(settings: &Settings, paths: &Paths) -> Result<(), Failure> {
    if settings.serveradmin_secret().is_some() {
        let origin = settings.origin("SERVERADMIN_SECRET");
        return Err(format!("the secret comes from {origin}: change it there, with the chart in the Secret's serveradmin-secret").into());
    }
    replace_secret(paths, |line| print(&format!("{line}\n"))).await?;
    print("serveradmin has a new secret\n");
    Ok(())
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
