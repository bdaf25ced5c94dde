//! The ports that the image exposes, and those on which a container can be reached.

use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use attributes::contract;
use support::process::{run, run_line};
use support::wait::until;

use crate::sockets::{self, Ports};
use crate::standalone::{Standalone, contract};
use crate::unpacked::{GRPC_AND_ONEFORM, exposed_ports};

/// oned's API over gRPC. One Dockerfile exposes the ports of all release lines.
const GRPC: &str = "2634/tcp";
/// Services that are ready listen; their drivers may do so later.
const DRIVERS_TIMEOUT: Duration = Duration::from_mins(1);

/// It listens on the ports that the image exposes, and on no others.
#[contract]
fn ports_are_the_exposed_ones(standalone: &mut Standalone) -> Result<()> {
    // The monitoring port is bound address by address, and the test's namespace has only the loopback interface.
    run_line("ip link add eth0 up type bridge", &[])?;
    run_line("ip address add 192.0.2.2/24 dev eth0", &[])?;
    let mut container = standalone.start_services()?;
    let exposed = exposed_ports(&standalone.unpacked.config);
    let exposed: BTreeSet<&str> = exposed
        .filter(|port| *port != GRPC || standalone.line >= GRPC_AND_ONEFORM)
        .collect();
    let first_ephemeral = sockets::first_ephemeral()?;
    let unexposed = until("the exposed ports", DRIVERS_TIMEOUT, || {
        let open = sockets::reachable()?;
        let closed: Vec<_> = exposed.iter().filter(|port| !open.contains_key(**port)).collect();
        ensure!(closed.is_empty(), "closed: {closed:?}");
        Ok(unexposed(&exposed, &open, first_ephemeral))
    })?;
    ensure!(
        unexposed.is_empty(),
        "open and not exposed: {}",
        unexposed.join(", ")
    );
    outlasts_idle_connections_of_proxies()?;
    container.stop()
}

/// Each response of FireEdge but its first announces how long it keeps the connection.
fn outlasts_idle_connections_of_proxies() -> Result<()> {
    let head =
        run(Command::new("curl").args(["--silent", "--head", "--noproxy", "*", "http://127.0.0.1:2616/"]))?;
    ensure!(head.contains("Keep-Alive: timeout=620"), "{head}");
    Ok(())
}

/// Open ports with their programs. The kernel gives an ephemeral port to a UDP socket that only sends.
fn unexposed(exposed: &BTreeSet<&str>, open: &Ports, first_ephemeral: u16) -> Vec<String> {
    let only_sends = |port: &str| {
        let number = port.strip_suffix("/udp").and_then(|number| number.parse().ok());
        number.is_some_and(|number: u16| number >= first_ephemeral)
    };
    let unexposed = open
        .iter()
        .filter(|(port, _)| !exposed.contains(port.as_str()) && !only_sends(port));
    unexposed
        .map(|(port, inodes)| format!("{port} ({})", sockets::holders(inodes)))
        .collect()
}

#[test]
fn sockets_that_only_send_are_not_exposed() {
    let open = ["2633/tcp", "8080/tcp", "4124/udp", "40000/udp", "40000/tcp"];
    let open = open.map(|port| (port.to_owned(), BTreeSet::new())).into();
    let exposed = ["2633/tcp", "4124/udp"].into();
    assert_eq!(unexposed(&exposed, &open, 32768), ["40000/tcp ()", "8080/tcp ()"]);
}
