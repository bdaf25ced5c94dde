//! Surveys together all hosts that are not known to be this front-end's, and carries the verdicts out.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use onepod_database::rows::Rows;
use onepod_os::error::BoxError;
use onepod_os::format;
use onepod_settings::Settings;
use tokio::time::{Instant, sleep, timeout_at};

use super::decide::{self, Basis, Case, GONE_AFTER, Moment, Sighting, Verdict};
use super::question::Purpose;
use super::survey::{self, Claim};
use super::yielded::{Entry, Service};
use super::{Shared, Standing, State, listing};
use crate::HostState;

/// Between two contests while a host is undecided.
pub(super) const RETRY_PAUSE: Duration = Duration::from_secs(5);

pub(super) const CONCURRENT_LOGINS: usize = 32;

/// How long the hosts together may delay a start. The others are surveyed beside oned.
const START_TIMEOUT: Duration = Duration::from_secs(20);

pub(super) const UNWRITABLE: &str = "cannot record its manager: make oneadmin's home writable there";

/// The hosts whose verdict is [`Basis::Outdated`], which the caller must take over.
pub(super) type Outdated = BTreeMap<i32, Sighting>;

pub(super) async fn before_oned(
    shared: &Shared,
    settings: &Settings,
    waiting: impl Fn(&str) + Sync,
) -> Result<(), BoxError> {
    if !shared.claims_hosts {
        return Ok(());
    }
    loop {
        listing::refresh(shared, settings).await?;
        run(Moment::SetBack, shared, settings).await?;
        let undecided = shared.state.borrow().standings.values().find_map(|standing| match standing {
            Standing::Waiting { other, .. } => Some(format!(
                "the hosts belong to {other}, which does not answer. This front-end takes them when that has lasted {} s",
                GONE_AFTER.as_secs()
            )),
            Standing::Contested => Some("another front-end is taking the hosts".to_owned()),
            _ => None,
        });
        let Some(reason) = undecided else {
            return listing::refresh(shared, settings).await;
        };
        waiting(&reason);
        sleep(RETRY_PAUSE).await;
    }
}

pub(super) async fn run(moment: Moment, shared: &Shared, settings: &Settings) -> Result<Outdated, BoxError> {
    let cases = gather(moment, shared).await;
    let has_own_hosts = {
        let state = shared.state.borrow();
        state.hosts.keys().any(|id| state.is_own(*id))
    };
    let verdicts = decide::all(&cases, has_own_hosts, moment, &shared.me);
    store_yielded(&verdicts, moment, shared, settings).await?;

    let (mut claims, mut outdated) = (Vec::new(), Outdated::new());
    let mut standings = BTreeMap::new();
    let now = Instant::now();
    for ((id, case), verdict) in cases.into_iter().zip(verdicts.into_values()) {
        match (verdict, case.sighting) {
            (Verdict::Claim(Basis::Outdated), Some(sighting)) => _ = outdated.insert(id, sighting),
            (Verdict::Claim(basis), Some(sighting)) => claims.push((id, sighting, basis)),
            (Verdict::Own, _) => _ = standings.insert(id, shared.own(now)),
            (Verdict::Wait(other), _) => {
                let since = now - case.waited;
                standings.insert(id, Standing::Waiting { other, since });
            }
            (Verdict::StandBack { is_answering, .. }, _) => {
                standings.insert(id, Standing::Foreign { is_answering });
            }
            (Verdict::Unreachable | Verdict::Claim(_), _) => {
                standings.insert(id, Standing::Unreachable { at: now });
            }
        }
    }
    shared.update(|state| state.standings.extend(standings));
    claim_all(claims, shared).await;
    Ok(outdated)
}

async fn gather(moment: Moment, shared: &Shared) -> BTreeMap<i32, Case> {
    let (names, mut cases) = {
        let state = shared.state.borrow();
        let is_open = |id: i32, state_of_host: HostState| {
            !state.is_own(id)
                && (state_of_host != HostState::Offline || state.has_yielded(id) || state.is_undecided(id))
        };
        let open = state
            .hosts
            .iter()
            .filter(|(id, host)| !host.is_shared && is_open(**id, host.state));
        let names: Vec<_> = open
            .map(|(id, host)| (*id, host.name.clone(), state.has_yielded(*id)))
            .collect();
        let cases: BTreeMap<_, _> = names.iter().map(|(id, ..)| (*id, case(*id, &state))).collect();
        (names, cases)
    };
    let visit = |(id, name, has_yielded): (i32, String, bool)| async move {
        let purpose = if has_yielded {
            Purpose::StandsBack
        } else {
            Purpose::Looks
        };
        (id, survey::survey((id, &name), purpose, shared).await.ok())
    };
    let mut sightings = stream::iter(names).map(visit).buffer_unordered(CONCURRENT_LOGINS);
    let collect = async {
        while let Some((id, sighting)) = sightings.next().await {
            cases.entry(id).and_modify(|case| case.sighting = sighting);
        }
    };
    match moment {
        Moment::SetBack => _ = timeout_at(Instant::now() + START_TIMEOUT, collect).await,
        Moment::Running => collect.await,
    }
    cases
}

/// Without a sighting.
pub(super) fn case(id: i32, state: &State) -> Case {
    let yielded = state.yielded.as_ref().map(|yielded| &yielded.hosts);
    Case {
        sighting: None,
        is_new: state.hosts.get(&id).is_some_and(|host| host.is_new),
        yielded_to: yielded
            .and_then(|hosts| hosts.get(&id))
            .map(|entry| entry.manager.clone()),
        was_outdated: state.outdated.contains(&id),
        waited: match state.standings.get(&id) {
            Some(Standing::Waiting { since, .. }) => since.elapsed(),
            _ => Duration::ZERO,
        },
    }
}

