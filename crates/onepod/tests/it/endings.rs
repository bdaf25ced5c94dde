//! How the pod ends: stop requests, services that do not stop, failures, and an invalid services.toml.

use std::fs;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rustix::fs::{CWD, Mode, OFlags};
use rustix::process::Signal;
use tempfile::TempDir;

use crate::pod::{
    Process, Services, assert_contains, exits_with, in_namespace, supervise, until, until_true,
};

#[test]
fn stop_request_while_the_configuration_is_read_is_not_lost() {
    let directory = TempDir::new().unwrap();
    let services = directory.path().join("services.toml");
    rustix::fs::mkfifoat(CWD, &services, Mode::RWXU).unwrap();
    let listen = support::ports::reserve().unwrap();
    let mut command = in_namespace();
    supervise(command.arg(env!("CARGO_BIN_EXE_onepod")), directory.path())
        .env("ONEPOD_LISTEN", listen.to_string())
        .stdout(Stdio::null());
    let mut process = Process::start(&mut command);
    let flags = OFlags::WRONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let pipe = until("a reader of the file", || {
        rustix::fs::open(&services, flags, Mode::empty()).ok()
    });
    process.signal_only_child(Signal::TERM);
    drop(pipe);
    assert_eq!(process.wait(), 0);
}

#[test]
fn second_stop_request_kills_the_services() {
    let mut pod = Services::new()
        .script(
            "deaf",
            "trap '' TERM; touch ready-$NAME; while :; do sleep 0.05; done",
            "stop = { timeout_seconds = 280 }",
        )
        .environment("ONEPOD_STOP_TIMEOUT", "295")
        .started();
    pod.signal(Signal::TERM);
    until_true("the stop", || pod.service("deaf")["state"] == "stopping");
    let (status, body) = pod.get("/readyz").unwrap();
    assert_eq!((status, body.as_str()), (503, "the pod is stopping\n"));
    let again = Instant::now();
    let output = pod.stop_cleanly();
    assert!(
        again.elapsed() < Duration::from_secs(30),
        "{:?}\n{output}",
        again.elapsed()
    );
}

#[test]
fn service_that_does_not_stop_is_killed_after_its_timeout() {
    let deaf =
        "trap '' TERM; (while :; do sleep 0.05; done) & touch ready-$NAME; while :; do sleep 0.05; done";
    let mut pod = Services::new()
        .good("a", "")
        .script("deaf", deaf, "after = [\"a\"]\nstop = { timeout_seconds = 1 }")
        .started();
    let asked = Instant::now();
    let (code, output) = pod.stop();
    let took = asked.elapsed();
    assert_eq!(code, 0);
    // The default is 10 s.
    assert!(took >= Duration::from_secs(1), "{took:?}\n{output}");
    assert!(took < Duration::from_secs(9), "{took:?}\n{output}");
    assert!(output.contains("deaf: did not stop in time, killed"), "{output}");
    assert!(
        pod.text("events").ends_with("stop a\n"),
        "a stops in order after it"
    );
}

/// The file for the termination message, which the kubelet creates.
const TERMINATION_LOG: &str = "dev/termination-log";

#[test]
fn failing_essential_service_ends_the_pod_with_a_message() {
    let services = Services::new().good("a", "").script(
        "bad",
        "yes wordy | head -n 200; echo first words; echo last words >&2; exit 7",
        "after = [\"a\"]\nessential = true",
    );
    let mut pod = services.file(TERMINATION_LOG, "").start();
    let (code, output) = pod.end();
    assert_eq!(code, 1, "{output}");
    let message = pod.text(TERMINATION_LOG);
    assert!(
        message.starts_with(
            "bad: failed 5 times in a row without being ready for 30 s; last failure: exit code 7 after "
        ),
        "{message}"
    );
    assert!(message.contains("\nfirst words"), "{message}");
    assert!(message.contains("\nlast words"), "{message}");
    assert!(message.len() < 3_000, "{message}");
    assert_eq!(output.matches("bad: exit code 7 after").count(), 5, "{output}");
    assert!(
        pod.text("events").ends_with("stop a\n"),
        "a stops in order after it"
    );
}

