//! The image's health check, called as a container runtime does.

use std::time::Duration;

use anyhow::{Error, Result, ensure};
use attributes::contract;
use rustix::process::Signal;
use support::container::Container;
use support::wait::{GiveUp, until};

use crate::standalone::{Standalone, contract};
use crate::unpacked::healthcheck;

const START_TIMEOUT: Duration = Duration::from_mins(4);
const CHANGE_TIMEOUT: Duration = Duration::from_mins(2);

/// The health check exits with 0 when the front-end is ready, and with 1 when it is not.
#[contract]
fn healthcheck_follows_readiness(standalone: &mut Standalone) -> Result<()> {
    let command = healthcheck(&standalone.unpacked.config);
    ensure!(!command.is_empty(), "the image has no health check");
    let command: Vec<&str> = command.iter().map(String::as_str).collect();
    let mut container = standalone.start()?;
    // Before that, runc exits with a code of its own.
    until("a program in the container", CHANGE_TIMEOUT, || {
        container.run(&["true"])
    })?;
    wait_for(0, START_TIMEOUT, &mut container, &command)?;
    let oned = container.service("oned")?;
    container.signal_service(&oned, Signal::STOP)?;
    wait_for(1, CHANGE_TIMEOUT, &mut container, &command)?;
    let _ = container.signal_service(&oned, Signal::CONT); // fails when it was restarted meanwhile
    wait_for(0, CHANGE_TIMEOUT, &mut container, &command)?;
    container.stop()
}

fn wait_for(expected: i32, timeout: Duration, container: &mut Container, command: &[&str]) -> Result<()> {
    until(
        &format!("exit code {expected} of the health check"),
        timeout,
        || {
            container.expect_running()?;
            let output = container.exec(&[], command)?;
            match output.code {
                code if code == expected => Ok(()),
                0 | 1 => Err(Error::msg(output.text())),
                code => Err(GiveUp(format!("exit code {code}: {}", output.text())).into()),
            }
        },
    )
}
