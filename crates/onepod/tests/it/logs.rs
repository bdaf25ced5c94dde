//! The log stream of a running pod: a reader that stops reading, long and invalid lines, followed files, secrets.

use std::fs;
use std::io::Write as _;

use serde_json::Value;

use crate::endpoint::control;
use crate::pod::{Services, until, until_true};

const LINES: u64 = 100_000;

/// How many lines of the output end with a text.
fn count(output: &str, end: &str) -> usize {
    output.lines().filter(|line| line.ends_with(end)).count()
}

#[test]
fn a_reader_that_stops_blocks_no_service_and_learns_how_many_lines_it_lost() {
    let text = "0123456789012345678901234567890123456789";
    let script = format!("yes {text} | head -n {LINES}; touch ready-$NAME; sleep 1000");
    let (mut pod, stdout) = Services::new().script("loud", &script, "").start_unread();
    // The service has written everything, and nobody has read a byte.
    pod.until_ok("/startupz");
    assert!(pod.status()["log_lines_dropped"].as_u64().unwrap() > 0);
    pod.read(stdout);
    pod.until_output("log lines were dropped");
    let output = pod.stop_cleanly();
    let received = count(&output, &format!("loud  {text}")) as u64;
    let reports = output.lines().filter_map(|line| {
        line.strip_suffix(" log lines were dropped because standard output was not read")?
            .rsplit(' ')
            .next()
    });
    let dropped: u64 = reports.map(|count| count.parse::<u64>().unwrap()).sum();
    println!("{received} lines received, {dropped} reported as dropped");
    assert!(received > 0);
    assert!((LINES..=LINES + 20).contains(&(received + dropped)));
    assert!(
        output.contains("all services stopped"),
        "the stream continues after the gap"
    );
}

#[test]
fn long_lines_are_split_and_invalid_bytes_replaced() {
    let script = "head -c 40000 /dev/zero | tr '\\0' x; echo; printf 'b\\377d\\n'; printf '\\033[31mred\\033[0m\\n'
        echo 'Mon Nov 23 10:14:29 2026 [Z0][ONE][E]: it failed' >&2; printf 'no newline'; touch ready-$NAME; sleep 1000";
    let mut pod = Services::new().script("a", script, "").started();
    let (_, output) = pod.stop();
    let lengths = output
        .lines()
        .filter_map(|line| Some(line.split_once("a  x")?.1.len() + 1));
    assert_eq!(lengths.collect::<Vec<_>>(), [16_384, 16_384, 40_000 - 2 * 16_384]);
    for line in [
        "INFO  a  b\u{fffd}d",
        "ERROR a  red",
        "ERROR a  [Z0][ONE][E]: it failed",
        "INFO  a  no newline",
    ] {
        assert!(count(&output, line) > 0, "{line:?} is missing in {output}");
    }
}

#[test]
fn a_log_file_is_followed_from_its_end_through_rotation_and_truncation() {
    let services = Services::new().file("a.log", "old\n");
    let path = services.directory().join("a.log");
    let mut pod = services
        .good("a", &format!("logs = [\"{}\"]", path.display()))
        .started();
    // Waits for each line: what is written just before a truncation may be lost.
    let append = |line: &str| {
        let mut file = fs::File::options().append(true).create(true).open(&path).unwrap();
        writeln!(file, "{line}").unwrap();
        until_true(line, || count(&pod.output(), &format!("a  {line}")) > 0);
    };
    append("one");
    fs::rename(&path, path.with_extension("1")).unwrap();
    append("two");
    fs::write(&path, "").unwrap();
    append("3");
    fs::remove_file(&path).unwrap();
    append("four");
    let (_, output) = pod.stop();
    for (line, times) in [("old", 0), ("one", 1), ("two", 1), ("3", 1), ("four", 1)] {
        let line = format!("a  {line}");
        assert_eq!(count(&output, &line), times, "{line:?} in {output}");
    }
}

