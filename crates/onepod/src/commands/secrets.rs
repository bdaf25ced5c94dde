//! `onepod secrets`: creates missing Secrets and keys. The chart's Job runs it before install and upgrade.

use std::env;
use std::process::ExitCode;
use std::time::Duration;

use onepod_backup::restore::secrets::KeptSecrets;
use onepod_kubernetes::secrets::request::{self, KeyRequest, Plan};
use onepod_kubernetes::secrets::{Dependents, Secrets, SecretsError};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;

use crate::commands::tools::CommandTools;
use crate::commands::{CommandResult, Failure, print, print_error, usage};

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
    // The last two options are variables too, because the chart's Job must work with images that do not know them.
    /// A pod or a PVC that shows that this Secret has existed, and must not be generated again
    #[arg(long = "dependent", value_name = "SECRET=RESOURCE/NAME", env = "DEPENDENTS", hide_env_values = true, value_delimiter = ' ', value_parser = request::label)]
    objects: Vec<(String, String)>,
    /// A dependent of at most this age in seconds was created together with this Job, unless it is a running pod
    #[arg(
        long,
        value_name = "SECONDS",
        env = "DEPENDENTS_AGE",
        hide_env_values = true,
        default_value_t = 0
    )]
    dependent_age: u32,
}

pub(crate) async fn run(args: Args, paths: &Paths) -> CommandResult {
    let is_restore = env::var_os("ONEPOD_RESTORE_SNAPSHOT").is_some();
    if args.keys.is_empty() && !is_restore {
        return Err(usage("give at least one --key SECRET/KEY=KIND"));
    }
    let plan = Plan::new(args.keys, args.labels).map_err(usage)?;
    let dependents = Dependents::new(args.objects, Duration::from_secs(args.dependent_age.into()));
    let mut secrets = Secrets::inspect(plan, args.namespace, &dependents, is_restore)
        .await
        .map_err(failure)?;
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
        secrets.use_backup(backup).await.map_err(failure)?;
    }
    let mut code = ExitCode::SUCCESS;
    let report = |name: &str, result: Result<String, BoxError>| match result {
        Ok(change) => print(&format!("Secret {name}: {change}\n")),
        Err(error) => {
            print_error(&error.to_string());
            code = ExitCode::FAILURE;
        }
    };
    secrets.complete(report).await;
    Ok(code)
}

fn failure(error: SecretsError) -> Failure {
    match error {
        SecretsError::Lost(_) | SecretsError::Backup(_) => Failure {
            code: EXIT_REFUSED,
            ..error.into()
        },
        _ => error.into(),
    }
}
