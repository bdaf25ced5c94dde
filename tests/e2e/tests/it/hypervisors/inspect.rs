//! Inspects a host: what `onepod host` says about it, and whether an action has changed it.

use anyhow::{Context as _, Result};
use serde_json::Value;
use support::process::Output;

use super::Host;
use crate::release::{CONTAINER, FRONT_END, Release};

/// Content, owner and mode of what the join script may change, and the network.
const SNAPSHOT: &str = "
    find /etc /var/lib/one /var/lib/dpkg/status -printf '%p %u:%g %m %l\\n' -type f -exec md5sum {} + 2>&1 | sort
    ip -4 -brief address; ip route";

pub(super) fn expect_unchanged(host: &Host, action: impl FnOnce() -> Result<()>) -> Result<()> {
    host.run(&format!("({SNAPSHOT}) >/run/before"))?;
    action()?;
    host.run(&format!("({SNAPSHOT}) | diff /run/before -")).map(drop)
}

pub(super) fn run_checks(release: &Release, arguments: &str) -> Result<(i32, Vec<Value>)> {
    let output = onepod_host(release, &format!("check {arguments} --json"))?;
    Ok((
        output.code,
        serde_json::from_str(&output.stdout).with_context(|| output.text())?,
    ))
}

/// A shell splits the arguments.
pub(super) fn onepod_host(release: &Release, arguments: &str) -> Result<Output> {
    let line = format!("onepod host {arguments}");
    release.cluster.exec(FRONT_END, CONTAINER, &["sh", "-c", &line])
}
