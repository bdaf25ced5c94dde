//! The summary of a healthy cloud, and of that cloud after a change.

use std::time::Duration;

use jiff::SignedDuration;
use onepod_os::files::space::Space;
use serde_json::{Value, json};

use super::*;
use crate::declared::{DeclaredState, DeclaredView};
use crate::view::QuiescedView;
use crate::zones::ZoneView;
use crate::{BackupView, ServiceState, ServiceView, StatusBoard, TimerView};

const GIB: u64 = 1 << 30;
const NOW: Timestamp = Timestamp::constant(1_800_000_000, 0);

type Change = fn(&mut StatusReport);

fn hour_ago() -> Timestamp {
    NOW - SignedDuration::from_hours(1)
}

fn counts(report: &mut StatusReport) -> &mut Inventory {
    report.inventory.counts.as_mut().unwrap()
}

fn summary_after(change: impl FnOnce(&mut StatusReport)) -> Summary {
    let board = StatusBoard::new();
    let space = Space::new([5 * GIB, 20 * GIB], [0, 0]);
    let ready = |name: &str| ServiceView {
        name: name.to_owned(),
        state: ServiceState::Ready,
        ..ServiceView::default()
    };
    board.set_phase(Phase::Running);
    board.set_services(vec![ready("oned"), ready("onegate")], true);
    board.set_backup(BackupView {
        last_success: Some(hour_ago()),
        ..BackupView::default()
    });
    board.set_volume("/var", 1, space);
    let mut inventory = Inventory::default();
    inventory.hosts.on = 2;
    inventory.vms.running = 7;
    inventory.vms.off = 1;
    inventory.datastores.push(space.bytes);
    board.set_inventory(Some(inventory), Duration::ZERO);
    let mut report = board.report(board.status());
    report.inventory.read_at = Some(NOW);
    report.storage.volumes.get_mut("/var").unwrap().measured_at = NOW;
    change(&mut report);
    Summary::new(&report, NOW)
}

#[track_caller]
fn assert_only_finding(summary: &Summary, text: &str) {
    assert_eq!(summary.findings.len(), 1, "{text}: {summary:?}");
    assert!(summary.findings[0].text.contains(text), "{text}: {summary:?}");
}

#[test]
fn a_healthy_cloud_has_no_problems() {
    let summary = summary_after(|_| {});
    assert_only_finding(&summary, "No problems found.");
    assert_eq!(
        summary.facts.map(|(_, text)| text),
        [
            "2 on",
            "7 running, 1 off",
            "1h0m ago",
            "data 5.0 GiB, uploads 5.0 GiB, fullest datastore 5.0 GiB"
        ]
    );
}

#[test]
fn each_problem_is_found() {
    let cases: [(&str, Change); 16] = [
        ("every host is disabled", |it| {
            counts(it).hosts.on = 0;
            counts(it).hosts.disabled = 2;
        }),
        ("2 hosts in error", |it| counts(it).hosts.error = 2),
        ("1 VM failed", |it| counts(it).vms.failed = 1),
        ("1 VM in an unknown", |it| counts(it).vms.unknown = 1),
        ("1 datastore full", |it| counts(it).datastores[0].free = 0),
        ("1 datastore nearly", |it| counts(it).datastores[0].free = GIB),
        ("onegate is failing", |it| {
            it.status.services[1].state = ServiceState::Backoff;
        }),
        ("Not ready yet: onegate", |it| {
            it.status.services[1].state = ServiceState::Starting;
        }),
        ("timer backup has failed", |it| {
            it.failed_timers = ["backup".to_owned()].into();
        }),
        ("overdue by 1h0m", |it| {
            it.status.backup.as_mut().unwrap().due = Some(hour_ago());
        }),
        ("1h0m, and waiting for the repository", |it| {
            let backup = it.status.backup.as_mut().unwrap();
            backup.due = Some(hour_ago());
            backup.running = Some(BackupView::WAITING.to_owned());
        }),
        ("1 zone not in sync", |it| {
            it.status.zones = vec![ZoneView::unknown("lisbon", "no answer".to_owned())];
        }),
        ("Raft", |it| it.status.raft_skipped_records = Some(1)),
        ("/var cannot be measured", |it| {
            it.storage.volumes.get_mut("/var").unwrap().measured_at = hour_ago();
        }),
        ("quiesced", |it| {
            it.status.quiesced = Some(QuiescedView {
                until: String::new(),
                message: "quiesced".to_owned(),
            });
        }),
        ("drifted", |it| {
            it.status.declared = Some(DeclaredView {
                state: DeclaredState::Drifted,
                checked_at: NOW,
                differing: 1,
                waiting: 0,
                objects: Vec::new(),
            });
        }),
    ];
    for (text, change) in cases {
        assert_only_finding(&summary_after(change), text);
    }
}

