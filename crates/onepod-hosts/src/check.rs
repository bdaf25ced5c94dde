//! Checks a hypervisor, and every path between it, the front-end and other hypervisors. `probe` collects the facts, and `verdict`
//! turns them into rows. Nothing is repaired, except that ssh learns new host keys as it does for the drivers.

use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use serde::Serialize;

use super::{Driver, Host, HostName, HostState, monitor_log};

mod front_end;
pub(crate) mod key_exchange;
pub(crate) mod lag;
mod manifest;
pub(crate) mod names;
pub(crate) mod probe;
pub(crate) mod verdict;
pub mod visit;

pub use front_end::FrontEnd;
pub(crate) use front_end::hosts_without_data;
use lag::{Guests, Lag};
pub use names::Check;

/// Each host is tried with this many others: all pairs would be too many connections in a large cluster.
const MAX_PEERS: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    Ok,
    Failed,
    Skipped,
    /// The host can run guests, but something else may not work.
    Warning,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Verdict {
    pub result: Outcome,
    pub detail: String,
    /// Only of a failure or a warning.
    pub remedy: Option<String>,
}

#[derive(Debug, Clone, Serialize)]
pub struct Row {
    pub host: String,
    pub check: Check,
    #[serde(flatten)]
    pub verdict: Verdict,
}

/// A host to check.
#[derive(Debug)]
pub struct Target {
    name: HostName,
    driver: Driver,
    /// Hosts that it must reach, and that must reach it.
    peers: Vec<HostName>,
    registered: Option<Host>,
}

impl Target {
    /// Its peers are the monitored hosts of its cluster that follow it in `hosts`, which wraps around.
    pub fn new(name: HostName, driver: Driver, cluster: i32, hosts: &[Host]) -> Self {
        let position = hosts.iter().position(|host| host.is_named(&name));
        let (before, after) = hosts.split_at(position.unwrap_or(0));
        let is_peer = |host: &&Host| {
            host.cluster == cluster
                && host.state == HostState::Monitored
                && host.driver().is_some()
                && !host.is_named(&name)
        };
        let peers = after.iter().chain(before).filter(is_peer);
        Self {
            peers: peers
                .filter_map(|host| host.name.parse().ok())
                .take(MAX_PEERS)
                .collect(),
            registered: position.and_then(|position| hosts.get(position).cloned()),
            name,
            driver,
        }
    }
}

/// A row for each check, except for the state of a host that is not registered.
pub async fn run(
    target: &Target,
    skipped: &[Check],
    front_end: &FrontEnd,
    paths: &Paths,
    tools: &Tools,
) -> Vec<Row> {
    let member = target
        .registered
        .as_ref()
        .and_then(|host| front_end.members.get(&host.id));
    let guests = front_end.guests_of(member, paths).await.unwrap_or_else(|error| {
        tracing::warn!("hosts: the guests of {} are not compared: {error}", target.name);
        Guests::default()
    });
    let facts = probe::all(target, member, &guests, front_end, paths, tools).await;
    let facts = facts.as_ref().map_err(String::as_str);
    let mut verdicts = verdict::of_probes(facts, target, front_end);
    if let Some(host) = &target.registered {
        let lacks_data = member.is_some_and(|member| front_end.expects_agent(member))
            && front_end.without_data.contains(&host.id);
        let manager = front_end.other_managers.get(&host.id);
        let state = manager
            .map(|manager| verdict::of_other_manager(manager, &host.name))
            .or_else(|| verdict::of_agent(facts.ok()?, host))
            .or_else(|| {
                let lag = Lag::of(&guests, facts.ok()?);
                (!lag.is_empty())
                    .then(|| verdict::of_lag_in_one_look(&lag, monitor_log::complaint(host.id, paths), host))
            })
            .or_else(|| lacks_data.then(verdict::without_data));
        verdicts.push((
            Check::State,
            state.unwrap_or_else(|| verdict::of_state(host, || monitor_log::failure(host.id, paths))),
        ));
    }
    let row = |(check, verdict)| Row {
        host: target.name.to_string(),
        check,
        verdict: if skipped.contains(&check) {
            verdict::skipped("--skip")
        } else if member.is_some_and(|member| member.skipped.contains(&check)) {
            verdict::skipped("SKIP_CHECKS")
        } else {
            verdict
        },
    };
    verdicts.into_iter().map(row).collect()
}

#[cfg(test)]
mod tests;
