//! What the tenants do, and what must be true after each of their steps.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rand::prelude::*;
use support::opennebula::Value::{self, Bool, Int, Text};
pub(super) use support::opennebula::text;
use support::random::word;
use support::wait::GiveUp;

use super::Hosts;
use super::disks::{self, NO_MARKER};
use crate::cluster::until;
use crate::release::Release;

pub(super) const TENANTS: [&str; 2] = ["anna", "ben"];
pub(super) const TIMEOUT: Duration = Duration::from_mins(4);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Storage {
    Local,
    Ceph,
}

impl Storage {
    /// The ids of its datastores for images and for guests.
    fn datastores(self) -> (i64, i64) {
        match self {
            Self::Local => (1, 0),
            Self::Ceph => (100, 101),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Running,
    PoweredOff,
    Undeployed,
    Terminated,
}

#[derive(Debug, Clone)]
pub(super) struct Guest {
    tenant: &'static str,
    storage: Storage,
    host: usize,
    pub(super) state: State,
    /// The IP address is a part of it.
    mac: String,
    marker: String,
}

pub(super) struct Cloud<'a> {
    pub(super) hosts: &'a Hosts,
    pub(super) random: StdRng,
    pub(super) guests: BTreeMap<i64, Guest>,
    /// Their templates.
    pub(super) networks: Vec<String>,
    newest_images: BTreeMap<Storage, i64>,
    last_id: i64,
}

impl<'a> Cloud<'a> {
    pub(super) fn new(hosts: &'a Hosts, random: StdRng) -> Self {
        Self {
            hosts,
            random,
            guests: BTreeMap::new(),
            networks: Vec::new(),
            newest_images: BTreeMap::new(),
            last_id: -1,
        }
    }

    /// Without `driver`, the network is on the hosts' bridge.
    pub(super) fn add_network(&mut self, release: &Release, driver: &str) -> Result<()> {
        let number = self.networks.len();
        let driver = if driver.is_empty() {
            "VN_MAD=bridge\nBRIDGE=br0"
        } else {
            driver
        };
        self.networks.push(format!(
            "NAME=net-{number}\n{driver}\nAR=[TYPE=IP4, IP=192.0.2.{}, SIZE=32]",
            32 * number + 1
        ));
        self.add_networks_again(release, number)
    }

    pub(super) fn add_networks_again(&self, release: &Release, first: usize) -> Result<()> {
        self.networks[first..]
            .iter()
            .try_for_each(|template| publish(release, "vn", &[Text(template), Int(-1)]).map(drop))
    }

    pub(super) fn add_image(&mut self, release: &Release, storage: Storage) -> Result<()> {
        let template = format!(
            "NAME={}\nPATH={}\nDEV_PREFIX=vd",
            word(8),
            disks::write_image(release)?
        );
        let id = publish(
            release,
            "image",
            &[Text(&template), Int(storage.datastores().0), Bool(true)],
        )?;
        ensure!(
            self.newest_images.values().all(|other| *other < id),
            "the image {id} has an id that was used"
        );
        self.newest_images.insert(storage, id);
        Ok(())
    }

    /// New images, and a guest of each tenant on the second host and in the first network.
    pub(super) fn add_guests(&mut self, release: &Release) -> Result<()> {
        let mut tenants = TENANTS;
        tenants.shuffle(&mut self.random);
        for (tenant, storage) in tenants.into_iter().zip([Storage::Ceph, Storage::Local]) {
            self.add_image(release, storage)?;
            self.create(release, tenant, storage, 1, 0)?;
        }
        Ok(())
    }

    pub(super) fn create(
        &mut self,
        release: &Release,
        tenant: &'static str,
        storage: Storage,
        host: usize,
        network: usize,
    ) -> Result<()> {
        let template = format!(
            "CPU=0.1\nMEMORY=32\nDISK=[IMAGE_ID={}]\nNIC=[NETWORK=net-{network}, NETWORK_UNAME=oneadmin]\nGRAPHICS=[TYPE=VNC]\nCONTEXT=[NETWORK=YES]",
            self.newest_images[&storage]
        );
        let id = as_tenant(release, tenant, "one.vm.allocate", &[Text(&template), Bool(true)])?.parse()?;
        println!("{tenant} creates VM {id} on host {host}, {storage:?} and net-{network}");
        ensure!(id > self.last_id, "VM {id} follows VM {}", self.last_id);
        self.last_id = id;
        let mac = text(&release.call("one.vm.info", &[Int(id)])?, "MAC").to_owned();
        self.guests.insert(
            id,
            Guest {
                tenant,
                storage,
                host,
                state: State::Running,
                mac,
                marker: String::new(),
            },
        );
        self.deploy(release, id)?;
        self.wait_for(release, id)?;
        self.guest(id)?.marker = until("the guest's marker", TIMEOUT, || {
            let marker = disks::markers(release, self.hosts)?
                .remove(&id)
                .and_then(|mut all| all.pop());
            marker.filter(|marker| marker != NO_MARKER).context("it has none")
        })?;
        self.check(release)
    }

    pub(super) fn migrate(&mut self, release: &Release, id: i64) -> Result<()> {
        println!("VM {id} migrates");
        let guest = self.guest(id)?;
        guest.host = 1 - guest.host;
        release.call(
            "one.vm.migrate",
            &[
                Int(id),
                Int(guest.host.try_into()?),
                Bool(true),
                Bool(false),
                Int(-1),
                Int(0),
            ],
        )?;
        self.wait_for(release, id)?;
        self.check(release)
    }

