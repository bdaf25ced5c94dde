//! Finds the virtual machines that a hook for failed hosts has not moved, and will not move.
//!
//! OpenNebula runs such a hook once, when a host enters the state ERROR, and the vendor's `host_error.rb` then waits for minutes. The
//! search reads states and no record of runs, so it also covers a killed front-end, and a host that failed while no hook manager ran.
//! onepod does not repeat the hook, because the hook powers hosts off, and may have done a part of its work.

use std::collections::BTreeSet;

use one_xmlrpc::{Client, Error, Object, Pool};
use onepod_status::OperationView;

use crate::fields::fields;
use crate::{hooks, operations};

/// `ERROR` and `MONITORING_ERROR` of `enum HostState`.
const FAILED_STATES: [i32; 2] = [3, 5];

fields! {
    mod host {
        STATE = "STATE",
        VM_ID = "VMS/ID",
    }
}

const HOSTS: Pool = Pool {
    method: "one.hostpool.info",
    state: None,
    has_pages: false,
    element: "HOST",
    wanted: host::PATHS,
};

fields! {
    mod hook {
        ID = "ID",
        RESOURCE = "TEMPLATE/RESOURCE",
        STATE = "TEMPLATE/STATE",
        COMMAND = "TEMPLATE/COMMAND",
    }
}

const HOOKS: Pool = Pool {
    method: "one.hookpool.info",
    state: None,
    has_pages: true,
    element: "HOOK",
    wanted: hook::PATHS,
};

/// The machines in the state UNKNOWN on failed hosts, if the cloud has a hook for failed hosts. `None` while the hook manager with the
/// pid `manager` runs such a hook.
pub(super) async fn find(client: &Client, manager: u32) -> Result<Option<Vec<OperationView>>, Error> {
    let mut commands = Vec::new();
    let mut guests = BTreeSet::new();
    client
        .objects(&HOOKS, |hook| commands.extend(command_for_failed_hosts(hook)))
        .await?;
    if !commands.is_empty() {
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
    let runs = |command: &String| running.iter().any(|program| program.ends_with(command));
    Ok((!commands.iter().any(runs)).then_some(found))
}

fn command_for_failed_hosts(hook: &Object) -> Option<String> {
    let fits = hook.get(hook::RESOURCE)?.eq_ignore_ascii_case("HOST")
        && hook.get(hook::STATE)?.eq_ignore_ascii_case("ERROR");
    hook.get(hook::COMMAND)?
        .split(' ')
        .next()
        .filter(|_| fits)
        .map(str::to_owned)
}

fn guests_if_failed(host: &Object) -> impl Iterator<Item = i32> {
    let has_failed = host
        .parse(host::STATE)
        .is_some_and(|state| FAILED_STATES.contains(&state));
    let ids = host
        .values()
        .filter(move |(wanted, _)| has_failed && *wanted == host::VM_ID);
    ids.filter_map(|(_, id)| id.parse().ok())
}
