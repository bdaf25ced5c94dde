//! The loops beside oned: they list the hosts, check their records, hold the contests, and keep foreign hosts offline.

use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use one_objects::host;
use onepod_database::rows::Rows;
use onepod_os::error::BoxError;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::auth;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until};

use super::contest::{self, RETRY_PAUSE};
use super::decide::{self, Basis, Moment, Verdict};
use super::question::Purpose;
use super::{Pod, Shared, Standing, State, listing, requests, survey, take_over, view};
use crate::reconcile::rest_between_looks;
use crate::{API_TIMEOUT, HostState};

/// Between two listings, and between two contests while this front-end stands back.
pub(super) const INTERVAL: Duration = BEAT.saturating_mul(16);

/// The first pass runs while oned starts, and must not slow that down. A host that a driver needs does not wait for the pass.
const CONCURRENT_CHECKS: usize = 2;

/// Anybody who reaches the monitoring port can ask for a check.
const MIN_PAUSE: Duration = Duration::from_secs(1);

pub(super) async fn run(shared: &Shared, pod: &impl Pod) {
    let decide = async {
        if shared.claims_hosts {
            tokio::join!(check_hosts(shared), hold_contests(shared, pod));
        }
    };
    tokio::join!(list_hosts(shared, pod), requests::serve(shared, pod), decide);
}

async fn pause(wake: &Notify, longest: Duration) {
    tokio::select! {
        () = wake.notified() => {}
        () = sleep_until(wakeups::next(longest)) => {}
    }
}

async fn list_hosts(shared: &Shared, pod: &impl Pod) {
    loop {
        let started = Instant::now();
        // The tables do not exist before oned's first start, and the probes report an outage of the database.
        let is_listed = listing::refresh(shared, &pod.settings()).await.is_ok();
        shared.state.send_modify(|state| state.listed_at = Some(started));
        view::publish(shared);
        pause(&shared.wants_listing, if is_listed { INTERVAL } else { BEAT }).await;
    }
}

async fn check_hosts(shared: &Shared) {
    loop {
        let due = due(&shared.state.borrow());
        stream::iter(due)
            .for_each_concurrent(CONCURRENT_CHECKS, |id| check(id, shared))
            .await;
        sleep(MIN_PAUSE).await;
        pause(&shared.wants_checks, INTERVAL).await;
    }
}

fn due(state: &State) -> Vec<i32> {
    let rest = rest_between_looks(state.hosts.len().try_into().unwrap_or(u32::MAX));
    let is_due = |id: i32, is_offline: bool| match state.standings.get(&id) {
        Some(Standing::Own { .. }) if state.doubted.contains(&id) => true,
        _ if is_offline || state.has_yielded(id) => false,
        Some(Standing::Own { at, .. } | Standing::Unreachable { at }) => at.elapsed() >= rest,
        Some(_) => false,
        None => true,
    };
    let hosts = state.hosts.iter().filter(|(_, host)| !host.is_shared);
    let due = hosts.filter(|(id, host)| is_due(**id, host.state == HostState::Offline));
    due.map(|(id, _)| *id).collect()
}

/// Settles a host that no other installation has touched, and leaves any other to a contest. Returns at once if a check is running.
pub(super) async fn check(id: i32, shared: &Shared) {
    let mut is_first = false;
    shared.state.send_modify(|state| {
        is_first = !state.is_undecided(id) && !state.has_yielded(id) && state.busy.insert(id);
        if is_first {
            state.doubted.remove(&id);
        }
    });
    if !is_first {
        return;
    }
    let mut case = contest::case(id, &shared.state.borrow());
    case.sighting = survey::survey((id, &shared.name_of(id)), Purpose::Looks, shared)
        .await
        .ok();
    let at = Instant::now();
    let standing = match (decide::one(&case, Moment::Running, &shared.me), &case.sighting) {
        (Verdict::Claim(basis @ (Basis::Unclaimed | Basis::Continuation)), Some(sighting)) => {
            contest::claim(id, sighting, basis, shared).await;
            None
        }
        (Verdict::Own, _) => Some(shared.own(at)),
        // The guard reads the record before each command, so a host that is away for a moment can stay this front-end's.
        (Verdict::Unreachable, _) => Some(match shared.state.borrow().standings.get(&id).cloned() {
            Some(Standing::Own { recorded_run, .. }) => Standing::Own { recorded_run, at },
            _ => Standing::Unreachable { at },
        }),
        _ => Some(Standing::Contested),
    };
    shared.state.send_modify(|state| {
        state.standings.extend(standing.map(|standing| (id, standing)));
        state.busy.remove(&id);
    });
    if shared.state.borrow().is_undecided(id) {
        shared.wants_contest.notify_one();
    }
}

async fn hold_contests(shared: &Shared, pod: &impl Pod) {
    let has_undecided = || {
        let state = shared.state.borrow();
        state.hosts.keys().any(|id| state.is_undecided(*id))
    };
    let yielded = || shared.state.borrow().yielded.clone().unwrap_or_default();
    let mut last_error = None;
    let mut delay = RETRY_PAUSE;
    loop {
        let before = yielded();
        let mut error = None;
        if !before.hosts.is_empty() || has_undecided() {
            error = hold_contest(shared, pod)
                .await
                .err()
                .map(|error| error.to_string());
        }
        // The API is away while oned starts.
        if let Some(text) = &error
            && error != last_error
            && shared.board.started_up()
        {
            tracing::warn!("hosts: cannot settle which installation manages them: {text}");
        }
        // A new manager restarts first, and learns of this front-end only from a later contest.
        let is_urgent = error.is_some() || has_undecided() || yielded() != before;
        delay = if is_urgent {
            RETRY_PAUSE
        } else {
            INTERVAL.min(delay * 2)
        };
        last_error = error;
        sleep(MIN_PAUSE).await;
        pause(&shared.wants_contest, delay).await;
    }
}

async fn hold_contest(shared: &Shared, pod: &impl Pod) -> Result<(), BoxError> {
    let Some(_turn) = shared.turn().await else {
        return Ok(());
    };
    let outdated = Box::pin(contest::run(Moment::Running, shared, &pod.settings())).await?;
    let outcome = take_over::claim_and_restart(outdated, shared, pod).await?;
    if !outcome.taken.is_empty() {
        return Ok(());
    }
    align_states(shared, pod).await
}

/// Sets the yielded hosts offline, and gives those that are no longer yielded their earlier states.
async fn align_states(shared: &Shared, pod: &impl Pod) -> Result<(), BoxError> {
    let mut yielded = shared.state.borrow().yielded.clone().unwrap_or_default();
    let count = yielded.hosts.len();
    let mut changes = Vec::new();
    {
        let state = shared.state.borrow();
        yielded.hosts.retain(|id, entry| {
            let Some(host) = state.hosts.get(id) else {
                return false;
            };
            let stays = !host.is_shared && !state.is_own(*id);
            match (stays, host.state == HostState::Offline) {
                (true, false) => changes.push((*id, host::Status::Offline)),
                (false, true) => changes.push((*id, entry.before.status())),
                _ => {}
            }
            stays
        });
    }
    if !changes.is_empty() {
        let client = auth::log_in(pod.oned(), None, &shared.paths)
            .await?
            .with_timeout(API_TIMEOUT);
        for (id, status) in changes {
            client.host_status(id, status).await?;
        }
        shared.list_again(API_TIMEOUT).await;
    }
    if yielded.hosts.len() != count {
        yielded.store(Rows::new(&pod.settings(), &shared.paths)).await?;
        shared.update(|state| state.yielded = Some(yielded));
    }
    Ok(())
}
