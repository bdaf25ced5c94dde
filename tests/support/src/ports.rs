//! Ports for servers that a test starts later, or that must stay closed.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{self, UnixListener};

use anyhow::{Context as _, Result};

/// Below the range that the kernel gives to connections and to servers that ask for port 0.
const PORTS: Range<u16> = 12000..32000;

/// A free port on loopback that no other test gets until this process ends.
pub fn reserve() -> Result<SocketAddr> {
    // A port that another test has just released may still have connections.
    let first = rand::random_range(PORTS);
    (first..PORTS.end)
        .chain(PORTS.start..first)
        .map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)))
        .find(|address| claim(address.port()) && TcpListener::bind(address).is_ok())
        .context("there is no free port")
}

/// Tests are processes of their own, and only one can have a socket with this name.
fn claim(port: u16) -> bool {
    net::SocketAddr::from_abstract_name(format!("onepod-test-port-{port}"))
        .and_then(|name| UnixListener::bind_addr(&name))
        .map(std::mem::forget)
        .is_ok()
}

#[test]
fn a_reserved_port_is_free_and_cannot_be_claimed() {
    let address = reserve().unwrap();
    assert!(!claim(address.port()));
    TcpListener::bind(address).unwrap();
}
