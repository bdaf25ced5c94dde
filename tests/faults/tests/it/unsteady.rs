//! The database fails one request of a start that already has the lease. The start waits, as it does before it has the lease.

use std::net::{TcpListener, TcpStream};
use std::ops::RangeInclusive;
use std::sync::mpsc::{self, Receiver};

use support::relay;

use crate::prelude::*;

/// The first connection takes the lease. A first start makes six more before oned's.
const LATER_CONNECTIONS: RangeInclusive<usize> = 2..=7;

/// Passes connections on to the server, except for those with some numbers, which it hands to the test.
fn start_relay(bed: &mut TestBed, numbers: RangeInclusive<usize>) -> Result<Receiver<TcpStream>> {
    let listener = TcpListener::bind((bed.database.address(), 0))?;
    bed.pod.set("DB_PORT", &listener.local_addr()?.port().to_string());
    let (server, (sender, chosen)) = (bed.database.address().to_owned(), mpsc::channel());
    thread::spawn(move || -> Result<()> {
        for (count, client) in (1..).zip(listener.incoming()) {
            if numbers.contains(&count) {
                sender.send(client?)?;
            } else {
                relay::join(client?, TcpStream::connect((server.as_str(), 3306))?)?;
            }
        }
        Ok(())
    });
    Ok(chosen)
}

fn start_with_a_closed_connection(bed: &mut TestBed, number: usize) -> Result<Container> {
    let chosen = start_relay(bed, number..=number)?;
    let mut front_end = bed.start()?;
    drop(chosen.recv_timeout(Duration::from_mins(1))?);
    front_end.wait_output("ssh: done")?;
    Ok(front_end)
}

#[fault]
fn a_start_outlasts_a_closed_connection(bed: &mut TestBed) -> Result<()> {
    for number in LATER_CONNECTIONS {
        bed.database.clear()?;
        bed.pod.replace_volume()?;
        start_with_a_closed_connection(bed, number)?.stop()?;
    }
    Ok(())
}

#[fault]
fn a_start_outlasts_a_stall(bed: &mut TestBed) -> Result<()> {
    bed.pod.set("ONEPOD_LEASE_DURATION", "7");
    let chosen = start_relay(bed, 2..=2)?;
    let mut front_end = bed.start()?;
    let _silent = chosen.recv_timeout(Duration::from_mins(1))?;
    bed.database.freeze()?;
    front_end.wait_output("cannot renew the lease")?;
    front_end.wait_output("database: waiting")?;
    bed.database.thaw()?;
    front_end.wait_ready()?;
    front_end.stop()
}

#[fault]
fn a_shut_out_start_gives_up(bed: &mut TestBed) -> Result<()> {
    bed.pod.timeouts.stop = Duration::from_mins(3);
    let chosen = start_relay(bed, 2..=usize::MAX)?;
    thread::spawn(move || chosen.iter().for_each(drop));
    let mut front_end = bed.start()?;
    ensure!(front_end.wait()? == 1, "{}", front_end.output());
    ensure!(front_end.output().contains("database: waiting"));
    Ok(())
}
