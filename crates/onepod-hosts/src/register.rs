//! Registers a host in OpenNebula, and waits until it is monitored.

use std::time::Duration;

use one_objects::host;
use one_xmlrpc::{Client, Pool, fields};
use onepod_os::paths::Paths;
use tokio::time::{sleep, timeout};

use super::{Host, HostState, monitor_log};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, thiserror::Error)]
pub enum RegisterError {
    #[error(transparent)]
    Api(#[from] one_xmlrpc::Error),
    #[error("there is no cluster {0:?} (--cluster): `onecluster list` shows the names")]
    UnknownCluster(String),
    #[error("its monitoring has failed: {0}. `onepod logs oned` has the output of the probes")]
    Monitoring(String),
    #[error("it has sent no monitoring data within {seconds} s (--timeout): {reason}")]
    Timeout { seconds: u64, reason: String },
    #[error("somebody has disabled or deleted it meanwhile")]
    Withdrawn,
}

fields! {
    mod cluster {
        ID = "ID",
        NAME = "NAME",
    }
}

/// The number of the cluster with this name or number.
pub async fn cluster(client: &Client, name: &str) -> Result<i32, RegisterError> {
    const CLUSTERS: Pool = Pool {
        method: "one.clusterpool.info",
        state: None,
        has_pages: false,
        element: "CLUSTER",
        wanted: cluster::PATHS,
    };
    let mut found = None;
    let visit = |cluster: &one_xmlrpc::Object| {
        if cluster.get(cluster::NAME) == Some(name)
            || (found.is_none() && cluster.get(cluster::ID) == Some(name))
        {
            found = cluster.parse(cluster::ID);
        }
    };
    client.objects(&CLUSTERS, visit).await?;
    found.ok_or_else(|| RegisterError::UnknownCluster(name.to_owned()))
}

/// Makes monitord try a host now instead of minutes later, in the same way as `onehost forceupdate`.
pub async fn restart_monitoring(client: &Client, id: i32) -> Result<(), RegisterError> {
    client.host_status(id, host::Status::Offline).await?;
    Ok(client.host_status(id, host::Status::Enabled).await?)
}

pub async fn wait_until_monitored(
    client: &Client,
    id: i32,
    limit: Duration,
    paths: &Paths,
) -> Result<Host, RegisterError> {
    let poll = async {
        loop {
            let found = super::registered(client)
                .await?
                .into_iter()
                .find(|host| host.id == id);
            let host = found.ok_or(RegisterError::Withdrawn)?;
            match host.state {
                HostState::Init => sleep(POLL_INTERVAL).await,
                HostState::Monitored => return Ok(host),
                HostState::Error => return Err(RegisterError::Monitoring(monitor_log::failure(id, paths))),
                HostState::Disabled | HostState::Offline => return Err(RegisterError::Withdrawn),
            }
        }
    };
    timeout(limit, poll).await.map_err(|_| RegisterError::Timeout {
        seconds: limit.as_secs(),
        reason: monitor_log::failure(id, paths),
    })?
}
