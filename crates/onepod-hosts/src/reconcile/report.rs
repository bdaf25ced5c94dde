//! What each worker has found, and the status that follows from it.

use std::collections::BTreeMap;

use onepod_os::format;
use onepod_status::hosts::{FencingState, FencingView, HostProblem, HostsView};

use super::Cloud;
use super::evacuees::Remarks;
use crate::HostState;
use crate::check::{self, Check, Outcome, Verdict};
use crate::fencing::NONE_LEFT;
use crate::fencing::witnesses::Contact;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct HostReport {
    /// The request that this answers.
    pub(super) request: Option<u64>,
    pub(super) contact: Contact,
    /// Only the failed checks.
    pub(super) verdicts: Vec<(Check, Verdict)>,
    /// With its reason.
    pub(super) fencing: Option<(FencingState, String)>,
    /// Names a witness that could not try, with the remedy.
    pub(super) abstention: Option<String>,
    /// Whether the host's state is about to change.
    pub(super) changes_state: bool,
    pub(super) has_copied: bool,
}

/// Only changes are logged.
impl HostReport {
    pub(super) fn log_verdicts(&self, before: &Self, name: &str) {
        for (check, verdict) in &self.verdicts {
            if before.verdicts.iter().all(|(earlier, _)| earlier != check) {
                tracing::warn!(
                    "hosts: {name} fails the check {}: {}",
                    check.name(),
                    verdict.detail
                );
            }
        }
    }

    pub(super) fn log_fencing(&self, before: &Self, name: &str) {
        match &self.fencing {
            now if *now == before.fencing => {}
            Some((state, reason)) => tracing::warn!("fencing: {name} {}: {reason}", state.description()),
            None if self.contact == Contact::LoggedIn => tracing::info!("fencing: {name} answers again"),
            None => {}
        }
    }
}

pub(super) fn are_current(cloud: &Cloud, reports: &BTreeMap<i32, HostReport>) -> bool {
    let mut managed = cloud.members.iter().filter(|(_, member)| member.is_managed());
    managed.all(|(id, _)| {
        reports
            .get(id)
            .is_some_and(|report| report.request.as_ref() == cloud.requested.get(id))
    })
}

pub(super) fn view(
    cloud: &Cloud,
    reports: &BTreeMap<i32, HostReport>,
    evacuees: &Remarks,
    outdated_guests: &[i32],
) -> HostsView {
    let mut view = HostsView::default();
    for (id, member) in cloud.members.iter() {
        let report = reports.get(id);
        let mut verdicts = report.map_or_default(|report| report.verdicts.clone());
        let lacks_data = cloud.without_data.contains(id);
        if lacks_data
            && !member.skipped.contains(&Check::State)
            && verdicts.iter().all(|(check, _)| *check != Check::State)
        {
            verdicts.push((Check::State, check::verdict::without_data()));
        }
        let mut fencing = report.and_then(|report| report.fencing.clone());
        match (&mut fencing, evacuees.get(id).map(describe)) {
            (_, None) => {}
            (Some((_, reason)), Some(guests)) if reason == NONE_LEFT => *reason = guests,
            (Some((_, reason)), Some(guests)) => *reason = format!("{reason}; {guests}"),
            (None, Some(guests)) => verdicts.push((Check::State, check::verdict::of_evacuees(&guests))),
        }
        if let Some((_, reason)) = &mut fencing
            && let Some(abstention) = report.and_then(|report| report.abstention.as_ref())
        {
            *reason = format!("{reason}; {abstention}");
        }
        if let Some(guests) = cloud.unmonitored.get(id) {
            verdicts.push((Check::State, check::verdict::of_unmonitored(*id, guests)));
        }
        view.problems.extend(verdicts.into_iter().map(|(check, verdict)| {
            let mut problem = HostProblem::new(
                *id,
                check.name(),
                verdict.detail,
                verdict.remedy.unwrap_or_default(),
            );
            problem.has_failed = verdict.result == Outcome::Failed;
            problem
        }));
        view.fencing
            .extend(fencing.map(|(state, reason)| FencingView::new(*id, state, reason)));
        view.monitored += usize::from(member.host.state == HostState::Monitored && !lacks_data);
    }
    view.compared = reports.len();
    view.own_hooks.clone_from(&cloud.policy.own_hooks);
    view.is_fencing_left_to_hook = cloud.policy.is_left_to_hook;
    view.guests_with_other_onegate = outdated_guests.to_vec();
    view
}

/// Guests with the same remark share it.
fn describe(remarks: &BTreeMap<i32, String>) -> String {
    let mut groups: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (id, remark) in remarks {
        groups.entry(remark).or_default().push(id.to_string());
    }
    let parts: Vec<String> = groups
        .iter()
        .map(|(remark, ids)| format!("VM {} {remark}", format::list(ids)))
        .collect();
    parts.join("; ")
}
