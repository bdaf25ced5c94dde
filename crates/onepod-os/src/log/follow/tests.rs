use std::fs::{self, File};
use std::io::{Read as _, Seek as _, Write as _};
use std::os::unix::fs::symlink;
use std::time::SystemTime;

use proptest::prelude::*;
use rustix::fs::{CWD, FileType, Mode, mknodat};

use super::file::CHUNK;
use super::*;
use crate::log::tests::Logs;
use crate::log::{Format, rotate};

/// A directory with a followed log, and the output to which the follower copies its lines.
struct Scene {
    logs: Logs,
    follower: Follower,
    log: Log,
    output: File,
}

impl Scene {
    fn new(pattern: &str, before: &str) -> Self {
        let logs = Logs::new();
        if !before.is_empty() {
            logs.append("a.log", before);
        }
        let output = tempfile::tempfile().unwrap();
        let log = Log::start(Format::Text, output.try_clone().unwrap().into()).unwrap();
        let files = Source {
            name: "a".into(),
            path: logs.path(pattern),
            tail: Tail::default(),
        };
        Self {
            follower: Follower::new(vec![files], &log),
            logs,
            log,
            output,
        }
    }

    fn read(&self) {
        // On a busy machine any listing can count as slow, and the follower would postpone the next one.
        self.follower.lock()[0].next_listing = None;
        while self.follower.read() {
            // The stream's buffer is limited: write it before more lines come.
            self.log.finish(Duration::from_secs(10));
        }
    }

    /// The whole stream, after everything was read.
    fn stream(&mut self) -> String {
        self.follower.catch_up_all();
        self.log.finish(Duration::from_secs(10));
        let mut text = String::new();
        self.output.rewind().unwrap();
        self.output.read_to_string(&mut text).unwrap();
        text
    }

    /// The records that are complete so far.
    fn records(&self) -> Vec<String> {
        self.log.reader(Some("a")).read().records
    }

    fn messages(&mut self) -> Vec<String> {
        self.stream()
            .lines()
            .map(|line| line.split_once("a  ").unwrap().1.to_owned())
            .collect()
    }
}

fn numbered_lines(count: usize) -> Vec<String> {
    (1..=count).map(|number| format!("line {number}")).collect()
}

#[derive(Debug, Clone, Copy)]
enum Step {
    /// The writer writes this number of lines.
    Write(usize),
    /// Rotation by copy and truncation, like logrotate's copytruncate.
    CopyTruncate,
    /// Rotation by renaming. The writer continues with the old file.
    Rename,
    /// The writer opens the path again.
    Reopen,
    /// The oldest copy is deleted.
    Delete,
    /// The follower reads.
    Read,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        4 => (1_usize..400).prop_map(Step::Write),
        1 => Just(Step::CopyTruncate),
        1 => Just(Step::Rename),
        1 => Just(Step::Reopen),
        1 => Just(Step::Delete),
        3 => Just(Step::Read),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn every_line_arrives_once_and_in_order_through_all_rotations(
        steps in prop::collection::vec(step(), 1..40),
        pattern in prop::sample::select(vec!["a.log", "a*.log"]),
    ) {
        let mut scene = Scene::new(pattern, "old\n");
        let mut writer = scene.logs.open("a.log");
        let mut number = 0;
        let mut write = |writer: &mut File, lines: usize| {
            for _ in 0..lines {
                number += 1;
                writeln!(writer, "line {number}").unwrap();
            }
        };
        for step in steps {
            match step {
                Step::Write(lines) => write(&mut writer, lines),
                Step::CopyTruncate => {
                    // A log that nobody has read before the truncation is lost; a partly read one is not.
                    for _ in 0..2 {
                        scene.read();
                        write(&mut writer, 1);
                    }
                    let _ = fs::rename(scene.logs.path("a.log.1"), scene.logs.path("a.log.2"));
                    if scene.logs.path("a.log").exists() {
                        fs::copy(scene.logs.path("a.log"), scene.logs.path("a.log.1")).unwrap();
                        File::options().write(true).truncate(true).open(scene.logs.path("a.log")).unwrap();
                    }
                }
                Step::Rename => {
                    // After two renames at once, the file in between is lost.
                    scene.read();
                    let _ = fs::rename(scene.logs.path("a.log"), scene.logs.path("a.log.1"));
                    scene.read();
                }
                Step::Reopen => {
                    scene.read();
                    writer = scene.logs.open("a.log");
                    scene.read();
                }
                Step::Delete => {
                    // What is written to a deleted file is lost.
                    scene.read();
                    writer = scene.logs.open("a.log");
                    let _ = fs::remove_file(scene.logs.path("a.log.1"));
                }
                Step::Read => scene.read(),
            }
        }
        prop_assert_eq!(scene.messages(), numbered_lines(number));
    }
}

