//! Finds the virtual machines that a hook for failed hosts has not moved, and will not move.
//!
//! OpenNebula runs such a hook once, when a host enters the state ERROR, and the vendor's `host_error.rb` then waits for minutes. The
//! search reads states and no record of runs, so it also covers a killed front-end, and a host that failed while no hook manager ran.
//! onepod does not repeat the hook, because the hook powers hosts off, and may have done a part of its work.

use std::collections::BTreeSet;

use one_objects::host::State;
use one_xmlrpc::{Client, Error, Object, Pool, fields};
use onepod_hosts::fencing::hooks::{Hook, for_failed_hosts};
use onepod_status::OperationView;

use crate::{hooks, operations};

fields! {
    mod host {
        STATE = "STATE",
        VM_ID = "VMS/ID",
    }
}

const HOSTS: Pool = Pool::hosts(host::PATHS);

/// The machines in the state UNKNOWN on failed hosts, if the cloud has a hook for failed hosts. `None` while the hook manager with the
/// pid `manager` runs such a hook.
pub(super) async fn find(client: &Client, manager: u32) -> Result<Option<Vec<OperationView>>, Error> {
    let mut acting = for_failed_hosts(client).await?;
    acting.retain(|hook| !hook.is_replaced());
    let mut guests = BTreeSet::new();
    if !acting.is_empty() {
        client
            .objects(&HOSTS, |host| guests.extend(guests_if_failed(host)))
            .await?;
    }
    if guests.is_empty() {
        return Ok(Some(Vec::new()));
    }
    let mut found = operations::unknown_vms(client).await?;
    found.retain(|vm| guests.contains(&vm.id));
    let running = hooks::running(manager).await.unwrap_or_default();
    let runs = |hook: &Hook| running.iter().any(|program| program.ends_with(&hook.program));
    Ok((!acting.iter().any(runs)).then_some(found))
}

fn guests_if_failed(host: &Object) -> impl Iterator<Item = i32> {
    let has_failed = host.parse(host::STATE) == Some(State::Error);
    let ids = host
        .values()
        .filter(move |(wanted, _)| has_failed && *wanted == host::VM_ID);
    ids.filter_map(|(_, id)| id.parse().ok())
}