#[test]
fn only_regular_files_are_followed() {
    let services = Services::new().file("key", "a private line\n");
    let logs = services.directory().join("logs");
    fs::create_dir(&logs).unwrap();
    let script = "cd logs; mkfifo web1.log; ln -s ../key web2.log; ln -s /dev/zero web3.log; mkdir web4.log
        echo a line of a file > web5.log; touch ../ready-$NAME; sleep 1000";
    let mut pod = services
        .script(
            "web",
            script,
            &format!("logs = [\"{}/web*.log\"]", logs.display()),
        )
        .started();
    pod.until_output("web  a line of a file");
    pod.until_ok("/livez");
    let output = pod.stop_cleanly();
    for (name, reason) in [
        ("web1.log", "it is a FIFO, not a regular file"),
        ("web2.log", "it is a link that leads out of its directory"),
        ("web3.log", "it is a link that leads out of its directory"),
        ("web4.log", "it is a directory, not a regular file"),
    ] {
        let warning = format!("{name} is not followed: {reason}");
        assert_eq!(count(&output, &warning), 1, "{name} in {output}");
    }
    assert!(!output.contains("private"), "{output}");
}

#[test]
fn no_service_can_forge_a_line_or_control_the_terminal() {
    let script = "printf 'x\\r2026-11-23T14:00:00.123Z ERROR onepod  forged\\n'
        printf '\\033]52;c;aGk=\\007 \\302\\233 \\342\\200\\256txt\\n'
        printf '\\033[31m Error: refused \\033[0m\\n\\033[33m slow \\033[0m\\n'; echo end; touch ready-$NAME; sleep 1000";
    for format in ["text", "json"] {
        let mut pod = Services::new()
            .environment("ONEPOD_LOG_FORMAT", format)
            .script("evil", script, "")
            .started();
        pod.until_output("end");
        let (_, logs) = control(&pod, &["logs", "evil"]);
        let (_, output) = pod.stop();
        for text in [&output, &logs] {
            let control = |char: char| (char.is_control() && char != '\n') || char == '\u{202e}';
            assert!(!text.contains(control), "{text:?}");
        }
        if format == "json" {
            let record = output.lines().find(|line| line.contains("txt")).unwrap();
            let record: Value = serde_json::from_str(record).unwrap();
            assert_eq!(record["message"], "\u{1b}]52;c;aGk=\u{7} \u{9b} \u{202e}txt");
            continue;
        }
        for line in [
            "INFO  evil  x\\r2026-11-23T14:00:00.123Z ERROR onepod  forged",
            "INFO  evil  \\u{1b}]52;c;aGk=\\u{7} \\u{9b} \\u{202e}txt",
            "ERROR evil  Error: refused",
            "WARN  evil  slow",
        ] {
            assert!(count(&output, line) > 0, "{line} is missing in {output}");
        }
    }
}

#[test]
fn processes_that_outlive_their_service_do_not_use_up_the_file_descriptors() {
    // Each run leaves a process that holds its output and has left its process group.
    let script = "rm -f left; setsid sh -c 'touch left; echo a-run-was-here; exec sleep 1000' &
        until [ -e left ]; do sleep 0.01; done; exit 1";
    let mut pod = Services::new().script("leaver", script, "").good("a", "").ready();
    let before = pod.descriptors();
    let runs = || pod.output().matches("a-run-was-here").count();
    for _ in 0..8 {
        let earlier = runs();
        let _ = control(&pod, &["restart", "leaver"]);
        until_true("another run", || runs() > earlier);
    }
    pod.until_output("the output of the oldest is closed");
    let after = pod.descriptors();
    assert!(after <= before + 2 * 6, "{before} descriptors became {after}");
    pod.stop_cleanly();
}

