//! Clients that write with pyone, which repeats no call, while a scenario changes the release.

use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use serde::Deserialize;
use support::http;

use crate::cluster::until;
use crate::release::Release;

/// It is longer than `apiProxy.waitSeconds`.
const TIMEOUT: Duration = Duration::from_mins(3);

/// So many writes come before each change, and after it.
const WRITES: u64 = 20;

/// The answer of the script's verb `writes`.
#[derive(Debug, Deserialize)]
pub(crate) struct Calls {
    accepted: u64,
    pub(crate) failed: Vec<String>,
    pub(crate) lost: Vec<String>,
    pub(crate) twice: Vec<String>,
    slowest_seconds: f64,
    /// How long a client has waited in all, in calls that took more than two seconds.
    pub(crate) away_seconds: f64,
}

pub(crate) struct Clients<'a> {
    pub(crate) node_port: u16,
    /// `user:password`.
    pub(crate) session: &'a str,
    /// Between two calls of a client.
    pub(crate) pause: Duration,
}

impl Clients<'_> {
    pub(crate) fn write_during(
        &self,
        release: &Release,
        change: impl FnOnce() -> Result<()>,
    ) -> Result<Calls> {
        let api = release.cluster.node(self.node_port)?;
        until("the API's Service", TIMEOUT, || http::get(api, "/RPC2"))?;
        let marker = tempfile::NamedTempFile::new()?;
        let path = marker
            .path()
            .to_str()
            .context("the path is not UTF-8")?
            .to_owned();
        let wait_for_writes = || {
            let wanted = std::fs::metadata(&path)?.len() + WRITES;
            until("accepted writes", TIMEOUT, || {
                ensure!(std::fs::metadata(&path)?.len() >= wanted, "too few");
                Ok(())
            })
        };
        let pause = self.pause.as_secs_f64().to_string();
        let verb = ["writes", "--while-exists", &path, "--pause", &pause];
        let calls: Calls = thread::scope(|scope| {
            let writer = scope.spawn(|| release.pyone_as(api, self.session, &verb));
            let changed = wait_for_writes()
                .and_then(|()| change())
                .and_then(|()| wait_for_writes());
            drop(marker);
            changed.and(writer.join().map_err(|_| anyhow!("the writer panicked"))?)
        })?;
        println!(
            "  {} writes, {} failed, the slowest in {} s, {} s of waits",
            calls.accepted,
            calls.failed.len(),
            calls.slowest_seconds,
            calls.away_seconds
        );
        Ok(calls)
    }
}
