//! What a tenant knows about a guest, whatever the database says: its state, its disks and their markers.

use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Result, bail, ensure};
use support::opennebula::Value::{self, Int};
use support::opennebula::text;
use support::wait::{GiveUp, until_every};

use super::calls::DiskKind;
use super::markers::{self, Marker};
use super::plan::Plan;
use super::site::Site;
use super::vm::{State, Vm};
use crate::hypervisors::cloud::{TENANTS, TIMEOUT, as_tenant};
use crate::hypervisors::guest::end_of_log;

mod phases;
mod requests;
mod steps;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const ROOT_DISK: i64 = 0;

#[derive(Debug, Clone)]
struct Disk {
    kind: DiskKind,
    markers: Vec<Marker>,
}

pub(super) struct Guest {
    /// Its place among the plans. The id depends on which thread comes first.
    pub(super) number: usize,
    pub(super) plan: Plan,
    id: i64,
    state: State,
    /// The API's answer after the last call.
    vm: Vm,
    disks: BTreeMap<i64, Disk>,
    last_marker: u8,
    /// The markers of the first disk in each snapshot. A guest has only one kind of snapshots.
    snapshots: BTreeMap<i64, Vec<Marker>>,
    /// The disks at the guest's last backup.
    backed_up: BTreeMap<i64, Disk>,
    persistent_image: Option<i64>,
    /// That image while it is detached.
    detached: Option<Disk>,
    /// The id and the Unix time of the termination that the owner cancels.
    termination: Option<(i64, u64)>,
}

impl fmt::Display for Guest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "VM {} ({:?}, {:?})",
            self.id, self.plan.role, self.plan.storage
        )
    }
}

impl Disk {
    fn new(kind: DiskKind) -> Self {
        Self {
            kind,
            markers: Vec::new(),
        }
    }
}

impl Guest {
    pub(super) fn new(number: usize, plan: Plan) -> Self {
        Self {
            number,
            plan,
            id: -1,
            state: State::Hold,
            vm: Vm::default(),
            disks: [(ROOT_DISK, Disk::new(DiskKind::Cloned))].into(),
            last_marker: 0,
            snapshots: BTreeMap::new(),
            backed_up: BTreeMap::new(),
            persistent_image: None,
            detached: None,
            termination: None,
        }
    }

    /// The VM's XML, the end of its log, and its files and volumes.
    pub(super) fn diagnosis(&self, site: Site<'_>) -> String {
        let id = self.id;
        let files = format!("hostname; find /var/lib/one/datastores/*/{id} -printf '%p %s %l\\n' 2>&1");
        let parts = [
            self.info(site).map(|vm| vm.xml),
            end_of_log(site.release, id),
            site.hosts.first.run(&format!("{files}; true")),
            site.hosts
                .second
                .run(&format!("{files}; rbd ls -l one | grep -e -{id}-; true")),
        ];
        parts
            .map(|part| part.unwrap_or_else(|error| format!("{error:#}")))
            .join("\n")
    }

    fn as_owner(&self, site: Site<'_>, method: &str, arguments: &[Value<'_>]) -> Result<String> {
        as_tenant(
            site.release,
            TENANTS[self.number % TENANTS.len()],
            method,
            arguments,
        )
    }

    fn info(&self, site: Site<'_>) -> Result<Vm> {
        let xml = self.as_owner(site, "one.vm.info", &[Int(self.id)])?;
        Ok(Vm { xml })
    }

    fn wait_until(&self, site: Site<'_>, what: &str, condition: impl Fn(&Vm) -> bool) -> Result<Vm> {
        until_every(POLL_INTERVAL, what, TIMEOUT, || {
            let vm = self.info(site)?;
            ensure!(vm.get("ERROR").is_empty(), GiveUp(vm.get("ERROR").to_owned()));
            if condition(&vm) {
                return Ok(vm);
            }
            ensure!(
                vm.state() != Some(State::Done),
                GiveUp("the VM is terminated".to_owned())
            );
            bail!(
                "its states are {:?}",
                ["STATE", "LCM_STATE"].map(|name| vm.get(name))
            )
        })
    }

    /// A late report of its host can show a guest in its previous state, until the next report.
    fn wait_for_own_state(&self, site: Site<'_>) -> Result<Vm> {
        self.wait_until(site, &format!("{:?}", self.state), |vm| {
            vm.state() == Some(self.state)
        })
    }

    /// Returns the XML of the ready image.
    fn wait_for_image(&self, site: Site<'_>, id: i64) -> Result<String> {
        until_every(POLL_INTERVAL, &format!("the image {id}"), TIMEOUT, || {
            let image = self.as_owner(site, "one.image.info", &[Int(id)])?;
            ensure!(
                text(&image, "ERROR").is_empty(),
                GiveUp(text(&image, "ERROR").to_owned())
            );
            ensure!(text(&image, "STATE") == "1", "{image}");
            Ok(image)
        })
    }

    fn attached(&self, kind: DiskKind) -> Option<i64> {
        let mut added = self.disks.range(ROOT_DISK + 1..);
        added.find_map(|(id, disk)| (disk.kind == kind).then_some(*id))
    }

    /// A running guest gets a new marker on each disk.
    fn write_markers(&mut self, site: Site<'_>) -> Result<()> {
        if self.state != State::Running {
            return Ok(());
        }
        let host = site.host(self.vm.history("HID")?);
        for (id, disk) in &mut self.disks {
            self.last_marker += 1;
            let target = text(self.vm.disk(*id)?, "TARGET");
            disk.markers
                .push(markers::write(host, self.id, target, self.last_marker)?);
        }
        Ok(())
    }

    /// Reads the disks where the API says that they are. Those of a guest without a host are read after its next deployment.
    fn expect_markers(&self, site: Site<'_>) -> Result<()> {
        if !matches!(self.state, State::Running | State::PoweredOff | State::Suspended) {
            return Ok(());
        }
        let host = site.host(self.vm.history("HID")?);
        (self.disks.iter())
            .try_for_each(|(id, disk)| markers::expect(host, &self.vm.disk_path(*id)?, &disk.markers))
    }
}

fn unix_time_in(delay: Duration) -> Result<u64> {
    Ok((UNIX_EPOCH.elapsed()? + delay).as_secs())
}
