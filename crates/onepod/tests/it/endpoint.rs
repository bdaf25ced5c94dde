//! The endpoint and the verbs that ask it.

use std::collections::VecDeque;
use std::fs;
use std::io::{self, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use rustix::process::{Resource, Signal, getrlimit, setrlimit};

use crate::pod::{Pod, Process, Services, TIMEOUT, ask_raw, assert_contains, unshare, until, until_true};

/// A verb against a pod, its standard output and error going to one file.
fn verb(pod: &Pod, arguments: &[&str], output: &str) -> Process {
    let mut command = Command::new(env!("CARGO_BIN_EXE_onepod"));
    command
        .args(arguments)
        .env_clear()
        .env("ONEPOD_LISTEN", pod.listen.to_string());
    Process::start_logged(&mut command, &pod.path(output))
}

/// Runs a verb against a pod: exit code, standard output and error.
fn ask(pod: &Pod, arguments: &[&str]) -> (i32, String) {
    (verb(pod, arguments, "asked").wait(), pod.text("asked"))
}

/// Runs a verb that speaks through the control socket.
pub(crate) fn control(pod: &Pod, arguments: &[&str]) -> (i32, String) {
    let root = pod.path("").display().to_string();
    ask(pod, &[arguments, &["--root", &root]].concat())
}

#[test]
fn verbs_ask_the_running_pod() {
    let mut pod = Services::new()
        .good("a", "essential = true")
        .script(
            "slow",
            "until [ -e go ]; do sleep 0.05; done; touch ready-$NAME; sleep 1000",
            "",
        )
        .ready();
    assert_eq!(ask(&pod, &["probe", "live"]), (0, "alive\n".to_owned()));
    assert_eq!(ask(&pod, &["probe", "ready"]), (0, "ready\n".to_owned()));
    // The image's health check must not pass before all services have started.
    assert_eq!(ask(&pod, &["probe", "ready", "startup"]).0, 1);
    let (code, text) = ask(&pod, &["probe", "startup"]);
    assert!(code == 1, "{code} {text}");
    assert!(text.starts_with("slow: starting: "), "{code} {text}");
    fs::write(pod.path("go"), "").unwrap();
    pod.until_ok("/startupz");
    let (code, table) = ask(&pod, &["status"]);
    assert_eq!(code, 0);
    let parts = ["a        ready", "slow     ready", "supervise  done"];
    assert_contains(&table, &parts);
    let (_, json) = ask(&pod, &["status", "--json"]);
    let status: serde_json::Value = serde_json::from_str(&json).unwrap();
    assert_eq!(
        (&status["phase"], &status["ready"]),
        (&"running".into(), &true.into())
    );
    let service = &status["services"][0];
    assert!(service["memory_kib"].as_u64().unwrap() > 100, "{service}");
    assert_eq!(
        (&service["name"], &service["essential"], &service["last_exit"]),
        (&"a".into(), &true.into(), &().into())
    );
    pod.stop_cleanly();
}

#[test]
fn the_numbers_are_there_for_whoever_scrapes() {
    let mut pod = Services::new()
        .good("a", "essential = true")
        .script(
            "busy",
            "touch ready-$NAME; setsid sh -c 'while :; do :; done' & wait",
            "",
        )
        .started();
    let answer = ask_raw(pod.listen, "/metrics").unwrap();
    let (head, text) = answer.split_once("\r\n\r\n").unwrap();
    assert!(
        head.to_lowercase()
            .contains("content-type: application/openmetrics-text; version=1.0.0; charset=utf-8"),
        "{head}"
    );
    assert!(text.ends_with("# EOF\n"), "{text}");
    assert_contains(text, &["onepod_service_state{service=\"a\",state=\"ready\"} 1\n"]);
    let value = |series: &str| -> Option<f64> {
        let (_, text) = pod.get("/metrics")?;
        text.lines()
            .find_map(|line| line.strip_prefix(series)?.trim().parse().ok())
    };
    // What it uses is counted also where a process has left its group, and grows.
    until("the processes of the service", || {
        value("onepod_service_processes{service=\"busy\"}").filter(|count| *count >= 2.0)
    });
    let before = value("onepod_service_cpu_seconds_total{service=\"busy\"}").unwrap();
    until("more processor time", || {
        value("onepod_service_cpu_seconds_total{service=\"busy\"}").filter(|now| *now > before + 0.05)
    });
    pod.stop_cleanly();
}

#[test]
fn a_service_is_restarted_and_waited_for_and_its_failure_told() {
    let mut pod = Services::new()
        .good("first", "essential = true")
        .good("second", "after = [\"first\"]")
        .script(
            "fragile",
            "[ -e broken ] && { echo it is broken; exit 7; }; touch ready-$NAME; sleep 1000",
            "",
        )
        .started();
    let pid = |name: &str| pod.service(name)["pid"].as_u64().unwrap();
    let first = pid("first");
    let second = pid("second");
    let (code, text) = control(&pod, &["restart", "first"]);
    assert_eq!(code, 0, "{text}");
    assert!(
        text.contains(&format!(
            "first: stopped (pid {first}) and started (pid {})",
            pid("first")
        )),
        "{text}"
    );
    assert!(text.contains("first: ready again after "), "{text}");
    // What comes after it is left alone, and nothing counts as a failure.
    assert_eq!(pid("second"), second);
    assert_eq!(pod.service("first")["state"], "ready");

    fs::write(pod.path("broken"), "").unwrap();
    let (code, text) = control(&pod, &["restart", "fragile"]);
    assert!(code == 1, "{code} {text}");
    assert!(text.contains("fragile: not ready after"), "{code} {text}");
    assert!(text.contains("it is broken"), "{code} {text}");
    let (code, text) = control(&pod, &["restart", "fist"]);
    assert!(code == 64, "{code} {text}");
    assert!(text.contains("did you mean first?"), "{code} {text}");
    assert!(
        text.contains("known names: first, fragile, second"),
        "{code} {text}"
    );
    pod.stop_cleanly();
}

#[test]
fn status_is_watched_also_without_a_terminal() {
    let mut pod = Services::new().good("a", "essential = true").ready();
    let mut watcher = verb(&pod, &["status", "--watch", "1"], "watched");
    let blocks = || {
        let text = pod.text("watched");
        text.matches("OpenNebula of unknown version: ready;").count()
    };
    until_true("the second look", || blocks() >= 2);
    watcher.signal(Signal::INT);
    assert_eq!(watcher.wait(), 0);
    let text = pod.text("watched");
    assert!(!text.contains('\u{1b}'), "{text:?}");
    pod.stop_cleanly();
}

/// A verb on a terminal, its output going to a file.
fn on_a_terminal(pod: &Pod, verb: &str, variables: &[(&str, &str)], output: &str) -> Process {
    // Pseudo-terminals of its own: a machine without a usable /dev/pts, as containers may be, has none to give.
    const TERMINALS: &str = "mount -t devpts -o newinstance,ptmxmode=0666,mode=0620 devpts /dev/pts && \
        mount --bind /dev/pts/ptmx /dev/ptmx && exec script \"$@\"";
    let mut command = unshare(&["--mount"]);
    let onepod = env!("CARGO_BIN_EXE_onepod");
    command
        .args(["sh", "-c", TERMINALS, "sh"])
        .args(["--quiet", "--return", "--flush", "--command"])
        .arg(format!("exec {onepod} {verb} --listen {}", pod.listen))
        .arg("/dev/null")
        .env_clear()
        .env("PATH", "/usr/bin:/bin")
        .env("TERM", "xterm-256color")
        .envs(variables.iter().copied())
        .stdout(fs::File::create(pod.path(output)).unwrap());
    Process::start(&mut command)
}

#[test]
fn on_a_terminal_status_has_colours_and_is_watched_in_its_place() {
    let mut pod = Services::new().good("a", "essential = true").ready();
    for (variables, colours) in [(&[][..], true), (&[("NO_COLOR", "1")][..], false)] {
        let code = on_a_terminal(&pod, "status --all", variables, "once").wait();
        let text = pod.text("once");
        assert_eq!(code, 0, "{text}");
        assert!(text.contains("SERVICE"), "{text:?}");
        assert_eq!(text.contains("\u{1b}[32mready\u{1b}[0m"), colours, "{text:?}");
        assert_eq!(text.contains('\u{1b}'), colours, "{text:?}");
    }
    let mut process = on_a_terminal(&pod, "status --watch 1", &[], "watched");
    until_true("two pictures", || {
        pod.text("watched").matches("\u{1b}[H").count() >= 2
    });
    process.signal_only_child(Signal::INT);
    assert_eq!(process.wait(), 0);
    let text = pod.text("watched");
    // A screen of its own, given back at the end with the cursor, and never cleared in between.
    assert!(text.starts_with("\u{1b}[?1049h\u{1b}[?25l"), "{text:?}");
    assert!(text.ends_with("\u{1b}[?25h\u{1b}[?1049l"), "{text:?}");
    assert!(!text.contains("\u{1b}[2J"), "{text:?}");
    pod.stop_cleanly();
}

#[test]
fn logs_are_shown_by_service_and_followed() {
    let mut pod = Services::new()
        .script(
            "talker",
            "echo first; echo second; touch ready-$NAME; until [ -e go ]; do sleep 0.05; done; echo third; sleep 1000",
            "",
        )
        .good("quiet", "")
        .started();
    // A record is complete when it is clear that no further line belongs to it.
    let text = until("both records", || {
        let (code, text) = control(&pod, &["logs", "talker"]);
        (code == 0 && text.contains("second")).then_some(text)
    });
    let messages: Vec<&str> = text
        .lines()
        .filter_map(|line| line.split_whitespace().last())
        .collect();
    assert_eq!(messages, ["first", "second"], "{text}");
    let (_, text) = control(&pod, &["logs", "--lines", "1", "talker"]);
    assert!(text.ends_with("second\n"), "{text}");
    assert!(text.lines().count() == 1, "{text}");
    let (code, text) = control(&pod, &["logs", "quiet"]);
    assert!(code == 0, "{text}");
    assert!(text.contains("`onepod logs onepod`"), "{text}");
    let (_, all) = control(&pod, &["logs"]);
    assert!(all.contains("second\n"), "{all}");
    assert!(all.contains("quiet: ready after"), "{all}");
    assert!(!all.contains("third"), "{all}");

    let root = pod.path("").display().to_string();
    let mut follower = verb(
        &pod,
        &["logs", "-f", "-n", "1", "talker", "--root", &root],
        "followed",
    );
    let shown = || pod.text("followed");
    until_true("the last record", || shown().contains("second"));
    fs::write(pod.path("go"), "").unwrap();
    until_true("the new record", || shown().contains("third"));
    assert!(!shown().contains("first"), "{}", shown());

    let (code, text) = control(&pod, &["logs", "taker"]);
    assert!(code == 64, "{code} {text}");
    assert!(text.contains("did you mean talker?"), "{code} {text}");
    assert!(
        text.contains("known names: onepod, quiet, talker"),
        "{code} {text}"
    );
    pod.stop_cleanly();
    // It ends with the pod.
    follower.wait();
}

/// Health is asked of the services at onepod's own pace: nobody outside can make it ask more.
#[test]
fn however_many_ask_for_health_the_services_are_not_asked_more_often() {
    let mut pod = Services::new().good("a", "essential = true").ready();
    let probes = || -> f64 {
        let (_, text) = pod.get("/metrics").unwrap();
        let series = "onepod_probe_seconds_count{service=\"a\"} ";
        let count = text.lines().find_map(|line| line.strip_prefix(series));
        count.unwrap().parse().unwrap()
    };
    let began = Instant::now();
    let before = probes();
    for _ in 0..300 {
        assert_eq!(pod.get("/readyz").unwrap().0, 200);
    }
    // Once in 4 s when it is essential and ready, and one may have been on its way.
    let made = probes() - before;
    let own = began.elapsed().as_secs_f64() / 4.0 + 2.0;
    assert!(made <= own, "{made} probes, {own} at most");
    pod.stop_cleanly();
}

/// Opens connections that say nothing, a new one for each that is closed, until it is dropped.
struct Flood {
    stop: Arc<AtomicBool>,
    opened: Arc<AtomicUsize>,
    threads: Vec<JoinHandle<()>>,
}

impl Flood {
    fn start(address: SocketAddr, connections: usize) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let opened = Arc::new(AtomicUsize::new(0));
        let threads = (0..2)
            .map(|_| {
                let stop = Arc::clone(&stop);
                let opened = Arc::clone(&opened);
                std::thread::spawn(move || {
                    let mut open: VecDeque<TcpStream> = VecDeque::new();
                    while !stop.load(Ordering::Relaxed) {
                        if open.len() < connections / 2 {
                            if let Ok(stream) = TcpStream::connect(address) {
                                opened.fetch_add(1, Ordering::Relaxed);
                                open.push_back(stream);
                            }
                            continue;
                        }
                        // Those that were closed are replaced; the others stay.
                        open.retain(|stream| {
                            stream.set_nonblocking(true).unwrap();
                            matches!(stream.peek(&mut [0]), Err(error) if error.kind() == io::ErrorKind::WouldBlock)
                        });
                    }
                })
            })
            .collect();
        Self {
            stop,
            opened,
            threads,
        }
    }
}