#[test]
fn counts_that_may_be_outdated_are_unknown() {
    let cases: [(&str, Change); 5] = [
        ("on a standby", |it| it.status.phase = Phase::Standby),
        ("while oned", |it| it.status.phase = Phase::Preparing),
        ("oned is not ready", |it| {
            it.status.services[0].state = ServiceState::Stopped;
        }),
        ("has failed", |it| it.inventory.counts = None),
        ("Ask again", |it| it.inventory.read_at = Some(hour_ago())),
    ];
    for (text, change) in cases {
        let summary = summary_after(change);
        assert_only_finding(&summary, text);
        assert_eq!(summary.facts[0].1, UNKNOWN, "{text}");
        assert_eq!(summary.facts[1].1, UNKNOWN, "{text}");
    }
}

#[test]
fn the_most_urgent_findings_stay_above_the_facts() {
    let summary = summary_after(|it| {
        counts(it).hosts.init = 1;
        it.failed_timers = ["a", "b", "c", "d"].map(str::to_owned).into();
        it.status.services[1].state = ServiceState::Backoff;
    });
    for (height, shown) in [(1, 4), (2, 2), (9, 1)] {
        let (above, below) = summary.split(|_| height);
        assert_eq!(above.len(), shown, "height {height}");
        assert_eq!(below.len(), 6 - shown, "height {height}");
        assert_eq!(above[0].severity, Severity::Critical);
    }
}

#[test]
fn a_timer_counts_as_failed_until_a_run_succeeds() {
    let board = StatusBoard::new();
    for (result, failures, has_failed) in [
        (None, 0, false),
        (Some("refused"), 1, true),
        (Some("refused"), 1, true),
        (Some("done"), 1, false),
    ] {
        board.set_timers(vec![TimerView {
            name: "backup".to_owned(),
            state: ServiceState::Waiting,
            schedule: String::new(),
            next: None,
            last: None,
            last_result: result.map(str::to_owned),
            runs: 2,
            failures,
        }]);
        assert_eq!(
            board.report(board.status()).failed_timers.contains("backup"),
            has_failed,
            "{result:?}"
        );
    }
}

#[test]
fn a_lost_database_leads_to_the_restore_and_not_to_the_log_of_oned() {
    let summary = summary_after(|it| {
        it.status.reasons = vec![
            format!("database: database db:3306: refused; {}", "advice ".repeat(50)),
            "oned: unready".to_owned(),
        ];
    });
    assert_eq!(
        summary.findings[0].text,
        "database db:3306: refused. Check its server; if its volume is lost, see docs/restore.md."
    );
    assert_eq!(summary.findings[1].text, "oned: unready");
}

#[test]
fn a_remark_of_the_start_is_named_by_its_stage() {
    let summary = summary_after(|it| {
        let board = StatusBoard::new();
        board.stage("restore").note("moved files aside");
        it.status.stages = board.stages();
        it.status.started_at = NOW;
    });
    assert_only_finding(&summary, "in the stage restore: moved files aside");
}

#[test]
fn a_guest_is_named_once_as_a_zombie_or_after_a_restore() {
    assert_only_finding(
        &summary_after(|report| report.checks.progress.zombies = vec![4, 7]),
        "(zombies): ID 4, 7",
    );
    let restored = summary_after(|report| {
        report.checks.progress.zombies = vec![4];
        report.guests.unknown = vec![4];
    });
    assert_only_finding(
        &restored,
        "1 VM unknown to the database: ID 4. Run `onepod recover`",
    );
    let caught = summary_after(|report| {
        report.checks.progress.zombies = vec![4];
        report.checks.progress.overdue = vec![4];
        report.status.interrupted = Some(crate::InterruptedView {
            since: Timestamp::UNIX_EPOCH,
            operations: vec![crate::OperationView::new(crate::ObjectKind::Vm, 4, "MIGRATE")],
        });
        report.guests.changed = vec![4];
    });
    assert_only_finding(&caught, "1 VM with other disks or interfaces");
}

