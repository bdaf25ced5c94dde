//! A name server that knows only the database, and can lose a query.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use anyhow::Result;
use support::pod::{DATABASE_HOST, Pod};

const HEADER: usize = 12;

#[derive(Debug, Default)]
pub(crate) struct Dns {
    loses: Arc<AtomicBool>,
}

impl Dns {
    /// It runs as long as the namespaces of this process.
    pub(crate) fn start() -> Result<Self> {
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 53))?;
        let dns = Self::default();
        let loses = Arc::clone(&dns.loses);
        thread::spawn(move || {
            let mut buffer = [0; 512];
            while let Ok((length, client)) = socket.recv_from(&mut buffer) {
                let (query, IpAddr::V4(address)) = (&buffer[..length], client.ip()) else {
                    continue;
                };
                let is_known = query
                    .get(HEADER + 1..)
                    .is_some_and(|name| name.starts_with(DATABASE_HOST.as_bytes()));
                if length > HEADER && !(is_known && loses.swap(false, Ordering::Relaxed)) {
                    let _ = socket.send_to(&answer(query, is_known, address), client);
                }
            }
        });
        Ok(dns)
    }

    /// Makes a pod ask this server, which it reaches at `gateway`, for the database.
    pub(crate) fn serve(pod: &Pod, gateway: Ipv4Addr) -> Result<()> {
        let hosts = fs::read_to_string(pod.path("hosts"))?;
        let others: Vec<_> = hosts
            .lines()
            .filter(|line| !line.ends_with(DATABASE_HOST))
            .collect();
        fs::write(pod.path("hosts"), others.join("\n") + "\n")?;
        Ok(fs::write(
            pod.path("resolv.conf"),
            format!("nameserver {gateway}\n"),
        )?)
    }

    pub(crate) fn lose_one(&self) {
        self.loses.store(true, Ordering::Relaxed);
    }
}

/// RFC 1035. The database has the first address of the client's network.
fn answer(query: &[u8], is_known: bool, client: Ipv4Addr) -> Vec<u8> {
    let has_address = is_known && query.ends_with(&[0, 1, 0, 1]);
    let mut answer = query.to_vec();
    (answer[2], answer[3]) = (0x85, if is_known { 0x80 } else { 0x83 });
    if has_address {
        let [a, b, c, _] = client.octets();
        answer[7] = 1;
        answer.extend([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, a, b, c, 1]);
    }
    answer
}
