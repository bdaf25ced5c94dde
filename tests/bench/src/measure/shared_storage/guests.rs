//! Guests of KVM on stand-in hosts with a shared system datastore. oned deploys one model, of which all guests are copies.

use std::fmt::Write as _;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use anyhow::Result;
use support::opennebula::Value::{Bool, Int, Text};
use support::stand_in_hosts::{self, StandIn};
use support::testbed::TestBed;

use crate::measure::cloud::{self, Cloud, VMS_PER_NETWORK};

/// The first datastore that a user creates.
const DATASTORE: i64 = 100;
const DATASTORE_DIRECTORY: &str = "/var/lib/one/datastores/100";

/// As in [`cloud::vm_template`].
const DISK_BYTES: u64 = 1 << 20;

const POWEROFF: &str = "<STATE>8</STATE><LCM_STATE>0<";
const RUNNING: &str = "<STATE>3</STATE><LCM_STATE>3<";

/// One in so many guests is powered off.
const POWEROFF_STEP: u32 = 10;

/// onepod never compares guests of the driver `dummy`. Under the name `kvm`, that driver also gets a real deployment file.
const CONFIG: &str = "oned: {'VM_MAD[NAME=kvm]': {EXECUTABLE: one_vmm_dummy}}";

#[derive(Debug)]
pub(super) struct SharedCloud {
    hosts: u32,
    guests: u32,
    /// The XML of the virtual machine 0.
    model: String,
}

impl SharedCloud {
    /// Call this before the first start.
    pub(super) fn prepare(bed: &mut TestBed) -> Result<()> {
        stand_in_hosts::prepare(bed)?;
        bed.pod.add_volume(DATASTORE_DIRECTORY)?;
        bed.pod.set_config(CONFIG)?;
        // All stand-ins share one directory for the drivers, so their repairs would never end, and would take both cores.
        bed.pod.set("ONEPOD_DISABLE", "sync-hosts");
        Self::replace_volume(bed)
    }

    /// Gives the pod an empty volume with a parent for the datastore's mount, which runc would create for root alone.
    pub(super) fn replace_volume(bed: &TestBed) -> Result<()> {
        bed.pod.replace_volume()?;
        let parent = bed.pod.volume().join("datastores");
        fs::create_dir(&parent)?;
        Ok(fs::set_permissions(parent, Permissions::from_mode(0o2777))?)
    }

    /// Creates the hosts, with the folders and domains of all guests. The database has only the model.
    pub(super) fn create(bed: &TestBed, hosts: u32, guests: u32) -> Result<Self> {
        // First, because the front-end's checks of new stand-ins take both cores from oned.
        cloud::add_networks(bed, 0..guests.div_ceil(VMS_PER_NETWORK))?;
        let mut stand_ins = Vec::new();
        for number in 0..hosts {
            let host = StandIn::add(bed, number)?;
            host.share_datastore(DATASTORE)?;
            stand_ins.push(host);
        }
        let model = deploy_model(bed)?;
        let cloud = Self { hosts, guests, model };
        let domain = fs::read_to_string(bed.pod.volume().join("vms/0/deployment.0"))?;
        let datastore = bed.pod.path(&DATASTORE_DIRECTORY.replace('/', "-"));
        for id in 0..guests {
            let folder = datastore.join(id.to_string());
            fs::create_dir_all(&folder)?;
            fs::write(folder.join("vm.xml"), cloud.copy(&cloud.model, id))?;
            // The second disk is the context.
            for disk in ["disk.0", "disk.1"] {
                File::create(folder.join(disk))?.set_len(DISK_BYTES)?;
            }
            if is_running(id) {
                stand_ins[cloud.host_of(id) as usize].add_domain(id.into(), &cloud.copy(&domain, id))?;
            }
        }
        Ok(cloud)
    }

    /// Adds all guests to the database, without their leases and their share of the hosts.
    pub(super) fn add_rows(&self, bed: &TestBed) -> Result<()> {
        let history = bed.query("SELECT body FROM opennebula.history")?;
        cloud::copy_vm(bed, 0, &format!("seq_1_to_{0} WHERE seq < {0}", self.guests), "0")?;
        let mut statements = "USE opennebula; BEGIN;".to_owned();
        for id in 0..self.guests {
            let (state, lcm_state, elements) = if is_running(id) {
                (3, 3, RUNNING)
            } else {
                (8, 0, POWEROFF)
            };
            writeln!(
                statements,
                "UPDATE vm_pool SET state = {state}, lcm_state = {lcm_state}, body = '{}' WHERE oid = {id}; \
                 UPDATE history SET body = '{}' WHERE vid = {id};",
                self.copy(&self.model, id).replace(RUNNING, elements),
                self.copy(&history, id)
            )?;
        }
        bed.query(&(statements + "COMMIT")).map(drop)
    }

    /// Leaves the database without any virtual machine.
    pub(super) fn forget_model(bed: &TestBed) -> Result<()> {
        bed.query("USE opennebula; DELETE FROM vm_pool; DELETE FROM history; DELETE FROM pool_control WHERE tablename = 'vm_pool'").map(drop)
    }

    fn host_of(&self, id: u32) -> u32 {
        id * self.hosts / self.guests
    }

    /// A document of the model as that of another guest.
    fn copy(&self, document: &str, id: u32) -> String {
        let shared = document.replace("<TM_MAD><![CDATA[dummy", "<TM_MAD><![CDATA[shared");
        let changes = self.identifiers(0).into_iter().zip(self.identifiers(id));
        changes.fold(shared, |text, (old, new)| text.replace(&old, &new))
    }

    /// The parts of a guest's documents that differ between guests.
    fn identifiers(&self, id: u32) -> [String; 10] {
        let host = self.host_of(id);
        let (network, address) = (id / VMS_PER_NETWORK, id % VMS_PER_NETWORK + 1);
        [
            format!("<VM><ID>{id}<"),
            format!("<OID>{id}<"),
            format!("<VMID><![CDATA[{id}]"),
            format!("one-{id}"),
            format!("/{DATASTORE}/{id}"),
            format!("stand-in-{host}"),
            format!("<HID>{host}<"),
            format!("<NETWORK_ID><![CDATA[{network}]"),
            format!("10.{network}.0.{address}"),
            format!("02:00:0a:{network:02x}:00:{address:02x}"),
        ]
    }
}

fn is_running(id: u32) -> bool {
    !(id + 1).is_multiple_of(POWEROFF_STEP)
}

/// Returns its XML. The datastore gets its real driver afterwards, because a stand-in host cannot run transfers.
fn deploy_model(bed: &TestBed) -> Result<String> {
    let datastore = Cloud::new(bed)?.datastore;
    bed.call("one.vm.allocate", &[Text(&cloud::vm_template(0)), Bool(true)])?;
    bed.call(
        "one.vm.deploy",
        &[Int(0), Int(0), Bool(false), Int(datastore), Text("")],
    )?;
    cloud::wait_for(bed, "vm_pool WHERE state = 3 AND lcm_state = 3", 1)?;
    bed.call(
        "one.datastore.update",
        &[Int(datastore), Text("TM_MAD = shared"), Int(1)],
    )?;
    bed.query("SELECT body FROM opennebula.vm_pool")
}
