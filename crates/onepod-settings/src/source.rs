//! What the settings are made of: the environment, and what the kernel says about the pod.

use std::ffi::OsString;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use rustix::net::{AddressFamily, SocketType, socket, sockopt};

use super::identity;

/// What the settings were made of, to load them again.
pub(super) struct Source {
    pub(super) environment: Vec<(OsString, OsString)>,
    pub(super) pod: Pod,
    /// The names in services.toml, if they are known.
    pub(super) services: Option<Vec<String>>,
}

impl Source {
    /// The variables whose names begin with this prefix.
    pub(super) fn variables(&self, prefix: &str) -> Vec<(String, String)> {
        let text = |text: &OsString| text.to_string_lossy().into_owned();
        let all = self
            .environment
            .iter()
            .map(|(name, value)| (text(name), text(value)));
        all.filter(|(name, _)| name.starts_with(prefix)).collect()
    }

    pub(super) fn identity(&self) -> Vec<(&'static str, OsString)> {
        let all = self.environment.iter();
        all.filter_map(|(name, value)| Some((identity::find(name)?, value.clone())))
            .collect()
    }
}

/// What the kernel says about this pod.
pub(super) struct Pod {
    pub(super) hostname: String,
    pub(super) any_address: IpAddr,
}

impl Pod {
    pub(super) fn of_this_process() -> Self {
        Self {
            hostname: onepod_os::host::name(),
            any_address: any_address(),
        }
    }
}

/// `::` accepts connections to IPv4 addresses too, but not on a kernel without IPv6 or with `net.ipv6.bindv6only=1`.
fn any_address() -> IpAddr {
    let accepts_both = socket(AddressFamily::INET6, SocketType::STREAM, None)
        .and_then(sockopt::ipv6_v6only)
        .is_ok_and(|only_ipv6| !only_ipv6);
    if accepts_both {
        Ipv6Addr::UNSPECIFIED.into()
    } else {
        Ipv4Addr::UNSPECIFIED.into()
    }
}

/// Without the environment, which may hold secrets.
impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Source(hidden)")
    }
}
