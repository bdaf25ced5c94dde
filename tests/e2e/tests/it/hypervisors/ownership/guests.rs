//! Orders for guests on local disks, and where their disks must be afterwards.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use rand::prelude::*;
use support::opennebula::Value::{Bool, Int, Text};
use support::wait::GiveUp;

use crate::cluster::until;
use crate::expect::expect_words;
use crate::hypervisors::cloud::{TIMEOUT, publish, text};
use crate::hypervisors::disks::{self, NO_MARKER};
use crate::hypervisors::{Host, Hosts, seed};
use crate::release::Release;

/// `STATE` and `LCM_STATE`.
type States = [&'static str; 2];
const RUNNING: States = ["3", "3"];
const PENDING: States = ["1", "0"];
const STOPPED: States = ["4", "0"];
const UNDEPLOYED: States = ["9", "0"];
const UNKNOWN: States = ["3", "16"];
const POWERED_OFF: States = ["8", "0"];

/// oned ignores reports about a guest for so many seconds after its start.
const SECONDS_WITHOUT_REPORTS: u64 = 30;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Undeploy,
    Stop,
    Resume,
}

impl Action {
    fn name(self) -> &'static str {
        match self {
            Self::Undeploy => "undeploy-hard",
            Self::Stop => "stop",
            Self::Resume => "resume",
        }
    }

    fn result(self) -> States {
        match self {
            Self::Undeploy => UNDEPLOYED,
            Self::Stop => STOPPED,
            Self::Resume => RUNNING,
        }
    }
}

struct Guest {
    /// Its address.
    host: String,
    marker: String,
    is_running: bool,
}

#[derive(Debug, PartialEq, Eq)]
struct OnHost {
    /// Those of the disks, by the id of the guest.
    markers: BTreeMap<i64, String>,
    /// The files with the process ids of the guests, and their content.
    domains: String,
}

pub(super) struct Guests<'a> {
    hosts: &'a Hosts,
    random: StdRng,
    all: BTreeMap<i64, Guest>,
    image: Option<i64>,
}

impl<'a> Guests<'a> {
    pub(super) fn new(hosts: &'a Hosts) -> Result<Self> {
        Ok(Self {
            hosts,
            random: StdRng::seed_from_u64(seed()? + u64::from(hosts.network)),
            all: BTreeMap::new(),
            image: None,
        })
    }

    pub(super) fn create(&mut self, release: &Release, host: &Host) -> Result<i64> {
        let image = if let Some(image) = self.image {
            image
        } else {
            let template = format!("NAME=guest\nPATH={}\nDEV_PREFIX=vd", disks::write_image(release)?);
            *(self.image).insert(publish(release, "image", &[Text(&template), Int(1), Bool(true)])?)
        };
        let template = format!(
            "CPU=0.1\nMEMORY=32\nOS=[MACHINE=pc]\nDISK=[IMAGE_ID={image}]\nSCHED_REQUIREMENTS=\"NAME=\\\"{}\\\"\"",
            host.address
        );
        let id = release
            .call("one.vm.allocate", &[Text(&template), Bool(false)])?
            .parse()?;
        wait_for(release, id, &[RUNNING])?;
        let marker = until("the guest's marker", TIMEOUT, || {
            let marker = disks::local_markers(|script| host.run(script))?.remove(&id);
            marker.filter(|marker| marker != NO_MARKER).context("it has none")
        })?;
        let guest = Guest {
            host: host.address.clone(),
            marker,
            is_running: true,
        };
        self.all.insert(id, guest);
        Ok(id)
    }

    pub(super) fn newest(&self) -> Result<i64> {
        self.all.keys().copied().next_back().context("there is no guest")
    }

    /// Leaves the guests of this host out of further work.
    pub(super) fn forget_host(&mut self, host: &Host) {
        self.all.retain(|_, guest| guest.host != host.address);
    }

    /// Each front-end gets each kind of order. The seed chooses the sequence and the guests.
    pub(super) fn work(&mut self, manager: &Release, other: Option<&Release>) -> Result<()> {
        let mut departures = [Action::Undeploy, Action::Stop];
        departures.shuffle(&mut self.random);
        for departure in departures {
            let id = *self.all.keys().choose(&mut self.random).context("no guest")?;
            if !self.all[&id].is_running {
                self.order(manager, id, Action::Resume)?;
            }
            for action in [departure, Action::Resume] {
                let is_other_first = self.random.random();
                if let (Some(other), true) = (other, is_other_first) {
                    self.order_in_vain(other, id, action)?;
                }
                self.order(manager, id, action)?;
                if let (Some(other), false) = (other, is_other_first) {
                    let id = *self.all.keys().choose(&mut self.random).context("no guest")?;
                    self.order_in_vain(other, id, action)?;
                }
            }
        }
        Ok(())
    }

    pub(super) fn resume_all(&mut self, manager: &Release) -> Result<()> {
        self.order_all(manager, Action::Resume)
    }

