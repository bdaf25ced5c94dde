//! The results as a table.

use std::collections::BTreeMap;
use std::fmt;
use std::io::Write as _;
use std::time::Duration;

use crate::faults::Fault;

/// What was seen of one fault.
#[derive(Debug, Default)]
struct Runs {
    /// Seconds without writes, one for each run.
    seconds: Vec<f64>,
    /// The same without the start of oned, which depends on the machine.
    without_start: Vec<f64>,
    /// Runs in which two front-ends wrote at the same time.
    two_writers: usize,
}

#[derive(Debug, Default)]
pub(crate) struct FailoverReport {
    runs: BTreeMap<Fault, Runs>,
    /// For each download across a stall, whether it has never ended.
    pub(crate) stranded: Vec<bool>,
}

impl FailoverReport {
    /// Adds a run. `start` is how long oned took to start, if it did. `writers` are those who wrote, in order.
    pub(crate) fn add(
        &mut self,
        fault: Fault,
        without_writes: Duration,
        start: Option<Duration>,
        writers: &[String],
    ) {
        let runs = self.runs.entry(fault).or_default();
        runs.seconds.push(without_writes.as_secs_f64());
        runs.without_start.push(
            without_writes
                .saturating_sub(start.unwrap_or_default())
                .as_secs_f64(),
        );
        runs.two_writers += usize::from(is_mixed(writers));
        print(&format!(
            "{}, run {}: {:.1} s without writes",
            fault.title(),
            runs.seconds.len(),
            without_writes.as_secs_f64()
        ));
    }

    /// The longest time without writes, in seconds.
    pub(crate) fn longest(&self, fault: Fault) -> f64 {
        self.runs
            .get(&fault)
            .map_or(f64::NAN, |runs| percentile(&runs.seconds, 100))
    }

    pub(crate) fn two_writers(&self) -> usize {
        self.runs.values().map(|runs| runs.two_writers).sum()
    }
}

/// Whether somebody wrote again after another one had begun. In one run, the active front-end changes at most once.
fn is_mixed(writers: &[String]) -> bool {
    writers.len() > 2
}

/// By the nearest rank.
fn percentile(values: &[f64], percent: usize) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let index = (sorted.len() * percent).div_ceil(100).saturating_sub(1);
    sorted.get(index).copied().unwrap_or_default()
}

impl fmt::Display for FailoverReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "| seconds without writes | runs | median | 95 % | longest | goal (95 %) | 95 % without oned's start | two writers |"
        )?;
        writeln!(f, "|---|--:|--:|--:|--:|--:|--:|--:|")?;
        for (fault, runs) in &self.runs {
            let goal = fault
                .goal()
                .map_or_else(|| "–".to_owned(), |goal| format!("≤ {goal}"));
            writeln!(
                f,
                "| {} | {} | {:.1} | {:.1} | {:.1} | {goal} | {:.1} | {} |",
                fault.title(),
                runs.seconds.len(),
                percentile(&runs.seconds, 50),
                percentile(&runs.seconds, 95),
                percentile(&runs.seconds, 100),
                percentile(&runs.without_start, 95),
                runs.two_writers
            )?;
        }
        if !self.stranded.is_empty() {
            let ended = self.stranded.iter().filter(|is_stranded| !**is_stranded).count();
            writeln!(
                f,
                "\n{ended} of {} downloads across a stall have ended.",
                self.stranded.len()
            )?;
        }
        Ok(())
    }
}

/// Prints a line. A closed standard output is no error.
pub(crate) fn print(text: &str) {
    let _ = writeln!(std::io::stdout().lock(), "{text}");
}

#[test]
fn percentiles_are_of_runs_that_were_seen() {
    let mut report = FailoverReport::default();
    let writers = |addresses: &str| addresses.split(' ').map(str::to_owned).collect::<Vec<_>>();
    for tenths in 1..=20 {
        report.add(
            Fault::Killed,
            Duration::from_millis(tenths * 100),
            Some(Duration::from_millis(100)),
            &writers("a b"),
        );
    }
    report.add(Fault::Frozen, Duration::from_secs(9), None, &writers("a b a"));
    assert_eq!(
        report.to_string().lines().skip(2).collect::<Vec<_>>(),
        [
            "| PID 1 killed | 20 | 1.0 | 1.9 | 2.0 | ≤ 7 | 1.8 | 0 |",
            "| front-end stands still | 1 | 9.0 | 9.0 | 9.0 | ≤ 13 | 9.0 | 1 |"
        ]
    );
}
