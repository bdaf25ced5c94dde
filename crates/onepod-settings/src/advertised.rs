//! How hypervisors reach the front-end: one address, from which its name, the address for monitoring data and the endpoint of
//! `OneGate` follow.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::values::{self, InvalidValue, invalid};

/// The front-end's name where its address cannot be one. The join script defines it in the ssh configuration of the hypervisors.
const SSH_ALIAS: &str = "opennebula-front-end";

/// Where guests reach the proxy on their hypervisor (`vnm/OpenNebulaNetwork.conf`, 7.0.0 to 7.4.0).
pub const ONEGATE_PROXY_ADDRESS: &str = "169.254.16.9";
pub(crate) const ONEGATE_PROXY_PORT: u16 = 5030;

/// monitord listens only here, and onepod passes it the reports that arrive at the pod's other addresses.
pub const MONITORD_BEHIND_RELAY: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 0, 0, 2));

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
        let address = self.address.as_deref()?;
        let port = self.onegate_port;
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
    use std::collections::BTreeMap;
    use std::ffi::OsString;

    use crate::{ConfigErrors, Settings};

    fn load<Text: Into<OsString>>(
        environment: impl IntoIterator<Item = (Text, Text)>,
    ) -> Result<Settings, ConfigErrors> {
        crate::load(
            environment
                .into_iter()
                .map(|(name, value)| (name.into(), value.into())),
        )
    }

    #[test]
    fn name_and_addresses_follow_unless_they_are_set() {
        #[derive(serde::Deserialize)]
        struct Case {
            environment: BTreeMap<String, String>,
            hostname: String,
            monitor_address: String,
            onegate_endpoint: Option<String>,
        }
        cases::check(include_str!("advertised/addresses.yaml"), |case: Case| {
            let settings = load(case.environment).unwrap();
            assert_eq!(settings.hostname(), case.hostname);
            assert_eq!(settings.monitor_address(), case.monitor_address);
            assert_eq!(settings.advertised().onegate_endpoint(), case.onegate_endpoint);
        });
    }

    #[test]
    fn refuses_addresses_that_hypervisors_cannot_use() {
        for (address, part) in [
            ("127.0.0.1", "connect to themselves"),
            ("::", "connect to themselves"),
            ("one;id", "OPENNEBULA_ADVERTISED_ADDRESS"),
            ("one:22", "OPENNEBULA_ADVERTISED_SSH_PORT"),
        ] {
            let error = load([("OPENNEBULA_ADVERTISED_ADDRESS", address)])
                .expect_err(address)
                .to_string();
            assert!(error.contains(part), "{address}: {error}");
        }
    }

    #[test]
    fn the_proxy_of_onegate_needs_ipv4() {
        let environment = [
            ("OPENNEBULA_ADVERTISED_ADDRESS", "2001:db8::1"),
            ("OPENNEBULA_ONEGATE_PROXY", "yes"),
        ];
        let error = load(environment).unwrap_err().to_string();
        assert!(error.contains("IPv4"), "{error}");
    }
}
