//! docs/upgrading.md with good and bad values, and the calls that wait during a handover.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use support::opennebula::Value::{Int, Text};
use support::opennebula::call_within;

use super::guests::poll;
use super::site::{API, Site, TENANT_PASSWORD};
use crate::canary::{expect_cause, lease_generation};
use crate::cluster::until;
use crate::expect::expect_failure;
use crate::pod::{IDLE, restarts};
use crate::release::{FRONT_END, Release};
use crate::threads::each_at_once;

const PAGE: &str = include_str!("../../../../../../docs/upgrading.md");
const HEADING: &str = "## Upgrade a release";

/// Below `apiProxy.maxCalls` in each of the proxy's two pods.
const WAITING_CALLS: usize = 800;
const CALL_TIMEOUT: Duration = Duration::from_mins(3);
const DOCUMENT_TYPE: i64 = 7800;

/// The page as it stands, with the blocks that only show a command too.
fn page() -> String {
    PAGE.replace("```sh", "```")
}

pub(super) fn good(release: &Release, site: &Site<'_>) -> Result<()> {
    let generation = lease_generation(release)?;
    let allowed = if release.active()? == FRONT_END { 1 } else { 2 };
    site.write_values(&json!({"config": {"oned": {"MONITORING_INTERVAL_MARKET": 601}}}))?;
    site.play(&page(), HEADING, "")?;
    ensure!(release.config("MONITORING_INTERVAL_MARKET")? == "601");
    let handovers = lease_generation(release)? - generation;
    ensure!(handovers == allowed, "{handovers} handovers");
    Ok(())
}

pub(super) fn missing_driver(release: &Release, site: &Site<'_>) -> Result<()> {
    bad(release, site, &crate::canary::missing_driver())?;
    expect_cause(release, &["driver"])
}

/// Only a standby fits the limit.
pub(super) fn low_memory(release: &Release, site: &Site<'_>) -> Result<()> {
    let resources = json!({"requests": {"memory": "64Mi"}, "limits": {"memory": "120Mi"}});
    bad(
        release,
        site,
        &json!({"upgrade": {"trials": false}, "resources": resources}),
    )?;
    expect_cause(release, &["out of memory"])
}

pub(super) fn unready_sidecar(release: &Release, site: &Site<'_>) -> Result<()> {
    let pod = serde_json::to_value(release.front_end()?)?;
    let own = &pod["spec"]["containers"][0];
    let sidecar = json!({
        "name": "tunnel", "image": own["image"], "securityContext": own["securityContext"], "command": ["sh", "-c", IDLE],
        "readinessProbe": {"tcpSocket": {"port": 9}},
    });
    let values = json!({"extraContainers": [sidecar], "podAnnotations": {"opennebula-skip-trial": "tunnel"}});
    bad(release, site, &values)
}

fn bad(release: &Release, site: &Site<'_>, changes: &Value) -> Result<()> {
    let former: Pod = release.cluster.get(FRONT_END)?;
    site.write_values(changes)?;
    // A bad upgrade uses up the whole timeout.
    let upgraded = site.play(&page().replace("--timeout 15m", "--timeout 2m"), HEADING, "");
    expect_failure(upgraded, &["has been rolled back", "StatefulSet"])?;
    ensure!(release.helm.status()? == "deployed");
    let pod = release.front_end()?;
    ensure!(
        pod.metadata.uid == former.metadata.uid,
        "the working pod was replaced"
    );
    ensure!(
        restarts(&pod) == restarts(&former),
        "the working pod was restarted"
    );
    release.login()
}

pub(super) fn release_waiting_calls(release: &Release) -> Result<()> {
    let api = release.cluster.node(API)?;
    let session = format!("alice:{TENANT_PASSWORD}");
    let former = release.active()?;
    release.cluster.delete::<Pod>(&former)?;
    until("the stop", CALL_TIMEOUT, || {
        ensure!(release.health("/readyz").is_err() || release.active()? != former);
        Ok(())
    })?;
    let calls = each_at_once(0..WAITING_CALLS, |number| {
        let (sent, name) = (Instant::now(), format!("NAME=waited-{number}"));
        let arguments = [Text(&name), Int(DOCUMENT_TYPE)];
        let id = call_within(CALL_TIMEOUT, api, &session, "one.document.allocate", &arguments)?;
        Ok((sent, Instant::now(), id))
    })?;
    let last_sent = calls.iter().map(|(sent, ..)| *sent).max().context("no call")?;
    let answered: BTreeSet<_> = calls.iter().map(|(_, answered, _)| *answered).collect();
    let (first, last) = answered.first().zip(answered.last()).context("no answer")?;
    ensure!(last_sent < *first, "not all calls have waited");
    println!(
        "  {WAITING_CALLS} calls were answered within {:.1?}",
        *last - *first
    );

    release.wait_ready()?;
    let pool = release.call("one.documentpool.info", &[-2, -1, -1, DOCUMENT_TYPE].map(Int))?;
    let stored = pool.matches("<NAME>waited-").count();
    ensure!(stored == WAITING_CALLS, "{stored} calls were executed");
    let log = poll("the log", || release.exec(&["onepod", "logs", "onepod"]))?;
    ensure!(!log.contains("oned: not ready"), "a probe has failed: {log}");
    let overflows = "/^TcpExt/ { for (i = 2; i <= NF; i++) if ($i == \"ListenOverflows\") at = i; if ($2 + 0 == $2) print $at }";
    let overflows = release.exec(&["awk", overflows, "/proc/net/netstat"])?;
    ensure!(
        overflows.trim() == "0",
        "{overflows} connections did not fit the backlog"
    );
    Ok(())
}
