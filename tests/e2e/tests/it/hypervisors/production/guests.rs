//! The guests, as the hosts and as OpenNebula see them.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use roxmltree::{Document, Node};
use serde_json::Value;
use support::opennebula::Value::Int;
use support::wait::{GiveUp, until_every};

use super::site::Site;
use crate::hypervisors::disks::NO_MARKER;
use crate::release::Release;

const TIMEOUT: Duration = Duration::from_mins(5);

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
    until_every(Duration::from_secs(3), what, TIMEOUT, attempt)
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
    let id = wait_for(release, name, RUNNING)?;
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

/// Returns the guest's id. It asks the API, because `onevm` would take a fifth of a processor from the operation that is waited for.
pub(super) fn wait_for(release: &Release, guest: &str, state: [&str; 2]) -> Result<String> {
    until_every(Duration::from_millis(500), guest, TIMEOUT, || {
        let pool = release.call("one.vmpool.infoextended", &[-2, -1, -1, -1].map(Int))?;
        let pool = Document::parse(&pool)?;
        let mut vms = pool.root_element().children();
        let vm = vms.find(|vm| text(*vm, "NAME") == guest).context("no such VM")?;
        let error = text(vm, "USER_TEMPLATE/ERROR");
        ensure!(error.is_empty(), GiveUp(error.to_owned()));
        let found = ["STATE", "LCM_STATE"].map(|name| text(vm, name));
        ensure!(
            found == state,
            "{found:?} {}",
            text(vm, "USER_TEMPLATE/SCHED_MESSAGE")
        );
        // oned accepts a live migration before it changes the state.
        ensure!(
            text(vm, "HISTORY_RECORDS/HISTORY/STIME") != "0",
            "a migration has yet to begin"
        );
        Ok(text(vm, "ID").to_owned())
    })
}

/// The text at a path below an element. It is empty if the path is missing.
fn text<'a>(element: Node<'a, '_>, path: &str) -> &'a str {
    path.split('/')
        .try_fold(element, |parent, name| {
            parent.children().find(|child| child.has_tag_name(name))
        })
        .and_then(|element| element.text())
        .unwrap_or_default()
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
