//! Renders a status with every feature, and one of a starting pod.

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
    let json = |role: &str, lease: Option<serde_json::Value>| {
        serde_json::json!({
            "onepod": "0.4.0", "release": "7.0.2", "phase": "standby", "role": role, "lease": lease, "ready": false,
            "reasons": ["takeover: the reason"], "started_at": "2026-11-23T17:02:33Z", "orphans_reaped": 0,
            "log_lines_dropped": 0, "stages": [], "services": []
        })
    };
    let tables = |json| tables(&serde_json::from_value(json).unwrap(), None, false);
    let lease = serde_json::json!({"pod": "opennebula-0", "since": "2026-11-23T17:00:45Z", "generation": 7});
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
