//! The loop that compares the hosts.

use serde_json::Value;
use support::wait::until_every;

use crate::prelude::*;

mod dead;
mod firmware;
mod following;
mod misbehaving;
mod ownership;
mod reports;
mod sites;
mod strangers;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const TIMEOUT: Duration = Duration::from_secs(30);

fn wait<T>(what: &str, attempt: impl FnMut() -> Result<T>) -> Result<T> {
    until_every(POLL_INTERVAL, what, TIMEOUT, attempt)
}

fn view(front_end: &Container) -> Result<Value> {
    Ok(front_end.status()?["hosts"].take())
}

fn expect_healthy(front_end: &Container) -> Result<()> {
    let view = view(front_end)?;
    ensure!(
        view["compared"] != 0 && view["problems"][0].is_null() && view["fencing"][0].is_null(),
        "{view}"
    );
    Ok(())
}

fn summary(front_end: &Container) -> Result<String> {
    Ok(front_end.exec(&[], &["onepod", "status"])?.text())
}