#[test]
fn a_truncated_file_that_has_grown_again_is_read_from_its_start() {
    let mut scene = Scene::new("a.log", "");
    scene
        .logs
        .append("a.log", "Mon Nov 23 10:14:29 2026 [Z0][ONE][I]: before\n");
    scene.read();
    let after = numbered_lines(100);
    fs::write(scene.logs.path("a.log"), after.join("\n") + "\n").unwrap();
    assert_eq!(
        scene.messages(),
        [vec!["[Z0][ONE][I]: before".to_owned()], after].concat()
    );
}

#[test]
fn new_files_that_match_the_pattern_are_followed() {
    let mut scene = Scene::new("fireedge*.log", "");
    scene.logs.append("fireedge.log", "one\n");
    scene.read();
    scene.logs.append("fireedge1.log", "two\n");
    scene.logs.append("fireedge.log.1", "no match\n");
    scene.logs.append("oned.log", "no match\n");
    scene.read();
    fs::rename(scene.logs.path("fireedge1.log"), scene.logs.path("fireedge2.log")).unwrap();
    scene.read();
    scene.logs.append("fireedge2.log", "three\n");
    let mut messages = scene.messages();
    messages.sort();
    assert_eq!(messages, ["one", "three", "two"]);
}

#[test]
fn the_last_lines_are_read_from_a_new_file_even_after_a_slow_listing() {
    let mut scene = Scene::new("fireedge*.log", "");
    scene.follower.lock()[0].next_listing = Some(Instant::now() + Duration::from_mins(10));
    scene.logs.append("fireedge.log", "last\n");
    assert_eq!(scene.messages(), ["last"]);
}

#[tokio::test(start_paused = true)]
async fn a_file_that_appears_after_a_slow_listing_is_found_without_another_change() {
    let scene = Scene::new("fireedge*.log", "");
    scene.follower.lock()[0].next_listing = Some(Instant::now() + Duration::from_secs(1));
    scene.logs.append("fireedge.log", "first\n");
    let following = tokio::time::timeout(Duration::from_mins(1), scene.follower.clone().follow());
    following.await.unwrap_err();
    assert_eq!(scene.records().len(), 1);
    assert_eq!(scene.follower.deadline(), None);
}

#[tokio::test(start_paused = true)]
async fn a_trace_in_pieces_is_one_record_with_a_deadline() {
    let scene = Scene::new("a.log", "");
    for piece in ["Error: it failed\n    at a (b.js:1:2)\n", "    at c (b.js:3:4)\n"] {
        scene.logs.append("a.log", piece);
        scene.read();
    }
    let deadline = scene.follower.deadline().unwrap();
    assert!(deadline <= Instant::now() + Duration::from_millis(100));
    assert_eq!(scene.records().len(), 0);
    scene.follower.flush(deadline);
    // An idle file needs no timer.
    assert_eq!(scene.follower.deadline(), None);
    let recent = scene.records();
    assert_eq!((recent.len(), recent[0].lines().count()), (1, 3), "{recent:?}");
    // A record that keeps growing has a final deadline.
    let start = Instant::now();
    for _ in 0..30 {
        scene.logs.append("a.log", "    more\n");
        scene.read();
        if let Some(deadline) = scene.follower.deadline() {
            assert!(deadline <= start + Duration::from_secs(1));
        }
        tokio::time::advance(Duration::from_millis(50)).await;
    }
}

