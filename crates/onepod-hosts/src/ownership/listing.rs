//! Reads the hosts from the database, which unlike the API also works before oned has started.

use std::collections::BTreeMap;

use one_objects::host;
use onepod_database::rows::Rows;
use onepod_os::error::BoxError;
use onepod_settings::Settings;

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
    let hosts = read(rows).await?;
    if shared.state.borrow().yielded.is_none() {
        let yielded = yielded::load(rows).await?;
        shared.state.send_modify(|state| state.yielded = Some(yielded));
    }
    shared.heard.send_if_modified(|heard| {
        heard
            .filter
            .learn(hosts.iter().map(|(id, host)| (*id, host.name.as_str())));
        false
    });
    if shared.state.borrow().hosts != hosts {
        shared.update(|state| replace_hosts(state, hosts));
        shared.wants_checks.notify_one();
        shared.wants_contest.notify_one();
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

async fn read(rows: Rows<'_>) -> Result<BTreeMap<i32, Listed>, BoxError> {
    let names = rows.select(["oid", "name"], "host_pool", IS_MACHINE).await?;
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }
    let column =
        format!("CAST(state * {STATE_UNIT} + ({IS_SHARED}) * {SHARED_BIT} + ({IS_NEW}) * {NEW_BIT} AS CHAR)");
    let numbers = rows.select(["oid", &column], "host_pool", "TRUE").await?;
    let listed = |(id, name): (i32, String)| {
        let number: i32 = numbers.get(&id)?.parse().ok()?;
        let host = Listed {
            name,
            state: host::State::from(number / STATE_UNIT).into(),
            is_shared: number & SHARED_BIT != 0,
            is_new: number & NEW_BIT != 0,
        };
        Some((id, host))
    };
    Ok(names.into_iter().filter_map(listed).collect())
}
