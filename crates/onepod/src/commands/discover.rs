//! `onepod discover`: waits until the load balancer of the hypervisors' Service has an address, and writes it to a file. An init
//! container of the chart runs it, so that the front-end itself needs no access to the Kubernetes API.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use jiff::SignedDuration;
use onepod_kubernetes::client::is_object_name;
use onepod_kubernetes::discover::{DiscoveryError, discover};
use onepod_os::error::{BoxError, Explain as _, fail};
use onepod_os::process::signals::StopRequests;

use crate::commands::{CommandResult, print, print_error, usage};

const MAX_TIMEOUT: Duration = Duration::from_hours(24);

/// Arguments of `onepod discover`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name of the Service, which must be of type `LoadBalancer`
    #[arg(long, value_name = "NAME", value_parser = label)]
    service: String,
    /// File for the address; it is replaced atomically
    #[arg(long, value_name = "FILE", value_parser = file)]
    output: PathBuf,
    /// Namespace of the Service [default: the pod's own]
    #[arg(long, value_name = "NAME", value_parser = label)]
    namespace: Option<String>,
    /// How long to wait for the address, for example 90s or 2m
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = duration)]
    timeout: Duration,
}

pub(crate) async fn run(args: Args) -> CommandResult {
    // PID 1 of a container only receives signals that it handles.
    let mut stop = StopRequests::listen().explain(|error| format!("cannot handle signals: {error}"))?;
    let progress = |line: &str| print(&format!("{line}\n"));
    let discovery = discover(
        &args.service,
        args.namespace,
        &args.output,
        args.timeout,
        &progress,
    );
    let (message, warning) = tokio::select! {
        written = discovery => written.map_err(|error| match error {
            DiscoveryError::WrongService(_) => usage(error),
            _ => error.into(),
        })?,
        () = stop.next() => return Err("stopped while waiting; nothing was written".into()),
    };
    print(&format!("{message}\n"));
    if let Some(warning) = warning {
        print_error(&warning);
    }
    Ok(ExitCode::SUCCESS)
}

/// Parses the name of a Service or a namespace.
fn label(text: &str) -> Result<String, &'static str> {
    if text.len() <= 63 && !text.contains('.') && is_object_name(text) {
        Ok(text.to_owned())
    } else {
        Err(
            "must be 1 to 63 lower-case letters, digits and hyphens, and start and end with a letter or digit",
        )
    }
}

/// Checks the directory now, not after the wait.
fn file(text: &str) -> Result<PathBuf, BoxError> {
    let path = Path::new(text);
    let directory = match path.parent() {
        Some(directory) if directory.as_os_str().is_empty() => Path::new("."),
        Some(directory) => directory,
        None => return fail("must be the path of a file"),
    };
    match directory.metadata() {
        Ok(_) if path.is_dir() => fail(format!("{text} is a directory: must be the path of a file")),
        Ok(found) if found.is_dir() => Ok(path.to_owned()),
        Ok(_) => fail(format!("{} is not a directory", directory.display())),
        Err(error) => fail(format!(
            "{}: {error}: mount a volume there, such as an emptyDir",
            directory.display()
        )),
    }
}

pub(super) fn duration(text: &str) -> Result<Duration, &'static str> {
    let given = text.parse().ok();
    given
        .and_then(|given: SignedDuration| Duration::try_from(given).ok())
        .filter(|given| (Duration::from_secs(1)..=MAX_TIMEOUT).contains(given))
        .ok_or("must be a time from 1s to 24h, such as 90s or 2m")
}
