//! `onesim populate --hosts N --vms N [--datastores N] [--networks N]`: a cloud of any size for a simulated oned that runs here.
//!
//! The rows are written to the database of oned.conf. The contents depend only on the numbers, and have all states that clouds have.
//! Virtual machines are on the hosts and networks of the same run.

use std::fmt::Write as _;

use crate::cli::{Arguments, report};
use crate::clock;
use crate::config::Config;
use crate::db::DbError;
use crate::objects::{self, CLUSTER, DATASTORE, HOST, IMAGE, NETWORK, ObjectKind, Owner, USER, VM};
use crate::oned::{bootstrap::add_driver_attributes, existing_database};
use crate::place::Directories;
use crate::store::{Row, Store};
use crate::template::Template;
use crate::xml::Element;

const USAGE: &str = "usage: onesim populate --hosts N --vms N [--datastores N] [--networks N]";

/// Rows that are in memory at a time.
const BATCH: usize = 1000;

pub(crate) fn main(arguments: &[String]) -> u8 {
    let result = Sizes::parse(arguments).and_then(|sizes| run(&sizes));
    report(result, "onesim populate: ", 1)
}

/// How many objects are added.
struct Sizes {
    hosts: i64,
    vms: i64,
    datastores: i64,
    networks: i64,
}

impl Sizes {
    fn parse(arguments: &[String]) -> Result<Self, String> {
        const OPTIONS: [&str; 4] = ["--hosts", "--vms", "--datastores", "--networks"];
        let given = Arguments::parse(arguments, "");
        let is_unknown = |(name, _): &(&str, &str)| !OPTIONS.contains(name);
        if arguments.is_empty() || !given.positional.is_empty() || given.options.iter().any(is_unknown) {
            return Err(USAGE.to_owned());
        }
        let number = |option: &str| match given.option(&[option]) {
            None => Ok(0),
            Some(text) => match text.parse() {
                Ok(number @ 0..=1_000_000) => Ok(number),
                _ => Err(format!("{option}={text} must be a number up to 1000000")),
            },
        };
        let [hosts, vms, datastores, networks] = OPTIONS.map(number);
        let sizes = Self {
            hosts: hosts?,
            vms: vms?,
            datastores: datastores?,
            networks: networks?,
        };
        if sizes.vms > 0 && sizes.hosts == 0 {
            return Err("--vms requires --hosts: the virtual machines are on new hosts".to_owned());
        }
        Ok(sizes)
    }
}

fn run(sizes: &Sizes) -> Result<String, String> {
    let place = Directories::from_environment();
    let config = Config::load(&place)?;
    let db = existing_database(&place, &config, 10_000)?;
    fill(&Store { db }, &config, sizes)?;
    Ok(format!(
        "added {} hosts, {} virtual machines, {} datastores and {} networks",
        sizes.hosts, sizes.vms, sizes.datastores, sizes.networks
    ))
}

fn fill(store: &Store, config: &Config, sizes: &Sizes) -> Result<(), DbError> {
    let oneadmin = store.get(USER, 0)?.unwrap_or_default();
    let owner = Owner::oneadmin(oneadmin.text_at("NAME"));
    let first = |kind: ObjectKind| store.last_id(kind.table) + 1;

    let mut images = Images {
        next: first(IMAGE),
        now: clock::now(),
        new: Vec::new(),
    };
    let ids = (first(DATASTORE)..).zip(0..sizes.datastores);
    let datastores = ids.map(|(oid, number)| datastore(oid, number, &owner, config, &mut images));
    add(store, DATASTORE, "DATASTORES", &datastores.collect::<Vec<_>>())?;
    let of_type = |number: &str| {
        let all = store.all(DATASTORE)?.into_iter();
        let found = all.filter(|datastore| datastore.text_at("TYPE") == number);
        Ok::<Vec<Element>, DbError>(found.collect())
    };

    let ids = (first(HOST)..).zip(0..sizes.hosts);
    let (hosts, unused) = ids
        .map(|(oid, number)| host(oid, number))
        .partition(|host: &Host| [MONITORED, ERROR].contains(&host.state));
    let ids = (first(NETWORK)..).zip(0..sizes.networks);
    let mut cloud = Cloud {
        owner,
        images,
        hosts,
        system_datastores: of_type("1")?,
        backup_datastores: of_type("3")?,
        networks: ids.map(|(oid, number)| Network::new(oid, number)).collect(),
    };
    let start = first(VM);
    let numbers: Vec<i64> = (0..sizes.vms).collect();
    for batch in numbers.chunks(BATCH) {
        let vms = batch
            .iter()
            .filter_map(|number| cloud.vm(start + number, *number));
        let vms: Vec<Element> = vms.collect();
        store.insert_all(VM, &vms)?;
        let records: Vec<Row> = vms.iter().filter_map(history_row).collect();
        store.insert_rows("history", &records)?;
        cloud.images.write(store)?;
    }
    store.set_last_id(VM.table, start + sizes.vms - 1)?;
    cloud.images.write(store)?;
    for datastore in &cloud.backup_datastores {
        store.update(DATASTORE, datastore)?;
    }

    let hosts = cloud.hosts.into_iter().chain(unused).map(Host::into_body);
    add(store, HOST, "HOSTS", &hosts.collect::<Vec<_>>())?;
    let owner = &cloud.owner;
    let networks = cloud.networks.iter().map(|network| network.body(owner));
    add(store, NETWORK, "VNETS", &networks.collect::<Vec<_>>())
}

