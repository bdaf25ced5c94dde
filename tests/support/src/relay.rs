//! TCP relays, which put faults between a client and a real server.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, io, thread};

use anyhow::{Context as _, Result, ensure};

use crate::{ports, wait};

/// Copies in both directions in the background, until one side closes.
pub fn join(client: TcpStream, server: TcpStream) -> Result<()> {
    for (mut from, mut to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
        to.set_nodelay(true)?;
        thread::spawn(move || io::copy(&mut from, &mut to).and(to.shutdown(Shutdown::Both)));
    }
    Ok(())
}

/// An address that leads to `server` with this delay in each direction. It ends with the test's process.
pub fn delayed(server: SocketAddr, delay: Duration) -> Result<SocketAddr> {
    slowed(server, move |_| delay)
}

/// The same with a limit on the rate in each direction.
pub fn limited(server: SocketAddr, bits_per_second: u32) -> Result<SocketAddr> {
    slowed(server, move |bytes| {
        Duration::from_secs(8 * bytes as u64) / bits_per_second
    })
}

/// `delay` gives the time that so many bytes take.
fn slowed(
    server: SocketAddr,
    delay: impl Fn(usize) -> Duration + Copy + Send + 'static,
) -> Result<SocketAddr> {
    let listener = TcpListener::bind((server.ip(), 0))?;
    let address = listener.local_addr()?;
    let copy = move |mut from: TcpStream, mut to: TcpStream| -> io::Result<()> {
        let mut buffer = vec![0; 1 << 16];
        to.set_nodelay(true)?;
        while let Ok(length @ 1..) = from.read(&mut buffer) {
            wait::pause(delay(length));
            to.write_all(&buffer[..length])?;
        }
        to.shutdown(Shutdown::Both)
    };
    thread::spawn(move || -> Result<()> {
        loop {
            let client = listener.accept()?.0;
            let server = TcpStream::connect(server)?;
            for (from, to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
                thread::spawn(move || copy(from, to));
            }
        }
    });
    Ok(address)
}

/// An address whose new connections can be dropped, as by a firewall, while the established ones live.
#[derive(Debug)]
pub struct Gate {
    /// Where clients connect.
    pub address: SocketAddr,
    is_closed: Arc<AtomicBool>,
}

impl Gate {
    /// It is open at first, and ends with the test's process.
    pub fn to(server: SocketAddr) -> Result<Self> {
        let listener = TcpListener::bind((server.ip(), 0))?;
        let gate = Self {
            address: listener.local_addr()?,
            is_closed: Arc::default(),
        };
        let is_closed = Arc::clone(&gate.is_closed);
        thread::spawn(move || -> Result<()> {
            let mut unanswered = Vec::new();
            loop {
                let (client, _) = listener.accept()?;
                if is_closed.load(Ordering::Relaxed) {
                    unanswered.push(client);
                } else {
                    join(client, TcpStream::connect(server)?)?;
                }
            }
        });
        Ok(gate)
    }

    /// New connections get no answer from now on.
    pub fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
    }

    /// New connections pass again.
    pub fn open(&self) {
        self.is_closed.store(false, Ordering::Relaxed);
    }
}

/// An address that passes one connection on to `server`, refuses the next, and so on. The test needs a network namespace of its own,
/// because the kernel counts refused connections for the whole namespace.
pub fn refusing_every_other(server: SocketAddr) -> Result<SocketAddr> {
    let address = ports::reserve()?;
    let mut listener = TcpListener::bind(address)?;
    // An error in the thread would only show as a closed port.
    refused()?;
    thread::spawn(move || -> Result<()> {
        loop {
            let (client, _) = listener.accept()?;
            drop(listener);
            let before = refused()?;
            join(client, TcpStream::connect(server)?)?;
            wait::until("a refused connection", Duration::from_mins(1), || {
                ensure!(refused()? > before, "no client has tried");
                Ok(())
            })?;
            listener = TcpListener::bind(address)?;
        }
    });
    Ok(address)
}

/// How many attempts to connect have failed in this network namespace. `procfs::net::snmp` fails on kernels without UDP-Lite.
fn refused() -> Result<u64> {
    let counters = fs::read_to_string("/proc/net/snmp")?;
    let mut rows = counters.lines().filter(|line| line.starts_with("Tcp:"));
    let (names, values) = rows.next().zip(rows.next()).context("no counters of TCP")?;
    let mut columns = names.split(' ').zip(values.split(' '));
    let (_, count) = columns
        .find(|(name, _)| *name == "AttemptFails")
        .context("no counter AttemptFails")?;
    Ok(count.parse()?)
}
