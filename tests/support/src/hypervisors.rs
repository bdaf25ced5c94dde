//! Hosts with systemd, sshd and libvirt, which `tests/e2e/scripts/hypervisors` runs beside a cluster's node or a test bed.

use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use tempfile::TempDir;

use crate::container::Container;
use crate::opennebula::Value::{Int, Text};
use crate::process::{Running, feed, run_line, with_timeout};
use crate::testbed::TestBed;
use crate::text::expect;
use crate::wait::{GiveUp, until_every};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const BOOT_TIMEOUT: Duration = Duration::from_mins(2);
const SCRIPT_TIMEOUT: Duration = Duration::from_mins(5);

/// The guests ignore the power button, so a graceful shutdown ends with the driver's timeout. By default, a host reports a guest as
/// running five more times after its end, which oned can take for the end of the next boot.
pub const TUNE_DRIVERS: &str =
    "sed -i '/SHUTDOWN_TIMEOUT=/s/=.*/=2/; /^:times_missing:/s/ .*/ 0/' vmm/kvm/kvmrc im/*/probe_db.conf";

/// The attributes of a guest without an operating system.
pub const GUEST: &str = "CPU=0.05 MEMORY=32 OS=[MACHINE=pc]";

/// oned acts at once, and the probes leave the processors to the drivers.
const CONFIG: &str = "oned: {SCHED_MAX_WND_LENGTH: 1, MANAGER_TIMER: 1, DATASTORE_CAPACITY_CHECK: 'no'}\n\
    monitord: {PROBES_PERIOD: {EXEC_VM: 600, MONITOR_VM: 600, STATE_VM: 600}}";

/// A disk whose boot sector halts.
const WRITE_DISK: &str = r"printf '\372\364%508s\125\252' '' >/tmp/raw; truncate --size=2M /tmp/raw; qemu-img convert -O qcow2 /tmp/raw /var/tmp/disk";

/// 9869 is oneadmin, whom a host knows only after it has joined.
const SHARE_DATASTORE: &str = "set -e
# libvirt does not know that the folder is shared.
echo MIGRATE_OPTIONS=--unsafe >>/etc/environment
install -d -o 9869 -g 9869 /srv/shared/$2 /var/lib/one /var/lib/one/datastores
mount --mkdir --bind /srv/shared/$2 /var/lib/one/datastores/$1";

/// Hosts that have not joined yet. They are removed when this is dropped.
#[derive(Debug)]
pub struct Hosts {
    /// kvm-1.
    pub first: Host,
    /// kvm-2.
    pub second: Host,
    /// The third number of their addresses.
    pub network: u8,
    script: Running,
    count: u8,
    /// The script's `FOLDER`.
    pub folder: TempDir,
}

/// One of them.
#[derive(Debug)]
pub struct Host {
    /// Also its name in OpenNebula.
    pub address: String,
    /// An ssh client that reaches the host and has root's key.
    pub ssh: PathBuf,
}

impl Hosts {
    /// `node` is a process in the front-end's network. Tests that run at the same time need different networks.
    pub fn start(node: u32, network: u8) -> Result<Self> {
        Self::start_many("TEST_HYPERVISORS", node, network, 2)
    }

    /// The same with a third host.
    pub fn start_three(node: u32, network: u8) -> Result<Self> {
        Self::start_many("TEST_HYPERVISORS", node, network, 3)
    }

    /// Three machines that can also install the older packages at `ONE_REPOSITORY-old`.
    pub fn start_old(node: u32, network: u8) -> Result<Self> {
        Self::start_many("TEST_OLD_HYPERVISORS", node, network, 3)
    }

