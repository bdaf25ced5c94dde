//! The guests, as the hosts and as OpenNebula see them.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;
use support::wait::{GiveUp, until_every};

use super::site::Site;
use crate::hypervisors::disks::NO_MARKER;
use crate::hypervisors::guest::show;
use crate::release::Release;

/// `STATE` and `LCM_STATE`.
pub(super) const RUNNING: [&str; 2] = ["3", "3"];
pub(super) const POWERED_OFF: [&str; 2] = ["8", "0"];
pub(super) const UNDEPLOYED: [&str; 2] = ["9", "0"];

/// Prints the id, the process, the first disk and its marker for each guest of a host.
const LIST: &str = r#"set -e
sector=$(mktemp)
for name in $(virsh list --name); do
  disk=$(virsh domblklist $name | awk '$1 == "vda" { print ($2 ~ "^/" ? "" : "rbd:") $2 }')
  qemu-img dd -U bs=512 count=1 if=$disk of=$sector
  echo ${name#one-} $(cat /run/libvirt/qemu/$name.pid) $disk $(od -An -j64 -N4 -tx4 $sector)
done"#;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Guest {
    pub(super) host: String,
    pub(super) process: String,
    pub(super) disk: String,
    pub(super) marker: String,
}

/// Waits with few attempts, because each starts one of OpenNebula's commands.
pub(super) fn poll<T>(what: &str, attempt: impl FnMut() -> Result<T>) -> Result<T> {
    until_every(Duration::from_secs(3), what, Duration::from_mins(5), attempt)
}

/// The guests on all hosts, by their ids. None may run twice.
pub(super) fn running(site: &Site<'_>) -> Result<BTreeMap<String, Guest>> {
    let mut guests = BTreeMap::new();
    for host in site.live_hosts() {
        for line in host.run(LIST)?.lines() {
            let words: Vec<_> = line.split(' ').map(str::to_owned).collect();
            let Ok([id, process, disk, marker]) = <[String; 4]>::try_from(words) else {
                bail!("{line}");
            };
            let guest = Guest {
                host: host.address.clone(),
                process,
                disk,
                marker,
            };
            ensure!(
                guests.insert(id, guest).is_none(),
                GiveUp(format!("{line} runs twice"))
            );
        }
    }
    Ok(guests)
}

/// Waits until a guest runs and has a marker.
pub(super) fn booted(release: &Release, site: &Site<'_>, name: &str) -> Result<Guest> {
    let id = id_of(&wait_for(release, name, RUNNING)?)?;
    poll("the guest's marker", || {
        running(site)?
            .remove(&id)
            .filter(|guest| guest.marker != NO_MARKER)
            .context("it has none")
    })
}

pub(super) fn id_of(object: &Value) -> Result<String> {
    Ok(object["ID"].as_str().context("no id")?.to_owned())
}

pub(super) fn wait_for(release: &Release, guest: &str, [state, lcm_state]: [&str; 2]) -> Result<Value> {
    poll(guest, || {
        let vm = show(release, "vm", guest)?;
        let attributes = &vm["USER_TEMPLATE"];
        ensure!(attributes["ERROR"].is_null(), GiveUp(attributes.to_string()));
        ensure!(
            vm["STATE"] == state && vm["LCM_STATE"] == lcm_state,
            "{} {} {attributes}",
            vm["STATE"],
            vm["LCM_STATE"]
        );
        Ok(vm)
    })
}

/// Runs a page's commands one at a time, and waits for a state of the guest after each.
pub(super) fn play_lines(
    release: &Release,
    site: &Site<'_>,
    commands: &str,
    variables: &str,
    guest: &str,
    states: &[[&str; 2]],
) -> Result<()> {
    ensure!(commands.trim().lines().count() == states.len(), "{commands}");
    for (line, state) in commands.lines().zip(states) {
        site.shell.run(&format!("{variables}\n{line}"))?;
        wait_for(release, guest, *state).context(line.to_owned())?;
    }
    Ok(())
}