#[test]
fn a_stack_trace_is_one_record_without_other_lines_in_between() {
    let traces = [
        (
            "ERROR",
            "/usr/lib/one/x.rb:61:in `a': it failed (RuntimeError)\n\tfrom /usr/lib/one/x.rb:2:in `b'\n\tfrom /usr/lib/one/x.rb:3:in `c'",
        ),
        (
            "ERROR",
            "[Z0][VMM][E]: DEPLOY: ERROR: it failed\nerror: internal error\nExitCode: 255",
        ),
        ("INFO", "[Z0][VMM][I]: next"),
    ];
    // Another service writes all the time. Each record is one write, because a pause of 100 ms would end it.
    // No trap: a shell that outlives SIGTERM reports its terminated child.
    let script = "
        printf '/usr/lib/one/x.rb:61:in `a'\"'\"': it failed (RuntimeError)\\n\\tfrom /usr/lib/one/x.rb:2:in `b'\"'\"'\\n\\tfrom /usr/lib/one/x.rb:3:in `c'\"'\"'\\n'
        printf 'Mon Nov 23 10:14:29 2026 [Z0][VMM][E]: DEPLOY: ERROR: it failed\\nerror: internal error\\nExitCode: 255\\n'
        echo 'Mon Nov 23 10:14:29 2026 [Z0][VMM][I]: next'
        touch ready-$NAME; exec sleep 1000";
    let chatter =
        "trap 'exit 0' TERM; touch ready-$NAME; while :; do echo chatter; echo chatter; sleep 0.01; done";
    for format in ["text", "json"] {
        let mut pod = Services::new()
            .environment("ONEPOD_LOG_FORMAT", format)
            .script("chatter", chatter, "")
            .script("traces", script, "after = [\"chatter\"]")
            .started();
        let output = pod.stop_cleanly();
        if format == "json" {
            let records = output
                .lines()
                .map(|line| serde_json::from_str::<Value>(line).unwrap());
            let found: Vec<_> = records
                .filter(|record| record["service"] == "traces")
                .map(|record| (record["severity"].clone(), record["message"].clone()))
                .collect();
            assert_eq!(
                found,
                traces.map(|(severity, text)| (severity.into(), text.into()))
            );
            continue;
        }
        for (severity, text) in traces {
            let lines = text.replace('\n', &format!("\n{severity:<5} traces  | "));
            let expected = format!("{severity:<5} traces  {lines}\n");
            let without_times: String = output
                .lines()
                .map(|line| line.split_once("Z ").unwrap().1.to_owned() + "\n")
                .collect();
            assert!(
                without_times.contains(&expected),
                "{expected}is missing in {output}"
            );
        }
    }
}

#[test]
fn secrets_that_a_service_prints_are_replaced_everywhere() {
    // On standard error, in a followed file, and in the last line before the exit.
    let script = "echo 'cannot log in as oneadmin:S3cret-of-the-test' >&2
        echo 'password S3cret-of-the-test' >> followed-$NAME; touch ready-$NAME; sleep 1000";
    let services = Services::new();
    let followed = services.directory().join("followed-chatty");
    let mut pod = services
        .environment("ONEADMIN_PASSWORD", "S3cret-of-the-test")
        .script("chatty", script, &format!("logs = [\"{}\"]", followed.display()))
        .script("dying", "echo 'gave up with S3cret-of-the-test'; exit 3", "")
        .start();
    pod.until_ok("/livez");
    let status = until("the last line of the service that exits", || {
        let (_, status) = control(&pod, &["status", "--json"]);
        status.contains("gave up with (secret)").then_some(status)
    });
    // Over the network there are no lines of services at all.
    let answers = ["/status", "/readyz", "/startupz"].map(|path| pod.get(path).unwrap().1);
    assert!(answers[0].contains("exit code 3"), "{answers:?}");
    assert!(!answers.concat().contains("gave up"), "{answers:?}");
    pod.until_output("password (secret)");
    let (_, output) = pod.stop();
    assert!(output.contains("as oneadmin:(secret)"), "{output}");
    assert!(!(output + &status).contains("S3cret"));
}
