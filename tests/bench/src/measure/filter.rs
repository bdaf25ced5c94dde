//! What the API's filter gives to a client on a slow link, and the memory that slow clients and large requests cost.

use std::io::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use support::opennebula::API;
use support::opennebula::Value::Int;
use support::testbed::TestBed;
use support::{process, relay};

use super::Bench;
use super::cloud::{self, Cloud};
use super::front_end::{Args, FrontEnd, Setup, figure};
use super::pair::{Turns, take_turns_in_phases};
use crate::table::{Line, Table, print};
use crate::usage::{peak_kb, reset_peak};

const VMS: u32 = 1000;
const ROUNDS: usize = 7;
const BITS_PER_SECOND: u32 = 100_000_000;
const SLOW_CLIENTS: usize = 1000;
const MIB: usize = 1 << 20;

/// The methods of `vmpool`.
const LISTS: [&str; 2] = ["info", "infoextended"];
const LOADS: [&str; 4] = [IDLE, SLOW_HEADS, SLOW_BODIES, TOO_LARGE];
const IDLE: &str = "no client";
const SLOW_HEADS: &str = "1,000 clients that stop within the head";
const SLOW_BODIES: &str = "1,000 clients that stop after 1 MiB of the body";
const TOO_LARGE: &str = "one request of 512 MiB that names no length";

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let Some(rootfs) = &bench.real_rootfs else {
        print("bench: skips the API's filter, which needs ONE_REPOSITORY");
        return Ok(Vec::new());
    };
    let figures = take_turns_in_phases("filter", rootfs, bench, &[(&LISTS, ROUNDS), (&LOADS, 1)])?;
    let line = |title, setup: Setup, task| Line::of_sample(title, figures.get(&setup.figure_name(task)));
    let list = |method| Table {
        title: format!("pyone calls vmpool.{method} over 100 Mbit/s"),
        method: format!(
            "Real OpenNebula with {VMS} running virtual machines, behind a relay that limits the rate. The time includes pyone's \
             parsing; median of {ROUNDS} turns."
        ),
        unit: "s",
        goal: Some("≤ 0.5 ×".to_owned()),
        lines: vec![
            line("plain oned", Setup::Plain, method),
            line("onepod", Setup::Onepod, method),
        ],
    };
    let memory = Table {
        title: "Memory of PID 1".to_owned(),
        method: "The peak of its resident memory. Another client's call is answered beside each load."
            .to_owned(),
        unit: "MiB",
        goal: None,
        lines: LOADS.map(|load| line(load, Setup::Onepod, load)).into(),
    };
    Ok(LISTS.map(list).into_iter().chain([memory]).collect())
}

/// Runs in the namespaces of one setup, and records figures.
pub(crate) fn serve(args: &Args) -> Result<()> {
    let turns = Turns::connect(args)?;
    let python = args.python.as_deref().context("--python is missing")?;
    let mut front_end = FrontEnd::new(args)?;
    front_end.bed.pod.set_config(cloud::DUMMY_DRIVERS)?;
    let mut container = front_end.bed.start_services()?;
    Cloud::new(&front_end.bed)?.grow(&front_end.bed, VMS)?;
    container.stop()?;
    let container = front_end.start_as(args.setup)?;
    let link = relay::limited(API.into(), BITS_PER_SECOND)?;
    turns.serve(|task| {
        let name = args.setup.figure_name(task);
        if LISTS.contains(&task) {
            figure(&name, list(&front_end.bed, python, link, task)?);
        } else if args.setup == Setup::Onepod {
            reset_peak(container.pid()?)?;
            let _clients = connect(task)?;
            front_end.bed.call("one.user.info", &[Int(-1)])?;
            figure(&name, peak_kb(container.pid()?) / 1024.0);
        }
        Ok(())
    })
}

/// In seconds.
fn list(bed: &TestBed, python: &Path, link: SocketAddr, method: &str) -> Result<f64> {
    let script = include_str!("../../exporter/list_vms.py");
    let mut pyone = Command::new(python);
    pyone.args(["-c", script, &format!("http://{link}/RPC2"), method]);
    let printed = process::run(pyone.env("SESSION", bed.session()))?;
    let (count, seconds) = printed.trim().split_once(' ').context("no figures")?;
    ensure!(count.parse::<u32>()? == VMS, "pyone has listed {count} machines");
    Ok(seconds.parse()?)
}

/// The clients of a load, after they have sent their part.
fn connect(load: &str) -> Result<Vec<TcpStream>> {
    let head = "POST /RPC2 HTTP/1.1\r\nHost: bench\r\n";
    let data = " ".repeat(MIB);
    let (clients, start, part, parts) = match load {
        SLOW_HEADS => (SLOW_CLIENTS, head.to_owned(), data, 0),
        SLOW_BODIES => (
            SLOW_CLIENTS,
            format!("{head}Content-Length: {}\r\n\r\n", 2 * MIB),
            data,
            1,
        ),
        TOO_LARGE => (
            1,
            format!("{head}Transfer-Encoding: chunked\r\n\r\n"),
            format!("{MIB:x}\r\n{data}\r\n"),
            512,
        ),
        _ => return Ok(Vec::new()),
    };
    let client = |_| {
        let mut stream = TcpStream::connect(SocketAddr::from(API))?;
        stream.write_all(start.as_bytes())?;
        // The filter may refuse the request, and close the connection.
        let _ = (0..parts).try_for_each(|_| stream.write_all(part.as_bytes()));
        Ok(stream)
    };
    (0..clients).map(client).collect()
}
