//! Reads OpenNebula's pools and tries the services' login for the summary of the status, each time that the status board requests it.

use std::ops::Range;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use jiff::tz::TimeZone;
use one_objects::vm::{self, LcmState};
use one_objects::{datastore, host, image};
use one_xmlrpc::{Client, Endpoint, Object, Pool, fields};
use onepod_os::error::BoxError;
use onepod_os::files::space::{Capacity, Space};
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::auth;
use onepod_status::StatusBoard;
use onepod_status::inventory::{HostCounts, Inventory, VmCounts};
use tokio::time::timeout;

use crate::exporter;
use crate::exporter::backups::{Backups, Jobs};
use crate::exporter::pools::{Datastores, Hosts, Networks, PoolMetrics};
use crate::exporter::vms::VirtualMachines;

mod login;
mod services;

const READING_TIMEOUT: Duration = Duration::from_secs(30);

/// A younger image may be newer than the last look at its driver.
const LOCKED_IMAGE_SECONDS: i64 = 120;

/// As in the alert `OpenNebulaVmBackupsOverdue`: after two weeks, a machine's backups count as ended on purpose.
const OVERDUE_BACKUP_DAYS: Range<i64> = 8..14;

fields! {
    mod field {
        ID = "ID",
        STATE = "STATE",
        LCM_STATE = "LCM_STATE",
        TOTAL_MB = "TOTAL_MB",
        FREE_MB = "FREE_MB",
        TYPE = "TYPE",
        REGTIME = "REGTIME",
        ERROR = "USER_TEMPLATE/ERROR",
        SCHED_MESSAGE = "USER_TEMPLATE/SCHED_MESSAGE",
        MEM_USAGE = "HOST_SHARE/MEM_USAGE",
        MAX_MEM = "HOST_SHARE/MAX_MEM",
        CPU_USAGE = "HOST_SHARE/CPU_USAGE",
        MAX_CPU = "HOST_SHARE/MAX_CPU",
    }
}

/// Runs until it is dropped.
pub async fn serve(oned: &Endpoint, paths: &Paths, board: &StatusBoard) {
    serve_with_tools(oned, paths, board, None).await;
}

/// With `tools`, the login is also tried in the format of the installed release.
pub async fn serve_with_tools(oned: &Endpoint, paths: &Paths, board: &StatusBoard, tools: Option<&Tools>) {
    loop {
        board.inventory_requested().await;
        let started = Instant::now();
        let result = timeout(READING_TIMEOUT, Box::pin(read(oned, paths, tools))).await;
        let result = result.unwrap_or_else(|elapsed| Err(elapsed.into()));
        if let Err(error) = &result {
            tracing::warn!("status: cannot list hosts, virtual machines and datastores: {error}");
        }
        match result {
            Ok((found, time)) => board.set_inventory(Some(found), time),
            Err(error) => match error.downcast_ref() {
                Some(one_xmlrpc::Error::UnreadableObject { object, .. }) => {
                    board.set_unreadable_object(object.to_string(), started.elapsed());
                }
                _ => board.set_inventory(None, started.elapsed()),
            },
        }
    }
}

/// Also returns the time for the pools. The login may take longer, but costs oned little.
async fn read(
    oned: &Endpoint,
    paths: &Paths,
    tools: Option<&Tools>,
) -> Result<(Inventory, Duration), BoxError> {
    let started = Instant::now();
    let client = auth::log_in(oned, None, paths)
        .await?
        .with_timeout(READING_TIMEOUT)
        .with_large_pages();
    let pools = async { Ok((read_pools(&client).await?, started.elapsed())) };
    let ((mut found, time), login) = tokio::try_join!(pools, login::check(&client, paths, tools))?;
    found.service_login = login;
    Ok((found, time))
}