    fn start_many(variable: &str, node: u32, network: u8, count: u8) -> Result<Self> {
        let prepared = std::env::var_os(variable)
            .filter(|folder| !folder.is_empty())
            .with_context(|| format!("{variable} is not set"))?;
        let folder = tempfile::tempdir()?;
        let mut command = Command::new("setpriv");
        command
            .args(["--pdeathsig", "TERM"])
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("../e2e/scripts/hypervisors"))
            .arg(prepared)
            .arg(node.to_string())
            .arg(network.to_string())
            .arg(folder.path())
            .env("HOSTS", count.to_string())
            .stdin(Stdio::null());
        let host = |number| Host {
            address: address(network, number),
            ssh: folder.path().join("ssh"),
        };
        let mut hosts = Self {
            first: host(11),
            second: host(12),
            network,
            script: Running::start(&mut command)?,
            count,
            folder,
        };
        until_every(POLL_INTERVAL, "sshd of all hosts", BOOT_TIMEOUT, || {
            if let Some(code) = hosts.script.exit_code()? {
                let logs = ["kvm-1.log", "kvm-2.log"]
                    .map(|log| fs::read_to_string(hosts.folder.path().join(log)).unwrap_or_default());
                bail!(GiveUp(format!("exit code {code}: {}", logs.concat())));
            }
            hosts.run("true")
        })?;
        Ok(hosts)
    }

    /// Starts hosts for the test bed, and gives its pod the address for them.
    pub fn beside(bed: &mut TestBed, network: u8, count: u8) -> Result<Self> {
        // The script expects the interface of a node.
        if run_line("ip link show eth0", &[]).is_err() {
            run_line("ip link add eth0 up type bridge", &[])?;
            run_line("ip address add 10.214.255.1/32 dev eth0", &[])?;
        }
        let hosts = Self::start_many("TEST_HYPERVISORS", std::process::id(), network, count)?;
        bed.pod.set("OPENNEBULA_ADVERTISED_ADDRESS", &hosts.gateway());
        bed.pod.set("OPENNEBULA_ADVERTISED_SSH_PORT", "2222");
        bed.pod.set("OPENNEBULA_HYPERVISOR_DRIVERS", "qemu");
        Ok(hosts)
    }

    /// Starts the test bed's front-end with the first host, and with a public image 0 for [`GUEST`], from `/var/tmp/disk`.
    pub fn with_front_end(bed: &mut TestBed, network: u8) -> Result<(Self, Container)> {
        let hosts = Self::beside(bed, network, 2)?;
        bed.pod.set_config(CONFIG)?;
        let front_end = bed.start_services()?;
        front_end.run(&["sh", "-ec", &format!("cd remotes/etc; {TUNE_DRIVERS}")])?;
        hosts.first.join(&front_end)?;
        front_end.run(&["sh", "-ec", WRITE_DISK])?;
        bed.call(
            "one.image.allocate",
            &[Text("NAME=guest PATH=/var/tmp/disk DEV_PREFIX=vd"), Int(1)],
        )?;
        until_every(POLL_INTERVAL, "the guest's image", BOOT_TIMEOUT, || {
            expect(&bed.call("one.image.info", &[Int(0)])?, &["<STATE>1<"])
        })?;
        bed.call("one.image.chmod", &[0, 1, 1, 0, 1, 0, 0, 1, 0, 0].map(Int))?;
        Ok((hosts, front_end))
    }

    /// The node's address in the network of the hosts. Connections from pods come from it.
    #[must_use]
    pub fn gateway(&self) -> String {
        address(self.network, 1)
    }

    /// Runs a script on all hosts.
    pub fn run(&self, script: &str) -> Result<()> {
        self.all().try_for_each(|host| host.run(script).map(drop))
    }

    /// Starts Ceph on the second host, without authentication and with the pool `one`.
    pub fn start_ceph(&self) -> Result<()> {
        let (server, script) = (&self.second, include_str!("../../e2e/scripts/ceph"));
        server.run(&format!("set -- {}\n{{\n{script}\n}} </dev/null", server.address))?;
        let configuration = server.run("cat /etc/ceph/ceph.conf")?;
        self.run(&format!("echo '{configuration}' >/etc/ceph/ceph.conf"))
    }

    /// Mounts a folder that all hosts share as a datastore, which stands in for NFS.
    pub fn share_datastore(&self, id: impl Display, folder: &str) -> Result<()> {
        self.run(&format!("set -- {id} {folder}\n{SHARE_DATASTORE}"))
    }

    /// All of them, from kvm-1 on.
    pub fn all(&self) -> impl Iterator<Item = Host> {
        (1..=self.count).map(|index| Host {
            address: address(self.network, 10 + index),
            ssh: self.first.ssh.clone(),
        })
    }

    /// Runs `ip` on the switch, whose ports are `node`, `kvm-1` and so on.
    pub fn configure_switch(&self, arguments: &str) -> Result<()> {
        crate::process::run(
            Command::new(self.folder.path().join("switch"))
                .arg("ip")
                .args(arguments.split(' ')),
        )
        .map(drop)
    }
}

impl Drop for Hosts {
    fn drop(&mut self) {
        let _ = self.script.terminate();
    }
}

impl Host {
    /// Installs the node's package, and registers the host.
    pub fn join(&self, front_end: &Container) -> Result<()> {
        self.run(&front_end.run(&["onepod", "host", "join-script"])?)?;
        front_end
            .run(&["onepod", "host", "add", &self.address, "--driver", "qemu"])
            .map(drop)
    }

    /// Pipes a script into root's `sh`; returns its output.
    pub fn run(&self, script: &str) -> Result<String> {
        let mut ssh = with_timeout(SCRIPT_TIMEOUT, &self.ssh);
        feed(ssh.args(["-l", "root", &self.address, "sh"]), script)
    }
}

/// An address in the network of the hosts.
#[must_use]
pub fn address(network: u8, number: u8) -> String {
    format!("10.215.{network}.{number}")
}
