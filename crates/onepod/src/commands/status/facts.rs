//! One line each for the parts of a front-end that an operator asks about. What the summary reports as a problem is left out here.

use jiff::{SignedDuration, Timestamp};
use onepod_os::format::{bytes, count, span};
use onepod_status::declared::DeclaredState;
use onepod_status::report::StatusReport;
use onepod_status::routing::{StandbyState, StandbyView};
use onepod_status::view::{Phase, Role, Status, TakeoverReason};
use onepod_status::zones::ZoneState;

/// For this long, an operator wants to know that a front-end was lost.
const TAKEOVER_NEWS_TIME: SignedDuration = SignedDuration::from_hours(24);

/// The labels and texts of the facts that this front-end knows.
pub(super) fn all(report: &StatusReport, now: Timestamp) -> impl Iterator<Item = (&'static str, String)> {
    let status = &report.status;
    let facts = [
        ("Backups", backups(report, now)),
        ("Standby", standby(report)),
        ("Lease", lease(status, now)),
        ("Database", database(status)),
        ("Declared cloud", declared(status, now)),
        ("Zones", zones(status)),
    ];
    facts.into_iter().filter_map(|(label, text)| Some((label, text?)))
}

/// Only the active front-end answers for its standbys.
pub(super) fn standby(report: &StatusReport) -> Option<String> {
    let describe = |standby: &StandbyView| {
        let state = match standby.state {
            StandbyState::Ready => "is ready",
            StandbyState::NodeLost => "is on a node that does not report",
            StandbyState::Absent => "does not exist",
            _ => "is not ready",
        };
        // A finding names the node that all front-ends share.
        match standby
            .node
            .as_ref()
            .filter(|_| report.status.only_node.is_none())
        {
            Some(node) => format!("{} {state} (node {node})", standby.pod),
            None => format!("{} {state}", standby.pod),
        }
    };
    match report.status.role {
        None if report.status.phase == Phase::Running => Some("none is configured".to_owned()),
        Some(Role::Active) if report.standbys.is_empty() => {
            Some("unknown, because this front-end gets no list of pods from Kubernetes".to_owned())
        }
        Some(Role::Active) => Some(
            report
                .standbys
                .iter()
                .map(describe)
                .collect::<Vec<_>>()
                .join(", "),
        ),
        _ => None,
    }
}

/// The lease is of interest after a failover, and on a standby that would serve with other settings.
fn lease(status: &Status, now: Timestamp) -> Option<String> {
    let lease = status.lease.as_ref()?;
    let is_failover = lease
        .takeover
        .as_ref()
        .is_some_and(|takeover| takeover.reason == TakeoverReason::Expired);
    let is_recent = lease
        .since
        .is_some_and(|since| now.duration_since(since) < TAKEOVER_NEWS_TIME);
    (is_failover && is_recent || !lease.different_settings.is_empty()).then(|| lease.describe(now))
}

fn database(status: &Status) -> Option<String> {
    let database = status.database.as_ref()?;
    let product = database.version.as_ref().unwrap_or(&database.backend);
    Some(format!("{product}, {}", database.server))
}

fn backups(report: &StatusReport, now: Timestamp) -> Option<String> {
    let backup = report.status.backup.as_ref()?;
    let ago = |time: Timestamp| span(now.duration_since(time));
    let next = match (&backup.running, backup.due) {
        (Some(step), _) => Some(format!("{step}, {}", bytes(backup.read_bytes))),
        (None, Some(due)) if due >= now => Some(format!("next in {}", span(due.duration_since(now)))),
        (None, _) => None,
    };
    let check = match backup.last_check {
        Some(time) => format!("repository checked {} ago", ago(time)),
        None => "repository not checked yet".to_owned(),
    };
    let drill = match &backup.last_drill {
        Some(drill) => match &drill.problem {
            Some(problem) => format!("the drill {} ago says: {problem}", ago(drill.time)),
            None => format!(
                "drill {} {} ago",
                report.checks.files.verdict_of_drill(),
                ago(drill.time)
            ),
        },
        None => "no drill yet".to_owned(),
    };
    Some(
        next.into_iter()
            .chain([check, drill])
            .collect::<Vec<_>>()
            .join("; "),
    )
}

fn declared(status: &Status, now: Timestamp) -> Option<String> {
    let declared = status.declared.as_ref()?;
    let state = match (declared.state, declared.differing) {
        (DeclaredState::InSync, _) => "in sync".to_owned(),
        (_, 0) => return None,
        (_, differing) => count(differing, "object differs", "objects differ"),
    };
    Some(format!(
        "{state}, checked {} ago",
        span(now.duration_since(declared.checked_at))
    ))
}

fn zones(status: &Status) -> Option<String> {
    let in_sync = status
        .zones
        .iter()
        .filter(|zone| zone.state == ZoneState::InSync)
        .count();
    (!status.zones.is_empty()).then(|| format!("{in_sync} of {} in sync", status.zones.len()))
}
