//! Renders a status with every feature, one of a starting pod, and a production cloud on a terminal.

use serde_json::{Value, json};

use super::*;

const NOW: &str = "2026-11-23T17:02:45Z";

fn status() -> StatusReport {
    serde_json::from_str(include_str!("../../../tests/data/status.json")).unwrap()
}

fn tables(status: &StatusReport, width: Option<usize>, colour: bool) -> String {
    tables::all(status, NOW.parse().unwrap(), View { width, colour })
}

#[test]
fn renders_every_table() {
    insta::assert_snapshot!(tables(&status(), None, false));
}

#[test]
fn fits_eighty_columns() {
    for line in tables(&status(), Some(80), false).lines() {
        assert!(line.chars().count() <= 80, "{line}");
    }
}

#[test]
fn colours_do_not_change_the_text() {
    let text = tables(&status(), Some(100), true);
    for part in [
        "\x1b[1mOpenNebula 7.4.0\x1b[0m: \x1b[32mready\x1b[0m",
        "\x1b[31mbackoff\x1b[0m",
        "\x1b[2moff\x1b[0m",
        "lock \x1b[32mheld by this front-end\x1b[0m",
    ] {
        assert!(text.contains(part), "{part:?} in\n{text}");
    }
    let mut plain = String::new();
    for (number, part) in text.split('\x1b').enumerate() {
        plain += if number == 0 {
            part
        } else {
            part.split_once('m').unwrap().1
        };
    }
    let trimmed: Vec<&str> = plain.lines().map(str::trim_end).collect();
    assert_eq!(trimmed.join("\n") + "\n", tables(&status(), Some(100), false));
}

#[test]
fn renders_a_pod_that_waits_for_its_database() {
    let status = serde_json::from_str(include_str!("../../../tests/data/status-preparing.json")).unwrap();
    insta::assert_snapshot!("preparing", tables(&status, None, false));
}