/// Writes the objects, their last id, and their membership in the default cluster.
fn add(store: &Store, kind: ObjectKind, members: &str, objects: &[Element]) -> Result<(), DbError> {
    let Some(last) = objects.iter().filter_map(|object| object.number_at("ID")).max() else {
        return Ok(());
    };
    store.insert_all(kind, objects)?;
    store.set_last_id(kind.table, last)?;
    let mut cluster = store.get(CLUSTER, 0)?.unwrap_or_default();
    if let Some(members) = cluster.child_mut(members) {
        let ids = objects
            .iter()
            .map(|object| Element::leaf("ID", object.text_at("ID")));
        members.children.extend(ids);
    }
    store.update(CLUSTER, &cluster)?;
    let relation = match kind {
        DATASTORE => "cluster_datastore_relation",
        NETWORK => "cluster_network_relation",
        _ => return Ok(()),
    };
    let row = |object: &Element| vec![("cid", "0".to_owned()), ("oid", object.text_at("ID").to_owned())];
    store.insert_rows(relation, &objects.iter().map(row).collect::<Vec<_>>())
}

fn history_row(vm: &Element) -> Option<Row> {
    let record = vm.items("HISTORY_RECORDS").last()?;
    Some(vec![
        ("vid", vm.text_at("ID").to_owned()),
        ("seq", record.text_at("SEQ").to_owned()),
        ("body", record.render()),
        ("stime", record.text_at("STIME").to_owned()),
        ("etime", record.text_at("ETIME").to_owned()),
    ])
}

/// Images that are not written yet.
struct Images {
    next: i64,
    now: i64,
    new: Vec<Element>,
}

impl Images {
    /// Adds an image to a datastore, and returns its id.
    fn add(&mut self, owner: &Owner, datastore: &mut Element, backup_of: Option<i64>) -> i64 {
        let oid = self.next;
        self.next += 1;
        let name = match backup_of {
            Some(vm) => format!("backup-{vm}"),
            None => format!("image-{oid}"),
        };
        let image = objects::image(oid, owner, &name, datastore, backup_of, self.now);
        self.new.push(image);
        if let Some(images) = datastore.child_mut("IMAGES") {
            images.children.push(Element::leaf("ID", oid));
        }
        oid
    }

    fn write(&mut self, store: &Store) -> Result<(), DbError> {
        store.insert_all(IMAGE, &self.new)?;
        self.new.clear();
        store.set_last_id(IMAGE.table, self.next - 1)
    }
}

/// One in five has the disks of virtual machines, the others have images, files or backups. One in ten is nearly full.
fn datastore(oid: i64, number: i64, owner: &Owner, config: &Config, images: &mut Images) -> Element {
    let (kind, datastore_driver, transfer_driver) = match number % 10 {
        0 => ("SYSTEM_DS", "-", "shared"),
        5 => ("SYSTEM_DS", "-", "ssh"),
        7 => ("FILE_DS", "fs", "local"),
        8 => ("BACKUP_DS", "restic", "-"),
        _ => ("IMAGE_DS", "fs", "shared"),
    };
    let mut template = Template::default();
    template.set("TYPE", kind);
    template.set("DS_MAD", datastore_driver);
    template.set("TM_MAD", transfer_driver);
    add_driver_attributes(&mut template, config);
    let name = format!("datastore-{oid}");
    let base = config.get("DATASTORE_LOCATION");
    let mut body = objects::datastore(oid, owner, &name, base, &template);
    let total = 1_048_576 * (1 + number % 8);
    let percent = if number % 10 == 3 {
        97
    } else {
        20 + number * 7 % 60
    };
    let used = total / 100 * percent;
    body.set("TOTAL_MB", total);
    body.set("FREE_MB", total - used);
    body.set("USED_MB", used);
    let count = if datastore_driver == "fs" {
        5 + number % 20
    } else {
        0
    };
    for _ in 0..count {
        images.add(owner, &mut body, None);
    }
    body
}

