//! How hypervisors reach the front-end: one address, from which its name, the address for monitoring data and the endpoint of
//! `OneGate` follow.

use std::net::{IpAddr, Ipv6Addr};

use super::values::{self, InvalidValue, invalid};

/// The front-end's name where its address cannot be one. The join script defines it in the ssh configuration of the hypervisors.
const SSH_ALIAS: &str = "opennebula-front-end";

/// Where guests reach the proxy on their hypervisor (`vnm/OpenNebulaNetwork.conf`, 7.0.0 to 7.4.0).
pub const ONEGATE_PROXY_ADDRESS: &str = "169.254.16.9";
pub(crate) const ONEGATE_PROXY_PORT: u16 = 5030;

#[derive(Debug, Clone)]
pub struct Advertised {
    pub(crate) address: Option<String>,
    /// `address`, or else the front-end's name if the user has set one.
    pub ssh_address: Option<String>,
    pub ssh_port: u16,
    pub(crate) onegate_port: u16,
    /// Guests reach `OneGate` through a proxy on their hypervisor.
    pub(crate) has_onegate_proxy: bool,
}

impl Advertised {
    /// Drivers write `HOSTNAME:PATH`, which has no room for a port or an IPv6 address. An address with another port also belongs to
    /// a machine with an ssh server of its own, which may be a hypervisor.
    pub(super) fn hostname(&self) -> Option<&str> {
        let address = self.address.as_deref()?;
        let is_usable = self.ssh_port == 22 && !is_ipv6(address);
        Some(if is_usable { address } else { SSH_ALIAS })
    }

    /// `OneGate` as hypervisors reach it.
    pub fn onegate_url(&self) -> Option<String> {
        let (address, port) = (self.address.as_deref()?, self.onegate_port);
        Some(if is_ipv6(address) {
            format!("http://[{address}]:{port}")
        } else {
            format!("http://{address}:{port}")
        })
    }

    /// `OneGate` as guests reach it.
    pub fn onegate_endpoint(&self) -> Option<String> {
        if self.has_onegate_proxy {
            return Some(format!("http://{ONEGATE_PROXY_ADDRESS}:{ONEGATE_PROXY_PORT}"));
        }
        self.onegate_url()
    }
}

pub(super) fn is_ipv6(address: &str) -> bool {
    address.parse::<Ipv6Addr>().is_ok()
}

pub(super) fn address(text: &str) -> Result<String, InvalidValue> {
    let is_local = |address: IpAddr| address.is_unspecified() || address.is_loopback();
    if text == "localhost" || text.parse().is_ok_and(is_local) {
        return invalid(
            format!("with \"{text}\" hypervisors would connect to themselves"),
            "Give the address at which they reach the front-end.",
        );
    }
    values::address(text, "OPENNEBULA_ADVERTISED_SSH_PORT")
}

#[cfg(test)]
mod tests {
    use crate::{ConfigErrors, Settings};

    /// Settings as `NAME=VALUE`, without the prefix of their names.
    fn load(given: &str) -> Result<Settings, ConfigErrors> {
        let pairs = given.split(' ').filter_map(|pair| pair.split_once('='));
        crate::load(pairs.map(|(name, value)| (format!("OPENNEBULA_{name}").into(), value.into())))
    }

    #[test]
    fn name_and_addresses_follow_unless_they_are_set() {
        let cases: Vec<[String; 2]> =
            serde_saphyr::from_str(include_str!("advertised/addresses.yaml")).unwrap();
        for [given, expected] in cases {
            let settings = load(&given).unwrap();
            let endpoint = settings.advertised().onegate_endpoint().unwrap_or_default();
            let found = [settings.hostname(), settings.monitor_address(), &endpoint];
            assert_eq!(found.join(" "), expected, "{given}");
        }
    }

    #[test]
    fn refuses_addresses_that_hypervisors_cannot_use() {
        for (given, part) in [
            ("ADVERTISED_ADDRESS=127.0.0.1", "connect to themselves"),
            ("ADVERTISED_ADDRESS=::", "connect to themselves"),
            ("ADVERTISED_ADDRESS=one;id", "OPENNEBULA_ADVERTISED_ADDRESS"),
            ("ADVERTISED_ADDRESS=one:22", "OPENNEBULA_ADVERTISED_SSH_PORT"),
            ("ADVERTISED_ADDRESS=2001:db8::1 ONEGATE_PROXY=yes", "IPv4"),
        ] {
            let error = load(given).unwrap_err().to_string();
            assert!(error.contains(part), "{given}: {error}");
        }
    }
}
