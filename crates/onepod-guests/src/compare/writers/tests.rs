//! Tenants work in a model of a cloud, before and after a backup. The comparison of that backup with the final cloud must leave each
//! disk one writer, and must give up none.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::json;

use super::*;
use crate::compare::update;
use crate::images::PersistentImage;
use crate::step::Step;
use crate::storage::disk_state::DiskState;
use crate::storage::domain::{Domain, Drive};

const VMS: i32 = 3;
const IMAGES: i32 = 2;
const REGISTERED: [&str; 2] = ["a", "b"];
/// It is added after the backup.
const NEW_HOST: &str = "new";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Storage {
    Ceph,
    SharedFiles,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Hold,
    Running(&'static str),
    PoweredOff(&'static str),
    Undeployed,
    Done,
}

#[derive(Debug, Clone, Copy)]
enum Call {
    Create(Option<i32>),
    Boot(&'static str),
    MigrateLive(&'static str),
    PowerOff,
    Undeploy,
    Attach(i32),
    Detach,
    Terminate,
}

/// Its disk 0 is its own, and its disk 1 is `image`.
#[derive(Debug, Clone, Copy)]
struct Machine {
    state: State,
    image: Option<i32>,
    deployed: Option<i64>,
    /// What its `vm.xml` says.
    boot: Option<Boot>,
}

#[derive(Debug, Clone, Copy)]
struct Boot {
    host: &'static str,
    time: i64,
    image: Option<i32>,
}

#[derive(Debug, Clone)]
struct Cloud {
    storage: Storage,
    machines: BTreeMap<i32, Machine>,
    time: i64,
}

impl Machine {
    fn is_running(&self) -> bool {
        matches!(self.state, State::Running(_))
    }

    fn has_own_disk(&self) -> bool {
        !matches!(self.state, State::Hold | State::Done)
    }
}

impl Cloud {
    fn user(&self, image: i32) -> Option<i32> {
        let mut machines = self.machines.iter();
        machines.find_map(|(id, machine)| (machine.image == Some(image)).then_some(*id))
    }

    fn writer(&self, image: i32) -> Option<i32> {
        self.user(image).filter(|id| self.machines[id].is_running())
    }

    /// A call that oned would refuse changes nothing.
    fn apply(&mut self, id: i32, call: Call) {
        self.time += 1;
        let time = self.time;
        if let Call::Create(Some(image)) | Call::Attach(image) = call
            && self.user(image).is_some()
        {
            return;
        }
        if let Call::Create(image) = call {
            self.machines.entry(id).or_insert(Machine {
                state: State::Hold,
                image,
                deployed: None,
                boot: None,
            });
        }
        let Some(machine) = self.machines.get_mut(&id) else {
            return;
        };
        let image = machine.image;
        match (call, machine.state) {
            (Call::Boot(host), State::Hold | State::PoweredOff(_) | State::Undeployed) => {
                (machine.state, machine.deployed) = (State::Running(host), Some(time));
                machine.boot = Some(Boot { host, time, image });
            }
            (Call::MigrateLive(host), State::Running(_)) => {
                (machine.state, machine.deployed) = (State::Running(host), Some(time));
            }
            (Call::PowerOff, State::Running(host)) => machine.state = State::PoweredOff(host),
            (Call::Undeploy, State::Running(_) | State::PoweredOff(_)) => machine.state = State::Undeployed,
            (Call::Attach(new), State::Running(_) | State::PoweredOff(_)) => {
                machine.image = image.or(Some(new));
            }
            (Call::Detach, State::Running(_) | State::PoweredOff(_)) => machine.image = None,
            (Call::Terminate, _) => (machine.state, machine.image) = (State::Done, None),
            _ => {}
        }
    }

    fn source(&self, image: i32) -> String {
        match self.storage {
            Storage::Ceph => format!("one/one-{image}"),
            Storage::SharedFiles => format!("/images/file-{image}"),
        }
    }

    fn vm(&self, id: i32, machine: Machine) -> Vm {
        let (driver, kind) = match self.storage {
            Storage::Ceph => ("ceph", "RBD"),
            Storage::SharedFiles => ("shared", "FILE"),
        };
        let disk = |id: u32, target: &str, rest: &str| {
            format!(
                "<DISK><DISK_ID>{id}</DISK_ID><TARGET>{target}</TARGET><TM_MAD>{driver}</TM_MAD><DISK_TYPE>{kind}</DISK_TYPE>{rest}</DISK>"
            )
        };
        let mut disks = disk(0, "vda", "");
        if let Some(image) = machine.image {
            let source = self.source(image);
            let rest =
                format!("<IMAGE_ID>{image}</IMAGE_ID><SOURCE>{source}</SOURCE><PERSISTENT>YES</PERSISTENT>");
            disks += &disk(1, "vdb", &rest);
        }
        let (state, host) = match machine.state {
            State::Running(host) => ("<STATE>3</STATE><LCM_STATE>3</LCM_STATE>", host),
            State::PoweredOff(host) => ("<STATE>8</STATE>", host),
            State::Undeployed => ("<STATE>9</STATE>", REGISTERED[0]),
            State::Hold | State::Done => ("<STATE>2</STATE>", ""),
        };
        let history = machine.deployed.map(|time| {
            format!("<HISTORY><HOSTNAME>{host}</HOSTNAME><STIME>{time}</STIME><DS_ID>0</DS_ID><TM_MAD>{driver}</TM_MAD></HISTORY>")
        });
        let history = history.unwrap_or_default();
        Vm::parse(&format!(
            "<VM><ID>{id}</ID>{state}<TEMPLATE>{disks}</TEMPLATE><HISTORY_RECORDS>{history}</HISTORY_RECORDS></VM>"
        ))
        .unwrap()
    }

    /// What the scan of the registered hosts and of the front-end finds of a guest.
    fn sighting(&self, id: i32, has_lost_volume: bool) -> Option<Guest> {
        let machine = self.machines[&id];
        let boot = machine.boot.filter(|_| machine.has_own_disk())?;
        let on = |host: &str| Whereabouts::Host(host.to_owned());
        let place = match (machine.state, self.storage) {
            (State::Running(host), _) | (State::PoweredOff(host), Storage::Ceph) if host != NEW_HOST => {
                on(host)
            }
            (_, Storage::SharedFiles) if boot.host == NEW_HOST => on(REGISTERED[1]),
            (_, Storage::SharedFiles) => on(boot.host),
            (State::Undeployed, Storage::Ceph) if !has_lost_volume => Whereabouts::FrontEnd,
            _ => return None,
        };
        let mut files = Vec::new();
        if self.storage == Storage::SharedFiles {
            let is_open = machine.is_running();
            files.push(json!({"id": 0, "layer": {"bytes": 0}, "is_open": is_open}));
            if let Some(image) = machine.image {
                files.push(
                    json!({"id": 1, "layer": {"bytes": 0}, "is_open": is_open, "link": self.source(image)}),
                );
            }
        }
        let booted_on = (self.storage == Storage::SharedFiles && boot.host == NEW_HOST).then_some(NEW_HOST);
        let at_boot = Machine {
            state: State::Running(boot.host),
            image: boot.image,
            deployed: Some(boot.time),
            ..machine
        };
        let mut guest = Guest {
            is_running: matches!(machine.state, State::Running(host) if host != NEW_HOST),
            place,
            folder: serde_json::from_value(json!({"files": files, "booted_on": booted_on})).unwrap(),
            ..self.vm(id, at_boot).guest
        };
        if guest.is_running {
            let now = self.vm(id, machine);
            let drive = |disk: &Disk| Drive {
                target: disk.target.clone(),
                source: match &disk.store {
                    Store::Volume(name) => name.clone(),
                    _ => format!("/0/{id}/disk.{}", disk.id),
                },
                format: disk.format.clone(),
                ..Drive::default()
            };
            guest.domain = Some(Domain {
                drives: now.disks.iter().map(drive).collect(),
                ..Domain::default()
            });
            guest
                .persistent_images
                .retain(|image| machine.image == Some(*image));
            guest.disks = now.guest.disks;
        }
        Some(guest)
    }

    /// Ceph's volumes, and whether each has a watcher.
    fn volumes(&self) -> BTreeMap<String, bool> {
        let mut volumes = BTreeMap::new();
        if self.storage == Storage::Ceph {
            volumes.extend((0..IMAGES).map(|image| (self.source(image), self.writer(image).is_some())));
            for (id, machine) in self.machines.iter().filter(|(_, machine)| machine.has_own_disk()) {
                volumes.insert(format!("one/one-sys-{id}-0"), machine.is_running());
            }
        }
        volumes
    }
}

fn database(backup: &Cloud) -> Known {
    let mut known = Known::default();
    for (id, machine) in &backup.machines {
        if machine.state == State::Done {
            known.terminated.insert(*id);
        } else {
            known.live.insert(*id);
            known.unconfirmed.insert(*id, backup.vm(*id, *machine));
        }
    }
    let image = |id| PersistentImage {
        source: backup.source(id),
        is_exclusive: true,
        users: Vec::from_iter(backup.user(id)),
    };
    known.images = PersistentImages::new((0..IMAGES).map(|id| (id, image(id))).collect());
    known.hosts = REGISTERED.map(|name| (name.to_owned(), Host::default())).into();
    known
}

fn examine(known: &Known, now: &Cloud, has_lost_volume: bool) -> Record {
    let mut record = Record {
        examined: REGISTERED.map(str::to_owned).into(),
        pools: ["one".to_owned()].into(),
        watched: now.volumes(),
        ..Record::default()
    };
    let ids = now.machines.keys();
    record
        .sightings
        .extend(ids.filter_map(|id| now.sighting(*id, has_lost_volume)));
    if now.storage == Storage::SharedFiles {
        record
            .open_images
            .extend((0..IMAGES).filter(|image| now.writer(*image).is_some()));
    }
    let guests = record
        .sightings
        .iter()
        .chain(known.unconfirmed.values().map(|vm| &vm.guest));
    for guest in guests {
        for name in guest
            .disks
            .iter()
            .filter(|name| record.watched.contains_key(*name))
        {
            let volumes = record.volumes.entry(guest.id).or_default();
            volumes.insert(name.clone(), DiskState::default());
        }
    }
    assert!(update(&mut record, known).is_empty());
    record
}

fn calls(hosts: &'static [&'static str]) -> impl Strategy<Value = Vec<(i32, Call)>> {
    let host = || prop::sample::select(hosts);
    let call = prop_oneof![
        3 => prop::option::weighted(0.8, 0..IMAGES).prop_map(Call::Create),
        4 => host().prop_map(Call::Boot),
        1 => host().prop_map(Call::MigrateLive),
        1 => Just(Call::PowerOff),
        1 => Just(Call::Undeploy),
        2 => (0..IMAGES).prop_map(Call::Attach),
        2 => Just(Call::Detach),
        1 => Just(Call::Terminate),
    ];
    prop::collection::vec((0..VMS, call), 0..16)
}

fn after(mut cloud: Cloud, calls: &[(i32, Call)]) -> Cloud {
    for (id, call) in calls {
        cloud.apply(*id, *call);
    }
    cloud
}

fn backups() -> impl Strategy<Value = Cloud> {
    let storage = prop::sample::select(&[Storage::Ceph, Storage::SharedFiles][..]);
    (storage, calls(&REGISTERED)).prop_map(|(storage, calls)| {
        let machines = BTreeMap::new();
        after(
            Cloud {
                storage,
                machines,
                time: 0,
            },
            &calls,
        )
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3000, rng_seed: RngSeed::Fixed(110), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_disk_has_one_writer_and_no_step_gives_one_up(
        backup in backups(),
        later in calls(&["a", "b", NEW_HOST]),
        has_lost_volume: bool,
    ) {
        let (known, now) = (database(&backup), after(backup.clone(), &later));
        let record = examine(&known, &now, has_lost_volume);
        let step = |id: i32| record.difference(id).ok().map(|difference| Step::of(difference, &record));
        let mut keepers: BTreeMap<i32, Vec<i32>> = BTreeMap::new();
        for (&id, machine) in &now.machines {
            let is_confirmed = known.live.contains(&id) && !record.unconfirmed.contains(&id);
            let is_adopted = matches!(step(id), Some(Step::Adopt | Step::AdoptAfter(_) | Step::WaitFor(_)));
            if machine.state == State::Running(NEW_HOST) {
                prop_assert!(!is_confirmed && !is_adopted, "VM {id} can get a second domain");
            }
            if step(id) == Some(Step::Remove) {
                prop_assert!(!machine.has_own_disk(), "VM {id} is removed with its disk");
            }
            if !is_confirmed && !is_adopted {
                continue;
            }
            // As in an adoption, the latest description counts, and a domain corrects it.
            let own = backup.machines.get(&id).filter(|_| known.live.contains(&id));
            let boot = machine.boot.filter(|boot| own.is_none_or(|own| Some(boot.time) > own.deployed));
            let image = match (boot, own) {
                _ if machine.is_running() && is_adopted => machine.image,
                (Some(boot), _) if is_adopted && !record.sightings_of(id).is_empty() => boot.image,
                (_, own) => own.and_then(|own| own.image),
            };
            let is_kept = |image: &i32| !record.difference(id).is_ok_and(|difference| difference.has_lost_image(*image));
            if let Some(image) = image.filter(is_kept) {
                prop_assert!(now.writer(image).is_none_or(|writer| writer == id), "VM {id} keeps the open image {image}");
                keepers.entry(image).or_default().push(id);
            }
        }
        prop_assert!(keepers.values().all(|ids| ids.len() == 1), "{keepers:?}");
    }

    #[test]
    fn an_unchanged_cloud_needs_no_step(backup in backups()) {
        let record = examine(&database(&backup), &backup, false);
        prop_assert!(record.is_settled(), "{:?}", record.differences);
    }
}
