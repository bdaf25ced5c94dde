//! `onepod verify`: checks every part of a running OpenNebula as a user would, and prints a table. The chart's `helm test` runs it.
//!
//! It creates no objects. Failed checks are retried until the timeout, because a Service follows its pods with a delay.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use hyper::Uri;
use one_xmlrpc::{Client, Credentials, Endpoint};
use onepod_cloud::declared::Source;
use onepod_kubernetes::client::RequestError;
use onepod_kubernetes::namespace::Namespace;
use onepod_os::error::{BoxError, Explain as _};
use onepod_settings::Secret;

use self::checks::{Check, Context};
use crate::commands::table::{Colour, Table, cell, coloured};
use crate::commands::terminal::View;
use crate::commands::tools::oneadmin_password;
use crate::commands::{CommandResult, print, print_error, usage};

mod checks;
#[cfg(test)]
mod tests;

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// A plan reads all pools.
const PLAN_INTERVAL: Duration = Duration::from_secs(2);

/// The kubelet needs up to this long to give changed values to a running pod.
const PROPAGATION_TIME: Duration = Duration::from_secs(90);

/// Arguments of `onepod verify`. The password is never an argument: see `ONEADMIN_PASSWORD` and `ONEADMIN_PASSWORD_FILE`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// oned's XML-RPC endpoint
    #[arg(long, value_name = "http://HOST:2633/RPC2")]
    api: Endpoint,
    /// OneFlow; not checked without this option
    #[arg(long, value_name = "http://HOST:2474", value_parser = base)]
    oneflow: Option<String>,
    /// OneGate; not checked without this option
    #[arg(long, value_name = "http://HOST:5030", value_parser = base)]
    onegate: Option<String>,
    /// FireEdge; not checked without this option
    #[arg(long, value_name = "http://HOST:2616", value_parser = base)]
    fireedge: Option<String>,
    /// User to log in
    #[arg(long, value_name = "NAME", default_value = "oneadmin")]
    user: String,
    /// How long to retry failed checks, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    timeout: u64,
    /// Have Kubernetes delete this pod together with this `ConfigMap`. Helm does not uninstall the pods of its tests
    #[arg(long, value_name = "NAME", env = "VERIFY_OWNER", hide_env_values = true)]
    owner: Option<String>,
    #[command(flatten)]
    cloud: Source,
}

pub(crate) async fn run(args: Args) -> CommandResult {
    let (password, origin) = oneadmin_password(std::env::vars_os())?.ok_or_else(|| {
        usage(
            "ONEADMIN_PASSWORD is not set: set it to the password of the user, or set ONEADMIN_PASSWORD_FILE to a file that \
             contains it",
        )
    })?;
    let owner = args.owner.clone();
    let (report, adopted) = tokio::join!(verify(args, password, origin), adopt(owner));
    if let Err(error) = adopted {
        print_error(&format!("this pod will outlast `helm uninstall`: {error}"));
    }
    let report = report.map_err(usage)?;
    print(&report.to_string());
    Ok(ExitCode::from(u8::from(!report.passed())))
}

/// Makes the `ConfigMap` the owner of this pod.
async fn adopt(owner: Option<String>) -> Result<(), RequestError> {
    let Some(name) = owner else { return Ok(()) };
    Namespace::own().await?.attach_own_pod(&name).await
}

/// Parses the URL of a service, without its path.
fn base(text: &str) -> Result<String, &'static str> {
    let uri: Option<Uri> = text.trim().parse().ok();
    uri.filter(|uri| uri.scheme_str() == Some("http") && uri.path() == "/" && uri.query().is_none())
        .and_then(|uri| uri.into_parts().authority)
        .filter(|authority| !authority.as_str().contains('@'))
        .filter(|authority| authority.port().is_some() || authority.as_str() == authority.host())
        .map(|authority| format!("http://{authority}"))
        .ok_or("must be a URL of the form http://host:port")
}

