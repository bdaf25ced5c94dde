//! The worker nodes of `cluster/`, and what can happen to the one with the active front-end.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use support::process;
use support::wait::pause;

use super::PAGE;
use crate::release::Release;
use crate::shell::{Shell, blocks};
use crate::threads::each_at_once;

/// It is longer than Kubernetes waits for a kubelet.
const API_OUTAGE: Duration = Duration::from_mins(1);

const BLOCK: &str = "add table inet block; add chain inet block new { type filter hook forward priority -10; }; \
                     add rule inet block new tcp dport 3306 tcp flags syn drop";

/// Kills the sessions of oned. The one of the lease has selected no database.
const KILL_SESSIONS: &str = "export MYSQL_PWD=\"$1\"; mariadb -u root -N -e \"SELECT CONCAT('KILL ', id, ';') FROM \
                             information_schema.processlist WHERE db = 'opennebula'\" | mariadb -u root --force";

pub(crate) struct Nodes {
    /// The cluster's state folder.
    pub(crate) state: PathBuf,
}

impl Nodes {
    pub(crate) fn new() -> Result<Self> {
        let state = std::env::var_os("TEST_WORKERS")
            .context("TEST_WORKERS is not set")?
            .into();
        Ok(Self { state })
    }

    pub(crate) fn start(&self) -> Result<()> {
        each_at_once(["1", "2"], |number| self.run(&["worker", number, "up"])).map(drop)
    }

    pub(crate) fn run(&self, arguments: &[&str]) -> Result<()> {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../cluster/cluster");
        process::run(
            Command::new(script)
                .args(arguments)
                .env("CLUSTER_STATE", &self.state),
        )
        .map(drop)
    }

    /// Runs a command on the worker of this pod.
    pub(crate) fn on(&self, pod: &Pod, arguments: &[&str]) -> Result<()> {
        let number = node(pod)?
            .strip_prefix("worker-")
            .context("the pod is on no worker")?;
        self.run(&[&["worker", number], arguments].concat())
    }
}

fn node(pod: &Pod) -> Result<&str> {
    pod.spec
        .as_ref()
        .and_then(|spec| spec.node_name.as_deref())
        .context("the pod has no node")
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Failure {
    Drain,
    NodeKilled,
    Partition,
    KubeletStopped,
    /// Its kubelet has just stopped, so the pod keeps running.
    ForceDeleted,
    ConnectionsBlocked,
    ApiServerStopped,
}

impl Failure {
    pub(crate) const ALL: [Self; 7] = [
        Self::Drain,
        Self::NodeKilled,
        Self::Partition,
        Self::KubeletStopped,
        Self::ForceDeleted,
        Self::ConnectionsBlocked,
        Self::ApiServerStopped,
    ];

    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::Drain => "the node is drained",
            Self::NodeKilled => "the node loses its power",
            Self::Partition => "the node loses its network",
            Self::KubeletStopped => "the kubelet stops",
            Self::ForceDeleted => "the pod is deleted by force, and keeps running",
            Self::ConnectionsBlocked => "new connections to the database are dropped",
            Self::ApiServerStopped => "the API server stops for a minute",
        }
    }

    /// `pod` is the active one.
    pub(crate) fn begin(self, release: &Release, nodes: &Nodes, pod: &Pod) -> Result<()> {
        match self {
            Self::Drain => drain_command(release, pod, 0),
            Self::NodeKilled => nodes.on(pod, &["kill"]),
            Self::Partition => nodes.on(pod, &["cut"]),
            Self::KubeletStopped => nodes.on(pod, &["signal", "STOP", "kubelet"]),
            Self::ForceDeleted => {
                Self::KubeletStopped.begin(release, nodes, pod)?;
                let delete = format!(
                    "kubectl --namespace opennebula delete pod {} --force --grace-period 0",
                    pod.name_any()
                );
                Shell::new(release)?.run(&delete).map(drop)
            }
            Self::ConnectionsBlocked => {
                nodes.on(pod, &["exec", "nft", BLOCK])?;
                let password = release.cluster.secret("opennebula-mariadb", "root-password")?;
                let kill = ["sh", "-c", KILL_SESSIONS, "sh", &password];
                release
                    .cluster
                    .exec("opennebula-mariadb-0", "mariadb", &kill)?
                    .success()
                    .map(drop)
            }
            Self::ApiServerStopped => {
                nodes.run(&["signal", "STOP", "apiserver"])?;
                pause(API_OUTAGE);
                nodes.run(&["signal", "CONT", "apiserver"])?;
                // A takeover would follow within this time.
                pause(super::STEADY_TIME + Duration::from_secs(5));
                Ok(())
            }
        }
    }

    pub(crate) fn end(self, release: &Release, nodes: &Nodes, pod: &Pod) -> Result<()> {
        match self {
            Self::Drain => drain_command(release, pod, 1),
            Self::NodeKilled => nodes.on(pod, &["up"]),
            Self::Partition => nodes.on(pod, &["heal"]),
            Self::KubeletStopped | Self::ForceDeleted => nodes.on(pod, &["signal", "CONT", "kubelet"]),
            Self::ConnectionsBlocked => nodes.on(pod, &["exec", "nft", "delete table inet block"]),
            Self::ApiServerStopped => Ok(()),
        }
    }
}

/// Runs the page's first or second command for the maintenance of a node.
fn drain_command(release: &Release, pod: &Pod, index: usize) -> Result<()> {
    let mut shell = Shell::new(release)?;
    shell.variables.push(("NODE", node(pod)?.to_owned()));
    let blocks = blocks(PAGE, "## Drain a node")?;
    let mut commands = blocks.iter().filter(|(language, _)| language.is_empty());
    shell
        .run(&commands.nth(index).context("the page has no such command")?.1)
        .map(drop)
}
