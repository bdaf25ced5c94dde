//! The last lines of a service's current run, for `/status` and for the reason of its exit. Errors are kept longer than the rest.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::Severity;
use super::visible::visible;

/// The number of lines that are kept.
const MAX_LINES: usize = 20;

/// The number of these that may be headlines of errors, which other lines do not displace.
const MAX_ERRORS: usize = 10;

/// A record with more lines than this is shortened. oned prints its whole configuration at its start, and the cause of a failure
/// comes before its backtrace.
const MAX_RECORD_LINES: usize = 5;

/// What remains of a shortened warning or error, from its headline on. Of other records it is the first line.
const SHORTENED_ERROR_LINES: usize = 3;

/// The maximum length of a kept line, in bytes.
const MAX_LINE_LENGTH: usize = 1024;

/// The last lines of one service. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Tail {
    lines: Arc<Mutex<TailLines>>,
}

#[derive(Debug, Default)]
pub(super) struct TailLines(VecDeque<Line>);

#[derive(Debug)]
struct Line {
    text: Vec<u8>,
    is_error: bool,
}

impl Line {
    fn shown(&self) -> String {
        visible(&String::from_utf8_lossy(&self.text)).into_owned()
    }
}

impl Tail {
    /// The last lines, oldest first, with control characters escaped.
    pub fn lines(&self) -> Vec<String> {
        self.lock().0.iter().map(Line::shown).collect()
    }

    /// The headline of the last error, or the last line that is not blank. A headline that ends in a colon only announces the
    /// cause, so it comes with the indented lines below it.
    pub fn last(&self) -> Option<String> {
        let lines = &self.lock().0;
        let mut candidates = lines
            .iter()
            .enumerate()
            .rev()
            .filter(|(_, line)| !line.text.trim_ascii().is_empty());
        let (index, headline) = candidates
            .clone()
            .find(|(_, line)| line.is_error)
            .or_else(|| candidates.next())?;
        let mut text = headline.shown();
        if text.ends_with(':') {
            let below = lines.iter().skip(index + 1);
            for line in below.take_while(|line| line.text.starts_with(b"  ")) {
                text = text + " " + line.shown().trim_ascii();
            }
        }
        Some(text)
    }

