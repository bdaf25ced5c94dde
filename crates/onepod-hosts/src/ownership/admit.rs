//! Answers the guard: may a command run on this machine, and under which condition?

use std::time::Duration;

use tokio::time::timeout;

use super::decide::GONE_AFTER;
use super::{Shared, Standing, State, watch};
use crate::HostState;
use crate::guard::{Admission, Terms};

/// A standing of this age is checked again when the host is used. Any takeover without a command needs longer.
const TRUSTED_TIME: Duration = Duration::from_mins(1);

pub(super) const LISTING_TIMEOUT: Duration = Duration::from_secs(5);

/// Longer than the wait for a manager that does not answer.
const DECISION_TIMEOUT: Duration = GONE_AFTER.saturating_add(Duration::from_secs(40));

pub(super) async fn admit(destination: &str, shared: &Shared) -> Admission {
    let find = || {
        let state = shared.state.borrow();
        let found = state
            .hosts
            .iter()
            .find(|(_, host)| host.name.eq_ignore_ascii_case(destination));
        found.map(|(id, _)| *id)
    };
    let needs_listing = match find() {
        Some(id) => shared.state.borrow().has_yielded(id),
        // monitord starts with a host as soon as that is registered.
        None => destination != shared.hostname || shared.state.borrow().listed_at.is_none(),
    };
    if needs_listing {
        shared.list_again(LISTING_TIMEOUT).await;
    }
    let Some(id) = find() else {
        return of_other_machine(&shared.state.borrow());
    };
    let is_shared = shared
        .state
        .borrow()
        .hosts
        .get(&id)
        .is_some_and(|host| host.is_shared);
    if is_shared || !shared.claims_hosts {
        return guarded(None, shared);
    }
    establish(id, shared).await;
    let state = shared.state.borrow();
    let me = &shared.me;
    match (state.standings.get(&id), manager(id, &state)) {
        (Some(Standing::Own { recorded_run, .. }), _) => {
            guarded(Some(vec![me.run.clone(), recorded_run.clone()]), shared)
        }
        (_, Some(manager)) => refused(destination, &manager),
        // The drivers wait longer for a login than the survey does.
        (Some(Standing::Unreachable { .. }), _) => guarded(
            Some([me.earlier_runs.as_slice(), std::slice::from_ref(&me.run)].concat()),
            shared,
        ),
        _ => Admission::Refused(format!(
            "it is not settled which installation manages {destination}: see `onepod status`"
        )),
    }
}

pub(super) async fn establish(id: i32, shared: &Shared) {
    let standing = shared.state.borrow().standings.get(&id).cloned();
    match standing {
        Some(Standing::Own { at, .. }) => {
            if at.elapsed() > TRUSTED_TIME {
                shared.doubt(id);
            }
            return;
        }
        None | Some(Standing::Unreachable { .. }) => watch::check(id, shared).await,
        Some(_) => {}
    }
    // A refusal comes only when the host is offline. Otherwise monitord would take it for a failure, whose hooks can fence the host.
    let is_settled = |state: &State| {
        let is_online = state
            .hosts
            .get(&id)
            .is_some_and(|host| host.state != HostState::Offline);
        state.is_own(id)
            || !(state.busy.contains(&id) || state.is_undecided(id) || state.has_yielded(id) && is_online)
    };
    let _ = timeout(DECISION_TIMEOUT, shared.state.subscribe().wait_for(is_settled)).await;
}

/// The copy of a running cloud must leave that cloud's storage alone too, which drivers reach through the front-end and through
/// machines that are not hosts.
fn of_other_machine(state: &State) -> Admission {
    let managers: Option<Vec<_>> = in_service(state)
        .map(|id| manager(id, state).filter(|_| !state.is_own(id)))
        .collect();
    match managers.unwrap_or_default().first() {
        Some(manager) => refused("all hosts", manager),
        None => Admission::Unguarded,
    }
}

/// The hosts that the operator has not set offline.
pub(super) fn in_service(state: &State) -> impl Iterator<Item = i32> {
    state
        .hosts
        .iter()
        .filter(|(id, host)| host.state != HostState::Offline || state.has_yielded(**id))
        .map(|(id, _)| *id)
}

fn manager(id: i32, state: &State) -> Option<String> {
    Some(state.yielded.as_ref()?.hosts.get(&id)?.manager.to_string())
}

/// Tenants read this in the error of their guest, so only the log has the manager.
fn refused(hosts: &str, manager: &str) -> Admission {
    tracing::debug!("hosts: refused a command, because {manager} manages {hosts}");
    Admission::Refused(format!(
        "another installation manages {hosts}: see `onepod status`"
    ))
}

fn guarded(accepted_runs: Option<Vec<String>>, shared: &Shared) -> Admission {
    Admission::Guarded(Terms {
        accepted_runs,
        run: shared.me.run.clone(),
        front_end: shared.hostname.clone(),
    })
}

impl Shared {
    /// Has the record of an own host read again soon.
    pub(super) fn doubt(&self, host: i32) {
        if self
            .state
            .send_if_modified(|state| state.is_own(host) && state.doubted.insert(host))
        {
            self.wants_checks.notify_one();
        }
    }
}
