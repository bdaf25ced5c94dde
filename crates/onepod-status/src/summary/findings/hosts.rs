//! The findings of the loop that compares the hosts. Hosts with the same problem share a line, which has the details of the first one.

use std::collections::{BTreeMap, BTreeSet};

use onepod_os::format::list;

use super::Finding;
use super::Severity::{Critical, Notice, Warning};
use crate::hosts::{FencingState, HostsView};

pub(super) fn problems(view: &HostsView) -> Vec<Finding> {
    let mut found: Vec<_> = FencingState::ALL
        .iter()
        .filter_map(|state| fencing(view, *state))
        .collect();
    // A host that is not fenced may only refuse the login, which has a remedy.
    let silent = view
        .fencing
        .iter()
        .filter(|entry| entry.state != FencingState::NotFenced);
    let mut named: BTreeSet<i32> = silent.map(|entry| entry.host).collect();
    let mut groups = BTreeMap::new();
    for problem in view.problems.iter().filter(|problem| named.insert(problem.host)) {
        groups
            .entry((&problem.check, problem.has_failed))
            .or_insert((problem, Vec::new()))
            .1
            .push(problem.host);
    }
    found.extend(groups.into_values().filter_map(|(first, hosts)| {
        let (host, check, detail, remedy) = (
            first.host,
            &first.check,
            first.detail.trim_end_matches('.'),
            &first.remedy,
        );
        if !first.has_failed {
            return Notice.listed(
                &hosts,
                "host",
                &format!("with {detail}"),
                "If that lasts, run `onepod host check`",
            );
        }
        Some(Warning.finding(format!(
            "Host {host} fails the check {check}: {detail}. Remedy: {remedy}.{}",
            others(&hosts)
        )))
    }));
    found.extend(Warning.listed(
        &view.guests_with_other_onegate,
        "VM",
        "with another address for OneGate",
        "Run `onepod host update-onegate`",
    ));
    let role = if view.is_fencing_left_to_hook {
        "instead of"
    } else {
        "beside"
    };
    found.extend(Warning.listed(
        &view.own_hooks,
        "hook",
        &format!("acting on failed hosts {role} the front-end's fencing"),
        "See docs/dead-hosts.md#hooks",
    ));
    found
}

pub(super) fn fenced(view: &HostsView) -> usize {
    view.fencing
        .iter()
        .filter(|entry| entry.state == FencingState::Fenced)
        .count()
}

fn fencing(view: &HostsView, state: FencingState) -> Option<Finding> {
    let entries = view.fencing.iter().filter(|entry| entry.state == state);
    let hosts: Vec<i32> = entries.clone().map(|entry| entry.host).collect();
    let first = entries.min_by_key(|entry| entry.host)?;
    let step = match state {
        FencingState::Waiting => format!("`onehost disable {}` prevents it", first.host),
        FencingState::PoweringOff => "Its guests start elsewhere after that".to_owned(),
        FencingState::Fenced => "Repair it, and power it on".to_owned(),
        FencingState::NotFenced => "See docs/dead-hosts.md#if-fencing-fails".to_owned(),
    };
    Some(Critical.finding(format!(
        "Host {} {}: {}. {step}.{}",
        first.host,
        state.description(),
        first.reason.trim_end_matches('.'),
        others(&hosts)
    )))
}

fn others(hosts: &[i32]) -> String {
    let others: Vec<String> = hosts.iter().skip(1).map(i32::to_string).collect();
    if others.is_empty() {
        String::new()
    } else {
        format!(" Likewise: host {}.", list(&others))
    }
}