#[test]
fn termination_message_has_the_error_and_not_the_printed_configuration() {
    // One write, like oned's: a record ends when its next line is late.
    let script = "echo 'Error bootstrapping database.' >&2; printf '%s\\n' 'Mon Nov 23 10:14:29 2026 [Z0][ONE][I]: Configuration' \
                  $(seq -f 'KEY_%g=1' 200) 'Mon Nov 23 10:14:29 2026 [Z0][ONE][I]: Stopping'; exit 255";
    let services = Services::new().script("oned", script, "essential = true");
    let mut pod = services.file(TERMINATION_LOG, "").start();
    let (code, output) = pod.end();
    assert_eq!(code, 1, "{output}");
    let message = pod.text(TERMINATION_LOG);
    assert!(
        message
            .lines()
            .next()
            .is_some_and(|line| line.contains("exit code 255")
                && line.contains("its last line: Error bootstrapping database.")),
        "{message}"
    );
    assert!(message.contains("\nError bootstrapping database."), "{message}");
    assert!(!message.contains("KEY_"), "{message}");
    assert_contains(&output, &["ERROR oned  Error bootstrapping database."]);
}

#[test]
fn service_that_is_not_ready_in_time_is_restarted() {
    let script = "echo $$ >> pids; [ -e tried ] && touch ready-$NAME; touch tried; sleep 1000 & wait";
    let mut pod = Services::new()
        .script("slow", script, "essential = true\nstart_within_seconds = 5")
        .ready();
    assert_eq!(pod.lines("pids").len(), 2);
    let output = pod.stop_cleanly();
    assert_contains(
        &output,
        &["slow: not ready within 5 s: ", "ready-slow: No such file"],
    );
    assert!(output.contains("; starts again in 0."), "{output}");
}

#[test]
fn invalid_configuration_exits_with_64_and_writes_nothing() {
    let with_typing_errors = "[services.a]\ncommand = [\"a\"]\nreadiness = {}\n\
                              [services.b]\ncommand = [\"/b\"]\nreadiness = \"notify\"\nx = 1\n";
    let with_missing_programs = "[services.a]\ncommand = [\"/usr/bin/nowhere\"]\nreadiness = \"notify\"\n\
                                 [tasks.b]\ncommand = [\"/etc/passwd\"]\n\
                                 [tasks.c]\ncommand = [\"/usr/bin/nowhere\"]\ninstalled = \"/usr/bin/nowhere\"\n";
    let valid = "[services.a]\ncommand = [\"/bin/true\"]\nreadiness = \"notify\"\n";
    for (services, environment, parts) in [
        (
            with_typing_errors,
            &[][..],
            &[
                "services.a.command",
                "services.a.readiness",
                "services.b: unknown field `x`",
            ][..],
        ),
        (
            with_missing_programs,
            &[],
            &[
                "a: /usr/bin/nowhere does not exist",
                "b: /etc/passwd is not executable",
            ],
        ),
        (
            valid,
            &[("ONEPOD_DISABLE", "oneflow")],
            &["ONEPOD_DISABLE", "oneflow"],
        ),
    ] {
        let directory = TempDir::new().unwrap();
        fs::write(directory.path().join("services.toml"), services).unwrap();
        let mut onepod = Command::new(env!("CARGO_BIN_EXE_onepod"));
        supervise(&mut onepod, directory.path()).envs(environment.iter().copied());
        let text = exits_with(64, &mut onepod).stderr;
        assert_contains(&text, parts);
        assert!(!text.contains("- c: "), "c is not installed: {text}");
        let entries = fs::read_dir(directory.path()).unwrap();
        let files: Vec<_> = entries.map(|entry| entry.unwrap().file_name()).collect();
        assert_eq!(files, ["services.toml"]);
    }
}
