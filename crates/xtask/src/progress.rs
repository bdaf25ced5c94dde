//! What a command prints: its steps with their durations, and a table at the end. Only results go to standard output, because workflows
//! capture it.
#![expect(clippy::print_stderr, reason = "a command's terminal is its user interface")]

mod summary;

use std::fs;
use std::panic::resume_unwind;
use std::path::Path;
use std::process::ExitCode;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Error, Result, anyhow};

pub(crate) use summary::Counts;
use summary::{Row, table};

#[derive(Debug)]
pub(crate) struct Progress {
    since: Instant,
    begun: usize,
    /// The number of steps, if the command knows it.
    expected: Option<usize>,
    rows: Vec<Row>,
}

impl Progress {
    pub(crate) fn start() -> Self {
        Self {
            since: Instant::now(),
            begun: 0,
            expected: None,
            rows: Vec::new(),
        }
    }

    /// Makes every step print how many there are.
    pub(crate) fn expect_steps(&mut self, count: usize) {
        self.expected = Some(count);
    }

    /// Runs a step that all later ones need: its error ends the command.
    pub(crate) fn step<T>(&mut self, name: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
        self.begin(name);
        let since = Instant::now();
        let value = work().map_err(|error| error.context(format!("step \"{name}\"")))?;
        self.done(name, since.elapsed(), Counts::default(), String::new());
        Ok(value)
    }

    /// Runs a step in a thread, and other steps meanwhile. It waits for both even if one fails, so that no process is left running.
    pub(crate) fn beside<A: Send, B>(
        &mut self,
        name: &str,
        work: impl FnOnce() -> Result<A> + Send,
        steps: impl FnOnce(&mut Self) -> Result<B>,
    ) -> Result<(A, B)> {
        let name = &format!("{name}, in parallel");
        self.begin(name);
        let since = Instant::now();
        let (first, second) = thread::scope(|scope| {
            let thread = scope.spawn(|| work().map(|value| (value, since.elapsed())));
            let second = steps(self);
            (thread.join(), second)
        });
        let second = second?;
        let first = first.unwrap_or_else(|_| Err(anyhow!("its thread panicked")));
        let (first, elapsed) = first.map_err(|error| error.context(format!("step \"{name}\"")))?;
        self.done(name, elapsed, Counts::default(), String::new());
        Ok((first, second))
    }

    /// Runs two sequences of steps at the same time, and waits for both.
    pub(crate) fn both<A: Send, B>(
        &mut self,
        first: impl FnOnce(&mut Self) -> A + Send,
        second: impl FnOnce(&mut Self) -> B,
    ) -> (A, B) {
        let mut other = Self {
            since: self.since,
            ..Self::start()
        };
        let values = thread::scope(|scope| {
            let first = scope.spawn(|| first(&mut other));
            let second = second(self);
            (first.join().unwrap_or_else(|panic| resume_unwind(panic)), second)
        });
        self.rows.append(&mut other.rows);
        values
    }

    /// Runs a step of tests: an error is a failed test, and the command continues. True when all tests passed.
    pub(crate) fn test(&mut self, name: &str, work: impl FnOnce() -> Result<Counts>) -> bool {
        self.begin(name);
        let since = Instant::now();
        let (counts, remark) = match work() {
            Ok(counts) => (counts, String::new()),
            Err(error) => {
                complain(&error);
                (Counts::FAILED, remark(&format!("{error:#}")))
            }
        };
        let passed = counts.failed == 0;
        self.done(name, since.elapsed(), counts, remark);
        passed
    }

    /// The same for a step that is one test.
    pub(crate) fn check(&mut self, name: &str, work: impl FnOnce() -> Result<()>) -> bool {
        self.test(name, || work().map(|()| Counts::PASSED))
    }

    /// Prints an error, and counts the step as failed that cannot run because of it.
    pub(crate) fn give_up(&mut self, error: &Error, name: &str, because: &str) {
        complain(error);
        self.not_tried(name, because);
    }

    /// Counts a step as failed that cannot run because of an earlier one.
    pub(crate) fn not_tried(&mut self, name: &str, because: &str) {
        self.begun += 1;
        self.done(
            name,
            Duration::ZERO,
            Counts::FAILED,
            format!("not tried: {because}"),
        );
    }

    /// Counts a step that is left out on purpose.
    pub(crate) fn skip(&mut self, name: &str, why: &str) {
        self.begun += 1;
        self.done(name, Duration::ZERO, Counts::skipped(why), String::new());
    }

    fn begin(&mut self, name: &str) {
        self.begun += 1;
        eprintln!("[{}] {}{name} …", clock(self.since.elapsed()), self.number());
    }