#[test]
fn a_planned_restore_and_a_young_operation_are_no_problems() {
    let summary = summary_after(|it| {
        let board = StatusBoard::new();
        board.stage("restore").remark_on_restore("moved files aside");
        it.checks = board.report(board.status()).checks;
        it.status.stages = board.stages();
        it.status.started_at = NOW;
        it.status.backup.as_mut().unwrap().due = Some(hour_ago());
        counts(it).vms.pending = 1;
        it.checks.progress.longest_pending_seconds = 16;
    });
    assert_eq!(summary.findings[0].text, "No problems found.");
    assert_eq!(summary.facts[1].1, "7 running, 1 pending for up to 16s, 1 off");
}

#[test]
fn each_warning_of_a_stage_is_a_finding_while_it_holds() {
    let findings = |started_at: Timestamp, begins: f64| {
        let summary = summary_after(|it| {
            let board = StatusBoard::new();
            let stage = board.stage("render");
            stage.note("lasting");
            stage.note_event("once");
            stage.remark("harmless");
            let report = board.report(board.status());
            (it.checks, it.status.stages) = (report.checks, report.status.stages);
            it.status.timeline = report.status.timeline;
            it.status.timeline[0].begins = begins;
            it.status.started_at = started_at;
        });
        let notes = summary
            .findings
            .iter()
            .map(|finding| finding.text.rsplit(": ").next().unwrap());
        (notes.collect::<Vec<_>>().join(" "), summary.has_problems())
    };
    let yesterday = NOW - SignedDuration::from_hours(24);
    assert_eq!(findings(NOW, 0.0), ("lasting once".to_owned(), true));
    assert_eq!(findings(yesterday, 0.0), ("lasting".to_owned(), false));
    // A standby that has just taken over.
    assert_eq!(
        findings(yesterday, 24.0 * 3600.0),
        ("lasting once".to_owned(), true)
    );
}

#[test]
fn a_refused_deployment_has_the_reason_of_oned() {
    let summary = summary_after(|it| {
        it.checks.progress.unplaced = vec![7];
        it.checks.progress.long_pending = vec![7];
        counts(it).pending_without_reason.insert(7);
        counts(it).refused.insert(7);
        counts(it).refusal = Some("no such transfer mode".to_owned());
    });
    assert_only_finding(&summary, "(\"no such transfer mode\"): ID 7");
}

#[test]
fn the_scheduler_is_blamed_only_if_it_gives_no_reason() {
    for (unexplained, text) in [
        (7, "without an answer of the scheduler: ID 7"),
        (8, "`onevm show ID` says why"),
    ] {
        let summary = summary_after(|it| {
            it.checks.progress.unplaced = vec![7];
            counts(it).pending_without_reason.insert(unexplained);
        });
        assert_only_finding(&summary, text);
    }
}

#[test]
fn a_small_empty_datastore_is_not_the_fullest() {
    let summary = summary_after(|it| counts(it).datastores.push(Space::new([GIB, GIB], [0, 0]).bytes));
    assert!(summary.facts[3].1.ends_with("datastore 5.0 GiB"), "{summary:?}");
}

/// A case of `alerts.yaml`, whose header explains the fields.
#[derive(serde::Deserialize)]
struct Alert {
    #[serde(default)]
    report: Value,
    finding: Option<String>,
    unknown: Option<String>,
}

fn merge(into: &mut Value, changes: Value) {
    match changes {
        Value::Object(fields) if into.is_object() => fields
            .into_iter()
            .for_each(|(name, value)| merge(&mut into[name], value)),
        value => *into = value,
    }
}

#[test]
fn each_alert_has_a_short_finding_or_a_reason() {
    const TABLE: &str = include_str!("alerts.yaml");
    let rules = include_str!("../../../../charts/opennebula/files/alerts.yaml").lines();
    let alerts: Vec<_> = rules
        .filter_map(|line| line.trim().strip_prefix("- alert: OpenNebula"))
        .collect();
    let covered: Vec<_> = cases::load::<Alert>(TABLE)
        .into_iter()
        .map(|(name, _)| name)
        .collect();
    assert_eq!(covered, alerts);
    cases::check(TABLE, |alert: Alert| {
        assert_ne!(alert.finding.is_some(), alert.unknown.is_some());
        let Some(words) = alert.finding else { return };
        let summary = summary_after(|report| {
            let mut json = json!(report);
            merge(&mut json, alert.report);
            *report = serde_json::from_value(json).unwrap();
        });
        let first = &summary.findings[0].text;
        assert!(first.contains(&words) && first.len() <= 200, "{summary:?}");
    });
}