/// Runs all checks concurrently. Fails at once if user name or password are not valid.
async fn verify(args: Args, password: Secret, origin: String) -> Result<CheckResults, BoxError> {
    let credentials = Credentials::new(&args.user, password.expose()).explain(|e| {
        format!(
            "cannot log in as {} with the password from {origin}: {e}",
            args.user
        )
    })?;
    let api = args.api.to_string();
    let mut checks = [Check::Version, Check::Login, Check::Hosts]
        .map(|check| (check, api.clone()))
        .to_vec();
    if !args.cloud.is_empty() {
        checks.push((Check::Declared, api.clone()));
    }
    checks.extend(args.oneflow.map(|base| (Check::OneFlow, base + "/service")));
    checks.extend(args.onegate.map(|base| (Check::OneGate, base + "/")));
    if let Some(base) = args.fireedge {
        checks.push((Check::FireEdgePage, format!("{base}/fireedge/sunstone")));
        checks.push((Check::FireEdgeLogin, base + "/fireedge/api/auth"));
    }
    let context = Context {
        client: Client::new(args.api, credentials),
        user: args.user,
        password,
        password_origin: origin,
        cloud: args.cloud,
    };
    let deadline = Instant::now() + Duration::from_secs(args.timeout);
    let rows = checks
        .into_iter()
        .map(|(check, target)| repeat(check, target, &context, deadline));
    Ok(CheckResults(join_all(rows).await))
}

/// Retries a check until it passes or the deadline is reached, and returns the last attempt.
async fn repeat(check: Check, target: String, context: &Context, deadline: Instant) -> Row {
    let (interval, deadline) = match check {
        Check::Declared => (PLAN_INTERVAL, deadline + PROPAGATION_TIME),
        _ => (RETRY_INTERVAL, deadline),
    };
    let mut attempts = 1;
    loop {
        let begin = Instant::now();
        let outcome = check.attempt(&target, context).await;
        let outcome = outcome.map_err(|error| error.to_string());
        let took = begin.elapsed();
        if outcome.is_ok() || Instant::now() + interval >= deadline {
            return Row {
                name: check.name(),
                target,
                outcome,
                took,
                attempts,
            };
        }
        // Helm's timeout can end the test before the report.
        if let (1, Err(reason)) = (attempts, outcome) {
            print_error(&format!("{} is tried again: {reason}", check.name()));
        }
        tokio::time::sleep(interval).await;
        attempts += 1;
    }
}

/// A check with its last attempt.
struct Row {
    name: &'static str,
    target: String,
    outcome: Result<String, String>,
    took: Duration,
    attempts: u32,
}

/// The printed result, without secrets.
struct CheckResults(Vec<Row>);

impl CheckResults {
    fn passed(&self) -> bool {
        self.0.iter().all(|row| row.outcome.is_ok())
    }
}

impl std::fmt::Display for CheckResults {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut table = Table::new(["CHECK", "TARGET", "MS", "RESULT"], &[]);
        // Several checks often fail for one reason, which is printed once.
        let mut reasons: Vec<(&str, Vec<&str>)> = Vec::new();
        for row in &self.0 {
            let attempts = match row.attempts {
                1 => String::new(),
                number => format!(" (attempt {number})"),
            };
            let result = match &row.outcome {
                Ok(found) => coloured(format!("ok: {found}{attempts}"), Colour::Good),
                Err(reason) => {
                    match reasons.iter_mut().find(|(known, _)| known == reason) {
                        Some((_, names)) => names.push(row.name),
                        None => reasons.push((reason, vec![row.name])),
                    }
                    coloured(format!("failed{attempts}"), Colour::Bad)
                }
            };
            let took = row.took.as_millis().to_string();
            table.push([cell(row.name), cell(&row.target), cell(took), result]);
        }
        f.write_str(&table.render(View::PLAIN))?;
        for (reason, names) in &reasons {
            writeln!(f, "\n{} failed: {reason}", names.join(", "))?;
        }
        let failed: usize = reasons.iter().map(|(_, names)| names.len()).sum();
        match failed {
            0 => writeln!(f, "\nAll {} checks passed.", self.0.len()),
            _ => writeln!(f, "\n{failed} of {} checks failed.", self.0.len()),
        }
    }
}