impl Drop for Flood {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
    }
}

/// The kubelet waits 1 s by default, and some set no more. The test's own threads compete for the same processors.
#[test]
fn probes_are_answered_at_once_under_a_flood_of_silent_connections() {
    // A login shell usually allows 1024 open files. The flood needs more, and container runtimes give the pod more.
    let mut limit = getrlimit(Resource::Nofile);
    limit.current = limit.maximum;
    setrlimit(Resource::Nofile, limit).unwrap();
    let mut pod = Services::new().good("a", "essential = true").started();
    let flood = Flood::start(pod.listen, 3000);
    until_true("the flood", || flood.opened.load(Ordering::Relaxed) > 3000);
    let mut times: Vec<Duration> = Vec::new();
    for path in ["/livez", "/readyz", "/startupz"].repeat(70) {
        let asked = Instant::now();
        assert_eq!(pod.get(path).unwrap().0, 200, "{path}");
        times.push(asked.elapsed());
    }
    times.sort_unstable();
    let median = times[times.len() / 2];
    let late = times[times.len() * 99 / 100];
    let opened = flood.opened.load(Ordering::Relaxed);
    println!("{opened} silent connections; answers: median {median:?}, 99 of 100 within {late:?}");
    assert!(median < Duration::from_millis(100), "{median:?} {late:?}");
    assert!(late < Duration::from_secs(1), "{median:?} {late:?}");
    // Pages are for when there is room; PID 1's own work goes on.
    assert_eq!(control(&pod, &["status"]).0, 0);
    drop(flood);
    pod.until_ok("/metrics");
    pod.stop_cleanly();
}

