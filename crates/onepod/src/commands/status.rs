//! `onepod status`: shows the state of the running pod as one screen, as tables or as JSON, once or repeatedly. `--credentials`
//! prints oneadmin's password instead.

use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use hyper::Method;
use jiff::Timestamp;
use onepod_os::error::Explain as _;
use onepod_os::http::{self, HttpError};
use onepod_os::paths::Paths;
use onepod_settings::table::LISTEN_ADDRESS;
use onepod_status::report::StatusReport;
use onepod_status::summary::Summary;

use super::probe::url;
use super::terminal::{Screen, View};
use super::{CommandResult, Failure, advice, body, print_verbatim};

mod credentials;
mod facts;
mod screen;
pub(super) mod tables;

/// As `cloud plan` has for a difference.
const EXIT_PROBLEMS: u8 = 2;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// How long the command waits for a new inventory. The rest of the status matters most when oned hangs.
const INVENTORY_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(40);

/// Arguments of `onepod status`.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
A terminal gets the summary and whatever is not in order. A pipe gets all tables, as with --all, and a browser gets them at
http://POD:8080/status. NO_COLOR turns colours off.

Exit codes:
   0  the pod has answered; with --exit-code, it also has no problem
   1  the pod does not answer, or there is no password yet
   2  with --exit-code, there is a problem

Examples:
  onepod status
  onepod status --all
  onepod status --exit-code > status.txt
  docker exec opennebula onepod status --credentials
  onepod status --json | jq '.services[] | select(.state != \"ready\")'
  kubectl opennebula status --watch 1")]
#[expect(clippy::struct_excessive_bools, reason = "flags of the command line")]
pub(crate) struct Args {
    /// Also show the services, timers and stages that are in order, and older errors
    #[arg(long)]
    pub(crate) all: bool,
    /// Exit with 2 if there is a problem
    #[arg(long, conflicts_with = "watch")]
    pub(crate) exit_code: bool,
    /// Print JSON, on one line
    #[arg(long)]
    pub(crate) json: bool,
    /// Refresh every SECONDS (default: 2) until Ctrl-C
    #[arg(long, value_name = "SECONDS", num_args = 0..=1, default_missing_value = "2",
          value_parser = clap::value_parser!(u64).range(1..=3600))]
    pub(crate) watch: Option<u64>,
    /// Print only oneadmin's name and password, which no log and no page contains; waits for a first start
    #[arg(long, conflicts_with_all = ["json", "watch", "all", "exit_code"])]
    pub(crate) credentials: bool,
    /// Health address of the pod, used if its control socket cannot be opened
    #[arg(
        long,
        value_name = "ADDRESS:PORT",
        env = "ONEPOD_LISTEN",
        hide_env_values = true,
        default_value = LISTEN_ADDRESS
    )]
    pub(crate) listen: SocketAddr,
}

pub(crate) async fn run(args: Args, paths: &Paths) -> CommandResult {
    if let Some(seconds) = args.watch {
        return Ok(watch(&args, paths, Duration::from_secs(seconds)).await);
    }
    if args.credentials {
        print_verbatim(&credentials::after_first_start(paths, args.listen).await?);
        return Ok(ExitCode::SUCCESS);
    }
    let answer = fetch(&args, paths).await?;
    print_verbatim(&render(&args, &answer)?);
    if args.exit_code && Summary::new(&parse(&answer)?, Timestamp::now()).has_problems() {
        return Ok(ExitCode::from(EXIT_PROBLEMS));
    }
    Ok(ExitCode::SUCCESS)
}

/// Refreshes until Ctrl-C, also while the pod does not answer: it may be starting.
async fn watch(args: &Args, paths: &Paths, pause: Duration) -> ExitCode {
    let screen = Screen::begin(args.json);
    let mut code = ExitCode::FAILURE;
    let mut ended = std::pin::pin!(tokio::signal::ctrl_c());
    loop {
        let text = match fetch(args, paths).await.and_then(|answer| render(args, &answer)) {
            Ok(text) => {
                code = ExitCode::SUCCESS;
                text
            }
            Err(failure) => advice::for_reader(&failure.error.to_string()) + "\n",
        };
        if screen.show(&text).is_err() {
            break;
        }
        tokio::select! {
            _ = &mut ended => break,
            () = tokio::time::sleep(pause) => {}
        }
    }
    screen.end();
    code
}

/// The pod's answer, in JSON.
async fn fetch(args: &Args, paths: &Paths) -> Result<String, Failure> {
    let started = Instant::now();
    loop {
        let answer = request(args, paths).await?;
        let is_reading =
            parse(&answer).is_ok_and(|report| report.status.ready && report.inventory.is_reading);
        if !is_reading || started.elapsed() >= INVENTORY_TIMEOUT {
            return Ok(answer);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn parse(answer: &str) -> Result<StatusReport, Failure> {
    Ok(serde_json::from_str(answer).explain(|error| format!("cannot parse the pod's answer: {error}"))?)
}

fn render(args: &Args, answer: &str) -> Result<String, Failure> {
    if args.json {
        return Ok(format!("{answer}\n"));
    }
    let mut report = parse(answer)?;
    onepod_health::helm_values::add_to(&mut report.status);
    let view = View::of_stdout();
    Ok(if view.is_terminal() && !args.all {
        screen::render(&report, Timestamp::now(), view)
    } else {
        tables::all(&report, Timestamp::now(), view)
    })
}

async fn request(args: &Args, paths: &Paths) -> Result<String, Failure> {
    const PATH: &str = "/status?inventory=true";
    let answer = match http::through(&paths.control(), Method::GET, PATH, REQUEST_TIMEOUT).await {
        // Other users than the pod's own cannot open the socket. The health port omits log lines.
        Err(HttpError::Connect { .. }) => http::get(&url(args.listen, PATH), REQUEST_TIMEOUT).await,
        answer => answer,
    };
    body(answer)
}

#[cfg(test)]
mod tests;
