//! `onepod move`: the pod's side of `kubectl opennebula move`. Standard output is for the plugin, and all else goes to standard error.

use std::env;
use std::io::{self, Write as _};
use std::process::ExitCode;
use std::time::Duration;

use one_xmlrpc::Client;
use onepod_cloud::quiesce::Until;
use onepod_move::{Order, Pod};
use onepod_os::error::{BoxError, fail};
use onepod_os::log::visible::visible;
use onepod_os::paths::Paths;
use onepod_settings::{self as settings, Settings};

use super::quiesce::Api;
use super::tools::CommandTools;
use super::{CommandResult, Failure, advice, print_verbatim, probe, rotate};

/// Arguments of `onepod move`.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Only the kubectl plugin can run this command, because a move needs your ssh, Helm and kubectl. The plugin takes the step
move if you name none, and needs --chart or --gitops: see docs/migrate-from-packages.md. Every step is safe to repeat.

Exit codes:
   0  the step is complete; check: nothing blocks the move
   1  it has failed or was refused, or something blocks the move; the reason is printed
  64  an argument is not valid

Examples:
  kubectl opennebula move check root@old-front-end --chart charts/opennebula -f values.yaml
  kubectl opennebula move root@old-front-end --chart charts/opennebula -f values.yaml --template ubuntu
  kubectl opennebula move finish root@old-front-end --chart charts/opennebula")]
pub(crate) struct Args {
    #[command(flatten)]
    api: Api,
    #[command(flatten)]
    order: Order,
}

struct ThisPod<'a> {
    api: &'a Api,
    settings: &'a Settings,
    paths: &'a Paths,
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let command = CommandTools::with_log(env::vars_os(), paths, io::stderr())?;
    let pod = ThisPod {
        api: &args.api,
        settings: &command.settings,
        paths,
    };
    let instruction = Box::pin(onepod_move::advance(
        &args.order,
        io::stdin(),
        &pod,
        paths,
        &command.tools,
    ))
    .await?;
    print_verbatim(&instruction.to_string());
    Ok(ExitCode::SUCCESS)
}

impl Pod for ThisPod<'_> {
    fn say(&self, line: &str) {
        // The terminal may be gone.
        let _ = writeln!(io::stderr().lock(), "{}", visible(&advice::for_reader(line)));
    }

    fn settings(&self) -> Result<Settings, BoxError> {
        Ok(settings::load(env::vars_os())?)
    }

    async fn expect_ready(&self) -> Result<(), BoxError> {
        let answer = probe::wait(probe::Check::Ready, self.settings.listen(), Duration::ZERO).await?;
        if answer.status == 200 {
            return Ok(());
        }
        fail(answer.body.trim().replace('\n', "; "))
    }

    async fn is_provisional(&self) -> Result<bool, BoxError> {
        let zone = self.log_in().await?.own_zone().await?;
        Ok(!zone.is_enabled && Until::of(&zone) == Some(Until::Reachable))
    }

    async fn log_in(&self) -> Result<Client, BoxError> {
        Ok(self
            .api
            .log_in(self.paths)
            .await?
            .with_timeout(onepod_hosts::API_TIMEOUT))
    }

    async fn reconcile_credentials(&self) -> Result<(), BoxError> {
        rotate::reconcile(self.paths, |_| {})
            .await
            .map_err(Failure::into_error)
    }

    async fn rotate_serveradmin(&self) -> Result<(), BoxError> {
        rotate::replace_secret(self.paths, |line| self.say(line))
            .await
            .map_err(Failure::into_error)
    }
}
