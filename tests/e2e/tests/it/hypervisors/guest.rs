//! The guests of the tutorial's installation.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use support::wait::{GiveUp, until_every};

use super::address;
use crate::release::Release;

pub(super) const NETWORK: u8 = 1;
pub(super) const FIRST_GUEST: u8 = 100;
/// QEMU emulates the guest's processor.
pub(super) const GUEST_TIMEOUT: Duration = Duration::from_mins(6);

/// Waits until a guest runs and has reported to OneGate; returns it.
pub(super) fn wait_for_guest(release: &Release, name: &str) -> Result<Value> {
    until_every(
        Duration::from_secs(2),
        &format!("the guest {name}"),
        GUEST_TIMEOUT,
        || {
            let vm = show(release, "vm", name)?;
            let state = &vm["LCM_STATE"];
            let attributes = &vm["USER_TEMPLATE"];
            ensure!(attributes["ERROR"].is_null(), GiveUp(attributes.to_string()));
            ensure!(
                state == "3",
                "the machine does not run: LCM_STATE {state}, {attributes}"
            );
            ensure!(
                attributes["READY"] == "YES",
                "the guest is not ready: LCM_STATE {state}, {attributes}"
            );
            Ok(vm)
        },
    )
}

/// `one<kind> show`.
pub(super) fn show(release: &Release, kind: &str, name: &str) -> Result<Value> {
    let text = release.exec(&[&format!("one{kind}"), "show", name, "--json"])?;
    let mut object: Value = serde_json::from_str(&text).context(text)?;
    Ok(object[kind.to_uppercase()].take())
}

/// The last lines of a VM's log. Its attribute `ERROR` has only the beginning of a driver's output.
pub(super) fn end_of_log(release: &Release, id: i64) -> Result<String> {
    release.exec(&["tail", "-n", "30", &format!("/var/lib/one/vms/{id}/vm.log")])
}

/// Where the first guest serves its context files and its boot ID.
pub(super) fn first_guest_url() -> String {
    format!("http://{}", address(NETWORK, FIRST_GUEST))
}
