//! `onepod secrets`: creates missing Secrets and keys. The chart's Job runs it before install and upgrade.
//!
//! An existing key may be the only copy of a password. It changes only where the backup of another cloud is to replace this one, and then
//! its value stays under another name. A Secret that is gone is not generated again. Nothing is deleted, and no value is printed.

use std::env;
use std::process::ExitCode;

use onepod_backup::restore::secrets::{KeptSecret, KeptSecrets};
use onepod_os::paths::Paths;

use self::in_use::Dependents;
use self::reconcile::Reconciler;
use self::request::{KeyRequest, Plan};
use crate::commands::tools::CommandTools;
use crate::commands::{CommandResult, Failure, print, print_error, usage};
use crate::kubernetes;

mod in_use;
mod kind;
mod reconcile;
mod request;
#[cfg(test)]
mod tests;

/// The backup cannot be restored or a Secret is gone, and the chart's Job does not try again (`EX_DATAERR`).
const EXIT_REFUSED: u8 = 65;

/// Arguments of `onepod secrets`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// A required key, and how to generate it if it is missing: password, hex64, alphanumeric32, ed25519, tls-key or tls-certificate (for
    /// the host with the Secret's name). With :oneadmin-password, :one-key or :ssh-private-key it comes from the backup that
    /// `ONEPOD_RESTORE_SNAPSHOT` names, if any
    #[arg(long = "key", value_name = "SECRET/KEY=KIND", value_parser = request::key)]
    keys: Vec<KeyRequest>,
    /// A label for created Secrets
    #[arg(long = "label", value_name = "NAME=VALUE", value_parser = request::label)]
    labels: Vec<(String, String)>,
    /// Namespace of the Secrets [default: the pod's own]
    #[arg(long, value_name = "NAME")]
    namespace: Option<String>,
    #[command(flatten)]
    dependents: Dependents,
}

pub(crate) async fn run(args: Args, paths: &Paths) -> CommandResult {
    let is_restore = env::var_os("ONEPOD_RESTORE_SNAPSHOT").is_some();
    if args.keys.is_empty() && !is_restore {
        return Err(usage("give at least one --key SECRET/KEY=KIND"));
    }
    let plan = Plan::new(args.keys, args.labels).map_err(usage)?;
    let mut reconciler = Reconciler::new(kubernetes::configuration().await?, args.namespace, plan.labels)?;
    // Before any Secret is changed.
    let lost = reconciler
        .lost(&plan.secrets, &args.dependents, is_restore)
        .await?;
    if !lost.is_empty() {
        return Err(Failure {
            code: EXIT_REFUSED,
            message: format!(
                "{}. New keys would not fit the data, so none were generated. Create each Secret again from your copy or from a \
                 running pod: \"If a generated Secret is lost\" in docs/credentials.md",
                lost.join("; ")
            ),
        });
    }
    let command = is_restore.then(|| CommandTools::new(paths)).transpose()?;
    if let Some(command) = &command
        && let Some(request) = command.settings.restore()
    {
        let backup = KeptSecrets::new(
            request.clone(),
            command.settings.clone(),
            paths,
            command.tools.clone(),
        );
        let mut keys = plan
            .secrets
            .iter()
            .flat_map(|(name, keys)| keys.iter().map(move |(key, source)| (name, key, source)));
        let one_key = match keys.find(|(.., source)| source.kept == Some(KeptSecret::OneKey)) {
            Some((name, key, _)) => reconciler.read(name, key).await?.map(Some),
            None => Some(None),
        };
        // Without the Secret there is no cloud to protect, and the backup is needed for its keys.
        if let Some(one_key) = one_key {
            reconciler.replaces = backup.check(one_key.as_ref()).await.map_err(|error| Failure {
                code: EXIT_REFUSED,
                ..error.into()
            })?;
        }
        reconciler.backup = Some(backup);
    }
    let mut code = ExitCode::SUCCESS;
    // Continue after an error, so that one run reports all of them.
    for (name, keys) in &plan.secrets {
        match reconciler.reconcile(name, keys).await {
            Ok(change) => print(&format!("Secret {name}: {change}\n")),
            Err(error) => {
                print_error(&error.to_string());
                code = ExitCode::FAILURE;
            }
        }
    }
    Ok(code)
}
