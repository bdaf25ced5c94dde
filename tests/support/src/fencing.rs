//! Three hosts with libvirt, BMCs and a shared datastore, beside a test bed. The first host is the one that fails.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};

use crate::container::Container;
use crate::hypervisors::{GUEST, Hosts, address};
use crate::opennebula::Value::{Bool, Int, Text};
use crate::opennebula::text;
use crate::testbed::TestBed;
use crate::wait::until_every;

/// The id of the shared system datastore.
pub const SHARED: i64 = 100;

/// With the values of docs/dead-hosts.md. The frequent probes of three hosts would keep two cores busy.
const CONFIG: &str = "oned: {MAX_ACTIONS_PER_HOST: 10}\nmonitord: {PROBES_PERIOD: {EXEC_VM: 600, MONITOR_HOST: 600, STATE_VM: 600}}";

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const TIMEOUT: Duration = Duration::from_mins(1);

/// The hosts have the ids 0 to 2.
#[derive(Debug)]
#[non_exhaustive]
pub struct Site {
    /// They have joined.
    pub hosts: Hosts,
}

/// Switches fencing on. Call this before the first start.
pub fn enable(bed: &mut TestBed, silence_seconds: u32) -> Result<()> {
    bed.pod
        .set("ONEPOD_FENCING_SILENCE", &silence_seconds.to_string());
    enable_by_default(bed)
}

/// The same without `silenceSeconds`. The password is as PowerShell saves it.
pub fn enable_by_default(bed: &mut TestBed) -> Result<()> {
    bed.pod.add_volume("/run/secrets/fencing")?;
    let folder = bed.pod.path("-run-secrets-fencing");
    fs::write(folder.join("username"), "fence")?;
    let password: Vec<u8> = "\u{feff}bmc-password\r\n"
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    Ok(fs::write(folder.join("password"), password)?)
}

impl Site {
    /// Starts the hosts and the front-end.
    pub fn start(bed: &mut TestBed, network: u8) -> Result<(Self, Container)> {
        let hosts = Hosts::beside(bed, network, 3)?;
        let names = hosts.all().map(|host| host.address).collect();
        Self::register(hosts, names, bed)
    }

    /// The same with the names kvm-1 to kvm-3, each of which also has an IPv6 address. Only the hosts have a route to those.
    pub fn start_dual_stack(bed: &mut TestBed, network: u8) -> Result<(Self, Container)> {
        let hosts = Hosts::beside(bed, network, 3)?;
        let (mut names, mut entries) = (Vec::new(), Vec::new());
        for (index, host) in (1..).zip(hosts.all()) {
            let (name, address) = (format!("kvm-{index}"), format!("2001:db8::{index}"));
            host.run(&format!("ip address add {address}/64 dev br0 nodad"))?;
            hosts.run(&format!("echo {address} {name} >>/etc/hosts"))?;
            entries.push(format!("{} {name}\n{address} {name}\n", host.address));
            names.push(name);
        }
        let file = bed.pod.path("hosts");
        fs::write(&file, fs::read_to_string(&file)? + &entries.concat())?;
        Self::register(hosts, names, bed)
    }

    fn register(hosts: Hosts, names: Vec<String>, bed: &mut TestBed) -> Result<(Self, Container)> {
        bed.pod.set("ONEPOD_DISABLE", "fireedge,guacd,oneflow,onegate");
        bed.pod.set_config(CONFIG)?;
        let front_end = bed.start_services()?;
        hosts.run(&front_end.run(&["onepod", "host", "join-script"])?)?;
        hosts.run(&format!("chown oneadmin: /srv/shared; runuser -u oneadmin -- sh -ec 'mkdir -p ~/datastores; ln -s /srv/shared ~/datastores/{SHARED}'"))?;
        for (number, name) in (21..).zip(names) {
            let id = bed
                .call(
                    "one.host.allocate",
                    &[Text(&name), Text("qemu"), Text("qemu"), Int(-1)],
                )?
                .parse()?;
            bed.call(
                "one.host.update",
                &[
                    Int(id),
                    Text(&format!("FENCE_IP={}", address(hosts.network, number))),
                    Int(1),
                ],
            )?;
        }
        let datastore = format!(
            "NAME=shared TYPE=SYSTEM_DS TM_MAD=shared BRIDGE_LIST={}",
            hosts.second.address
        );
        bed.call("one.datastore.allocate", &[Text(&datastore), Int(-1)])?;
        until_every(POLL_INTERVAL, "three healthy hosts", TIMEOUT, || {
            let view = front_end.status()?["hosts"].take();
            ensure!(view["monitored"] == 3 && view["problems"][0].is_null(), "{view}");
            Ok(())
        })?;
        Ok((Self { hosts }, front_end))
    }

    /// A file that controls or shows the first host's BMC, as `tests/e2e/scripts/bmc` describes.
    #[must_use]
    pub fn bmc(&self, name: &str) -> PathBuf {
        self.hosts.folder.path().join("bmc-1").join(name)
    }

    /// Unplugs the first host, whose guests go on running.
    pub fn cut_off(&self) -> Result<()> {
        self.hosts.configure_switch("link set kvm-1 nomaster")
    }

    /// Undoes [`Self::cut_off`].
    pub fn reconnect(&self) -> Result<()> {
        self.hosts.configure_switch("link set kvm-1 master switch")
    }
}

/// Starts a guest with a disk on the first host.
pub fn start_guest(bed: &TestBed, datastore: i64, attributes: &str) -> Result<i64> {
    let template = format!("{GUEST} DISK=[TYPE=fs, SIZE=1, FORMAT=raw, DEV_PREFIX=vd] {attributes}");
    let id = bed
        .call("one.vm.allocate", &[Text(&template), Bool(true)])?
        .parse()?;
    bed.call("one.vm.deploy", &[Int(id), Int(0), Bool(false), Int(datastore)])?;
    until_every(POLL_INTERVAL, "a running guest", TIMEOUT, || {
        running_host(bed, id)
    })
    .map(|_| id)
}

/// Fails unless oned has the guest running; returns the id of its host.
pub fn running_host(bed: &TestBed, id: i64) -> Result<i64> {
    let vm = bed.call("one.vm.info", &[Int(id)])?;
    ensure!(
        text(&vm, "LCM_STATE") == "3",
        "VM {id} has the state {}: {}",
        text(&vm, "LCM_STATE"),
        text(&vm, "USER_TEMPLATE")
    );
    Ok(text(vm.rsplit("<HISTORY>").next().unwrap_or_default(), "HID").parse()?)
}

/// Fails unless all these guests run on other hosts than the first.
pub fn expect_moved(bed: &TestBed, ids: &[i64]) -> Result<()> {
    ids.iter().try_for_each(|id| {
        ensure!(running_host(bed, *id)? != 0, "VM {id} is on its first host");
        Ok(())
    })
}
