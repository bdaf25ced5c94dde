//! Hypervisors: the script that prepares one, the checks of its connections, its registration, and its copy of the remotes.

use std::fmt;
use std::io::{self, Seek as _, Write as _};
use std::os::fd::OwnedFd;
use std::str::FromStr;
use std::time::Duration;

use one_xmlrpc::{Client, Object, Pool};
use onepod_settings as settings;

use crate::fields::fields;

pub mod check;
mod directories;
pub mod drivers;
pub mod join;
mod monitor_log;
pub mod register;
pub(crate) mod retry;
pub mod sync;

pub const NO_ADDRESS: &str = "the front-end has no address for hypervisors: set service.hypervisors.type or \
     hypervisors.address in the chart, or OPENNEBULA_ADVERTISED_ADDRESS in a plain container. If a load balancer got its address \
     after this pod had started, restart the pod";

/// The pool of hosts has no pages.
pub const API_TIMEOUT: Duration = Duration::from_secs(30);

/// oned's limit for the name of an object, in bytes.
const MAX_NAME_LENGTH: usize = 128;

/// A name that oned accepts for a host, and that means nothing to a shell or to ssh's options.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostName(String);

impl FromStr for HostName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.len() <= MAX_NAME_LENGTH && settings::is_host_name(text) {
            return Ok(Self(text.to_owned()));
        }
        Err(format!(
            "must be a DNS name of at most {MAX_NAME_LENGTH} characters or an IPv4 address, without user and port"
        ))
    }
}

impl fmt::Display for HostName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// OpenNebula's drivers for a host with libvirt.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum Driver {
    /// Hardware virtualization
    #[default]
    Kvm,
    /// Software emulation: slow, but needs no /dev/kvm
    Qemu,
}

impl Driver {
    pub fn name(self) -> &'static str {
        match self {
            Self::Kvm => "kvm",
            Self::Qemu => "qemu",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HostState {
    /// No monitoring data yet.
    Init,
    Monitored,
    Error,
    Disabled,
    Offline,
}

/// A host that is registered in OpenNebula.
#[derive(Debug, Clone)]
pub struct Host {
    pub id: i32,
    pub name: String,
    pub state: HostState,
    pub cluster: i32,
    /// `VM_MAD`.
    pub driver_name: String,
    pub cpus: u64,
    pub memory_kib: u64,
}

impl Host {
    /// `None` for a host without libvirt.
    pub fn driver(&self) -> Option<Driver> {
        clap::ValueEnum::from_str(&self.driver_name, true).ok()
    }

    pub fn is_named(&self, name: &HostName) -> bool {
        self.name.eq_ignore_ascii_case(&name.0)
    }

    fn read(host: &Object) -> Option<Self> {
        let cpus = host.parse::<u64>(host::TOTAL_CPU).unwrap_or(0) / 100;
        Some(Self {
            id: host.parse(host::ID)?,
            name: host.get(host::NAME)?.to_owned(),
            // `enum HostState` in `include/Host.h`, 7.0.2 to 7.4.0. The state can change before the first data arrive.
            state: match host.parse(host::STATE)? {
                2 if cpus > 0 => HostState::Monitored,
                3 => HostState::Error,
                4 => HostState::Disabled,
                8 => HostState::Offline,
                _ => HostState::Init,
            },
            cluster: host.parse(host::CLUSTER_ID)?,
            driver_name: host.get(host::VM_MAD)?.to_owned(),
            cpus,
            memory_kib: host.parse(host::TOTAL_MEM).unwrap_or(0),
        })
    }
}

fields! {
    mod host {
        ID = "ID",
        NAME = "NAME",
        STATE = "STATE",
        CLUSTER_ID = "CLUSTER_ID",
        VM_MAD = "VM_MAD",
        TOTAL_CPU = "HOST_SHARE/TOTAL_CPU",
        TOTAL_MEM = "HOST_SHARE/TOTAL_MEM",
    }
}

pub async fn registered(client: &Client) -> Result<Vec<Host>, one_xmlrpc::Error> {
    const HOSTS: Pool = Pool {
        method: "one.hostpool.info",
        state: None,
        has_pages: false,
        element: "HOST",
        wanted: host::PATHS,
    };
    let mut hosts = Vec::new();
    client
        .objects(&HOSTS, |host| hosts.extend(Host::read(host)))
        .await?;
    Ok(hosts)
}

/// A shell script with these variables in the place of its line `# VARIABLES`.
fn with_variables(script: &str, variables: &[(&str, &str)]) -> String {
    let assign = |(name, value): &(&str, &str)| format!("{name}='{}'\n", value.replace('\'', r"'\''"));
    script.replacen(
        "# VARIABLES\n",
        &variables.iter().map(assign).collect::<String>(),
        1,
    )
}

/// A script as the standard input of a shell.
fn as_input(script: &str) -> io::Result<OwnedFd> {
    let mut file = tempfile::tempfile()?;
    file.write_all(script.as_bytes())?;
    file.rewind()?;
    Ok(file.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_shell_characters_or_options_are_refused() {
        for name in ["kvm-1", "KVM_1.example.org", "192.0.2.7"] {
            assert_eq!(name.parse::<HostName>().unwrap().to_string(), name);
        }
        let long = "a.".repeat(64) + "a";
        for name in [
            "",
            "a;id",
            "$(id)",
            "a b",
            "a\nb",
            "-V",
            "root@a",
            "a:22",
            "2001:db8::1",
            "7",
            &long,
        ] {
            assert!(name.parse::<HostName>().is_err(), "{name}");
        }
    }

    #[test]
    #[expect(clippy::disallowed_methods, reason = "no reaper runs in this test")]
    fn values_stay_text_in_a_script() {
        let value = "it's $(echo a) `echo b` \"c\" \\\n# VARIABLES\n";
        let script = with_variables("# VARIABLES\nprintf %s \"$value\"\n", &[("value", value)]);
        let output = std::process::Command::new("sh")
            .args(["-c", &script])
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), value);
    }
}
