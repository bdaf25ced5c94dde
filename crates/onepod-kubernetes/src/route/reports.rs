//! Carries the reports of the sidecar `onepod route` to process 1, which has no access to the Kubernetes API.
//!
//! The reports are datagrams on an abstract Unix socket, which the containers of a pod share and nothing outside of the pod can reach.

use std::io;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};

use onepod_status::StatusBoard;
use onepod_status::rollout::UpdateReport;
use onepod_status::routing::Report;
use serde::{Deserialize, Serialize};

/// In bytes; a pod takes about 150.
const MAX_REPORT_SIZE: usize = 16 * 1024;

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Datagram {
    #[serde(flatten)]
    pub(super) routing: Report,
    /// `None` leaves the last one in force.
    #[serde(default)]
    pub(super) update: Option<UpdateReport>,
}

/// The health port tells front-ends in one network namespace apart.
fn address(health_port: u16) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(format!("onepod-route-{health_port}"))
}

/// Fails while process 1 does not run, or does not read.
pub(super) fn send(report: &Datagram, health_port: u16) -> io::Result<()> {
    let socket = UnixDatagram::unbound()?;
    socket.set_nonblocking(true)?;
    socket
        .send_to_addr(&serde_json::to_vec(report)?, &address(health_port)?)
        .map(drop)
}

/// Records the reports until the process ends. The receiver has a thread of its own, because the lease needs the reports while a volume stalls.
pub fn receive(health_port: u16, board: StatusBoard) -> io::Result<()> {
    let socket = UnixDatagram::bind_addr(&address(health_port)?)?;
    let record = move || {
        let mut buffer = vec![0; MAX_REPORT_SIZE];
        loop {
            let received = socket.recv(&mut buffer).ok().and_then(|size| buffer.get(..size));
            if let Some(Datagram { routing, update }) =
                received.and_then(|bytes| serde_json::from_slice(bytes).ok())
            {
                board.report_routing(routing);
                if let Some(update) = update {
                    board.report_update(update);
                }
            }
        }
    };
    std::thread::Builder::new()
        .name("routing".to_owned())
        .spawn(record)
        .map(drop)
}
