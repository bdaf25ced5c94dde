//! Counts hosts, virtual machines and datastores for the summary of the status, each time that the status board requests it.

use std::time::{Duration, Instant};

use one_xmlrpc::{Endpoint, Object, Pool};
use onepod_os::error::BoxError;
use onepod_os::files::space::{Capacity, Space};
use onepod_os::paths::Paths;
use onepod_settings::auth;
use onepod_status::StatusBoard;
use onepod_status::inventory::{HostCounts, Inventory, VmCounts};
use tokio::time::timeout;

use crate::exporter::pools::{Datastores, Hosts, PoolMetrics as _};
use crate::exporter::vms::VirtualMachines;
use crate::fields::fields;
use crate::operations::lcm_states;

const READING_TIMEOUT: Duration = Duration::from_secs(30);

fields! {
    mod field {
        ID = "ID",
        STATE = "STATE",
        LCM_STATE = "LCM_STATE",
        TOTAL_MB = "TOTAL_MB",
        FREE_MB = "FREE_MB",
        ZOMBIES = "TEMPLATE/ZOMBIES",
    }
}

/// Runs until it is dropped.
pub async fn serve(oned: &Endpoint, paths: &Paths, board: &StatusBoard) {
    loop {
        board.inventory_requested().await;
        let started = Instant::now();
        let result = timeout(READING_TIMEOUT, Box::pin(read(oned, paths))).await;
        let result = result.unwrap_or_else(|elapsed| Err(elapsed.into()));
        if let Err(error) = &result {
            tracing::warn!("status: cannot list hosts, virtual machines and datastores: {error}");
        }
        board.set_inventory(result.ok(), started.elapsed());
    }
}

async fn read(oned: &Endpoint, paths: &Paths) -> Result<Inventory, BoxError> {
    let client = auth::log_in(oned, None, paths)
        .await?
        .with_timeout(READING_TIMEOUT);
    let pool = |exported: Pool| Pool {
        wanted: field::PATHS,
        ..exported
    };
    let mut found = Inventory::default();
    let add_host = |host: &Object| {
        count_host(&mut found.hosts, host.parse(field::STATE));
        found
            .zombies
            .extend(zombies(host.get(field::ZOMBIES).unwrap_or_default()));
    };
    client.objects(&pool(Hosts::POOL), add_host).await?;
    let add_vm = |vm: &Object| count_vm(&mut found.vms, vm.parse(field::STATE), vm.parse(field::LCM_STATE));
    client.objects(&pool(VirtualMachines::POOL), add_vm).await?;
    let add_datastore = |datastore: &Object| found.datastores.extend(capacity(datastore));
    client.objects(&pool(Datastores::POOL), add_datastore).await?;
    Ok(found)
}

/// oned lists a domain that OpenNebula has not made with the id -1.
fn zombies(list: &str) -> impl Iterator<Item = i32> {
    list.split(',')
        .filter_map(|id| id.trim().parse().ok())
        .filter(|id| *id >= 0)
}

/// The numbers are those of `enum HostState`.
fn count_host(hosts: &mut HostCounts, state: Option<u8>) {
    match state {
        Some(2) => hosts.on += 1,
        Some(3) => hosts.error += 1,
        Some(4 | 8) => hosts.disabled += 1,
        _ => hosts.init += 1,
    }
}

/// The numbers are those of `enum VmState`.
fn count_vm(vms: &mut VmCounts, state: Option<u8>, lcm_state: Option<usize>) {
    const ACTIVE: u8 = 3;
    const CLONING: u8 = 10;
    const CLONING_FAILURE: u8 = 11;
    match state {
        Some(ACTIVE) => match lcm_state.and_then(lcm_states::name) {
            Some("RUNNING") => vms.running += 1,
            Some("UNKNOWN") | None => vms.unknown += 1,
            Some(name) if name.ends_with("_FAILURE") => vms.failed += 1,
            Some(_) => vms.busy += 1,
        },
        Some(CLONING) => vms.busy += 1,
        Some(CLONING_FAILURE) => vms.failed += 1,
        Some(0 | 1) => vms.pending += 1,
        Some(2 | 4 | 5 | 8 | 9) => vms.off += 1,
        _ => vms.unknown += 1,
    }
}

/// oned reports the size 0 for a datastore that is on each host's own disk, or that it has not monitored yet.
fn capacity(datastore: &Object) -> Option<Capacity> {
    let bytes = |field| Some(datastore.parse::<u64>(field)?.saturating_mul(1 << 20));
    let total = bytes(field::TOTAL_MB).filter(|total| *total > 0)?;
    Some(Space::new([bytes(field::FREE_MB).unwrap_or(0), total], [0, 0]).bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_foreign_domain_is_no_zombie() {
        assert_eq!(zombies("-1, 0, 12").collect::<Vec<_>>(), [0, 12]);
    }

    #[test]
    fn a_host_is_counted_by_its_state() {
        for (state, counter) in [
            (0, "init"),
            (2, "on"),
            (3, "error"),
            (4, "disabled"),
            (8, "disabled"),
        ] {
            let mut hosts = HostCounts::default();
            count_host(&mut hosts, Some(state));
            assert_eq!(serde_json::json!(hosts)[counter], 1, "{state}");
        }
    }

    #[test]
    fn a_machine_is_counted_by_both_states() {
        for (state, lcm_state, counter) in [
            (1, 0, "pending"),
            (3, 3, "running"),
            (3, 16, "unknown"),
            (3, 36, "failed"),
            (3, 43, "busy"),
            (3, 999, "unknown"),
            (8, 0, "off"),
            (11, 0, "failed"),
        ] {
            let mut vms = VmCounts::default();
            count_vm(&mut vms, Some(state), Some(lcm_state));
            assert_eq!(serde_json::json!(vms)[counter], 1, "{state}, {lcm_state}");
        }
    }
}
