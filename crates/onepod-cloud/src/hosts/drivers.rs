//! Names the hosts whose driver was not selected: oned would only say so when an operation on one of them fails.

use std::error::Error;

use one_xmlrpc::Endpoint;
use oned_conf::Document;
use onepod_os::paths::Paths;
use onepod_os::{files, format};
use onepod_settings::auth;
use onepod_status::StatusBoard;

use super::{API_TIMEOUT, HostState};

pub async fn report_missing(oned: &Endpoint, paths: &Paths, board: &StatusBoard) {
    match without_driver(oned, paths).await {
        Ok(hosts) if hosts.is_empty() => {}
        Ok(hosts) => {
            let problem = format!(
                "no driver runs for {}: add it to OPENNEBULA_HYPERVISOR_DRIVERS (hypervisors.drivers)",
                format::list(&hosts)
            );
            tracing::warn!("hosts: {problem}");
            board.error("hosts", &problem);
        }
        Err(error) => tracing::warn!("hosts: cannot check their drivers: {error}"),
    }
}

async fn without_driver(oned: &Endpoint, paths: &Paths) -> Result<Vec<String>, Box<dyn Error + Send + Sync>> {
    let configuration = Document::parse(files::read(&paths.oned_conf())?.unwrap_or_default())?;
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
