//! `onepod quiesce` and `onepod resume`: before the front-end stops, OpenNebula refuses changes and finishes the operations of its
//! drivers. The chart's hook does it before an upgrade that migrates the database.

use std::env;
use std::mem::discriminant;
use std::process::ExitCode;
use std::time::Duration;

use hyper::Method;
use jiff::Timestamp;
use one_xmlrpc::{Client, Credentials, Endpoint};
use onepod_cloud::operations;
use onepod_cloud::quiesce::{self, Until};
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_os::process::signals::StopRequests;
use onepod_os::{format, http};
use onepod_settings::auth;
use onepod_settings::auth::ONEADMIN;
use onepod_status::OperationView;
use tokio::time::{self, Instant};

use super::tools::oneadmin_password;
use super::{CommandResult, Failure, print, usage};

mod preflight;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// A command that is killed while it waits leaves the zone disabled for this long after its timeout.
const DEADLINE_MARGIN: Duration = Duration::from_secs(30);

const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// Arguments of `onepod quiesce`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// How long to wait for running operations, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    timeout: u64,
    /// Succeed although operations are still running then
    #[arg(long)]
    force: bool,
    /// Do it only if this image would migrate the database of the running OpenNebula, and for a limited time
    #[arg(long)]
    before_upgrade: bool,
    /// With --before-upgrade: how long changes stay refused after the last operation, in seconds
    #[arg(
        long,
        value_name = "SECONDS",
        env = "ONEPOD_QUIESCE_HOLD",
        hide_env_values = true,
        default_value_t = 60
    )]
    hold: u32,
    #[command(flatten)]
    api: Api,
}

/// Arguments of `onepod resume`, and where OpenNebula is.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct Api {
    /// oned's XML-RPC endpoint
    #[arg(
        long,
        value_name = "http://HOST:2633/RPC2",
        default_value = "http://127.0.0.1:2633/RPC2"
    )]
    api: Endpoint,
}

impl Api {
    pub(super) async fn log_in(&self, paths: &Paths) -> Result<Client, BoxError> {
        let given = oneadmin_password(env::vars_os()).map_err(Failure::into_error)?;
        let given = given.map(|(password, _)| Credentials::new(ONEADMIN, password.expose()));
        Ok(auth::log_in(&self.api, given.transpose()?, paths).await?)
    }
}

pub(crate) async fn run(args: &Args, paths: &Paths) -> CommandResult {
    let outcome = if args.before_upgrade {
        before_upgrade(args, paths).await
    } else {
        until_next_start(args, paths).await
    };
    update_status(paths).await;
    outcome.map(|()| ExitCode::SUCCESS)
}

async fn until_next_start(args: &Args, paths: &Paths) -> Result<(), Failure> {
    let client = args.api.log_in(paths).await?;
    drain(&client, Until::NextStart, args, paths).await?;
    print("OpenNebula refuses changes until the next start, or until `onepod resume`\n");
    Ok(())
}

/// Nothing that runs after this can be relied on to enable the zone: the upgrade may be rejected, and a rollback runs the hook of an
/// earlier release.
async fn before_upgrade(args: &Args, paths: &Paths) -> Result<(), Failure> {
    let Some(client) = preflight::check(&args.api, paths).await? else {
        return Ok(());
    };
    let after = |time: Duration| Timestamp::now().checked_add(time).map(Until::Time).map_err(usage);
    let longest = Duration::from_secs(args.timeout).saturating_add(DEADLINE_MARGIN);
    drain(&client, after(longest)?, args, paths).await?;
    if args.hold == 0 {
        quiesce::end(&client, Until::is_for_upgrade).await?;
        print("The upgrade continues, and the new front-end will migrate the database\n");
    } else {
        let until = after(Duration::from_secs(args.hold.into()))?;
        quiesce::begin(&client, until).await?;
        print(&format!(
            "OpenNebula refuses changes until the next start, at most until {until}, or until `onepod resume`\n"
        ));
    }
    Ok(())
}

/// Refuses changes and waits for the drivers. After a failure, changes are accepted again.
async fn drain(client: &Client, until: Until, args: &Args, paths: &Paths) -> Result<(), Failure> {
    let mut stop = StopRequests::listen()?;
    quiesce::begin(client, until).await?;
    update_status(paths).await;
    let outcome = tokio::select! {
        () = stop.next() => fail("interrupted"),
        outcome = wait(async || operations::all(client).await, Duration::from_secs(args.timeout), args.force) => outcome,
    };
    let Err(problem) = outcome else {
        return Ok(());
    };
    let is_own = |found| discriminant(&found) == discriminant(&until);
    Err(match quiesce::end(client, is_own).await {
        Ok(true) => format!("{problem}. OpenNebula accepts changes again"),
        Ok(false) => problem.to_string(),
        Err(error) => {
            format!("{problem}. OpenNebula refuses changes until {until}, or until `onepod resume`: {error}")
        }
    }
    .into())
}

/// Makes a front-end in this container read the zone now, instead of within seconds.
async fn update_status(paths: &Paths) {
    let timer = "/restart/resume-after-deadline";
    let _ = http::through(&paths.control(), Method::POST, timer, STATUS_TIMEOUT).await;
}

/// Waits until no driver works, and prints what it waits for.
pub(super) async fn wait(
    running: impl AsyncFn() -> Result<Vec<OperationView>, one_xmlrpc::Error>,
    timeout: Duration,
    force: bool,
) -> Result<(), BoxError> {
    let deadline = Instant::now() + timeout;
    let mut shown = Vec::new();
    loop {
        let running: Vec<String> = running().await?.iter().map(ToString::to_string).collect();
        if running.is_empty() {
            return Ok(());
        }
        if Instant::now() >= deadline {
            let problem = format!(
                "still running after {} s: {}",
                timeout.as_secs(),
                running.join(", ")
            );
            if !force {
                return fail(problem);
            }
            print(&format!("{problem}. Continuing because of --force\n"));
            return Ok(());
        }
        if running != shown {
            print(&format!("waiting for {}\n", format::list(&running)));
            shown = running;
        }
        time::sleep(POLL_INTERVAL).await;
    }
}

pub(crate) async fn resume(args: &Api, paths: &Paths) -> CommandResult {
    let client = args.log_in(paths).await?;
    let was_quiesced = quiesce::end(&client, |_| true).await?;
    update_status(paths).await;
    print(if was_quiesced {
        "OpenNebula accepts changes again\n"
    } else {
        "OpenNebula was not quiesced. If it refuses changes, `onezone enable` ends that\n"
    });
    Ok(ExitCode::SUCCESS)
}
