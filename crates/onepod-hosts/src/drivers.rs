//! Names the hosts whose driver was not selected: oned would only say so when an operation on one of them fails.

use std::error::Error;

use one_xmlrpc::Endpoint;
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::auth;
use onepod_status::StatusBoard;
use tokio::time::sleep_until;

use super::{API_TIMEOUT, HostState};

/// Looks twice a minute until it is dropped, because hosts are added at any time. Reports only changes.
pub async fn report_missing(oned: &Endpoint, paths: &Paths, board: &StatusBoard) {
    let mut reported = Vec::new();
    loop {
        match without_driver(oned, paths).await {
            Ok(hosts) if hosts.is_empty() || hosts == reported => reported = hosts,
            Ok(hosts) => {
                let problem = format!(
                    "no driver runs for {}: add it to OPENNEBULA_HYPERVISOR_DRIVERS (hypervisors.drivers)",
                    format::list(&hosts)
                );
                tracing::warn!("hosts: {problem}");
                board.error("hosts", &problem);
                reported = hosts;
            }
            // The probes report an oned that does not answer.
            Err(error) => tracing::debug!("hosts: cannot check their drivers: {error}"),
        }
        sleep_until(wakeups::next(BEAT * 8)).await;
    }
}

async fn without_driver(oned: &Endpoint, paths: &Paths) -> Result<Vec<String>, Box<dyn Error + Send + Sync>> {
    let configuration = crate::configuration(&paths.oned_conf())?;
    let client = auth::log_in(oned, None, paths).await?.with_timeout(API_TIMEOUT);
    let mut hosts = super::registered(&client).await?;
    hosts.retain(|host| {
        let driver = configuration.get_in_where("VM_MAD", "NAME", &host.driver_name, "NAME");
        driver.is_none() && host.state != HostState::Offline
    });
    Ok(hosts
        .iter()
        .map(|host| format!("{} ({})", host.name, host.driver_name))
        .collect())
}