    pub(super) fn bring(&mut self, release: &Release, id: i64, state: State) -> Result<()> {
        match (self.guests[&id].state, state) {
            (from, to) if from == to => return Ok(()),
            (State::Undeployed, State::Running) => self.deploy(release, id)?,
            (_, State::Running) => _ = self.act(release, id, "resume")?,
            (_, State::PoweredOff) => _ = self.act(release, id, "poweroff-hard")?,
            (_, State::Undeployed) => _ = self.act(release, id, "undeploy-hard")?,
            (_, State::Terminated) => _ = self.act(release, id, "terminate-hard")?,
        }
        println!("VM {id} becomes {state:?}");
        self.guest(id)?.state = state;
        self.wait_for(release, id)?;
        self.guests.retain(|_, guest| guest.state != State::Terminated);
        self.check(release)
    }

    pub(super) fn act(&self, release: &Release, id: i64, action: &str) -> Result<String> {
        as_tenant(
            release,
            self.guests[&id].tenant,
            "one.vm.action",
            &[Text(action), Int(id)],
        )
    }

    /// Waits until the owner sees the guest as it is.
    pub(super) fn wait_for(&self, release: &Release, id: i64) -> Result<()> {
        let guest = &self.guests[&id];
        let expected = match guest.state {
            State::Running => ["3", "3"],
            State::PoweredOff => ["8", "0"],
            State::Undeployed => ["9", "0"],
            State::Terminated => ["6", "0"],
        };
        until(&format!("VM {id} as {guest:?}"), TIMEOUT, || {
            let vm = as_tenant(release, guest.tenant, "one.vm.info", &[Int(id)])?;
            ensure!(
                text(&vm, "ERROR").is_empty(),
                GiveUp(text(&vm, "ERROR").to_owned())
            );
            let found = ["STATE", "LCM_STATE"].map(|name| text(&vm, name));
            ensure!(found == expected, "its states are {found:?}");
            Ok(())
        })
    }

    pub(super) fn check(&self, release: &Release) -> Result<()> {
        let guests = &self.guests;
        let markers = disks::markers(release, self.hosts)?;
        let expected = guests.iter().map(|(id, guest)| (*id, vec![guest.marker.clone()]));
        ensure!(
            markers == expected.collect(),
            "the disks have {markers:?}, for {guests:?}"
        );
        let own: BTreeSet<_> = guests
            .values()
            .flat_map(|guest| [&guest.marker, &guest.mac])
            .collect();
        ensure!(
            own.len() == 2 * guests.len(),
            "a disk or an address is used twice: {guests:?}"
        );
        for (number, host) in [&self.hosts.first, &self.hosts.second].into_iter().enumerate() {
            let found = host.run(
                r#"cd /run/libvirt/qemu && grep -Hso "mac address='[^']*" one-*.xml | sed "s/.xml.*'/ /""#,
            )?;
            let running = guests
                .iter()
                .filter(|(_, guest)| guest.state == State::Running && guest.host == number);
            let expected: BTreeSet<_> = running
                .map(|(id, guest)| format!("one-{id} {}", guest.mac))
                .collect();
            ensure!(
                expected == found.lines().map(str::to_owned).collect(),
                "host {number} runs {found}, and not {expected:?}"
            );
        }
        Ok(())
    }

    fn deploy(&self, release: &Release, id: i64) -> Result<()> {
        let Guest { host, storage, .. } = self.guests[&id];
        release
            .call(
                "one.vm.deploy",
                &[
                    Int(id),
                    Int(host.try_into()?),
                    Bool(false),
                    Int(storage.datastores().1),
                    Text(""),
                ],
            )
            .map(drop)
    }

    fn guest(&mut self, id: i64) -> Result<&mut Guest> {
        self.guests.get_mut(&id).context("no such guest")
    }
}

/// Its rule for a network gets an ipset whose name has the ids of the guest and of the group.
pub(super) fn add_security_group(release: &Release) -> Result<i64> {
    publish(
        release,
        "secgroup",
        &[Text(
            "NAME=new\nRULE=[PROTOCOL=TCP, RULE_TYPE=inbound, IP=192.0.2.0, SIZE=8]",
        )],
    )
}

/// Creates an object that all tenants may use, and waits until it is ready.
pub(super) fn publish(release: &Release, kind: &str, arguments: &[Value<'_>]) -> Result<i64> {
    let id = release
        .call(&format!("one.{kind}.allocate"), arguments)?
        .parse()?;
    until(&format!("the {kind} {id}"), TIMEOUT, || {
        let object = release.call(&format!("one.{kind}.info"), &[Int(id)])?;
        ensure!(
            text(&object, "ERROR").is_empty(),
            GiveUp(text(&object, "ERROR").to_owned())
        );
        ensure!(["", "1"].contains(&text(&object, "STATE")), "{object}");
        Ok(())
    })?;
    release.call(
        &format!("one.{kind}.chmod"),
        &[id, 1, 1, 0, 1, 0, 0, 1, 0, 0].map(Int),
    )?;
    Ok(id)
}

pub(super) fn as_tenant(
    release: &Release,
    tenant: &str,
    method: &str,
    arguments: &[Value<'_>],
) -> Result<String> {
    release.call_as(&format!("{tenant}:{tenant}"), method, arguments)
}