const MONITORED: i64 = 2;
const ERROR: i64 = 3;

/// A host with what its virtual machines take.
struct Host {
    state: i64,
    body: Element,
    vms: Vec<i64>,
    memory_kib: i64,
    /// In percent of a CPU.
    cpu: i64,
}

/// Four in five are monitored. The others are in error, disabled, offline, or in INIT because monitord does not know their driver.
fn host(oid: i64, number: i64) -> Host {
    let (state, driver) = match number % 20 {
        5 => (ERROR, "kvm"),
        9 => (4, "kvm"),
        13 => (8, "kvm"),
        17 => (0, "unknown"),
        _ => (MONITORED, "kvm"),
    };
    let mut body = objects::host(oid, &format!("node-{oid}"), driver, driver);
    if state != 0 {
        objects::monitored_server(&mut body);
    }
    body.set("STATE", state);
    body.set("PREV_STATE", state);
    Host {
        state,
        body,
        vms: Vec::new(),
        memory_kib: 0,
        cpu: 0,
    }
}

impl Host {
    fn into_body(mut self) -> Element {
        if let Some(share) = self.body.child_mut("HOST_SHARE") {
            share.set("MEM_USAGE", self.memory_kib);
            share.set("CPU_USAGE", self.cpu);
            share.set("RUNNING_VMS", self.vms.len());
        }
        if let Some(vms) = self.body.child_mut("VMS") {
            vms.children = self.vms.iter().map(|id| Element::leaf("ID", id)).collect();
        }
        self.body
    }
}

/// A network with the virtual machines that have its addresses, the first address first.
struct Network {
    oid: i64,
    number: i64,
    leases: Vec<i64>,
}

impl Network {
    fn new(oid: i64, number: i64) -> Self {
        Self {
            oid,
            number,
            leases: Vec::new(),
        }
    }

    fn address(&self, index: usize) -> String {
        format!("10.{}.{}.{}", self.number % 256, index / 256, index % 256)
    }

    /// Gives the next address to a virtual machine, and returns its interface.
    fn lease(&mut self, vm: i64, nic: i64) -> String {
        let oid = self.oid;
        let index = self.leases.len();
        self.leases.push(vm);
        format!(
            "NIC = [ AR_ID = 0, BRIDGE = \"br{oid}\", BRIDGE_TYPE = linux, CLUSTER_ID = 0, IP = \"{}\", MAC = \"{}\", MODEL = virtio, \
             NAME = NIC{nic}, NETWORK = \"network-{oid}\", NETWORK_ID = {oid}, NETWORK_UNAME = oneadmin, NIC_ID = {nic}, \
             SECURITY_GROUPS = 0, TARGET = \"one-{vm}-{nic}\", VN_MAD = bridge ]\n",
            self.address(index),
            objects::mac(self.number, index)
        )
    }

    /// Its first range is more or less full; nobody uses the second one.
    fn body(&self, owner: &Owner) -> Element {
        let used = self.leases.len();
        let spare = usize::try_from(self.number % 5).unwrap_or(0) * (used / 4 + 8);
        let ranges = [(0, &*self.leases, used + spare), (32_768, &[], 64)];
        let ranges = ranges.map(|(start, leases, size)| objects::AddressRange {
            ip: self.address(start),
            mac: objects::mac(self.number, start),
            size,
            leases,
        });
        objects::network(self.oid, owner, &format!("network-{}", self.oid), &ranges)
    }
}

/// Where the virtual machines of a run are.
struct Cloud {
    owner: Owner,
    images: Images,
    hosts: Vec<Host>,
    system_datastores: Vec<Element>,
    /// With one, each virtual machine on a host has a backup.
    backup_datastores: Vec<Element>,
    networks: Vec<Network>,
}

/// An element for a number: each in its turn.
fn pick<T>(elements: &mut [T], number: i64) -> Option<&mut T> {
    let count = i64::try_from(elements.len()).ok()?;
    elements.get_mut(usize::try_from(number.checked_rem(count)?).ok()?)
}

