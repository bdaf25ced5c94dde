//! Scenarios with hypervisors: two hosts with systemd, sshd and libvirt, which `scripts/hypervisors` runs beside the cluster's node.

mod console;
mod distributions;
mod drivers;
mod firewall;
mod guest;
mod inspect;
mod joining;
mod restart;
mod restores;
mod tutorial;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use support::process::{Running, feed, with_timeout};
use support::wait::GiveUp;
use tempfile::TempDir;

use crate::cluster::until;
use crate::release::Release;

const BOOT_TIMEOUT: Duration = Duration::from_mins(2);
const SCRIPT_TIMEOUT: Duration = Duration::from_mins(5);

/// Two hosts that have not joined yet. They are removed when this is dropped.
struct Hosts {
    first: Host,
    second: Host,
    network: u8,
    script: Running,
    folder: TempDir,
}

struct Host {
    address: String,
    /// An ssh client that reaches the host and has root's key.
    ssh: PathBuf,
}

impl Hosts {
    /// Scenarios that run at the same time need different networks.
    fn start(release: &Release, network: u8) -> Result<Self> {
        let prepared = std::env::var_os("TEST_HYPERVISORS").context("TEST_HYPERVISORS is not set")?;
        let node = fs::read_to_string(release.helm.kubeconfig.with_file_name("pid"))
            .context("TEST_CLUSTER must be the kubeconfig of a running cluster/cluster")?;
        let folder = tempfile::tempdir()?;
        let mut command = Command::new("setpriv");
        command
            .args(["--pdeathsig", "TERM"])
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts/hypervisors"))
            .arg(prepared)
            .args(node.split(' ').take(1))
            .arg(network.to_string())
            .arg(folder.path())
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
            folder,
        };
        until("sshd of both hosts", BOOT_TIMEOUT, || {
            if let Some(code) = hosts.script.exit_code()? {
                let logs = ["kvm-1.log", "kvm-2.log"]
                    .map(|log| fs::read_to_string(hosts.folder.path().join(log)).unwrap_or_default());
                bail!(GiveUp(format!("exit code {code}: {}", logs.concat())));
            }
            hosts.run("true")
        })?;
        Ok(hosts)
    }

    /// The node's address in the network of the hosts. Connections from pods come from it.
    fn gateway(&self) -> String {
        address(self.network, 1)
    }

    /// Runs a script on both hosts.
    fn run(&self, script: &str) -> Result<()> {
        self.first.run(script)?;
        self.second.run(script).map(drop)
    }
}

impl Drop for Hosts {
    fn drop(&mut self) {
        let _ = self.script.terminate();
    }
}

impl Host {
    /// Pipes a script into root's `sh`; returns its output.
    fn run(&self, script: &str) -> Result<String> {
        let mut ssh = with_timeout(SCRIPT_TIMEOUT, &self.ssh);
        feed(ssh.args(["-l", "root", &self.address, "sh"]), script)
    }
}

fn address(network: u8, number: u8) -> String {
    format!("10.215.{network}.{number}")
}
