//! The pod gets SIGTERM while a driver works.

use anyhow::{Result, ensure};
use rustix::process::Signal;

use crate::fault;
use crate::quiesce::{PROLOG, set_state};

const RUNNING: u32 = 3;
const WAITING: &str = "stop: waiting for VM 0 (PROLOG)";

#[test]
#[cfg_attr(
    not(image),
    ignore = "TEST_IMAGE is not set: `cargo xtask faults` prepares it"
)]
fn stop_waits_for_operations_with_sshd_up() -> Result<()> {
    fault(stop_waits_for_operations_with_sshd_up, |bed| {
        bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
        let mut front_end = bed.start_with_data()?;
        set_state(bed, PROLOG)?;
        front_end.signal(Signal::TERM)?;
        front_end.wait_output(WAITING)?;
        front_end.wait_unready(&["stopping"])?;
        front_end
            .exec(&[], &["sh", "-c", "ssh \"$HOSTNAME\" true"])?
            .success()?;
        bed.check_writable()?;

        set_state(bed, RUNNING)?;
        ensure!(front_end.wait()? == 0);
        let output = front_end.output();
        let (_, after) = output
            .split_once("all operations have finished")
            .unwrap_or_default();
        ensure!(
            after.contains("sshd: stopping") && !after.contains("killed"),
            "{output}"
        );
        Ok(())
    })
}

/// The stop is still orderly, and the next one does not wait for what no driver works on.
#[test]
#[cfg_attr(
    not(image),
    ignore = "TEST_IMAGE is not set: `cargo xtask faults` prepares it"
)]
fn operation_outlasts_the_grace_period() -> Result<()> {
    fault(operation_outlasts_the_grace_period, |bed| {
        bed.pod.set("ONEPOD_STOP_TIMEOUT", "30");
        let mut front_end = bed.start_with_data()?;
        set_state(bed, PROLOG)?;
        front_end.stop()?;
        let output = front_end.output();
        ensure!(
            output.contains("oned: cannot wait longer") && !output.contains("did not stop in time"),
            "{output}"
        );
        drop(front_end);

        bed.pod.set("ONEPOD_STOP_TIMEOUT", "295");
        let mut front_end = bed.start_again()?;
        front_end.wait_output("`onepod recover` shows how to continue")?;
        front_end.stop()?;
        ensure!(!front_end.output().contains(WAITING));
        Ok(())
    })
}
