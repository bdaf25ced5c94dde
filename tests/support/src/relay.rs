//! TCP relays, which put faults between a client and a real server.

use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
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

/// Not `procfs::net::snmp`, which fails on kernels without UDP-Lite.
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
