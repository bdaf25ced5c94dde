//! Reads the hosts from the database, which unlike the API also works before oned has started.

use std::collections::BTreeMap;

use one_objects::host;
use onepod_database::rows::Rows;
use onepod_os::error::BoxError;
use onepod_settings::Settings;

use super::keys::Keys;
use super::reports::Filter;
use super::{Shared, State, yielded};
use crate::HostState;

const IS_MACHINE: &str = "INSTR(body, '<VM_MAD><![CDATA[dummy]]>') = 0";
const IS_SHARED: &str = "INSTR(UPPER(body), '<SHARED_HOST><![CDATA[YES]]>') > 0";
/// As `Member::was_ever_monitored` judges it.
const IS_NEW: &str = "INSTR(body, '<TOTAL_CPU>0<') > 0 AND INSTR(body, '<VMS><ID>') = 0";

/// One query has the state and two flags, as the bits of a number.
const NEW_BIT: i32 = 1;
const SHARED_BIT: i32 = 2;
const STATE_UNIT: i32 = 4;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Listed {
    pub(super) name: String,
    pub(super) state: HostState,
    /// By `SHARED_HOST`.
    pub(super) is_shared: bool,
    pub(super) is_new: bool,
}

/// Brings the hosts of the state up to date, and forgets what it knew of deleted ones.
pub(super) async fn refresh(shared: &Shared, settings: &Settings) -> Result<(), BoxError> {
    let rows = Rows::new(settings, &shared.paths);
    let names = rows.select(["oid", "name"], "host_pool", "TRUE").await?;
    let hosts = read_machines(&names, rows).await?;
    if shared.state.borrow().stored_keys.is_none() {
        let keys = Keys::load(rows).await?;
        shared
            .state
            .send_modify(|state| state.stored_keys = Some(keys.clone()));
        shared
            .heard
            .send_modify(|heard| heard.filter = Some(Filter::new(keys)));
    }
    // No survey visits such a host, so nobody would notice that its agent can no longer sign.
    let is_surveyed = |id: i32| shared.claims_hosts && hosts.get(&id).is_some_and(|host| !host.is_shared);
    shared.with_filter(|filter| filter.learn(&names, is_surveyed));
    if shared.state.borrow().yielded.is_none() {
        let yielded = yielded::load(rows).await?;
        shared.state.send_modify(|state| state.yielded = Some(yielded));
    }
    if shared.state.borrow().hosts != hosts {
        shared.update(|state| replace_hosts(state, hosts));
        shared.wants_checks.notify_one();
        shared.wants_contest.notify_one();
    }
    store_keys(shared, rows).await
}

/// New keys are first stored when a host has signed with one. Until then, the next start can as well generate others.
async fn store_keys(shared: &Shared, rows: Rows<'_>) -> Result<(), BoxError> {
    let keys = shared.with_filter(|filter| filter.keys.clone());
    if let Some(keys) = keys.filter(|keys| shared.state.borrow().stored_keys.as_ref() != Some(keys)) {
        keys.store(rows).await?;
        shared.state.send_modify(|state| state.stored_keys = Some(keys));
    }
    Ok(())
}

fn replace_hosts(state: &mut State, hosts: BTreeMap<i32, Listed>) {
    // Another name may be another machine.
    let is_same = |id: &i32| {
        let pair = state.hosts.get(id).zip(hosts.get(id));
        pair.is_some_and(|(old, new)| old.name == new.name && !new.is_shared)
    };
    state.standings.retain(|id, _| is_same(id));
    state.hosts = hosts;
}

/// The hosts without those of the dummy driver.
async fn read_machines(
    names: &BTreeMap<i32, String>,
    rows: Rows<'_>,
) -> Result<BTreeMap<i32, Listed>, BoxError> {
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }
    let column =
        format!("CAST(state * {STATE_UNIT} + ({IS_SHARED}) * {SHARED_BIT} + ({IS_NEW}) * {NEW_BIT} AS CHAR)");
    let numbers = rows.select(["oid", &column], "host_pool", IS_MACHINE).await?;
    let listed = |(&id, name): (&i32, &String)| {
        let number: i32 = numbers.get(&id)?.parse().ok()?;
        let host = Listed {
            name: name.clone(),
            state: host::State::from(number / STATE_UNIT).into(),
            is_shared: number & SHARED_BIT != 0,
            is_new: number & NEW_BIT != 0,
        };
        Some((id, host))
    };
    Ok(names.iter().filter_map(listed).collect())
}
