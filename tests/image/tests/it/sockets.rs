//! The sockets on which a network namespace can be reached from outside, and the programs that have them open.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};

use anyhow::{Context as _, Result};
use procfs::net::{self, TcpState, UdpState};
use procfs::process::{FDTarget, Process, all_processes};
use procfs::{ProcError, ProcResult};

/// Ports with their protocol, for example `2633/tcp`, and the inodes of their sockets.
pub(crate) type Ports = BTreeMap<String, BTreeSet<u64>>;

/// The ports that are open on other addresses than those of the loopback interface.
pub(crate) fn reachable() -> Result<Ports> {
    let mut ports = Ports::new();
    let mut add = |address: SocketAddr, protocol: &str, inode| {
        if !is_loopback(address.ip()) {
            let port = format!("{}/{protocol}", address.port());
            ports.entry(port).or_default().insert(inode);
        }
    };
    for socket in [net::tcp()?, of_ipv6(net::tcp6())?].concat() {
        if socket.state == TcpState::Listen {
            add(socket.local_address, "tcp", socket.inode);
        }
    }
    for socket in [net::udp()?, of_ipv6(net::udp6())?].concat() {
        // The state of a socket without a peer.
        if socket.state == UdpState::Close {
            add(socket.local_address, "udp", socket.inode);
        }
    }
    Ok(ports)
}

/// A kernel without IPv6 has no such table.
fn of_ipv6<T>(table: ProcResult<Vec<T>>) -> ProcResult<Vec<T>> {
    match table {
        Err(ProcError::NotFound(_)) => Ok(Vec::new()),
        table => table,
    }
}

fn is_loopback(address: IpAddr) -> bool {
    address.to_canonical().is_loopback()
}

/// The first port that the kernel assigns by itself.
pub(crate) fn first_ephemeral() -> Result<u16> {
    let range = fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range")?;
    let first = range.split_whitespace().next().unwrap_or_default();
    first
        .parse()
        .with_context(|| format!("ip_local_port_range is {range}"))
}

/// The programs that have one of these sockets open.
pub(crate) fn holders(inodes: &BTreeSet<u64>) -> String {
    let holds = |process: &Process| {
        let mut files = process.fd().into_iter().flatten().flatten();
        files.any(|file| matches!(file.target, FDTarget::Socket(inode) if inodes.contains(&inode)))
    };
    let holders = all_processes().into_iter().flatten().flatten().filter(holds);
    let names: BTreeSet<String> = holders
        .filter_map(|process| Some(process.stat().ok()?.comm))
        .collect();
    names.into_iter().collect::<Vec<_>>().join(", ")
}

#[test]
fn only_listening_sockets_outside_of_the_loopback_count() {
    let [open, local] = ["0.0.0.0:0", "127.0.0.1:0"].map(|address| TcpListener::bind(address).unwrap());
    let [open_port, local_port] = [&open, &local].map(|socket| socket.local_addr().unwrap().port());
    let _connection = TcpStream::connect(("127.0.0.1", open_port)).unwrap();
    let ports = reachable().unwrap();
    assert_eq!(ports[&format!("{open_port}/tcp")].len(), 1);
    assert!(!ports.contains_key(&format!("{local_port}/tcp")));
    for (address, loopback) in [
        ("127.0.0.1", true),
        ("127.0.0.2", true),
        ("::1", true),
        ("::ffff:127.0.0.1", true),
        ("0.0.0.0", false),
        ("10.0.0.1", false),
        ("::", false),
        ("::ffff:0.0.0.0", false),
    ] {
        assert_eq!(is_loopback(address.parse().unwrap()), loopback, "{address}");
    }
}

#[test]
fn the_holder_of_a_socket_is_found() {
    let socket = TcpListener::bind("0.0.0.0:0").unwrap();
    let port = format!("{}/tcp", socket.local_addr().unwrap().port());
    let inodes = &reachable().unwrap()[&port];
    assert_eq!(
        holders(inodes),
        support::process::name(std::process::id()).unwrap()
    );
    drop(socket);
    assert_eq!(holders(inodes), "");
}
