//! Hypervisors: the script that prepares one, its checks and its registration, whose it is, and the loop that repairs or fences it.

#![expect(
    missing_docs,
    clippy::must_use_candidate,
    reason = "public only for the other crates of onepod"
)]

use std::fmt;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

use one_objects::host;
use oned_conf::Document;
use onepod_os::error::{BoxError, Explain as _};
use onepod_os::files;
use onepod_settings as settings;

pub mod check;
mod compat;
mod directories;
pub mod drivers;
pub mod fencing;
pub mod guard;
pub mod host_key;
pub mod join;
mod monitor_log;
mod monitord;
pub mod onegate;
pub mod ownership;
mod pool;
mod reconcile;
pub mod register;
mod repair;
pub mod shell;
pub mod sync;

pub use pool::registered;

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

/// What the loop of hosts makes of [`host::State`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HostState {
    /// No monitoring data yet, or a state of a later release.
    Init,
    Monitored,
    Error,
    Disabled,
    Offline,
}

impl From<host::State> for HostState {
    fn from(state: host::State) -> Self {
        match state {
            host::State::Monitored => Self::Monitored,
            host::State::Error => Self::Error,
            host::State::Disabled => Self::Disabled,
            host::State::Offline => Self::Offline,
            _ => Self::Init,
        }
    }
}

impl HostState {
    /// Whether no operator has taken the host out of service.
    fn is_enabled(self) -> bool {
        !matches!(self, Self::Disabled | Self::Offline)
    }

    /// Whether oned expects the reports of an agent.
    fn is_monitored(self) -> bool {
        matches!(self, Self::Monitored | Self::Disabled)
    }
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
}

fn configuration(path: &Path) -> Result<Document, BoxError> {
    Document::parse(files::read(path)?.unwrap_or_default())
        .explain(|error| format!("{}: {error}", path.display()))
}

fn number<N: FromStr>(configuration: &Document, key: &str, default: N) -> N {
    configuration
        .get(key)
        .and_then(|text| text.parse().ok())
        .unwrap_or(default)
}

/// A shell script with these variables in the place of its line `# VARIABLES`.
pub fn with_variables(script: &str, variables: &[(&str, &str)]) -> String {
    let assign = |(name, value): &(&str, &str)| format!("{name}={}\n", shell::quoted(value));
    script.replacen(
        "# VARIABLES\n",
        &variables.iter().map(assign).collect::<String>(),
        1,
    )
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
