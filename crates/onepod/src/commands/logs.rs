//! `onepod logs`: prints the last log records of one service or of all, from the pod's memory, and follows new ones.

use std::io::Write as _;
use std::process::ExitCode;
use std::time::Duration;

use hyper::Method;
use onepod_os::http;
use onepod_os::paths::Paths;

use super::restart::escaped;
use super::{CommandResult, body, print_error, print_verbatim};

/// Does not apply to `--follow`.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Arguments of `onepod logs`.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The pod keeps the last 256 KiB of all services; `kubectl logs` has everything since the start of the container.
ONEPOD_LOG_FORMAT sets the format.

Exit codes:
   0  the records were printed
   1  the pod does not answer
  64  unknown name; the known names are printed

Examples:
  onepod logs oned
  onepod logs --follow --lines 0
  kubectl opennebula logs -n 20 fireedge")]
pub(crate) struct Args {
    /// Service, task or timer as in `onepod status --all`, or `onepod` for its own messages [default: all]
    pub(crate) name: Option<String>,
    /// Print new records until Ctrl-C
    #[arg(short, long)]
    pub(crate) follow: bool,
    /// Number of records to print
    #[arg(short = 'n', long, value_name = "N", default_value_t = 100)]
    pub(crate) lines: usize,
}

pub(crate) async fn run(args: Args, paths: &Paths) -> CommandResult {
    let socket = paths.control();
    let name = args.name.as_ref().map(|name| format!("/{}", escaped(name)));
    let path = format!(
        "/logs{}?lines={}&follow={}",
        name.unwrap_or_default(),
        args.lines,
        args.follow
    );
    let answer = if args.follow {
        http::follow(&socket, &path, print_now).await.transpose()
    } else {
        Some(http::through(&socket, Method::GET, &path, REQUEST_TIMEOUT).await)
    };
    if let Some(answer) = answer {
        let records = body(answer)?;
        print_verbatim(&records);
        if let Some(name) = args.name.filter(|_| records.is_empty() && args.lines > 0) {
            print_error(&format!(
                "{name} has no output of its own; `onepod logs onepod` has what onepod reports about it"
            ));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Flushes each part, and exits when the output is closed.
fn print_now(text: &[u8]) {
    let mut output = std::io::stdout().lock();
    if output.write_all(text).and_then(|()| output.flush()).is_err() {
        std::process::exit(0);
    }
}