async fn read_pools(client: &Client) -> Result<Inventory, BoxError> {
    let now = Timestamp::now().as_second();
    let mut found = Inventory::default();
    let zone = client.own_zone().await?;
    found.disabled_zone = (!zone.is_enabled).then_some(zone.id);
    read_hosts(client, &mut found).await?;
    let mut backups = None;
    let add_datastore = |datastore: &Object| {
        found.datastores.extend(capacity(datastore));
        if datastore.parse(field::TYPE) == Some(datastore::Type::Backup) {
            backups = Some(Backups::new(TimeZone::system()));
        }
    };
    client.objects(&pool_of::<Datastores>(), add_datastore).await?;
    let add_vm = |vm: &Object| {
        count_vm(&mut found.vms, vm.parse(field::STATE), vm.parse(field::LCM_STATE));
        if vm.parse(field::STATE) == Some(vm::State::Pending) && vm.get(field::SCHED_MESSAGE).is_none() {
            add_pending(&mut found, vm);
        }
        if let Some(backups) = &mut backups {
            backups.expect(vm.get(field::ID).unwrap_or_default(), "", vm.get(field::ERROR));
        }
    };
    client.objects(&pool_of::<VirtualMachines<'_>>(), add_vm).await?;
    client
        .objects(&pool_of::<Backups>(), |image| add_image(&mut found, image, now))
        .await?;
    found.failed_services = services::failed(client).await?;
    let networks = exporter::read(client, Networks::default()).await?;
    found.nearly_full_networks.extend(networks.nearly_full);
    if let Some(backups) = backups {
        let jobs = Jobs(exporter::read(client, backups).await?);
        for (id, time, has_succeeded) in exporter::read(client, jobs).await?.0.results() {
            if !has_succeeded {
                found.failed_vm_backups.push(id);
            } else if OVERDUE_BACKUP_DAYS.contains(&((now - time) / 86_400)) {
                found.overdue_vm_backups.push(id);
            }
        }
    }
    Ok(found)
}

fn pool_of<P: PoolMetrics>() -> Pool {
    Pool {
        wanted: field::PATHS,
        ..P::POOL
    }
}

async fn read_hosts(client: &Client, found: &mut Inventory) -> Result<(), BoxError> {
    let mut sums = [0_u64; 4];
    let add_host = |host: &Object| {
        count_host(&mut found.hosts, host.parse(field::STATE));
        if host.parse(field::STATE) == Some(host::State::Monitored) {
            for (sum, field) in
                sums.iter_mut()
                    .zip([field::MEM_USAGE, field::MAX_MEM, field::CPU_USAGE, field::MAX_CPU])
            {
                *sum = sum.saturating_add(host.parse(field).unwrap_or(0));
            }
        }
    };
    client.objects(&pool_of::<Hosts>(), add_host).await?;
    let [used_memory, memory, used_cpu, cpu] = sums;
    let percent = |used: u64, all| used.saturating_mul(100).checked_div(all).unwrap_or(0);
    found.allocated_percent = percent(used_memory, memory).max(percent(used_cpu, cpu));
    Ok(())
}

/// `PlanManager::start_action` of 7.4.0 leaves the error of its deployment in the machine.
fn add_pending(found: &mut Inventory, vm: &Object) {
    const MAX_REASON_LENGTH: usize = 120;
    let id = vm.parse::<i32>(field::ID);
    found.pending_without_reason.extend(id);
    if let Some((_, reason)) = vm
        .get(field::ERROR)
        .and_then(|error| error.split_once("deploy] "))
    {
        found.refused.extend(id);
        let printable = reason.chars().filter(|character| !character.is_control());
        found.refusal = Some(printable.take(MAX_REASON_LENGTH).collect());
    }
}

fn add_image(found: &mut Inventory, image: &Object, now: i64) {
    let is_old = image
        .parse::<i64>(field::REGTIME)
        .is_some_and(|time| now - time > LOCKED_IMAGE_SECONDS);
    match image.parse(field::STATE) {
        Some(image::State::Error) => found.failed_images.extend(image.parse::<i32>(field::ID)),
        Some(state) if state.is_locked() && is_old => {
            found.locked_images.extend(image.parse::<i32>(field::ID));
        }
        _ => {}
    }
}

fn count_host(hosts: &mut HostCounts, state: Option<host::State>) {
    match state {
        Some(host::State::Monitored) => hosts.on += 1,
        Some(host::State::Error) => hosts.error += 1,
        Some(state) if state.is_out_of_service() => hosts.disabled += 1,
        _ => hosts.init += 1,
    }
}

fn count_vm(vms: &mut VmCounts, state: Option<vm::State>, lcm_state: Option<LcmState>) {
    match state {
        Some(vm::State::Active) => match lcm_state {
            Some(LcmState::Running) => vms.running += 1,
            Some(LcmState::Unknown | LcmState::Other(_)) | None => vms.unknown += 1,
            Some(state) if state.is_failure() => vms.failed += 1,
            Some(_) => vms.busy += 1,
        },
        Some(vm::State::Cloning) => vms.busy += 1,
        Some(vm::State::CloningFailure) => vms.failed += 1,
        Some(vm::State::Init | vm::State::Pending) => vms.pending += 1,
        Some(state) if state.is_off() => vms.off += 1,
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
    fn a_host_is_counted_by_its_state() {
        for (state, counter) in [
            (0, "init"),
            (2, "on"),
            (3, "error"),
            (4, "disabled"),
            (8, "disabled"),
        ] {
            let mut hosts = HostCounts::default();
            count_host(&mut hosts, Some(state.into()));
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
            count_vm(&mut vms, Some(state.into()), Some(lcm_state.into()));
            assert_eq!(serde_json::json!(vms)[counter], 1, "{state}, {lcm_state}");
        }
    }
}