/// The endpoint has a thread of its own, so it must tell when PID 1 itself is stuck; the other way round, whoever asks for
/// pages holds up nobody.
#[test]
fn whoever_asks_for_pages_holds_up_no_probe() {
    let mut pod = Services::new().good("a", "essential = true").started();
    let stop = Arc::new(AtomicBool::new(false));
    let askers: Vec<_> = (0..4)
        .map(|_| {
            let stop = Arc::clone(&stop);
            let address = pod.listen;
            std::thread::spawn(move || {
                while !stop.load(Ordering::Relaxed) {
                    let _ = crate::pod::get(address, "/metrics");
                }
            })
        })
        .collect();
    let mut slowest = Duration::ZERO;
    for _ in 0..100 {
        let asked = Instant::now();
        assert_eq!(pod.get("/livez").unwrap().0, 200);
        slowest = slowest.max(asked.elapsed());
    }
    stop.store(true, Ordering::Relaxed);
    for asker in askers {
        asker.join().unwrap();
    }
    println!("/livez beside /metrics: {slowest:?} at most");
    assert!(slowest < Duration::from_secs(1), "{slowest:?}");
    pod.stop_cleanly();
}

#[test]
fn clients_that_say_nothing_or_too_much_do_not_silence_the_endpoint() {
    let mut pod = Services::new().good("a", "").start();
    pod.until_ok("/livez");
    let silent: Vec<TcpStream> = (0..100)
        .map(|_| TcpStream::connect(pod.listen).unwrap())
        .collect();
    let asked = Instant::now();
    pod.until_ok("/livez");
    let took = asked.elapsed();
    println!(
        "/livez beside {} silent connections: {:.3} s",
        silent.len(),
        took.as_secs_f64()
    );
    // Without a place being made, the answer would come when the silent ones are shut out after 5 s.
    assert!(took < Duration::from_secs(2), "{took:?}");
    drop(silent);

    let mut long = TcpStream::connect(pod.listen).unwrap();
    long.set_read_timeout(Some(TIMEOUT)).unwrap();
    let _ = long.write_all(format!("GET /livez HTTP/1.1\r\nX: {}\r\n\r\n", "x".repeat(64 * 1024)).as_bytes());
    let mut answer = Vec::new();
    let _ = long.read_to_end(&mut answer);
    let answer = String::from_utf8_lossy(&answer);
    assert!(!answer.starts_with("HTTP/1.1 200"), "{answer}");
    pod.until_ok("/livez");
    pod.stop_cleanly();
}
