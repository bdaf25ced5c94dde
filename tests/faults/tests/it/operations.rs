//! The pod gets SIGTERM while a driver works, or could be working.

use crate::credentials::SLAVE;
use crate::prelude::*;
use crate::quiesce::{PROLOG, RUNNING, set_state};
use crate::writes::{is_stored, update};

const SKIPPED: &str = "the rest of its stop is skipped";
const WAITING: &str = "stop: waiting for VM 0 (PROLOG)";

#[fault]
fn stop_waits_for_operations_with_sshd_up(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
    let mut front_end = bed.start_with_data()?;
    set_state(bed, PROLOG)?;
    front_end.signal(Signal::TERM)?;
    front_end.wait_output(WAITING)?;
    front_end.wait_unready(&["stopping"])?;
    front_end.run(&["sh", "-c", "ssh \"$HOSTNAME\" true"])?;
    bed.check_writable()?;

    set_state(bed, RUNNING)?;
    ensure!(front_end.wait()? == 0);
    let output = front_end.output();
    let (_, after) = output
        .split_once("all operations have finished")
        .unwrap_or_default();
    ensure!(after.contains("sshd: stopping"), "no `sshd: stopping`: {output}");
    ensure!(
        !after.contains("did not stop in time"),
        "unexpected `did not stop in time`: {output}"
    );
    Ok(())
}

/// The stop is still orderly, and the next one does not wait for what no driver works on.
#[fault]
fn operation_outlasts_the_grace_period(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "30");
    let mut front_end = bed.start_with_data()?;
    set_state(bed, PROLOG)?;
    front_end.stop()?;
    let output = front_end.output();
    ensure!(
        output.contains("oned: cannot wait longer"),
        "no `oned: cannot wait longer`: {output}"
    );
    ensure!(
        !output.contains("did not stop in time"),
        "unexpected `did not stop in time`: {output}"
    );
    ensure!(!output.contains(SKIPPED), "unexpected {SKIPPED:?}: {output}");

    bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
    let mut front_end = bed.start_again()?;
    front_end.wait_output("`onepod recover` shows how to continue")?;
    front_end.stop()?;
    ensure!(!front_end.output().contains(WAITING));
    Ok(())
}

/// Their signal may be delayed by most of the grace period. With nothing to wait for, each gets only its own timeout.
#[fault]
fn frozen_services_do_not_use_the_time_for_operations(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "3600");
    bed.pod.timeouts.stop = Duration::from_mins(2);
    let mut front_end = bed.start_with_data()?;
    let mut frozen = front_end.services()?;
    frozen.retain(|service| {
        ["oned", "onegate", "oneform"].contains(&service.name.as_str()) && service.state != "absent"
    });
    for service in &frozen {
        front_end.signal_service(service, Signal::STOP)?;
    }
    front_end.stop()?;
    let output = front_end.output();
    for name in frozen.iter().map(|service| &service.name) {
        expect(&output, &[&format!("{name}: did not stop in time, killed")])?;
    }
    bed.start_again().map(drop)
}

/// The rest of oned's stop is only waiting, unless a statement has no answer yet.
#[fault]
fn only_an_idle_oned_is_killed(bed: &mut TestBed) -> Result<()> {
    bed.image.scale_time("1.0")?;
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
    let mut front_end = bed.start_with_data()?;
    front_end.stop()?;
    ensure!(front_end.output().contains(SKIPPED), "{}", front_end.output());

    let mut front_end = bed.start_again()?;
    ensure!(!front_end.output().contains("left behind"));
    bed.query(
            "CREATE TRIGGER opennebula.slow BEFORE UPDATE ON opennebula.user_pool FOR EACH ROW SET @slept = SLEEP(5)",
        )?;
    let session = bed.session();
    let writer = thread::spawn(move || update(&session, "in flight"));
    until("the statement", Duration::from_secs(30), || {
        expect(&bed.query("SHOW PROCESSLIST")?, &["User sleep"])
    })?;
    front_end.stop()?;
    writer.join().map_err(|_| anyhow!("the writer panicked"))??;
    ensure!(is_stored(bed, "in flight")?);
    Ok(())
}

/// A slave may wait for its master, which the proxy cannot see. This one's master is a closed port of the test's network.
#[fault]
fn a_slave_is_not_killed(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
    bed.create_stopped()?;
    bed.image.scale_time("1.0")?;
    bed.pod.set_config(SLAVE)?;
    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    front_end.stop()?;
    let output = front_end.output();
    ensure!(output.contains("oned: stopping"), "no `oned: stopping`: {output}");
    ensure!(!output.contains(SKIPPED), "unexpected {SKIPPED:?}: {output}");
    Ok(())
}