    pub fn clear(&self) {
        self.lock().0.clear();
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, TailLines> {
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl TailLines {
    /// Adds a record. `headline` is the index of the line that says what happened.
    pub(super) fn push_record(&mut self, severity: Severity, message: &[u8], headline: usize) {
        // Without internet access the marketplaces fail every ten minutes, which never stops oned.
        let is_error = severity == Severity::Error && !is_marketplace_failure(message);
        let count = message.split(|byte| *byte == b'\n').count();
        // The record is shorter if a redacted secret had several lines.
        let headline = headline.min(count.saturating_sub(1));
        let (first, taken) = match severity {
            _ if count <= MAX_RECORD_LINES => (0, count),
            Severity::Info | Severity::Debug => (0, 1),
            _ => (
                headline,
                SHORTENED_ERROR_LINES.min(count.saturating_sub(headline)),
            ),
        };
        let lines = message.split(|byte| *byte == b'\n').enumerate();
        for (index, line) in lines.skip(first).take(taken) {
            self.push(line, is_error && index == headline);
        }
        if taken < count {
            self.push(format!("[{} more lines]", count - taken).as_bytes(), false);
        }
    }

    fn push(&mut self, text: &[u8], is_error: bool) {
        if self.0.len() == MAX_LINES {
            let errors = self.0.iter().filter(|line| line.is_error).count();
            let oldest = self
                .0
                .iter()
                .position(|line| !line.is_error)
                .filter(|_| errors <= MAX_ERRORS)
                .unwrap_or_default();
            self.0.remove(oldest);
        }
        let text = text.get(..MAX_LINE_LENGTH).unwrap_or(text).to_owned();
        self.0.push_back(Line { text, is_error });
    }
}

fn is_marketplace_failure(message: &[u8]) -> bool {
    const FAILURE: &[u8] = b"[MKP][E]: Error monitoring marketplace";
    // The zone comes first, such as `[Z0]`.
    let start = message.get(..FAILURE.len() + 8).unwrap_or(message);
    start.windows(FAILURE.len()).any(|window| window == FAILURE)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tail(records: &[(Severity, &str)]) -> Tail {
        let tail = Tail::default();
        for (severity, message) in records {
            tail.lock().push_record(*severity, message.as_bytes(), 0);
        }
        tail
    }

    #[test]
    fn the_last_error_is_the_reason_of_an_exit() {
        let configuration = format!("[Z0][ONE][I]: Configuration{}", "\nKEY=1".repeat(200));
        let marketplace = "[Z0][MKP][E]: Error monitoring marketplace 0: socket.rb:1\nfrom monitor:1";
        let list = "[E] [SRV]: requirements are not met:\n  - no appliance\n  - no TPROXY";
        for (records, last) in [
            (
                [
                    (Severity::Error, "Error bootstrapping database."),
                    (Severity::Info, &configuration),
                ],
                "Error bootstrapping database.",
            ),
            (
                [
                    (Severity::Error, "[Z0][ONE][E]: Driver timeout"),
                    (Severity::Error, marketplace),
                ],
                "[Z0][ONE][E]: Driver timeout",
            ),
            (
                [(Severity::Error, list), (Severity::Info, "[I] [SRV]: Stopped")],
                "[E] [SRV]: requirements are not met: - no appliance - no TPROXY",
            ),
            (
                [(Severity::Info, "the last words"), (Severity::Info, " ")],
                "the last words",
            ),
        ] {
            assert_eq!(tail(&records).last().as_deref(), Some(last), "{records:?}");
        }
    }

    #[test]
    fn long_records_are_shortened() {
        struct Case<'a> {
            severity: Severity,
            record: &'a str,
            headline: usize,
            lines: &'a [&'a str],
        }
        let configuration = format!("[Z0][ONE][I]: Configuration{}", "\nKEY=1".repeat(200));
        let trace = format!(
            "undefined method 'x' for nil{}",
            "\n    from a.rb:7:in 'b'".repeat(60)
        );
        let cases = [
            Case {
                severity: Severity::Info,
                record: configuration.as_str(),
                headline: 0,
                lines: &["[Z0][ONE][I]: Configuration", "[200 more lines]"],
            },
            Case {
                severity: Severity::Error,
                record: &trace,
                headline: 0,
                lines: &[
                    "undefined method 'x' for nil",
                    "    from a.rb:7:in 'b'",
                    "    from a.rb:7:in 'b'",
                    "[58 more lines]",
                ],
            },
            Case {
                severity: Severity::Error,
                record: "node:internal/x:1\n  throw err;\n  ^\n\nError: no module\n    at f (x:1:2)\n    at g (x:3:4)",
                headline: 4,
                lines: &[
                    "Error: no module",
                    "    at f (x:1:2)",
                    "    at g (x:3:4)",
                    "[4 more lines]",
                ],
            },
        ];
        for Case {
            severity,
            record,
            headline,
            lines,
        } in cases
        {
            let tail = Tail::default();
            tail.lock().push_record(severity, record.as_bytes(), headline);
            assert_eq!(tail.lines(), lines);
            assert_eq!(
                tail.last().as_deref(),
                lines
                    .first()
                    .copied()
                    .filter(|_| severity == Severity::Error)
                    .or(Some("[200 more lines]"))
            );
        }
    }

    #[test]
    fn errors_are_kept_longer_than_other_lines() {
        let tail = tail(&[(Severity::Error, "the cause")]);
        for _ in 0..100 {
            tail.lock().push_record(Severity::Info, b"chatter", 0);
        }
        let lines = tail.lines();
        assert_eq!((lines.len(), lines[0].as_str()), (MAX_LINES, "the cause"));
        for number in 0..100 {
            tail.lock()
                .push_record(Severity::Error, format!("{number}").as_bytes(), 0);
        }
        assert_eq!(tail.last().as_deref(), Some("99"));
        assert_eq!(tail.lines().len(), MAX_LINES);
    }
}
