//! Checks a hypervisor, and every path between it, the front-end and other hypervisors. `probe` collects the facts, and `verdict`
//! turns them into rows. Nothing is changed, except that ssh learns new host keys as it does for the drivers.

use std::net::Ipv4Addr;

use hyper::Uri;
use oned_conf::Document;
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::Settings;
use onepod_settings::advertised::ONEGATE_PROXY_ADDRESS;
use onepod_settings::vendor::keys;
use serde::Serialize;
use tokio::net::UdpSocket;

use super::directories::Directories;
use super::{Driver, Host, HostName, HostState, monitor_log};

mod probe;
mod verdict;

/// Each host is tried with this many others: all pairs would be too many connections in a large cluster.
const MAX_PEERS: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Check {
    Ssh,
    Uid,
    Version,
    Libvirt,
    Virtualization,
    SshToFrontEnd,
    SshToHosts,
    MonitoringTcp,
    MonitoringUdp,
    Onegate,
    State,
    Console,
    Remotes,
    Migration,
}

impl Check {
    pub fn name(self) -> String {
        let value = clap::ValueEnum::to_possible_value(&self);
        value.map(|value| value.get_name().to_owned()).unwrap_or_default()
    }
}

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

/// What hypervisors must reach and match.
#[derive(Debug)]
pub struct FrontEnd {
    release: String,
    uid: u32,
    directories: Directories,
    hostname: String,
    /// Address and port of its ssh server; `None` without an address for hypervisors.
    ssh: Option<(String, u16)>,
    monitor_address: String,
    monitor_port: u16,
    /// Whether monitord's log shows the messages that arrive, which depends on its level.
    logs_messages: bool,
    onegate: Option<Uri>,
}

impl FrontEnd {
    /// Reads the configuration that oned and monitord run with.
    pub async fn read(release: String, settings: &Settings, paths: &Paths) -> Result<Self, String> {
        let [oned, monitord] = [paths.oned_conf(), paths.monitord_conf()].map(|path| {
            let text = files::read(&path).map_err(|error| error.to_string())?;
            Document::parse(text.unwrap_or_default()).map_err(|error| format!("{}: {error}", path.display()))
        });
        let oned = oned?;
        let monitord = monitord?;
        let advertised = settings.advertised();
        let monitor_port = keys::MONITORD_PORT
            .read(&monitord)
            .and_then(|port| port.parse().ok())
            .unwrap_or(4124);
        let onegate = match keys::ONEGATE_ENDPOINT.read(&oned) {
            // Only guests have this address. The proxy itself connects to the front-end.
            Some(url) if url.contains(ONEGATE_PROXY_ADDRESS) => advertised.onegate_url(),
            url => url.map(Into::into),
        };
        let is_web = |url: &Uri| matches!(url.scheme_str(), Some("http" | "https"));
        Ok(Self {
            release,
            uid: rustix::process::geteuid().as_raw(),
            directories: Directories::read(paths).map_err(|error| error.to_string())?,
            hostname: settings.hostname().to_owned(),
            ssh: advertised
                .ssh_address
                .clone()
                .map(|address| (address, advertised.ssh_port)),
            monitor_address: settings.monitor_address().to_owned(),
            monitor_port,
            logs_messages: logs_messages(monitor_port, paths).await,
            onegate: onegate.and_then(|url| url.parse().ok()).filter(is_web),
        })
    }
}

async fn logs_messages(port: u16, paths: &Paths) -> bool {
    let message = monitor_log::unique_message();
    let send = async {
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        socket
            .send_to(format!("{message}\n").as_bytes(), (Ipv4Addr::LOCALHOST, port))
            .await
    };
    send.await.is_ok() && monitor_log::has_received(&message, paths).await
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
    let facts = probe::run(target, front_end, paths, tools).await;
    let facts = facts.map_err(|error| error.to_string());
    let mut verdicts = verdict::of_probes(facts.as_ref().map_err(String::as_str), target, front_end);
    if let Some(host) = &target.registered {
        verdicts.push((
            Check::State,
            verdict::of_state(host, || monitor_log::failure(host.id, paths)),
        ));
    }
    let row = |(check, verdict)| Row {
        host: target.name.to_string(),
        check,
        verdict: if skipped.contains(&check) {
            verdict::skipped("--skip")
        } else {
            verdict
        },
    };
    verdicts.into_iter().map(row).collect()
}

#[cfg(test)]
mod tests;