    /// Gives the order to each guest that is not where the order would bring it.
    pub(super) fn order_all(&mut self, manager: &Release, action: Action) -> Result<()> {
        let needs_order = |guest: &Guest| guest.is_running != (action == Action::Resume);
        let guests = self.all.iter().filter(|(_, guest)| needs_order(guest));
        let ids: Vec<_> = guests.map(|(id, _)| *id).collect();
        for id in ids {
            self.order(manager, id, action)?;
        }
        Ok(())
    }

    /// The order must succeed, and the disk must then be where the manager says.
    pub(super) fn order(&mut self, manager: &Release, id: i64, action: Action) -> Result<()> {
        println!("{}: {action:?} VM {id}", manager.cluster.namespace);
        manager.call("one.vm.action", &[Text(action.name()), Int(id)])?;
        wait_for(manager, id, &[action.result()])?;
        self.all.get_mut(&id).context("no such guest")?.is_running = action == Action::Resume;
        self.check(manager)
    }

    /// The order may be refused or may fail. It must not change a host.
    pub(super) fn order_in_vain(&self, other: &Release, id: i64, action: Action) -> Result<()> {
        let before = self.on_hosts()?;
        let answer = other.call("one.vm.action", &[Text(action.name()), Int(id)]);
        println!(
            "{}, in vain: {action:?} VM {id}: {answer:?}",
            other.cluster.namespace
        );
        if answer.is_ok() {
            wait_for(
                other,
                id,
                &[RUNNING, UNKNOWN, PENDING, POWERED_OFF, STOPPED, UNDEPLOYED],
            )?;
        }
        let after = self.on_hosts()?;
        ensure!(after == before, "the hosts had {before:?}, and have {after:?}");
        Ok(())
    }

    /// After a takeover, the guests that have changed meanwhile are locked until the operator adopts them.
    pub(super) fn adopt_all(&self, manager: &Release) -> Result<()> {
        println!("{}", manager.exec(&["onepod", "recover", "guests"])?);
        let guests = manager.status()?["guests"].take();
        for kind in ["moved", "changed", "unknown"] {
            for id in guests[kind].as_array().into_iter().flatten() {
                manager.exec(&["onepod", "recover", "adopt", &id.to_string()])?;
            }
        }
        for id in self.all.keys() {
            wait_for(manager, *id, &[RUNNING])?;
        }
        self.check(manager)
    }

    /// Watches the guests until the agent of another cloud's host has sent two lists of its guests that oned would believe.
    pub(super) fn expect_running_despite_agent(&self, manager: &Release, foreign: &Host) -> Result<()> {
        let now: u64 = foreign.run("date +%s")?.trim().parse()?;
        let mut believed_after = now + SECONDS_WITHOUT_REPORTS;
        for _ in 0..2 {
            believed_after = until("a report of the foreign agent", TIMEOUT, || {
                for id in self.all.keys() {
                    let vm = manager.call("one.vm.info", &[Int(*id)])?;
                    ensure!(
                        states(&vm) == RUNNING,
                        GiveUp(format!("VM {id} is {:?}", states(&vm)))
                    );
                }
                let script = "stat --format=%Y $(find /var/tmp/one* -name 'status_*.db')";
                let reported: u64 = foreign.run(script)?.trim().parse()?;
                ensure!(reported > believed_after, "the last one was at {reported}");
                Ok(reported)
            })?;
        }
        let log = manager.exec(&["sh", "-c", "cat /var/lib/one/vms/*/vm.log"])?;
        expect_words(&log, &["RUNNING"])?;
        ensure!(!log.contains("POWEROFF"), "{log}");
        Ok(())
    }

    fn check(&self, manager: &Release) -> Result<()> {
        let at_home = disks::local_markers(|script| manager.exec(&["sh", "-c", script]))?;
        let on_hosts = self.on_hosts()?;
        for (id, guest) in &self.all {
            let OnHost { markers, domains } = &on_hosts[&guest.host];
            let found = if guest.is_running { markers } else { &at_home };
            ensure!(
                found.get(id) == Some(&guest.marker),
                "VM {id} has lost its marker {}: the front-end has {at_home:?}, and the hosts {on_hosts:?}",
                guest.marker
            );
            let runs = domains.contains(&format!("one-{id}.pid"));
            ensure!(runs == guest.is_running, "VM {id}: its host runs {domains}");
        }
        Ok(())
    }

    fn on_hosts(&self) -> Result<BTreeMap<String, OnHost>> {
        let read = |host: Host| {
            let markers = disks::local_markers(|script| host.run(script))?;
            let domains = host.run("grep -Hs . /run/libvirt/qemu/one-*.pid || true")?;
            Ok((host.address, OnHost { markers, domains }))
        };
        self.hosts.all().map(read).collect()
    }
}

fn states(vm: &str) -> [&str; 2] {
    ["STATE", "LCM_STATE"].map(|name| text(vm, name))
}

fn wait_for(release: &Release, id: i64, accepted: &[States]) -> Result<()> {
    until(&format!("VM {id} in one of {accepted:?}"), TIMEOUT, || {
        let vm = release.call("one.vm.info", &[Int(id)])?;
        let found = states(&vm);
        ensure!(
            accepted.contains(&found),
            "it is {found:?}: {}",
            text(&vm, "ERROR")
        );
        Ok(())
    })
}
