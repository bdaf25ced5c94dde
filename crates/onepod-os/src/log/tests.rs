//! The stream with a real pipe, and what the tests of the log share.

use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;

use rustix::pipe::pipe;
use tempfile::TempDir;

use super::*;

/// A directory of logs.
pub(super) struct Logs(pub(super) TempDir);

impl Logs {
    pub(super) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Opens a log as its writer does.
    pub(super) fn open(&self, name: &str) -> File {
        let path = self.path(name);
        File::options().append(true).create(true).open(path).unwrap()
    }

    pub(super) fn append(&self, name: &str, text: &str) {
        self.open(name).write_all(text.as_bytes()).unwrap();
    }
}

/// Records that a pipe takes at once, records over `PIPE_BUF`, and records larger than a whole pipe.
fn record(number: usize) -> String {
    format!(
        "{number} {}",
        "x".repeat([0, 10, 100, 3000, 5000, 70_000][number % 6])
    )
}

#[test]
fn records_of_all_sizes_arrive_in_order() {
    const RECORDS: usize = 600;
    let (reader, writer) = pipe().unwrap();
    let log = Log::start(Format::Text, writer).unwrap();
    let reader = thread::spawn(move || {
        BufReader::new(File::from(reader))
            .lines()
            .take(RECORDS)
            .map(|line| line.unwrap().split_once("a  ").unwrap().1.to_owned())
            .collect::<Vec<_>>()
    });
    for number in 0..RECORDS {
        log.line("a", Severity::Info, record(number).as_bytes());
        if number % 10 == 0 {
            // Otherwise the buffer could fill up faster than the reader reads.
            log.finish(Duration::from_secs(10));
        }
    }
    log.finish(Duration::from_secs(10));
    assert_eq!(log.dropped(), 0);
    assert!(reader.join().unwrap() == (0..RECORDS).map(record).collect::<Vec<_>>());
}

#[test]
fn a_full_pipe_blocks_nobody_and_dropped_lines_are_reported() {
    let (reader, writer) = pipe().unwrap();
    let log = Log::start(Format::Text, writer).unwrap();
    let text = "x".repeat(1000);
    // Nobody reads yet, so a call that blocks would never return.
    for _ in 0..5000 {
        log.line("a", Severity::Info, text.as_bytes());
    }
    let dropped = log.dropped();
    assert!(dropped > 0);
    let mut lines = BufReader::new(File::from(reader)).lines();
    let mut received = 0;
    let mut reported = 0;
    // The writer may have continued while lines were still dropped: then there is one report for each gap.
    while received + reported < 5000 {
        let line = lines.next().unwrap().unwrap();
        if line.contains("were dropped") {
            let count = line.split_whitespace().find_map(|word| word.parse::<u64>().ok());
            reported += count.unwrap();
        } else {
            received += 1;
        }
    }
    assert_eq!((received + reported, reported), (5000, dropped));
    log.line("a", Severity::Info, b"after the gap");
    assert!(lines.next().unwrap().unwrap().ends_with("a  after the gap"));
}

#[tokio::test]
async fn a_service_that_floods_its_pipe_leaves_other_tasks_their_turn() {
    const LINES: u64 = 30_000;
    let (_unread, output) = pipe().unwrap();
    let log = Log::start(Format::Text, output).unwrap();
    let (reader, writer) = pipe().unwrap();
    let lines: String = (0..LINES).map(|_| "x\n").collect();
    File::from(writer).write_all(lines.as_bytes()).unwrap();
    let lines = capture::Lines::new("a".into(), log.clone(), capture::Tail::default());
    let capture = capture::Capture::start(reader, lines).unwrap();

    let mut totals = Vec::new();
    while capture.is_open() {
        tokio::task::yield_now().await;
        totals.extend(log.totals().into_iter().map(|(_, total)| total));
    }
    assert_eq!(totals.last(), Some(&LINES));
    assert!(totals[0] < LINES / 2, "{totals:?}");
}
