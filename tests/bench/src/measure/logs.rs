//! Log lines per second through PID 1, and of the same services without it.

use std::io::Read as _;
use std::process::ChildStdout;
use std::time::Instant;

use anyhow::{Context as _, Result};
use rustix::event::{PollFd, PollFlags, Timespec, poll};

use super::Bench;
use crate::peers::{Peer, Services};
use crate::process::Running;
use crate::table::{Line, Table};

const WRITERS: usize = 4;
const LINES: u64 = 500_000;
/// supervisord would need minutes for as many as the others.
const SUPERVISORD_LINES: u64 = 10_000;
/// Without a byte for that long, no more are expected.
const READ_TIMEOUT: Timespec = Timespec {
    tv_sec: 3,
    tv_nsec: 0,
};
const BYTES_PER_LINE: f64 = 100.0;

pub(super) fn measure(bench: &Bench) -> Result<Vec<Table>> {
    let mut lines = Vec::new();
    for peer in bench
        .peers
        .iter()
        .filter(|peer| matches!(peer, Peer::Onepod(_) | Peer::Supervisord))
    {
        let count = match peer {
            Peer::Supervisord => SUPERVISORD_LINES,
            _ => LINES,
        };
        let services = Services::writers(WRITERS, count)?;
        let (running, stdout) = Running::start_piped(peer.command(&services)?)?;
        let received = read(stdout, count).with_context(|| peer.name())?;
        drop(running);
        lines.push(Line::new(peer.name(), received.rate, received.remark));
    }
    let services = Services::writers(WRITERS, LINES)?;
    let (running, stdout) = Running::start_piped(Peer::TiniAndShell.command(&services)?)?;
    let received = read(stdout, LINES).context("without a supervisor")?;
    drop(running);
    lines.push(Line::new(
        "directly into the pipe",
        received.rate,
        "as with s6, runit and tini: lines of several services may be mixed",
    ));
    Ok(vec![Table {
        title: "Lines of logs a second".to_owned(),
        method: format!(
            "{WRITERS} services write {LINES} lines of {BYTES_PER_LINE:.0} bytes each ({SUPERVISORD_LINES} with supervisord); the rate is that of \
             the lines that reach standard output, without dropped ones."
        ),
        unit: "lines/s",
        goal: Some("≥ 500,000".to_owned()),
        lines,
    }])
}

struct Received {
    /// Lines a second, from the first byte to the last.
    rate: f64,
    remark: String,
}

/// Reads all lines, or until there are no more: a supervisor that never blocks a service drops lines when its reader is slower.
fn read(mut stdout: ChildStdout, count: u64) -> Result<Received> {
    let wanted = count * WRITERS as u64;
    let mut buffer = vec![0; 256 * 1024];
    let mut times: Option<(Instant, Instant)> = None;
    let (mut lines, mut bytes) = (0_u64, 0_u64);
    while lines < wanted && (times.is_none() || more(&stdout)?) {
        let length = stdout.read(&mut buffer)?;
        anyhow::ensure!(length > 0, "the output ended after {lines} of {wanted} lines");
        let now = Instant::now();
        times = Some((times.map_or(now, |(first, _)| first), now));
        let chunk = buffer.get(..length).unwrap_or_default();
        bytes += length as u64;
        lines += chunk.split(|byte| *byte == b'\n').count() as u64 - 1;
    }
    let (first, last) = times.context("nothing was written")?;
    let missing = wanted.saturating_sub(lines);
    #[expect(clippy::cast_precision_loss, reason = "some millions")]
    let (all, length) = (lines as f64, bytes as f64 / lines.max(1) as f64);
    Ok(Received {
        rate: all / (last - first).as_secs_f64(),
        remark: if missing == 0 {
            format!("{length:.0} bytes a line")
        } else {
            format!("{length:.0} bytes a line; {missing} lines dropped and counted, the reader was slower")
        },
    })
}

/// Waits for more output; false after the timeout.
fn more(stdout: &ChildStdout) -> Result<bool> {
    let mut one = [PollFd::new(stdout, PollFlags::IN)];
    Ok(poll(&mut one, Some(&READ_TIMEOUT))? > 0)
}
