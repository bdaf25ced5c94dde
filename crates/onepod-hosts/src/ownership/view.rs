//! What the status shows of other front-ends and their agents.

use std::collections::BTreeMap;
use std::time::Duration;

use onepod_status::ownership::{ForeignAgentView, OtherFrontEnd, OtherRole, OwnershipView};

use super::relay::Heard;
use super::watch::INTERVAL;
use super::{Shared, Standing, State};

/// A newcomer or an agent that has not been heard for this long has gone.
const MEMORY: Duration = INTERVAL.saturating_mul(2);

pub(super) fn publish(shared: &Shared) {
    shared.heard.send_if_modified(|heard| {
        heard
            .foreign_agents
            .retain(|_, (time, _)| time.elapsed() < MEMORY);
        heard.newcomers.retain(|_, hosts| {
            hosts.retain(|_, time| time.elapsed() < MEMORY);
            !hosts.is_empty()
        });
        false
    });
    shared
        .board
        .set_ownership(view(&shared.state.borrow(), &shared.heard.borrow()));
}

fn view(state: &State, heard: &Heard) -> OwnershipView {
    let mut others = BTreeMap::new();
    let mut add = |role: OtherRole, front_end: String, host: i32, is_answering: bool| {
        let key = (role.name(), front_end.clone());
        let other = others
            .entry(key)
            .or_insert_with(|| OtherFrontEnd::new(role, front_end));
        other.hosts.push(host);
        other.is_answering |= is_answering;
    };
    for id in state.hosts.keys() {
        let entry = state.yielded.as_ref().and_then(|yielded| yielded.hosts.get(id));
        match (state.standings.get(id), entry) {
            (Some(Standing::Own { .. }), _) => {}
            (standing, Some(entry)) => {
                let is_silent = matches!(standing, Some(Standing::Foreign { is_answering: false }));
                add(OtherRole::Manager, entry.manager.to_string(), *id, !is_silent);
            }
            (Some(Standing::Waiting { other, .. }), None) => {
                add(OtherRole::Awaited, other.to_string(), *id, false);
            }
            (_, None) => {}
        }
    }
    let is_managed_here = |id: i32| {
        state.hosts.get(&id).is_some_and(|host| !host.is_shared)
            && (state.is_own(id) || !state.has_yielded(id))
    };
    for (newcomer, hosts) in &heard.newcomers {
        for id in hosts.keys().filter(|id| is_managed_here(**id)) {
            add(OtherRole::Newcomer, newcomer.to_string(), *id, true);
        }
    }
    let mut view = OwnershipView::default();
    view.other_front_ends = others.into_values().collect();
    for (agent, (_, source)) in &heard.foreign_agents {
        view.foreign_agents.push(ForeignAgentView::new(
            agent.host,
            agent.name.clone(),
            source.to_string(),
        ));
    }
    view
}
