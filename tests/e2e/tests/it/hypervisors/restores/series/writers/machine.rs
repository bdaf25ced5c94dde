//! One guest as its owner knows it: its state, and the markers of its first disk.

use anyhow::{Context as _, Result, bail, ensure};
use support::opennebula::Value::{self, Bool, Int, Text};
use support::opennebula::text;
use support::wait::GiveUp;

use super::super::markers::{self, Marker};
use super::super::site::{Site, Storage};
use super::super::vm::State::{self, Done, Hold, Pending, PoweredOff, Running, Undeployed};
use super::super::vm::Vm;
use crate::cluster::until;
use crate::hypervisors::Host;
use crate::hypervisors::cloud::{TIMEOUT, as_tenant};

const ROOT_DISK: i64 = 0;
const HARD_POWEROFF: Value<'_> = Int(2);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    /// The host that the backup has.
    Old,
    /// The host that is added after the backup.
    New,
}

pub(super) struct Machine {
    owner: &'static str,
    storage: Storage,
    id: i64,
    pub(super) state: State,
    markers: Vec<Marker>,
    /// The image of its persistent disk, when it was last started.
    pub(super) image: Option<i64>,
}

/// A SCSI disk can be detached without the help of an operating system.
pub(super) fn persistent_disk(image: i64) -> String {
    format!("DISK=[IMAGE_ID={image}, DEV_PREFIX=sd]")
}

impl Place {
    /// The host gets another id each time it is registered.
    fn id(self, site: Site<'_>) -> Result<i64> {
        let host = site.host(i64::from(self == Self::Old));
        let name = format!("<NAME>{}</NAME>", host.address);
        let pool = site.release.call("one.hostpool.info", &[])?;
        let found = pool.split("<HOST>").find(|host| host.contains(&name));
        Ok(text(
            found.with_context(|| format!("{self:?} is not registered"))?,
            "ID",
        )
        .parse()?)
    }
}

impl Machine {
    /// On hold. The scheduler finds no host for it.
    pub(super) fn create(site: Site<'_>, owner: &'static str, storage: Storage, disks: &str) -> Result<Self> {
        let template = format!(
            "CPU=0.1\nMEMORY=32\nOS=[MACHINE=pc]\nDISK=[{}, DEV_PREFIX=vd]\n{disks}\nSCHED_REQUIREMENTS=\"ID=999\"",
            storage.image()
        );
        let id = as_tenant(
            site.release,
            owner,
            "one.vm.allocate",
            &[Text(&template), Bool(true)],
        )?;
        Ok(Self {
            owner,
            storage,
            id: id.parse()?,
            state: Hold,
            markers: Vec::new(),
            image: None,
        })
    }

    /// Lets it run, and writes a marker. A guest that has a host stays there.
    pub(super) fn start(&mut self, site: Site<'_>, place: Place) -> Result<()> {
        match self.state {
            Running => {}
            PoweredOff => self.act(site, "resume")?,
            _ => {
                self.act(site, if self.state == Hold { "release" } else { "resume" })?;
                self.wait_for(site, Pending)?;
                let datastore = self.storage.system_datastore();
                let arguments = [Int(self.id), Int(place.id(site)?), Bool(false), Int(datastore)];
                site.release.call("one.vm.deploy", &arguments)?;
            }
        }
        let vm = self.wait_for(site, Running)?;
        self.state = Running;
        self.image = persistent(&vm).and_then(|(_, disk)| text(disk, "IMAGE_ID").parse().ok());
        let number = u8::try_from(self.markers.len() + 1)?;
        let target = text(vm.disk(ROOT_DISK)?, "TARGET");
        self.markers
            .push(markers::write(&host_of(site, &vm)?, self.id, target, number)?);
        Ok(())
    }

    /// From running to this state, or from any state to its end.
    pub(super) fn bring(&mut self, site: Site<'_>, state: State) -> Result<()> {
        match state {
            PoweredOff => self.act(site, "poweroff-hard")?,
            Undeployed => self.act(site, "undeploy-hard")?,
            Done => self.act(site, "terminate-hard")?,
            _ => {}
        }
        self.state = state;
        self.wait_for(site, state).map(drop)
    }

