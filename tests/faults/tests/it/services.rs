//! Services that exit or never become ready.

use crate::prelude::*;

/// Five failures with the backoff between them: 0.5, 1, 2 and 4 s with jitter.
const FAILURE_TIMEOUT: Duration = Duration::from_mins(1);
const ONED: &str = "usr/bin/oned";
const SERVICES: &str = "usr/share/onepod/services.toml";

/// A Service sends requests to a pod as soon as it is ready: after the first start, and after a later one.
#[fault]
fn the_api_answers_as_soon_as_the_pod_is_ready(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start()?;
    front_end.wait_just_ready()?;
    bed.create_data()?;
    front_end.stop()?;

    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    front_end.wait_just_ready()?;
    bed.check_database()
}

/// oned exits at once: after five runs the pod exits with 1, and names the service, the count, the exit code and the last lines.
#[fault]
fn essential_service_keeps_failing(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    bed.image
        .replace_program(ONED, "#!/bin/sh\necho 'no such device' >&2\nexit 3\n")?;
    bed.pod.replace_empty_dirs()?;
    bed.pod.timeouts.stop = FAILURE_TIMEOUT;
    bed.expect_refusal(1, &["oned", "5", "exit code 3", "no such device"])?;
    let length = bed.pod.termination_message().len();
    ensure!(length <= 4096, "Kubernetes truncates a message of {length} bytes");
    bed.image.restore_program(ONED)?;
    bed.start_again().map(drop)
}

/// `OneFlow` never becomes ready: it is restarted, and the pod is ready without it. With oned the pod exits and says why.
#[fault]
fn service_never_becomes_ready(bed: &mut TestBed) -> Result<()> {
    bed.create_stopped()?;
    let services = bed.image.read(SERVICES)?;
    let oneflow = "usr/lib/one/oneflow/oneflow-server.rb";
    let program = bed.image.read(oneflow)?;
    limit_start(bed, &services, "oneflow")?;
    bed.image.write(oneflow, "loop { sleep 60 }\n", 0o755)?;
    bed.pod.replace_empty_dirs()?;
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    bed.check_database()?;
    until("OneFlow restarted twice", FAILURE_TIMEOUT, || {
        let now = front_end.service("oneflow")?;
        ensure!(now.restarts >= 2, "{}, {} restarts", now.state, now.restarts);
        Ok(())
    })?;
    front_end.wait_ready()?;
    bed.check_database()?;
    front_end.stop()?;

    bed.image.write(oneflow, &program, 0o644)?;
    limit_start(bed, &services, "oned")?;
    bed.image.replace_program(ONED, "#!/bin/sh\nexec sleep 600\n")?;
    bed.pod.replace_empty_dirs()?;
    bed.pod.timeouts.stop = FAILURE_TIMEOUT;
    bed.expect_refusal(1, &["oned", "ready"])?;
    bed.image.restore_program(ONED)?;
    bed.image.write(SERVICES, &services, 0o644)?;
    bed.start_again().map(drop)
}

/// Appends services or timers to those of the image.
pub(crate) fn add_units(bed: &TestBed, units: &str) -> Result<()> {
    let services = bed.image.read(SERVICES)?;
    bed.image.write(SERVICES, &format!("{services}\n{units}"), 0o644)
}

/// Gives a service one second to become ready.
fn limit_start(bed: &TestBed, services: &str, name: &str) -> Result<()> {
    let header = format!("[services.{name}]\n");
    let (before, after) = services
        .split_once(&header)
        .with_context(|| format!("no {name} in services.toml"))?;
    let (own, rest) = after
        .split_once("\n[")
        .with_context(|| format!("{name} is the last in services.toml"))?;
    let own: Vec<&str> = own
        .lines()
        .filter(|line| !line.starts_with("start_within_seconds"))
        .collect();
    let changed = format!(
        "{before}{header}start_within_seconds = 1\n{}\n[{rest}",
        own.join("\n")
    );
    bed.image.write(SERVICES, &changed, 0o644)
}
