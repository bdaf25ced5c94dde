//! The database fails one request of a start that already has the lease. The start waits, as it does before it has the lease.

use std::net::{TcpListener, TcpStream};
use std::ops::RangeInclusive;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::Duration;

use anyhow::{Result, ensure};
use support::container::Container;
use support::relay;
use support::testbed::TestBed;

use crate::fault;

/// The first connection takes the lease. A first start makes six more before oned's.
const LATER_CONNECTIONS: RangeInclusive<usize> = 2..=7;

/// Passes connections on to the server, except for those with some numbers, which it hands to the test.
struct Relay {
    chosen: Receiver<TcpStream>,
}

impl Relay {
    fn start(bed: &mut TestBed, numbers: RangeInclusive<usize>) -> Result<Self> {
        let listener = TcpListener::bind((bed.database.address(), 0))?;
        bed.pod.set("DB_PORT", &listener.local_addr()?.port().to_string());
        let (server, (sender, chosen)) = (bed.database.address().to_owned(), mpsc::channel());
        thread::spawn(move || Self::serve(&listener, &server, &numbers, &sender));
        Ok(Self { chosen })
    }

    fn serve(
        listener: &TcpListener,
        server: &str,
        numbers: &RangeInclusive<usize>,
        chosen: &Sender<TcpStream>,
    ) -> Result<()> {
        for (count, client) in (1..).zip(listener.incoming()) {
            let client = client?;
            if numbers.contains(&count) {
                chosen.send(client)?;
                continue;
            }
            relay::join(client, TcpStream::connect((server, 3306))?)?;
        }
        Ok(())
    }

    fn wait(&self) -> Result<TcpStream> {
        Ok(self.chosen.recv_timeout(Duration::from_mins(1))?)
    }
}

fn start_with_a_closed_connection(bed: &mut TestBed, number: usize) -> Result<Container> {
    let relay = Relay::start(bed, number..=number)?;
    let mut front_end = bed.start()?;
    drop(relay.wait()?);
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
    let relay = Relay::start(bed, 2..=2)?;
    let mut front_end = bed.start()?;
    let _silent = relay.wait()?;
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
    let relay = Relay::start(bed, 2..=usize::MAX)?;
    thread::spawn(move || relay.chosen.iter().for_each(drop));
    let mut front_end = bed.start()?;
    ensure!(front_end.wait()? == 1, "{}", front_end.output());
    ensure!(front_end.output().contains("database: waiting"));
    Ok(())
}