#[test]
fn renders_a_standby() {
    let json = |role: &str, lease: Option<Value>| {
        json!({
            "onepod": "0.4.0", "release": "7.0.2", "phase": "standby", "role": role, "lease": lease, "ready": false,
            "reasons": ["takeover: the reason"], "started_at": "2026-11-23T17:02:33Z", "orphans_reaped": 0,
            "log_lines_dropped": 0, "stages": [], "services": []
        })
    };
    let tables = |json| tables(&serde_json::from_value(json).unwrap(), None, false);
    let lease = json!({"pod": "opennebula-0", "since": "2026-11-23T17:00:45Z", "generation": 7});
    insta::assert_snapshot!(tables(json("standby", Some(lease))), @r"
    OpenNebula 7.0.2: standby; onepod 0.4.0, up 12s
      takeover: the reason
      Hosts, VMs and datastores are unknown on a standby. Ask the active front-end.
      Hosts: unknown
      VMs: unknown
      Last backup: unknown
      Free space: data unknown, uploads unknown, fullest datastore unknown

    LEASE
      opennebula-0 took it 2m0s ago (change 7)

    orphans reaped: 0; log lines dropped: 0
    ");
    insta::assert_snapshot!(tables(json("unavailable", None)), @r"
    OpenNebula 7.0.2: standby, but cannot take over; onepod 0.4.0, up 12s
      takeover: the reason
      Hosts, VMs and datastores are unknown on a standby. Ask the active front-end.
      Hosts: unknown
      VMs: unknown
      Last backup: unknown
      Free space: data unknown, uploads unknown, fullest datastore unknown

    orphans reaped: 0; log lines dropped: 0
    ");
}

#[test]
fn many_problems_leave_the_facts_in_the_first_ten_lines() {
    let mut report = status();
    report.failed_timers = (0..9).map(|number| format!("timer-{number}")).collect();
    for width in [None, Some(80)] {
        let text = tables(&report, width, false);
        assert!(
            text.lines().take(10).any(|line| line.contains("Free space:")),
            "{text}"
        );
        let (_, below) = text.split_once("MORE PROBLEMS").unwrap();
        assert!(below.contains("timer-8"), "{text}");
    }
}

/// A healthy cloud with a standby, backups and declared objects, in which `changes` replaces fields.
fn production(changes: &Value) -> StatusReport {
    let parse = |text| serde_json::from_str::<serde_json::Map<_, _>>(text).unwrap();
    let mut report = parse(include_str!("../../../tests/data/status.json"));
    report.extend(parse(include_str!("../../../tests/data/status-production.json")));
    report.extend(changes.as_object().unwrap().clone());
    serde_json::from_value(report.into()).unwrap()
}

fn on_a_terminal(report: &StatusReport, width: usize) -> String {
    let view = View {
        width: Some(width),
        colour: false,
    };
    screen::render(report, NOW.parse().unwrap(), view)
}

#[test]
fn a_healthy_cloud_takes_a_dozen_lines() {
    insta::assert_snapshot!(on_a_terminal(&production(&json!({})), 200));
}

#[test]
fn a_failing_service_is_named_once_with_its_cause() {
    insta::assert_snapshot!(on_a_terminal(&status(), 200));
}

#[test]
fn a_start_that_waits_has_its_whole_reason() {
    let report = serde_json::from_str(include_str!("../../../tests/data/status-preparing.json")).unwrap();
    insta::assert_snapshot!(on_a_terminal(&report, 200));
}

#[test]
fn a_standby_leaves_out_what_it_cannot_know() {
    let report = production(&json!({
        "phase": "standby", "role": "standby", "ready": false, "reasons": ["takeover: opennebula-0 is active"], "services": [],
        "lease": {"pod": "opennebula-0", "since": null, "generation": 7, "different_settings": ["DB_TLS"]},
        "backup": null, "database": null, "declared": null, "storage": {"volumes": {}, "unused_image_files": {}}, "standbys": []
    }));
    insta::assert_snapshot!(on_a_terminal(&report, 200));
}

#[test]
fn each_problem_is_on_the_screen_once() {
    let error = |source, text| json!([{"time": NOW, "source": source, "text": text, "times": 1}]);
    let long_name = "n".repeat(128);
    let cases = [
        (json!({"only_node": "worker-1"}), "worker-1"),
        (
            json!({"standbys": [{"pod": "opennebula-1", "state": "absent"}]}),
            "opennebula-1 does not exist",
        ),
        (
            json!({"database": {"backend": "mysql", "server": "db", "class": "current", "lock": "lost", "cause": "refused"}}),
            "refused",
        ),
        (json!({"standbys": []}), "Standby: unknown"),
        (
            json!({"failed_timers": ["backup"], "errors": error("backup", "no space")}),
            "no space",
        ),
        (
            json!({"errors": error("credentials", "another key")}),
            "another key",
        ),
        (
            json!({"declared_warnings": ["bob is no longer declared"]}),
            "bob is no",
        ),
        (
            json!({"zones": [{"name": "lisbon", "state": "diverged", "reason": "run sync"}]}),
            "run sync",
        ),
        (
            json!({"unusable_datastores": [{"id": 100, "name": long_name, "problem": "not mounted"}]}),
            "not mounted",
        ),
        (
            json!({"stages": [{"name": "render", "state": "done", "seconds": 0, "notes": ["a typo"]}]}),
            "a typo",
        ),
    ];
    for (changes, text) in cases {
        for (terminal, widest) in [(80, 80), (200, 100)] {
            let screen = on_a_terminal(&production(&changes), terminal);
            assert_eq!(screen.matches(text).count(), 1, "{text}:\n{screen}");
            assert!(
                screen.lines().all(|line| line.chars().count() <= widest),
                "{screen}"
            );
        }
    }
}

#[test]
fn the_worst_declared_object_is_in_the_summary_and_the_others_follow() {
    let object = |path, state, reason| json!({"path": path, "state": state, "reason": reason});
    let objects = [
        object("cloud.images.web2", "failed", "no space"),
        object("cloud.images.web", "failed", "no space"),
    ];
    let declared = json!({"state": "failed", "checked_at": NOW, "differing": 2, "objects": objects});
    let screen = on_a_terminal(&production(&json!({"declared": declared})), 100);
    let second_line = screen.lines().nth(1).unwrap();
    assert!(second_line.contains("cloud.images.web2: no space"), "{screen}");
    for path in ["cloud.images.web2", "cloud.images.web "] {
        assert_eq!(screen.matches(path).count(), 1, "{screen}");
    }
}

#[test]
fn a_pipe_has_the_standby_and_no_advice_twice() {
    let text = tables(&production(&json!({"only_node": "worker-1"})), None, false);
    assert!(text.contains("  Standby: opennebula-1 is ready\n"), "{text}");
    assert_eq!(text.matches("all front-ends are on node").count(), 1, "{text}");
}