#[test]
fn onepods_own_rotation_loses_no_line() {
    let mut scene = Scene::new("a.log", "");
    let mut writer = scene.logs.open("a.log");
    let mut number = 0;
    let mut write = |text: &str| {
        number += 1;
        writeln!(writer, "line {number} {text}").unwrap();
    };
    for _ in 0..3 {
        // Large enough for a rotation.
        for _ in 0..2100 {
            write(&"x".repeat(4000));
        }
        scene.read();
        write("after the last read");
        let report = rotate::rotate(scene.logs.0.path(), SystemTime::now()).unwrap();
        assert_eq!(report.changes.len(), 1, "{report:?}");
        scene.read();
    }
    write("at the end");
    let messages = scene.messages();
    let lines = messages
        .iter()
        .map(|line| line.splitn(3, ' ').take(2).collect::<Vec<_>>().join(" "));
    assert_eq!(scene.log.dropped(), 0);
    assert!(lines.eq(numbered_lines(number)));
}

#[test]
fn only_regular_files_of_the_directory_are_followed() {
    let mut scene = Scene::new("a*.log", "");
    let outside = tempfile::NamedTempFile::new().unwrap();
    fs::write(outside.path(), "-----BEGIN PRIVATE KEY-----\n").unwrap();
    scene.logs.append("target.txt", "through a link\n");
    scene.logs.append("a9.log", "a file\n");
    fs::create_dir(scene.logs.path("a6.log")).unwrap();
    let fifo = scene.logs.path("a5.log");
    mknodat(CWD, fifo, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
    for (name, target) in [
        ("a1.log", outside.path()),
        ("a2.log", Path::new("/dev/urandom")),
        ("a3.log", Path::new("../etc/passwd")),
        ("a4.log", Path::new("a5.log")),
        ("a7.log", Path::new("target.txt")),
        ("a7-absolute.log", &scene.logs.path("target.txt")),
        ("a8.log", Path::new("loop.log")),
        ("loop.log", Path::new("a8.log")),
    ] {
        symlink(target, scene.logs.path(name)).unwrap();
    }
    assert_eq!(scene.messages(), ["through a link", "a file"]);
    scene.logs.append("target.txt", "more\n");
    assert_eq!(scene.messages().len(), 3);
    let sources = scene.follower.lock();
    let skipped = sources[0]
        .skipped
        .paths
        .iter()
        .filter_map(|path| path.file_name());
    let expected = [
        "a1.log", "a2.log", "a3.log", "a4.log", "a5.log", "a6.log", "a8.log",
    ];
    assert_eq!(skipped.collect::<Vec<_>>(), expected);
}

#[test]
fn the_number_of_files_and_of_bytes_at_once_is_limited() {
    let mut scene = Scene::new("a*.log", "");
    let chunk = "x".repeat(CHUNK - 1) + "\n";
    for number in 100..100 + 2 * MAX_FILES {
        scene.logs.append(&format!("a{number}.log"), &chunk.repeat(4));
    }
    // The stream may drop lines and report that, because more comes at once than its buffer holds.
    let lines = scene.stream().matches("a  xxx").count();
    assert!((1..=MAX_CATCH_UP_CHUNKS).contains(&lines), "{lines}");
    let sources = scene.follower.lock();
    assert_eq!(sources[0].files.len(), MAX_FILES);
    // Files beyond the limit are reported once, under the path of their directory.
    assert!(sources[0].skipped.paths.contains(scene.logs.0.path()));
}
