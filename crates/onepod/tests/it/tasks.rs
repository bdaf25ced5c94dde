//! Tasks and timers.

use std::fs;

use rustix::process::Signal;

use crate::endpoint::control;
use crate::pod::{Services, assert_contains, until_true};

#[test]
fn dependent_of_a_task_starts_after_its_success() {
    let mut pod = Services::new()
        .good("first", "")
        .short(
            "tasks",
            "prepare",
            "echo run $NAME >> events; [ -e tried ] && exit 0; touch tried; echo not yet; exit 3",
            "after = [\"first\"]\nessential = true",
        )
        .good("last", "after = [\"prepare\"]\nessential = true")
        .ready();
    assert_eq!(
        pod.lines("events"),
        ["start first", "run prepare", "run prepare", "start last"]
    );
    let task = pod.service("prepare");
    assert_eq!(
        (&task["state"], &task["restarts"], &task["pid"]),
        (&"done".into(), &1.into(), &().into())
    );
    // It can be repeated, and its dependent continues.
    let (code, text) = control(&pod, &["restart", "prepare"]);
    assert_eq!(code, 0, "{text}");
    assert_eq!(pod.lines("events").last().unwrap(), "run prepare");
    assert_eq!(pod.service("last")["restarts"], 0);
    let output = pod.stop_cleanly();
    assert_contains(
        &output,
        &[
            "prepare: exit code 3 after",
            "its last line: not yet; starts again in",
        ],
    );
}

#[test]
fn task_is_stopped_after_its_timeout_and_retried() {
    let script = "if [ -e helper ]; then kill -0 $(cat helper) 2> /dev/null && echo alive > found || echo gone > found; exit 0; fi
        sleep 1000 & echo $! > helper; while :; do sleep 0.05; done";
    let mut pod = Services::new()
        .short("tasks", "slow", script, "timeout_seconds = 1\nessential = true")
        .ready();
    assert_eq!(pod.lines("found"), ["gone"]);
    let output = pod.stop_cleanly();
    let parts = [
        "slow: took longer than 1 s; stopping it",
        "slow: took longer than 1 s; killed by SIGTERM after",
    ];
    assert_contains(&output, &parts);
}

#[test]
fn timers_run_unless_there_is_nothing_to_do() {
    let services = Services::new();
    let full = services.directory().join("full");
    fs::create_dir_all(services.directory().join("empty")).unwrap();
    fs::create_dir_all(full.join("something")).unwrap();
    let only = |name: &str| {
        let directory = services.directory().join(name).display().to_string();
        format!("schedule = {{ every_seconds = 1 }}\nonly_if_not_empty = \"{directory}\"")
    };
    let empty = only("empty");
    let full = only("full");
    let mut pod = services
        .good("a", "essential = true")
        .short("timers", "works", "echo run >> works; echo tidied", &full)
        .short("timers", "idle", "echo run >> idles", &empty)
        .short(
            "timers",
            "fails",
            "echo run >> fails; echo broken; exit 4",
            "after = [\"a\"]\nschedule = { every_seconds = 1 }",
        )
        .start();
    until_true("two runs of each", || {
        pod.lines("works").len() >= 2 && pod.lines("fails").len() >= 2
    });
    assert_eq!(pod.lines("idles"), Vec::<String>::new());
    let timers = pod.status()["timers"].clone();
    let fails = timers
        .as_array()
        .unwrap()
        .iter()
        .find(|timer| timer["name"] == "fails")
        .unwrap()
        .clone();
    assert!(fails["failures"].as_u64().unwrap() >= 1, "{fails}");
    assert!(fails["next"].is_string(), "{fails}");
    pod.until_ok("/readyz");
    let output = pod.stop_cleanly();
    assert_contains(&output, &["WARN", "fails: exit code 4 after"]);
    assert!(output.contains("tidied"), "{output}");
}

#[test]
fn running_timer_stops_before_its_dependency() {
    let mut pod = Services::new()
        .good("a", "")
        .short(
            "timers",
            "long",
            "trap 'echo stop $NAME >> events; exit 0' TERM; echo run $NAME >> events; while :; do sleep 0.05 & wait $!; done",
            "after = [\"a\"]\nschedule = { cron = \"0 0 * * *\" }",
        )
        .started();
    // The run ends with the pod, and so does the request.
    let (asked, answer) = std::thread::scope(|scope| {
        let asked = scope.spawn(|| control(&pod, &["restart", "long"]));
        until_true("its run", || pod.lines("events").len() == 2);
        pod.signal(Signal::TERM);
        asked.join().unwrap()
    });
    let (code, output) = pod.end();
    assert_eq!(code, 0, "{output}");
    assert_ne!(asked, 0, "{answer}");
    assert_eq!(
        pod.text("events"),
        "start a\nrun long\nstop long\nstop a\n",
        "{output}"
    );
}

#[test]
fn timer_that_outlasts_the_request_continues() {
    let mut pod = Services::new()
        .good("a", "")
        .short(
            "timers",
            "long",
            "until [ -e finish ]; do sleep 0.05; done; echo done >> runs",
            "after = [\"a\"]\nschedule = { cron = \"0 0 1 1 *\" }",
        )
        .started();
    let (code, text) = control(&pod, &["restart", "long", "--timeout", "2"]);
    assert_eq!(code, 1, "{text}");
    assert_contains(&text, &["long: not done after 2 s. The pod continues"]);
    fs::write(pod.path("finish"), "").unwrap();
    until_true("the end of its run", || pod.lines("runs") == ["done"]);
    pod.stop_cleanly();
}

#[test]
fn missed_daily_run_is_made_up_for() {
    let services = Services::new().good("a", "").short(
        "timers",
        "daily",
        "echo run >> runs",
        "after = [\"a\"]\nschedule = { cron = \"0 0 * * *\" }",
    );
    let last_run = "var/lib/one/.onepod/timers/daily";
    let mut pod = services.file(last_run, "2026-01-01T00:00:00Z\n").start();
    until_true("the run", || pod.lines("runs").len() == 1);
    until_true("its time on the volume", || {
        !pod.text(last_run).starts_with("2026-01-01T00:00:00")
    });
    pod.stop_cleanly();
}