    fn number(&self) -> String {
        self.expected
            .map_or_default(|expected| format!("{}/{expected} ", self.begun))
    }

    fn done(&mut self, name: &str, elapsed: Duration, counts: Counts, remark: String) {
        let seconds = elapsed.as_secs_f64();
        let outcome = match (counts.failed, counts.passed, counts.skipped) {
            (1.., ..) => format!("FAILED in {seconds:.1} s"),
            (0, 0, 1..) => format!("skipped, {}", counts.skip_reasons.join(", ")),
            _ => format!("done in {seconds:.1} s"),
        };
        eprintln!("[{}] {name}: {outcome}", clock(self.since.elapsed()));
        self.rows.push(Row {
            name: name.to_owned(),
            seconds,
            counts,
            remark,
        });
    }

    /// The sum of the tests so far.
    pub(crate) fn total(&self) -> Counts {
        table(&self.rows, self.since.elapsed()).1
    }

    /// Prints the table of the steps and the sum of the tests, and returns the exit status of the command.
    pub(crate) fn finish(&self) -> ExitCode {
        let (text, total) = table(&self.rows, self.since.elapsed());
        say(&format!("\n{text}"));
        ExitCode::from(u8::from(total.failed > 0))
    }
}

/// Prints a result.
#[expect(
    clippy::print_stdout,
    reason = "the only place, so that no progress ends up in a result"
)]
pub(crate) fn say(text: &str) {
    println!("{text}");
}

/// Prints anything else, to standard error.
pub(crate) fn aside(text: &str) {
    eprintln!("{text}");
}

/// Reports that a command is still running, with the last line of its log.
pub(crate) fn still_running(command: &str, elapsed: Duration, log: &Path) {
    let text = fs::read_to_string(log).unwrap_or_default();
    let shorten = |text: &str| text.trim().chars().take(100).collect::<String>();
    let last = text.lines().rev().map(shorten).find(|line| !line.is_empty());
    eprintln!(
        "        {} s `{}`: {}",
        elapsed.as_secs(),
        command.split(' ').take(2).collect::<Vec<_>>().join(" "),
        last.unwrap_or_default()
    );
}

/// Prints an error with its causes.
pub(crate) fn complain(error: &Error) {
    eprintln!("error: {error:#}");
}

fn clock(elapsed: Duration) -> String {
    format!("{:>2}:{:02}", elapsed.as_secs() / 60, elapsed.as_secs() % 60)
}

/// Shortens an error to its first line, which names the command, and its last, where programs write the reason.
fn remark(error: &str) -> String {
    let shorten = |line: &str| line.trim().chars().take(200).collect::<String>();
    let mut lines = error.lines().filter(|line| !line.trim().is_empty()).map(shorten);
    let first = lines.next().unwrap_or_default();
    match lines.next_back() {
        Some(last) => format!("{first} … {last}"),
        None => first,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn a_parallel_step_runs_during_the_others_and_reports_its_error() {
        let mut progress = Progress::start();
        let (sender, receiver) = channel();
        let both = progress.beside(
            "receive",
            move || Ok(receiver.recv_timeout(Duration::from_mins(1))?),
            |progress| progress.step("send", || Ok(sender.send(7)?)),
        );
        assert_eq!(both.unwrap(), (7, ()));
        let failed = progress.beside("fetch", || Err::<(), _>(anyhow!("refused")), |_| Ok(()));
        assert_eq!(
            format!("{:#}", failed.unwrap_err()),
            "step \"fetch, in parallel\": refused"
        );
    }

    #[test]
    fn a_failure_in_either_of_two_sequences_fails_the_command() {
        for failing in ["first", "second"] {
            let mut progress = Progress::start();
            let meeting = std::sync::Barrier::new(2);
            let run = |name, progress: &mut Progress| {
                meeting.wait();
                progress.test(name, || {
                    Ok(if name == failing {
                        Counts::FAILED
                    } else {
                        Counts::PASSED
                    })
                })
            };
            let passed = progress.both(
                |progress| run("first", progress),
                |progress| run("second", progress),
            );
            assert_eq!(passed, (failing != "first", failing != "second"));
            assert_eq!(progress.finish(), ExitCode::FAILURE);
        }
    }

    #[test]
    fn a_remark_has_the_command_and_the_reason() {
        assert_eq!(
            remark(
                "`load a.tar` failed (exit status: 1); the end of load.log:\nunpacking\nctr: no space left on device\n\n"
            ),
            "`load a.tar` failed (exit status: 1); the end of load.log: … ctr: no space left on device"
        );
        assert_eq!(remark("there is no Go"), "there is no Go");
        assert_eq!(remark(""), "");
    }
}
