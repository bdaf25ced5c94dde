//! Services with `enabled = false`, and `ONEPOD_ENABLE`.

use crate::endpoint::control;
use crate::pod::{Services, assert_contains, until};

/// Logs the reason on two lines, as the vendor's servers do, and exits with 1.
const FAILING_START: &str =
    "printf '[E] [SRV]: Server initialization failed: requirements:\\n  - no TPROXY\\n'; exit 1";

#[test]
fn service_that_is_off_by_default_says_how_to_enable_it() {
    let mut pod = Services::new()
        .good("a", "")
        .good("extra", "enabled = false")
        .started();
    assert_eq!(pod.service("extra")["state"], "off");
    assert_eq!(pod.lines("events"), ["start a"]);
    let (code, text) = control(&pod, &["restart", "extra"]);
    assert!(code != 0, "{code} {text}");
    assert!(
        text.contains("extra is off by default; ONEPOD_ENABLE switches it on"),
        "{code} {text}"
    );
    let (_, output) = pod.stop();
    assert_contains(&output, &["extra: off by default; ONEPOD_ENABLE switches it on"]);
}

#[test]
fn reason_of_a_failing_start_is_in_log_and_status() {
    let mut pod = Services::new()
        .environment("ONEPOD_ENABLE", "extra, a")
        .good("a", "essential = true")
        .script("extra", FAILING_START, "enabled = false")
        .start();
    until("its second failure", || {
        let now = pod.service("extra");
        (now["restarts"] == 1 && now["state"] == "backoff").then_some(())
    });
    pod.until_ok("/readyz");
    let reason = "its last line: [E] [SRV]: Server initialization failed: requirements: - no TPROXY";
    let (_, status) = control(&pod, &["status"]);
    assert!(status.contains(reason), "{status}");
    let output = pod.stop_cleanly();
    assert!(
        output.contains(&format!("{reason}; starts again in ")),
        "{output}"
    );
}
