use base64::prelude::{BASE64_STANDARD, Engine as _};
use ring::hmac;

use super::*;

const STATE: &str = "STATE_VM SUCCESS 0 1799000000 eNoDAAAAAAE=";
const BEACON: &str = "BEACON_HOST SUCCESS 0 1799000000 eNoDAAAAAAE=";

fn filter() -> Filter {
    let mut filter = Filter::new(Keys::generate());
    filter.learn(&[(0, "KVM-1".to_owned()), (1, "kvm-2".to_owned())].into(), |_| {
        true
    });
    filter
}

fn signed(report: &str, key: &str) -> String {
    let tag = hmac::sign(
        &hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()),
        report.as_bytes(),
    );
    format!("{report}\nkvm-1 {}", BASE64_STANDARD.encode(tag))
}

/// Host 0 signs.
fn signing_filter() -> Filter {
    let mut filter = filter();
    let beacon = signed(BEACON, &filter.keys.of_host(0));
    assert!(filter.judge(beacon.as_bytes(), Instant::now()).wants_listing);
    filter
}

fn passes(filter: &mut Filter, message: &str) -> bool {
    filter.judge(message.as_bytes(), Instant::now()).passes
}

#[test]
fn unsigned_reports_count_until_the_first_signed_beacon() {
    let (mut before, mut after) = (filter(), signing_filter());
    let requested = signed("MONITOR_HOST SUCCESS 0 1 eA==", &before.keys.of_host(0));
    assert!(passes(&mut before, &requested));
    for message in [
        STATE.to_owned(),
        format!("{STATE}\nkvm-1"),
        signed(STATE, "the key of a replaced database"),
    ] {
        assert!(passes(&mut before, &message), "{message}");
        assert!(!passes(&mut after, &message), "{message}");
    }
    assert!(passes(&mut after, "STATE_VM SUCCESS 1 1 eA=="), "another host");
}

#[test]
fn a_host_that_becomes_shared_needs_no_signature() {
    let mut filter = signing_filter();
    filter.learn(&[(0, "kvm-1".to_owned())].into(), |_| false);
    let beacon = signed(BEACON, &filter.keys.of_host(0));
    assert!(passes(&mut filter, &beacon));
    assert!(passes(&mut filter, STATE));
}

#[test]
fn a_signature_is_for_one_host_and_one_report() {
    let mut filter = signing_filter();
    let own = signed(STATE, &filter.keys.of_host(0));
    let of_neighbour = signed(STATE, &filter.keys.of_host(1));
    assert!(passes(&mut filter, &own));
    assert!(passes(&mut filter, &own.replace("kvm-1", "former-name")));
    assert!(!passes(&mut filter, &of_neighbour));
    assert!(!passes(&mut filter, &own.replace("SUCCESS", "FAILURE")));
}

#[test]
fn only_the_agents_spelling_and_the_message_of_a_check_pass() {
    let mut filter = signing_filter();
    for message in [
        " STATE_VM SUCCESS 0 1 eA==",
        "STATE_VM  SUCCESS 0 1 eA==",
        "STATE_VM\tSUCCESS\t0 1 1 eA==",
        "STATE_VM SUCCESS\t0 1 1 eA==",
        "STATE_VM\nSUCCESS 0 1 eA==",
        "STATE_VM SUCCESS 00 1 eA==",
        "STATE_VM SUCCESS zero 1 eA==",
        "BEACON_HOST FAILURE 99999999999 1 eA==",
    ] {
        assert!(!passes(&mut filter, message), "{message:?}");
    }
    let not_text = [STATE.as_bytes(), b"\n\xff"].concat();
    assert!(!filter.judge(&not_text, Instant::now()).passes);
    assert!(passes(&mut filter, &crate::monitor_log::unique_message()));
}

#[test]
fn an_unknown_host_says_nothing_about_guests() {
    let (mut filter, now) = (filter(), Instant::now());
    let verdicts = ["MONITOR_VM", "MONITOR_HOST"].map(|kind| {
        let verdict = filter.judge(format!("{kind} SUCCESS 9 0 eA==").as_bytes(), now);
        (verdict.passes, verdict.wants_listing)
    });
    assert_eq!(verdicts, [(false, true), (true, false)]);
}

#[test]
fn unsigned_reports_cause_one_survey_a_minute() {
    let (mut filter, start) = (signing_filter(), Instant::now());
    let doubted = [0, 59, 60].map(|seconds| {
        let now = start + Duration::from_secs(seconds);
        filter.judge(STATE.as_bytes(), now).doubted_host
    });
    assert_eq!(doubted, [Some(0), None, Some(0)]);
}

#[test]
fn agents_of_another_cloud_are_named() {
    let mut filter = signing_filter();
    filter.learn(&[(0, "renamed".to_owned())].into(), |_| true);
    for (addition, expected) in [
        ("\nlab-1", Some(Some("lab-1"))),
        ("\nlab-1 c2lnbmF0dXJl", Some(Some("lab-1"))),
        ("\n\x1b[2J`a`", Some(Some("__2j_a_"))),
        ("", Some(None)),
        ("\nkvm-1", None),
        ("\nrenamed", None),
    ] {
        let verdict = filter.judge(format!("{STATE}{addition}").as_bytes(), Instant::now());
        let name = verdict.foreign_agent.as_ref().map(|agent| agent.name.as_deref());
        assert_eq!((verdict.passes, name), (false, expected), "{addition:?}");
    }
}

#[test]
fn states_that_stop_are_named_once_in_each_period() {
    let (mut filter, start) = (filter(), Instant::now());
    for (seconds, message, overdue) in [
        (0, BEACON, &[][..]),
        (180, STATE, &[]),
        (360, BEACON, &[]),
        (390, BEACON, &[0]),
        (420, BEACON, &[]),
        (630, BEACON, &[0]),
    ] {
        let now = start + Duration::from_secs(seconds);
        assert!(filter.judge(message.as_bytes(), now).passes);
        assert_eq!(
            filter.take_overdue(Duration::from_secs(195), now),
            overdue,
            "after {seconds} s"
        );
    }
}
