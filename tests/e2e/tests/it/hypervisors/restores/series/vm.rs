//! A VM as `one.vm.info` shows it.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use support::opennebula::text;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Pending,
    Hold,
    Running,
    Stopped,
    Suspended,
    Done,
    PoweredOff,
    Undeployed,
}

impl State {
    /// Whether a guest in this state may be shown in `restored` after a restore. `onepod recover adopt` drops a suspended guest's
    /// memory, and the states of guests without a host cannot be told apart.
    pub(super) fn may_return_as(self, restored: Self) -> bool {
        let has_no_host = |state| {
            matches!(
                state,
                Self::Pending | Self::Hold | Self::Stopped | Self::Undeployed
            )
        };
        self == restored
            || (self, restored) == (Self::Suspended, Self::PoweredOff)
            || has_no_host(self) && has_no_host(restored)
    }
}

#[derive(Debug, Default)]
pub(super) struct Vm {
    pub(super) xml: String,
}

/// What the API must show after a restore as it did before.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Layout<'a> {
    sizes: BTreeMap<&'a str, &'a str>,
    disk_snapshots: Vec<i64>,
    system_snapshots: Vec<i64>,
}

impl Vm {
    pub(super) fn get(&self, name: &str) -> &str {
        text(&self.xml, name)
    }

    /// `None` in the middle of an operation.
    pub(super) fn state(&self) -> Option<State> {
        Some(match (self.get("STATE"), self.get("LCM_STATE")) {
            ("1", _) => State::Pending,
            ("2", _) => State::Hold,
            ("3", "3") => State::Running,
            ("4", _) => State::Stopped,
            ("5", _) => State::Suspended,
            ("6", _) => State::Done,
            ("8", _) => State::PoweredOff,
            ("9", _) => State::Undeployed,
            _ => return None,
        })
    }

    /// A number in the newest history record.
    pub(super) fn history(&self, name: &str) -> Result<i64> {
        let newest = elements(&self.xml, "HISTORY").pop().context("no history")?;
        Ok(text(newest, name).parse()?)
    }

    pub(super) fn disk(&self, id: i64) -> Result<&str> {
        let mut disks = self.devices("DISK").into_iter();
        let disk = disks.find(|disk| text(disk, "DISK_ID").parse() == Ok(id));
        disk.with_context(|| format!("the API shows no disk {id}"))
    }

    /// The disk's name for QEMU's tools.
    pub(super) fn disk_path(&self, id: i64) -> Result<String> {
        let (vm, disk) = (self.get("ID"), self.disk(id)?);
        Ok(match ["TM_MAD", "SOURCE", "CLONE"].map(|name| text(disk, name)) {
            ["ceph", "", _] => format!("rbd:one/one-sys-{vm}-{id}"),
            ["ceph", source, "YES"] => format!("rbd:{source}-{vm}-{id}"),
            ["ceph", source, _] => format!("rbd:{source}"),
            _ => format!(
                "/var/lib/one/datastores/{}/{vm}/disk.{id}",
                self.history("DS_ID")?
            ),
        })
    }

    pub(super) fn disk_ids(&self) -> Vec<i64> {
        numbers(&self.devices("DISK").concat(), "DISK_ID")
    }

    pub(super) fn nic_ids(&self) -> Vec<i64> {
        numbers(&self.devices("NIC").concat(), "NIC_ID")
    }

    pub(super) fn macs(&self) -> Vec<&str> {
        self.devices("MAC")
    }

    /// Only the first disk gets snapshots.
    pub(super) fn disk_snapshots(&self) -> Vec<i64> {
        numbers(self.get("SNAPSHOTS"), "ID")
    }

    pub(super) fn system_snapshots(&self) -> Vec<i64> {
        numbers(self.get("TEMPLATE"), "SNAPSHOT_ID")
    }

    pub(super) fn backups(&self) -> Vec<i64> {
        numbers(self.get("BACKUP_IDS"), "ID")
    }

    /// The ids of the scheduled actions that have not run. A discarded one counts as run.
    pub(super) fn schedules(&self) -> Vec<i64> {
        let mut actions = elements(&self.xml, "SCHED_ACTION");
        actions.retain(|action| text(action, "DONE") == "-1");
        numbers(&actions.concat(), "ID")
    }

    pub(super) fn has_increments(&self) -> bool {
        text(self.get("BACKUPS"), "MODE") == "INCREMENT"
    }

    pub(super) fn layout(&self) -> Layout<'_> {
        let disks = self.devices("DISK").into_iter();
        Layout {
            sizes: disks
                .map(|disk| (text(disk, "DISK_ID"), text(disk, "SIZE")))
                .collect(),
            disk_snapshots: self.disk_snapshots(),
            system_snapshots: self.system_snapshots(),
        }
    }

    fn devices(&self, name: &str) -> Vec<&str> {
        elements(self.get("TEMPLATE"), name)
    }
}

/// The highest of these ids.
pub(super) fn newest(ids: &[i64]) -> Result<i64> {
    ids.last().copied().context("the API shows none")
}

fn elements<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    xml.match_indices(&format!("<{name}>"))
        .map(|(start, _)| text(&xml[start..], name))
        .collect()
}

/// In ascending order.
fn numbers(xml: &str, name: &str) -> Vec<i64> {
    let mut numbers: Vec<i64> = elements(xml, name).into_iter().flat_map(str::parse).collect();
    numbers.sort_unstable();
    numbers
}
