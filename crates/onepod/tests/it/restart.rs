//! A service that exits is restarted, without the processes that it left behind.

use std::time::Instant;

use rustix::process::Signal;

use crate::endpoint::control;
use crate::pod::{Services, assert_contains, until, until_true};

#[test]
fn killed_service_is_restarted_without_leftover_processes() {
    let script = "sleep 1000 & echo $! >> helpers; echo $$ >> pids; touch ready-$NAME; wait";
    let mut pod = Services::new().script("a", script, "essential = true").ready();
    let first = pod.service("a")["pid"].as_u64().unwrap();
    let killed = Instant::now();
    pod.signal_inside(first, Signal::KILL);
    until_true("the restart", || pod.lines("pids").len() == 2);
    println!(
        "restarted {:.0} ms after the kill (first failure)",
        killed.elapsed().as_secs_f64() * 1e3
    );
    pod.until_ok("/readyz");
    let service = pod.service("a");
    assert_eq!(service["restarts"], 1);
    assert_ne!(service["pid"].as_u64().unwrap(), first);
    assert!(
        service["last_exit"]
            .as_str()
            .unwrap()
            .starts_with("killed by SIGKILL"),
        "{service}"
    );
    // The helper of the first run.
    assert_eq!(pod.status()["orphans_reaped"], 1);
    let output = pod.stop_cleanly();
    assert!(output.contains("a: killed by SIGKILL after"), "{output}");
}

#[test]
fn failures_of_an_optional_service_are_reported_and_do_not_end_the_pod() {
    let mut pod = Services::new()
        .script("bad", "echo first words; echo last words; exit 7", "")
        .good("good", "")
        .start();
    until_true("three failures", || {
        pod.service("bad")["restarts"].as_u64().unwrap() >= 2
    });
    pod.until_ok("/readyz");
    let (_, held) = until("the end of the start", || {
        pod.get("/startupz").filter(|(status, _)| *status == 200)
    });
    assert_eq!(held, "started\n");
    // Its output is visible in the pod, and not on the port.
    let (_, inside) = control(&pod, &["status", "--json"]);
    assert_contains(&inside, &["\"last_lines\":[\"first words\",\"last words\"]"]);
    assert!(!pod.status().to_string().contains(" words"));
    assert_eq!(pod.service("good")["restarts"], 0);
    let output = pod.stop_cleanly();
    assert_contains(&output, &["bad: exit code 7 after", "its last line: "]);
}
