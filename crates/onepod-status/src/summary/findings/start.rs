//! What a start has left to say: the failure of a new revision, and the warnings of the stages.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use onepod_os::format::span;

use super::Finding;
use super::Severity::{Good, Notice, Warning};
use crate::report::StatusReport;
use crate::view::{Bar, BarKind, StageView, Status, with_line};

/// As in the alert `OpenNebulaStartWarnings`: only the next start can resolve such a warning, so it cannot stay urgent.
const START_WARNING_TIME: SignedDuration = SignedDuration::from_hours(1);

/// The failure outlasts the rollback, which deletes the pod with its log.
pub(super) fn failure(report: &StatusReport, now: Timestamp) -> Option<Finding> {
    let failure = report.checks.failed_start.as_ref()?;
    let age = now.duration_since(failure.time);
    let cause = with_line(&failure.cause, failure.last_line.as_deref());
    let text = format!(
        "A new revision could not start in {} {} ago: {}.",
        failure.pod,
        span(age),
        cause.trim_end_matches('.')
    );
    if report.checks.is_update_stuck {
        Some(Warning.finding(format!("{text} Roll back, or correct the values.")))
    } else {
        Warning.when(age < START_WARNING_TIME, text)
    }
}

/// A finding for each warning of a stage.
pub(super) fn warnings(report: &StatusReport, now: Timestamp) -> Vec<Finding> {
    let checks = &report.checks;
    let mut found = Vec::new();
    let mut restore_remarks = Vec::new();
    for stage in &report.status.stages {
        let is_recent = age(&report.status, stage, now) <= START_WARNING_TIME;
        let severity = if is_recent { Warning } else { Notice };
        for note in &stage.notes {
            // A note may end with the names of Helm values.
            let is_among = |notes: &BTreeSet<String>| notes.iter().any(|text| note.starts_with(text));
            let is_of_restore = is_among(&checks.restore_remarks);
            let is_over = !is_recent && (is_of_restore || is_among(&checks.start_events));
            if is_over || is_among(&checks.start_remarks) {
                continue;
            }
            if is_of_restore {
                restore_remarks.push(note.trim_end_matches('.'));
            } else {
                found.push(severity.finding(format!(
                    "The start has warned in the stage {}: {note}",
                    stage.name
                )));
            }
        }
    }
    if !restore_remarks.is_empty() {
        let standalone = format!("A backup was restored: {}.", restore_remarks.join("; "));
        let restored = Good.finding("A backup was restored. The stage restore below has its remarks.");
        found.push(restored.standalone(Some(standalone)));
    }
    found
}

/// The time since the end of a stage. A standby runs most stages when it takes over, which can be long after its pod has started.
fn age(status: &Status, stage: &StageView, now: Timestamp) -> SignedDuration {
    let is_own = |bar: &&Bar| bar.kind == BarKind::Stage && bar.name == stage.name;
    let begins = status.timeline.iter().rfind(is_own).map_or(0.0, |bar| bar.begins);
    let ends = SignedDuration::try_from_secs_f64(begins + stage.seconds).unwrap_or_default();
    now.duration_since(status.started_at).saturating_sub(ends)
}
