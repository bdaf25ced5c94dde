//! Services start when their dependencies are ready, and stop in reverse order.

use std::fs;

use rustix::process::Signal;

use crate::endpoint::control;
use crate::pod::{Services, assert_contains, until};

#[test]
fn services_start_in_order_and_stop_in_reverse() {
    let mut pod = Services::new()
        .good("a", "")
        .good("b", "after = [\"a\"]")
        .good("c", "after = [\"b\"]\nessential = true")
        .good("absent", "after = [\"a\"]\ninstalled = \"/nowhere\"")
        .started();
    pod.until_ok("/readyz");
    assert_eq!(pod.lines("events"), ["start a", "start b", "start c"]);
    assert_eq!(pod.service("absent")["state"], "absent");
    let output = pod.stop_cleanly();
    let all = pod.text("events");
    assert_eq!(
        all, "start a\nstart b\nstart c\nstop c\nstop b\nstop a\n",
        "{output}"
    );
    assert!(output.contains("absent: not installed, /nowhere"), "{output}");
}

#[test]
fn service_waits_for_its_dependency_and_readyz_says_for_which() {
    let mut pod = Services::new()
        .script(
            "slow",
            "until [ -e go ]; do sleep 0.05; done; touch ready-$NAME; sleep 1000",
            "essential = true",
        )
        .good("later", "after = [\"slow\"]")
        .start();
    let (status, body) = until("the reason", || {
        pod.get("/readyz")
            .filter(|(_, body)| body.contains("slow: starting: "))
    });
    assert_eq!(status, 503);
    assert!(body.contains("ready-slow: No such file"), "{body}");
    assert_eq!(pod.get("/livez").unwrap().0, 200);
    assert_eq!(pod.get("/startupz").unwrap().0, 503);
    assert_eq!(pod.service("later")["state"], "waiting");
    assert_eq!(pod.lines("events"), Vec::<String>::new());
    fs::write(pod.path("go"), "").unwrap();
    pod.until_ok("/readyz");
    pod.until_ok("/startupz");
    assert_eq!(pod.lines("events"), ["start later"]);
    pod.stop_cleanly();
}

/// oned, and a service like `OneForm` whose Terraform runs until the file `finish` exists.
fn provisioning() -> Services {
    let terraform = "cp /bin/sh terraform; trap 'echo stop $NAME >> events; exit 0' TERM
        env --default-signal=INT ./terraform -c 'trap \"sleep 0.3; echo interrupted >> events; exit 1\" INT; touch ready-oneform; until [ -e finish ]; do sleep 0.05; done; echo applied >> events' &
        while :; do sleep 0.05 & wait $!; done";
    Services::new()
        .good("oned", "stop = { timeout_seconds = 2 }")
        .script(
            "oneform",
            terraform,
            "after = [\"oned\"]\nstop = { wait_for_process = \"terraform\", wait_seconds = 3600, timeout_seconds = 2 }",
        )
}

#[test]
fn stop_waits_for_running_work() {
    let mut pod = provisioning().started();
    pod.signal(Signal::TERM);
    pod.until_output("oneform: waiting for terraform to finish");
    fs::write(pod.path("finish"), "").unwrap();
    let (code, output) = pod.end();
    assert_eq!(code, 0, "{output}");
    let all = pod.text("events");
    assert_eq!(all, "start oned\napplied\nstop oneform\nstop oned\n", "{output}");
    assert!(output.contains("oneform: terraform has finished"), "{output}");
}

/// A service loses the signal, for instance while its interpreter starts. It may wait an hour for work, but has none.
fn deaf() -> Services {
    Services::new()
        .good("oned", "")
        .script(
            "oneform",
            "trap 'echo signal >> events' TERM; touch ready-oneform; while :; do sleep 0.05 & wait $!; done",
            "after = [\"oned\"]\nstop = { wait_for_process = \"terraform\", wait_seconds = 3600, timeout_seconds = 4 }",
        )
        .environment("ONEPOD_STOP_TIMEOUT", "3600")
}

#[test]
fn stop_kills_a_service_without_work_that_ignores_the_signal() {
    let mut pod = deaf().started();
    let output = pod.stop_cleanly();
    let all = pod.text("events");
    assert_eq!(all, "start oned\nsignal\nstop oned\n", "{output}");
    assert_contains(&output, &["oneform: did not stop in time, killed"]);
}

#[test]
fn restart_kills_a_service_without_work_that_ignores_the_signal() {
    let pod = deaf().started();
    let (code, text) = control(&pod, &["restart", "oneform"]);
    assert_eq!(code, 0, "{text}");
    assert_eq!(pod.service("oneform")["restarts"], 1);
    assert_eq!(pod.lines("events"), ["start oned", "signal"]);
}

#[test]
fn stop_interrupts_work_in_time_for_the_dependencies() {
    let mut pod = provisioning().environment("ONEPOD_STOP_TIMEOUT", "10").started();
    let output = pod.stop_cleanly();
    let all = pod.text("events");
    assert_eq!(
        all, "start oned\ninterrupted\nstop oneform\nstop oned\n",
        "{output}"
    );
    assert_contains(&output, &["oneform: terraform was still running after"]);
}
