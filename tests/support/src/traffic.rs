//! What goes over the network of a test, as somebody between two machines would see it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Context as _, Result};
use rustix::net::{AddressFamily, RecvFlags, SocketType, eth, recv, socket, sockopt};

/// How often the recording looks whether it must end.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Records the packets of a TCP port in this network namespace.
#[derive(Debug)]
pub struct Recording {
    ended: Arc<AtomicBool>,
    thread: JoinHandle<Vec<u8>>,
}

impl Recording {
    /// Begins to record.
    pub fn start(port: u16) -> Result<Self> {
        let packets = socket(AddressFamily::PACKET, SocketType::DGRAM, Some(eth::ALL))?;
        sockopt::set_socket_timeout(&packets, sockopt::Timeout::Recv, Some(POLL_INTERVAL))?;
        let ended = Arc::new(AtomicBool::new(false));
        let stop = Arc::clone(&ended);
        let thread = thread::spawn(move || {
            let mut recorded = Vec::new();
            let mut packet = vec![0; 1 << 17];
            while !stop.load(Ordering::Relaxed) {
                if let Ok((length, _)) = recv(&packets, &mut packet[..], RecvFlags::empty()) {
                    recorded.extend(payload(&packet[..length], port).unwrap_or_default());
                }
            }
            recorded
        });
        Ok(Self { ended, thread })
    }

    /// Ends it, and returns what the packets contained.
    pub fn finish(self) -> Result<Vec<u8>> {
        self.ended.store(true, Ordering::Relaxed);
        self.thread.join().ok().context("the recording has failed")
    }
}

/// What a packet of IPv4 contains, if it is one of TCP from or to the port.
fn payload(packet: &[u8], port: u16) -> Option<&[u8]> {
    const TCP: u8 = 6;
    let header = usize::from(packet.first()? & 0x0f) * 4;
    let segment = packet.get(header..)?;
    let ports = [segment.get(..2)?, segment.get(2..4)?];
    let is_ours =
        packet[0] >> 4 == 4 && packet.get(9) == Some(&TCP) && ports.contains(&&port.to_be_bytes()[..]);
    is_ours
        .then(|| segment.get(usize::from(segment.get(12)? >> 4) * 4..))
        .flatten()
}