impl Cloud {
    fn vm(&mut self, oid: i64, number: i64) -> Option<Element> {
        let host = pick(&mut self.hosts, number)?;
        // STATE, LCM_STATE, whether it has a host, and whether it takes its resources.
        let (state, lcm_state, has_host, is_placed) = match number % 200 {
            7 => (1, 0, false, false),
            17 | 117 => (2, 0, false, false),
            27 => (3, 36, true, true), // BOOT_FAILURE
            37 => (3, 39, true, true), // PROLOG_FAILURE
            47 => (4, 0, true, false),
            57 | 157 => (5, 0, true, true),
            67 | 77 | 167 | 177 => (8, 0, true, true),
            87 => (9, 0, true, false),
            _ if host.state == ERROR => (3, 16, true, true), // UNKNOWN
            _ => (3, 3, true, true),
        };
        let size = number % 4;
        let cpu = 50 << size;
        let memory_mb = 2048 << size;
        let mut template = format!(
            "CPU = {}\nVCPU = {}\nMEMORY = {memory_mb}\nTEMPLATE_ID = {size}\nOS = [ ARCH = x86_64 ]\n\
             GRAPHICS = [ LISTEN = \"0.0.0.0\", PORT = {}, TYPE = VNC ]\nLABELS = \"team-{}\"\n{CONTEXT}",
            f64::from(cpu) / 100.0,
            1 << size,
            5900 + number % 60_000,
            number % 12,
        );
        for disk in 0..=number % 3 {
            let gigabytes = (10 * (1 + disk)) << size;
            let _ = writeln!(
                template,
                "DISK = [ CLONE = YES, CLONE_TARGET = SYSTEM, CLUSTER_ID = 0, DATASTORE = default, DATASTORE_ID = 1, DEV_PREFIX = vd, \
                 DISK_ID = {disk}, DISK_SNAPSHOT_TOTAL_SIZE = 0, DISK_TYPE = FILE, DRIVER = qcow2, FORMAT = qcow2, IMAGE = \"image-{disk}\", \
                 IMAGE_ID = {disk}, IMAGE_STATE = 2, IMAGE_UNAME = oneadmin, LN_TARGET = NONE, ORIGINAL_SIZE = 2252, READONLY = NO, \
                 SAVE = NO, SIZE = {}, SOURCE = \"/var/lib/one//datastores/1/{}\", TARGET = vd{disk}, TM_MAD = shared, TYPE = FILE ]",
                gigabytes * 1024,
                "0123456789abcdef".repeat(2)
            );
        }
        for nic in 0..=i64::from(number % 5 == 0) {
            let network = pick(&mut self.networks, number + nic);
            template.extend(network.map(|network| network.lease(oid, nic)));
        }
        if state == 1 {
            // It waits forever.
            template += "SCHED_DS_REQUIREMENTS = \"ID=-1\"\n";
        }
        let template = Template::parse(&template).ok()?;
        let mut vm = objects::vm(
            oid,
            &self.owner,
            &format!("vm-{oid}"),
            &template,
            self.images.now,
            false,
        );
        vm.set("STATE", state);
        vm.set("PREV_STATE", state);
        vm.set("LCM_STATE", lcm_state);
        vm.set("PREV_LCM_STATE", lcm_state);
        if has_host {
            vm.set("DEPLOY_ID", format!("one-{oid}"));
            let datastore = pick(&mut self.system_datastores, number)?;
            let record = objects::history(oid, &host.body, datastore, self.images.now);
            vm.child_mut("HISTORY_RECORDS")?.children = vec![record];
            if let Some(datastore) = pick(&mut self.backup_datastores, number) {
                let image = self.images.add(&self.owner, datastore, Some(oid));
                let backups = vm.child_mut("BACKUPS")?.child_mut("BACKUP_IDS")?;
                backups.children = vec![Element::leaf("ID", image)];
            }
        }
        if is_placed {
            host.vms.push(oid);
            host.memory_kib += memory_mb * 1024;
            host.cpu += i64::from(cpu);
        }
        Some(vm)
    }
}

const CONTEXT: &str = "CONTEXT = [ DISK_ID = 9, NETWORK = YES, SSH_PUBLIC_KEY = \"ssh-ed25519 \
    AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA admin\", START_SCRIPT = \"systemctl enable --now app\", \
    TARGET = hda ]\n";
