//! `onepod restart`: restarts a service of the running pod, or runs a task or timer now, and reports the result.
//!
//! The supervisor does the work; this command sends the request through the control socket and waits.

use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use hyper::Method;
use onepod_health::control::Restarted;
use onepod_os::error::Explain as _;
use onepod_os::http::{self, HttpError};
use onepod_os::paths::Paths;
use onepod_status::{ServiceState, ServiceView};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::progress::Progress;
use super::{CommandResult, Failure, body, pod_status, print};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Arguments of `onepod restart`.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Other services keep running, including dependent ones. A task or timer runs once, after any current run.

Exit codes:
   0  the service is ready again, or the task or timer succeeded
   1  it failed, and the reason and its last lines are printed; or it outlasts --timeout; or the pod does not answer
  64  unknown name; the known names are printed

Examples:
  onepod restart fireedge
  onepod restart --timeout 300 oned
  kubectl opennebula restart oneflow")]
pub(crate) struct Args {
    /// Service, task or timer as in `onepod status --all`
    name: String,
    /// Longest wait until it is ready, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 120)]
    timeout: u64,
}

pub(crate) async fn run(args: Args, paths: &Paths) -> CommandResult {
    let limit = Duration::from_secs(args.timeout);
    let began = Instant::now();
    let done = request(&args.name, limit, paths).await?;
    if done.kind == "service" {
        wait_ready(&done, began, limit, paths).await?;
    }
    Ok(ExitCode::SUCCESS)
}

/// For a service, this returns when the old process has ended and the new one has been started.
pub(super) async fn request(name: &str, limit: Duration, paths: &Paths) -> Result<Restarted, Failure> {
    let done = request_silently(name, limit, paths).await?;
    print(&format!("{}\n", describe(&done)));
    Ok(done)
}

pub(super) async fn request_silently(
    name: &str,
    limit: Duration,
    paths: &Paths,
) -> Result<Restarted, Failure> {
    let path = format!("/restart/{}", escaped(name));
    let socket = paths.control();
    let answer = http::through(&socket, Method::POST, &path, limit);
    // The purge can take an hour, and has no command of its own.
    let answer = if name == "purge" {
        Progress::begin("purge", paths).await.show_during(answer).await
    } else {
        answer.await
    };
    // The reply comes when the work is done, so its absence does not mean that the pod hangs.
    if matches!(answer, Err(HttpError::Timeout { .. })) && pod_status(&socket).await.is_some() {
        return Err(format!(
            "{name}: not done after {} s. The pod continues, and `onepod status --all` shows the result",
            limit.as_secs()
        )
        .into());
    }
    let answer = body(answer)?;
    Ok(serde_json::from_str(&answer).explain(|error| format!("cannot parse the pod's answer: {error}"))?)
}

pub(super) async fn wait_ready(
    done: &Restarted,
    began: Instant,
    limit: Duration,
    paths: &Paths,
) -> Result<(), Failure> {
    let socket = paths.control();
    loop {
        let service = find(&socket, &done.name).await?;
        let seconds = began.elapsed().as_secs_f64();
        if service.state == ServiceState::Ready {
            print(&format!("{}: ready again after {seconds:.1} s\n", done.name));
            return Ok(());
        }
        if restart_failed(&service, done) || began.elapsed() >= limit {
            return Err(failure(&service, seconds).into());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

pub(super) fn describe(done: &Restarted) -> String {
    let Restarted {
        name,
        kind,
        old_pid,
        new_pid,
        ..
    } = done;
    match (kind.as_str(), old_pid, new_pid) {
        ("service", Some(old), Some(new)) => format!("{name}: stopped (pid {old}) and started (pid {new})"),
        ("service", None, Some(new)) => format!("{name}: started (pid {new}); it was not running"),
        ("service", ..) => format!("{name}: restart requested"),
        _ => format!("{kind} {name}: succeeded"),
    }
}

fn restart_failed(service: &ServiceView, done: &Restarted) -> bool {
    matches!(
        service.state,
        ServiceState::Backoff | ServiceState::Failed | ServiceState::Stopping | ServiceState::Stopped
    ) || (service.pid.is_some() && done.new_pid.is_some() && service.pid != done.new_pid)
}

fn failure(service: &ServiceView, seconds: f64) -> String {
    let cause = service
        .cause
        .as_deref()
        .or(service.last_exit.as_deref())
        .unwrap_or("unknown reason");
    let lines: String = service
        .last_lines
        .iter()
        .map(|line| format!("\n  {line}"))
        .collect();
    let heading = if lines.is_empty() { "" } else { "; its last lines:" };
    format!(
        "{}: not ready after {seconds:.1} s, state {}: {cause}{heading}{lines}",
        service.name,
        service.state.name()
    )
}

pub(super) async fn find(socket: &Path, name: &str) -> Result<ServiceView, Failure> {
    let status = pod_status(socket).await.ok_or("the pod no longer answers")?;
    let service = status.services.into_iter().find(|service| service.name == name);
    service.ok_or_else(|| format!("{name} is no longer in the pod's list of services").into())
}

/// Percent-encodes a name for use in a path.
pub(super) fn escaped(name: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
    utf8_percent_encode(name, ESCAPED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn describes_the_restart() {
        let done = |kind: &str, old_pid, new_pid| {
            describe(&Restarted {
                name: "x".to_owned(),
                kind: kind.to_owned(),
                before: None,
                old_pid,
                new_pid,
            })
        };
        assert_eq!(
            done("service", Some(1), Some(2)),
            "x: stopped (pid 1) and started (pid 2)"
        );
        assert_eq!(
            done("service", None, Some(2)),
            "x: started (pid 2); it was not running"
        );
        assert_eq!(done("timer", None, None), "timer x: succeeded");
    }
}
