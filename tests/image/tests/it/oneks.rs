//! What a user sees who enables `OneKS` before TPROXY is configured.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use attributes::contract;
use support::text::expect;
use support::wait::until;

use crate::standalone::{Standalone, contract};
use crate::unpacked::ONEKS;

/// `OneKS` is retried with backoff, the pod is ready, and log and status name what is missing. Before 7.4 it is absent.
#[contract]
fn oneks_without_tproxy_is_explained(standalone: &mut Standalone) -> Result<()> {
    standalone.pod.set("ONEPOD_ENABLE", "oneks");
    let mut container = standalone.start()?;
    container.wait_started()?;
    if standalone.line < ONEKS {
        let state = container.service("oneks")?.state;
        ensure!(state == "absent", "oneks is {state}");
        return container.stop();
    }
    until("oneks in backoff again", Duration::from_mins(1), || {
        let now = container.service("oneks")?;
        ensure!(now.state == "backoff" && now.restarts > 0, "{now:?}");
        Ok(())
    })?;
    container.wait_ready()?;
    let status = container.exec(&[], &["onepod", "status"])?.stdout;
    let words = ["Server initialization failed", "TPROXY", "OpenNebulaNetwork.conf"];
    expect(&status, &words).context("onepod status")?;
    expect(&container.output(), &words).context("the log")?;
    container.stop()
}
