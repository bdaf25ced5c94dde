//! The ports of OpenNebula's API. onepod's filter has the public ones, and oned listens behind it, where only the pod reaches it.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use crate::Settings;
use crate::vendor::keys::{self, Key};

#[derive(Debug, Clone, Copy)]
pub struct Port {
    pub public: u16,
    /// Outside of the ranges of the kernel's ephemeral ports and of Sunstone's tunnels.
    private: u16,
    /// The keys of `oned.conf`.
    pub port_key: Key,
    pub address_key: Key,
}

pub const XMLRPC: Port = Port {
    public: 2633,
    private: 12633,
    port_key: keys::API_PORT,
    address_key: keys::API_ADDRESS,
};

pub const GRPC: Port = Port {
    public: 2634,
    private: 12634,
    port_key: keys::GRPC_PORT,
    address_key: keys::GRPC_ADDRESS,
};

impl Port {
    pub const fn of_oned(&self) -> SocketAddr {
        SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), self.private)
    }

    /// Where the filter listens: on all addresses, unless `ONEPOD_CONFIG` gives oned another one.
    pub fn listen_address(&self, settings: &Settings) -> String {
        let values = settings
            .overrides()
            .section("oned")
            .map(|section| &section.values);
        let mut values = values.into_iter().flatten();
        let given = values.find(|one| one.place.name() == self.address_key.name);
        match given.and_then(|one| one.value.as_str()) {
            // gRPC takes this address for all, also those of IPv6.
            Some("0.0.0.0") if self.public == GRPC.public => settings.any_address().to_string(),
            Some(address) => address.trim_matches(['[', ']']).to_owned(),
            None => settings.any_address().to_string(),
        }
    }
}
