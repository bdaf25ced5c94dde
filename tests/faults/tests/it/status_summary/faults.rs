//! Runs the cases of `faults.yaml`, and prints how long the status needs for each.

use std::time::Instant;

use serde::Deserialize;

use crate::backup_steps::{back_up, configure, set_secret};
use crate::fault_within;
use crate::prelude::*;
use crate::protected_paths::create_datastore;
use crate::tenants::start_with_host;

const HEALTHY: &str = "No problems found.";

/// The longest documented delay is that of five minutes for monitoring data.
const TIMEOUT: Duration = Duration::from_mins(7);

const FUNCTIONS: &str = r#"cd /var/lib/one
driver() { pkill -"$1" -f "/mads/$2"; }
vm() { printf 'NAME=%s\nCPU=0.1\nMEMORY=32\nDISK=[TYPE=fs,SIZE=1,FORMAT=raw]\n%s' "$@" | onevm create --hold; }
reach() { timeout 120 sh -c "until one$1 list | grep -w $2 | grep -q $3; do sleep 1; done"; }"#;

#[derive(Deserialize)]
struct Case {
    series: String,
    cause: String,
    words: Vec<String>,
    repair: String,
    remains: Option<String>,
}

fn with_half_an_hour<T: Copy>(test: T, body: impl FnOnce(&mut TestBed) -> Result<()>) -> Result<()> {
    fault_within(Duration::from_mins(30), test, body)
}

fn wait_for(front_end: &Container, words: &[impl AsRef<str>]) -> Result<String> {
    let words: Vec<&str> = words.iter().map(AsRef::as_ref).collect();
    poll(front_end, |status| expect(status, &words))
}

/// Waits until the status names no problem except `remaining`. Problems stand between the headline and the hosts.
fn wait_for_only(front_end: &Container, remaining: &str) -> Result<String> {
    poll(front_end, |status| {
        let lines = status.lines().skip(1);
        let findings: Vec<_> = lines.take_while(|line| !line.contains("Hosts:")).collect();
        ensure!(
            matches!(findings[..], [only] if only.contains(remaining)),
            "{status}"
        );
        Ok(())
    })
}

fn poll(front_end: &Container, check: impl Fn(&str) -> Result<()>) -> Result<String> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let status = front_end.run(&["onepod", "status"])?;
        match check(&status) {
            // The pod reads its inventory at most this often.
            Err(_) if Instant::now() < deadline => pause(Duration::from_secs(5)),
            found => return found.map(|()| status),
        }
    }
}

fn run(bed: &mut TestBed, series: &str) -> Result<()> {
    if !bed.has_real_packages_for("the drivers") {
        return Ok(());
    }
    let front_end = start_with_host(bed)?;
    create_datastore(bed, "TYPE = SYSTEM_DS TM_MAD = ssh")?;
    wait_for(&front_end, &[HEALTHY])?;
    let shell = |script: &str| front_end.run(&["bash", "-ec", &format!("{FUNCTIONS}\n{script}")]);
    for (name, case) in cases::load::<Case>(include_str!("faults.yaml")) {
        if case.series == series {
            shell(&case.cause).context(name.clone())?;
            let caused = Instant::now();
            let status = wait_for(&front_end, &case.words).context(name.clone())?;
            println!(
                "{name}: {} s:{}",
                caused.elapsed().as_secs(),
                status.lines().nth(1).unwrap_or_default()
            );
            shell(&case.repair)
                .and_then(|_| match &case.remains {
                    Some(warning) => wait_for_only(&front_end, warning),
                    None => wait_for(&front_end, &[HEALTHY]),
                })
                .context(name)?;
        }
    }
    Ok(())
}

#[fault(with_half_an_hour)]
fn quick(bed: &mut TestBed) -> Result<()> {
    run(bed, "quick")
}

#[fault(with_half_an_hour)]
fn drivers(bed: &mut TestBed) -> Result<()> {
    run(bed, "drivers")
}

#[fault(with_half_an_hour)]
fn scheduler(bed: &mut TestBed) -> Result<()> {
    run(bed, "scheduler")
}

#[fault(with_half_an_hour)]
fn monitoring(bed: &mut TestBed) -> Result<()> {
    run(bed, "monitoring")
}

#[fault]
fn a_restore_is_no_problem_but_another_password_is(bed: &mut TestBed) -> Result<()> {
    configure(bed)?;
    let mut front_end = bed.start_services()?;
    back_up(&front_end)?;
    front_end.stop()?;
    bed.pod.set("ONEPOD_RESTORE_SNAPSHOT", "latest");
    bed.pod.set("ONEPOD_RESTORE_OVERWRITE", "opennebula");
    let mut front_end = bed.start_services()?;
    super::wait_for_summary(&front_end, &[HEALTHY, "A backup was restored"])?;
    front_end.stop()?;

    set_secret(bed, "ONEPOD_BACKUP_PASSWORD", &word(32))?;
    super::wait_for_summary(
        &bed.start_services()?,
        &["their password does not open the repository"],
    )
    .map(drop)
}