    pub(super) fn migrate(&self, site: Site<'_>, place: Place, is_live: bool) -> Result<()> {
        let host = place.id(site)?;
        let arguments = [
            Int(self.id),
            Int(host),
            Bool(is_live),
            Bool(false),
            Int(-1),
            HARD_POWEROFF,
        ];
        site.release.call("one.vm.migrate", &arguments)?;
        // oned adds the history record before the state changes, and gives it a time with that change.
        let has_moved =
            |vm: &Vm| vm.history("HID").ok() == Some(host) && vm.history("STIME").is_ok_and(|time| time > 0);
        self.wait_until(site, "the migration", |vm| {
            has_moved(vm) && vm.state() == Some(Running)
        })
        .map(drop)
    }

    pub(super) fn attach(&mut self, site: Site<'_>, image: i64) -> Result<()> {
        self.as_owner(
            site,
            "one.vm.attach",
            &[Int(self.id), Text(&persistent_disk(image))],
        )?;
        self.wait_for(site, Running).map(drop)
    }

    pub(super) fn detach(&mut self, site: Site<'_>) -> Result<()> {
        let (disk, _) = persistent(&self.info(site)?).context("no persistent disk")?;
        self.as_owner(site, "one.vm.detach", &[Int(self.id), Int(disk)])?;
        self.wait_for(site, self.state).map(drop)
    }

    pub(super) fn mark_persistent_disk(&self, site: Site<'_>, number: u8) -> Result<Marker> {
        let vm = self.info(site)?;
        let (_, disk) = persistent(&vm).context("no persistent disk")?;
        markers::write(&host_of(site, &vm)?, self.id, text(disk, "TARGET"), number)
    }

    /// A guest without a domain may be back in any state without one.
    pub(super) fn expect_recovered(&mut self, site: Site<'_>) -> Result<()> {
        let is_running = self.state == Running;
        let is_true = |vm: &Vm| vm.state().is_some_and(|state| (state == Running) == is_running);
        let vm = self.wait_until(site, "its state after the restore", is_true)?;
        self.state = vm.state().context("no state")?;
        ensure!(self.state != Done, "VM {} is terminated", self.id);
        Ok(())
    }

    /// A terminated guest is back if it has lost nothing that the examination can see, as one that was on hold.
    pub(super) fn terminate_if_back(&mut self, site: Site<'_>) -> Result<()> {
        if self.info(site)?.state() == Some(Done) {
            return Ok(());
        }
        self.bring(site, Done)
    }

    pub(super) fn expect_markers(&self, site: Site<'_>) -> Result<()> {
        let vm = self.info(site)?;
        markers::expect(&host_of(site, &vm)?, &vm.disk_path(ROOT_DISK)?, &self.markers)
    }

    fn as_owner(&self, site: Site<'_>, method: &str, arguments: &[Value<'_>]) -> Result<String> {
        as_tenant(site.release, self.owner, method, arguments)
    }

    fn act(&self, site: Site<'_>, action: &str) -> Result<()> {
        println!("VM {}, {:?}: {action}", self.id, self.state);
        self.as_owner(site, "one.vm.action", &[Text(action), Int(self.id)])
            .map(drop)
    }

    fn info(&self, site: Site<'_>) -> Result<Vm> {
        let xml = self.as_owner(site, "one.vm.info", &[Int(self.id)])?;
        Ok(Vm { xml })
    }

    fn wait_for(&self, site: Site<'_>, state: State) -> Result<Vm> {
        self.wait_until(site, &format!("{state:?}"), |vm| vm.state() == Some(state))
    }

    fn wait_until(&self, site: Site<'_>, what: &str, condition: impl Fn(&Vm) -> bool) -> Result<Vm> {
        until(&format!("{what} of VM {}", self.id), TIMEOUT, || {
            let vm = self.info(site)?;
            ensure!(vm.get("ERROR").is_empty(), GiveUp(vm.get("ERROR").to_owned()));
            if !condition(&vm) {
                bail!(
                    "its states are {:?}",
                    ["STATE", "LCM_STATE"].map(|name| vm.get(name))
                );
            }
            Ok(vm)
        })
    }
}

/// The id and the XML of its persistent disk.
fn persistent(vm: &Vm) -> Option<(i64, &str)> {
    let mut disks = vm
        .disk_ids()
        .into_iter()
        .filter_map(|id| Some((id, vm.disk(id).ok()?)));
    disks.find(|(_, disk)| text(disk, "PERSISTENT") == "YES")
}

fn host_of(site: Site<'_>, vm: &Vm) -> Result<Host> {
    let (_, last) = vm.xml.rsplit_once("<HISTORY>").context("no history")?;
    let name = text(last, "HOSTNAME");
    site.hosts
        .all()
        .find(|host| host.address == name)
        .context("an unknown host")
}
