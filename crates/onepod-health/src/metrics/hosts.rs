//! The metrics of the loop that compares the hosts. A healthy host has no series.

use std::fmt;

use onepod_status::hosts::HostsView;

use super::Out;

pub(super) fn encode(view: &HostsView, out: &mut Out<'_>) -> fmt::Result {
    let problems: Vec<_> = view
        .problems
        .iter()
        .map(|problem| (problem.host.to_string(), problem))
        .collect();
    out.gauge(
        "onepod_host_check_problem",
        "1 for each check that a host does not pass.",
        problems.iter().map(|(id, problem)| {
            let result = if problem.has_failed { "failed" } else { "warning" };
            (
                vec![
                    ("one_host_id", id.as_str()),
                    ("check", &problem.check),
                    ("result", result),
                ],
                1_u64,
            )
        }),
    )?;
    let fencing: Vec<_> = view
        .fencing
        .iter()
        .map(|entry| (entry.host.to_string(), entry.state))
        .collect();
    out.gauge(
        "onepod_host_fencing",
        "1 for the state of fencing of each host that does not answer.",
        fencing
            .iter()
            .map(|(id, state)| (vec![("one_host_id", id.as_str()), ("state", state.name())], 1_u64)),
    )?;
    out.gauge(
        "onepod_guests_with_other_onegate",
        "Virtual machines whose context has another address for OneGate.",
        [(
            vec![],
            u64::try_from(view.guests_with_other_onegate.len()).unwrap_or(u64::MAX),
        )],
    )
}
