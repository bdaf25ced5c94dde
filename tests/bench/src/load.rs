//! Clients of OpenNebula's API.

use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use support::opennebula::Value::{Bool, Int, Text};
use support::opennebula::call;

pub(crate) const CLIENTS: u32 = 4;

pub(crate) fn read(session: &str, user: i64) -> Result<()> {
    call(session, "one.user.info", &[Int(user), Bool(false)]).map(drop)
}

/// Each value is new, so that the server has something to store.
pub(crate) fn write(session: &str, user: i64) -> Result<()> {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let value = format!("VALUE = {}", NEXT.fetch_add(1, Ordering::Relaxed));
    call(session, "one.user.update", &[Int(user), Text(&value), Int(1)]).map(drop)
}

/// Calls a second of clients that each repeat `work` with their number.
pub(crate) fn rate(time: Duration, work: impl Fn(u32) -> Result<()> + Sync) -> Result<f64> {
    let (start, calls) = (Instant::now(), AtomicU32::new(0));
    each_client(|client| {
        while start.elapsed() < time {
            work(client)?;
            calls.fetch_add(1, Ordering::Relaxed);
        }
        Ok(())
    })?;
    Ok(f64::from(calls.into_inner()) / start.elapsed().as_secs_f64())
}

pub(crate) fn each_client(work: impl Fn(u32) -> Result<()> + Sync) -> Result<()> {
    let work = &work;
    thread::scope(|scope| {
        let clients: Vec<_> = (0..CLIENTS)
            .map(|client| scope.spawn(move || work(client)))
            .collect();
        let mut results = clients.into_iter().map(thread::ScopedJoinHandle::join);
        results.try_for_each(|result| result.map_err(|_| anyhow!("a client panicked"))?)
    })
}
