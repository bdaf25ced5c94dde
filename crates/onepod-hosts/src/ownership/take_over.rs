//! Takes hosts from another installation. That one has run their guests meanwhile, so this database is as outdated as a restored one.
//! The front-end therefore restarts, and its recovery locks what differs before oned can act.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use onepod_database::rows::Rows;
use onepod_os::error::{BoxError, fail};
use onepod_os::paths::Paths;
use onepod_settings::Settings;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::contest::{CONCURRENT_LOGINS, Outdated, UNWRITABLE};
use super::decide::{Answer, Basis};
use super::question::Purpose;
use super::requests::{self, Request};
use super::survey::{self, Claim};
use super::{Pod, Shared, Standing, collisions, yielded};
use crate::guard::Admission;

const LISTING_TIMEOUT: Duration = Duration::from_secs(30);

const NOT_RUNNING: &str = "this front-end must be active and ready: see `onepod status`";

#[derive(Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Outcome {
    /// The names of the hosts that this front-end manages after its restart, by their ids.
    pub taken: BTreeMap<i32, String>,
    /// The names of the other hosts, each with the reason.
    pub left: BTreeMap<String, String>,
    /// Whether a manager does not obey records, and must be stopped.
    pub has_earlier_release: bool,
}

/// Asks the running front-end to take these hosts, or without names all on which it stands back.
pub fn request(names: &[String], paths: &Paths) -> Result<Outcome, BoxError> {
    let answer: Option<Result<Outcome, String>> = requests::send(&Request::TakeOver(names.to_vec()), paths)?;
    Ok(answer.ok_or(NOT_RUNNING)??)
}

/// Whether the restarted front-end, or its standby, has returned the taken hosts to service.
pub async fn is_complete(outcome: &Outcome, settings: &Settings, paths: &Paths) -> Result<bool, BoxError> {
    let yielded = yielded::load(Rows::new(settings, paths)).await?;
    Ok(outcome.taken.keys().all(|id| !yielded.hosts.contains_key(id)))
}

/// Waits until it is settled who manages a registered host, and names that installation if it is another one.
pub async fn other_manager(
    (id, name): (i32, &str),
    settings: &Settings,
    paths: &Paths,
) -> Result<Option<String>, BoxError> {
    if !matches!(
        requests::send(&Request::Admit(name.to_owned()), paths)?,
        Some(Admission::Refused(_))
    ) {
        return Ok(None);
    }
    Ok(managers(settings, paths).await?.remove(&id))
}

/// The other installation of each host on which this front-end stands back.
pub(crate) async fn managers(settings: &Settings, paths: &Paths) -> Result<BTreeMap<i32, String>, BoxError> {
    let yielded = yielded::load(Rows::new(settings, paths)).await?;
    Ok(yielded
        .hosts
        .into_iter()
        .map(|(id, entry)| (id, entry.manager.to_string()))
        .collect())
}

pub(super) async fn carry_out(
    names: &[String],
    shared: &Shared,
    pod: &impl Pod,
) -> Result<Outcome, BoxError> {
    let Some(_turn) = shared.turn().await else {
        return fail(NOT_RUNNING);
    };
    shared.list_again(LISTING_TIMEOUT).await;
    let mut wanted = BTreeMap::new();
    {
        let state = shared.state.borrow();
        let is_foreign = |id: i32| !state.is_own(id) && (state.has_yielded(id) || state.is_undecided(id));
        for name in names {
            if !state
                .hosts
                .values()
                .any(|host| host.name.eq_ignore_ascii_case(name))
            {
                return fail(format!("there is no host {name}: `onehost list` shows the names"));
            }
        }
        for (id, host) in &state.hosts {
            let is_named = names.is_empty() || names.iter().any(|name| host.name.eq_ignore_ascii_case(name));
            if is_named && is_foreign(*id) {
                wanted.insert(*id, host.name.clone());
            }
        }
    }
    let settings = &pod.settings();
    let visit = |(id, name): (i32, String)| async move {
        let sighting = match collisions::expect_none(&name, shared, settings).await {
            Ok(()) => survey::survey((id, &name), Purpose::Looks, shared).await,
            Err(error) => Err(error),
        };
        (id, name, sighting)
    };
    let visits: Vec<_> = stream::iter(wanted)
        .map(visit)
        .buffered(CONCURRENT_LOGINS)
        .collect()
        .await;
    let (mut sightings, mut left) = (Outdated::new(), BTreeMap::new());
    for (id, name, sighting) in visits {
        match sighting {
            Ok(sighting) => _ = sightings.insert(id, sighting),
            Err(error) => _ = left.insert(name, error.to_string()),
        }
    }
    let mut outcome = claim_and_restart(sightings, shared, pod).await?;
    outcome.left.extend(left);
    Ok(outcome)
}

/// The caller has the [`Shared::turn`]. The guard goes on refusing these hosts until the restart.
pub(super) async fn claim_and_restart(
    sightings: Outdated,
    shared: &Shared,
    pod: &impl Pod,
) -> Result<Outcome, BoxError> {
    let mut outcome = Outcome::default();
    if sightings.is_empty() {
        return Ok(outcome);
    }
    // First, so that a front-end that is killed after a claim recovers too.
    pod.request_recovery().await?;
    shared.update(|state| state.outdated.extend(sightings.keys()));
    outcome.has_earlier_release = sightings
        .values()
        .any(|sighting| sighting.answer == Answer::Listener);
    let claim = |(id, sighting)| async move {
        let name = shared.name_of(id);
        let claimed = survey::claim((id, &name), &sighting, Basis::Outdated, shared).await;
        (id, name, claimed)
    };
    let claims: Vec<_> = stream::iter(sightings)
        .map(claim)
        .buffered(CONCURRENT_LOGINS)
        .collect()
        .await;
    for (id, name, claimed) in claims {
        let reason = match claimed {
            Ok(Claim::Won) => {
                outcome.taken.insert(id, name);
                continue;
            }
            Ok(Claim::Lost) => "another front-end has just claimed it".to_owned(),
            Ok(Claim::Unwritable) => format!("it {UNWRITABLE}"),
            Err(error) => error.to_string(),
        };
        outcome.left.insert(name, reason);
        // An undecided host would be tried again every few seconds.
        let standing = Standing::Unreachable { at: Instant::now() };
        shared.update(|state| _ = state.standings.insert(id, standing));
    }
    if outcome.taken.is_empty() {
        pod.withdraw_recovery().await?;
    } else {
        shared.update(|state| state.is_restarting = true);
        pod.restart("hosts were taken over, and their guests must be compared with the database");
    }
    Ok(outcome)
}
