//! Reads OpenNebula's objects, with one call for each pool however many there are.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::time::Duration;

use one_xmlrpc::Argument::{self, Bool, Int};
use one_xmlrpc::{Client, Element, Error, Zone};
use onepod_database::zone::{DECLARED, DELETED};
use onepod_os::paths::Paths;
use onepod_planner::{Declaration, Export, Kind, Needs, Options, Plan, State};
use onepod_settings::federation;

use super::{DeclaredError, Source, other_zones};

/// For a call. The pool of 20,000 virtual machines takes the longest.
pub(super) const API_TIMEOUT: Duration = Duration::from_mins(2);

/// All objects of all users.
const ALL: [Argument<'_>; 3] = [Int(-2), Int(-1), Int(-1)];

/// What an apply would do now.
pub async fn plan(
    client: &Client,
    declaration: &Declaration,
    options: Options,
    paths: &Paths,
) -> Result<Plan, DeclaredError> {
    let client = client.clone().with_timeout(API_TIMEOUT);
    let state = state(&client, &client.own_zone().await?, declaration, paths).await?;
    let mut plan = onepod_planner::plan(declaration, &state, options)?;
    plan.warnings
        .extend(other_zones::quota_warnings(&client, &state).await?);
    Ok(plan)
}

pub async fn export(client: &Client, source: &Source) -> Result<Export, Error> {
    let client = client.clone().with_timeout(API_TIMEOUT);
    let mut state = pools(&client, &client.own_zone().await?).await?;
    complete(&client, Needs::of_export(&state), &mut state).await?;
    Ok(onepod_planner::export(&state, &source.secret_values().collect()))
}

pub(super) async fn state(
    client: &Client,
    zone: &Zone,
    declaration: &Declaration,
    paths: &Paths,
) -> Result<State, Error> {
    let mut state = pools(client, zone).await?;
    complete(client, onepod_planner::needs(declaration, &state), &mut state).await?;
    [state.deleted, state.recorded] = [DELETED, DECLARED].map(|name| {
        let digests = zone.attribute(name).unwrap_or_default().split_whitespace();
        digests.map(str::to_owned).collect()
    });
    // oned creates this file at its start. With several servers, another one may be downloading.
    let lock = fs::metadata(paths.lock_file())
        .ok()
        .filter(|_| federation::is_single(paths));
    state.started_at = lock.map(|lock| lock.mtime());
    Ok(state)
}

async fn pools(client: &Client, zone: &Zone) -> Result<State, Error> {
    let mut state = State::default();
    state.zone = zone.id;
    client.each_setting(|setting| state.add(&setting)).await?;
    client.each_acl_rule(|rule| state.add(&rule)).await?;
    for kind in Kind::IN_ORDER {
        let filter = if kind.is_named_by_owner() { &ALL[..] } else { &[] };
        client
            .elements(kind.methods().pool, filter, |object| state.add(&object))
            .await?;
    }
    Ok(state)
}

async fn complete(client: &Client, needs: Needs, state: &mut State) -> Result<(), Error> {
    if needs.vms {
        let not_done = [&ALL[..], &[Int(-1)]].concat();
        client
            .elements("one.vmpool.info", &not_done, |vm| state.add(&vm))
            .await?;
    }
    if needs.apps {
        client
            .elements("one.marketapppool.info", &ALL, |app| state.add(&app))
            .await?;
    }
    for (kind, id) in needs.decrypted {
        // A template's first switch would add the attributes of its images.
        let switches = if kind == Kind::Template {
            &[Bool(false), Bool(true)][..]
        } else {
            &[Bool(true)]
        };
        let visit = |child: Element| {
            if child.name == "TEMPLATE" {
                state.decrypt(kind, id, &child);
            }
        };
        client
            .elements(kind.methods().info, &[&[Int(id)], switches].concat(), visit)
            .await?;
    }
    Ok(())
}