async fn store_yielded(
    verdicts: &BTreeMap<i32, Verdict>,
    moment: Moment,
    shared: &Shared,
    settings: &Settings,
) -> Result<(), BoxError> {
    let stored = shared.state.borrow().yielded.clone().unwrap_or_default();
    let mut yielded = stored.clone();
    let mut news: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for (id, verdict) in verdicts {
        let Verdict::StandBack { other, .. } = verdict else {
            continue;
        };
        let Some(host) = shared.state.borrow().hosts.get(id).cloned() else {
            continue;
        };
        let entry = stored.hosts.get(id);
        if entry.is_none() {
            news.entry(other).or_default().push(host.name);
        }
        let before = entry.map_or(Service::of(host.state), |entry| entry.before);
        yielded.hosts.insert(
            *id,
            Entry {
                manager: other.clone(),
                before,
            },
        );
    }
    if yielded == stored {
        return Ok(());
    }
    let rows = Rows::new(settings, &shared.paths);
    match moment {
        Moment::SetBack => yielded.store_before_oned(rows).await?,
        Moment::Running => yielded.store(rows).await?,
    }
    for (other, names) in &news {
        tracing::warn!(
            "hosts: {other} manages {}, so this front-end stands back: see `onepod status`",
            format::list(names)
        );
    }
    shared.update(|state| state.yielded = Some(yielded));
    // The next contest tells the manager.
    shared.wants_contest.notify_one();
    Ok(())
}

/// The first host that can write its record goes alone. Of two front-ends that start at the same time, one does not see itself win that
/// host, and then leaves the others too.
async fn claim_all(claims: Vec<(i32, Sighting, Basis)>, shared: &Shared) {
    let mut claims = claims.into_iter();
    while let Some((id, sighting, basis)) = claims.next() {
        match claim(id, &sighting, basis, shared).await {
            Some(Claim::Won) => break,
            Some(Claim::Unwritable) => {}
            Some(Claim::Lost) | None => {
                let rest = claims.map(|(id, ..)| (id, Standing::Contested));
                return shared.update(|state| state.standings.extend(rest));
            }
        }
    }
    let claim_one = |(id, sighting, basis)| async move { _ = claim(id, &sighting, basis, shared).await };
    stream::iter(claims)
        .for_each_concurrent(CONCURRENT_LOGINS, claim_one)
        .await;
}

/// `None` if the host has not answered.
pub(super) async fn claim(id: i32, sighting: &Sighting, basis: Basis, shared: &Shared) -> Option<Claim> {
    let name = shared.name_of(id);
    let outcome = survey::claim((id, &name), sighting, basis, shared).await;
    match (&outcome, &sighting.record) {
        (Ok(Claim::Won), Some(record)) if basis.replaces_another() => {
            tracing::info!("hosts: {name} was taken from {}", record.front_end);
        }
        (Ok(Claim::Won | Claim::Lost), _) => {}
        (Ok(Claim::Unwritable), _) => tracing::warn!("hosts: {name} {UNWRITABLE}"),
        (Err(error), _) => {
            tracing::warn!("hosts: cannot record on {name} that this front-end manages it: {error}");
        }
    }
    let outcome = outcome.ok();
    let standing = standing_after(outcome, sighting, basis, &shared.me.run);
    shared.update(|state| _ = state.standings.insert(id, standing));
    outcome
}

fn standing_after(outcome: Option<Claim>, sighting: &Sighting, basis: Basis, run: &str) -> Standing {
    let at = Instant::now();
    let own = |run: &str| Standing::Own {
        recorded_run: run.to_owned(),
        at,
    };
    match outcome {
        Some(Claim::Won) => own(run),
        Some(Claim::Lost) => Standing::Contested,
        // A host must still obey its own manager. The record of another one would let both command it.
        Some(Claim::Unwritable) if !basis.replaces_another() => own(&sighting.first_word),
        Some(Claim::Unwritable) | None => Standing::Unreachable { at },
    }
}

impl Shared {
    pub(super) fn own(&self, at: Instant) -> Standing {
        Standing::Own {
            recorded_run: self.me.run.clone(),
            at,
        }
    }

    pub(super) fn name_of(&self, id: i32) -> String {
        let state = self.state.borrow();
        state.hosts.get(&id).map_or_default(|host| host.name.clone())
    }
}

#[test]
fn a_host_is_own_only_after_a_claim_that_was_seen_to_replace_any_other_manager() {
    let sighting = Sighting {
        first_word: "recorded".to_owned(),
        record: None,
        asked: None,
        answer: decide::Answer::Nobody,
        unanswered: Duration::ZERO,
    };
    for (outcome, basis, expected) in [
        (Some(Claim::Won), Basis::Abandoned, Some("now")),
        (Some(Claim::Unwritable), Basis::Continuation, Some("recorded")),
        (Some(Claim::Unwritable), Basis::Abandoned, None),
        (Some(Claim::Lost), Basis::Unclaimed, None),
        (None, Basis::Abandoned, None),
        (None, Basis::Unclaimed, None),
    ] {
        let accepted = match standing_after(outcome, &sighting, basis, "now") {
            Standing::Own { recorded_run, .. } => Some(recorded_run),
            _ => None,
        };
        assert_eq!(accepted.as_deref(), expected, "{outcome:?} {basis:?}");
    }
}
