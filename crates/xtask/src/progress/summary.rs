//! The results of a command's steps, and the table that it ends with.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::time::Duration;

/// How many of the slowest tests are named.
const SLOWEST_TESTS: usize = 10;

/// A finished step.
#[derive(Debug)]
pub(super) struct Row {
    pub(super) name: String,
    pub(super) seconds: f64,
    pub(super) counts: Counts,
    pub(super) remark: String,
}

/// Results of tests, with the names of failed ones if they are known.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) passed: u64,
    pub(crate) failed: u64,
    /// Tests that need something that this machine or cluster does not have.
    pub(crate) skipped: u64,
    pub(crate) failures: Vec<String>,
    /// Of the failed tests that name one.
    pub(crate) causes: Vec<String>,
    pub(crate) skip_reasons: Vec<String>,
    /// The tests that were skipped, wholly or in part, for want of real OpenNebula.
    pub(crate) without_real_packages: BTreeSet<String>,
    pub(crate) durations: Vec<(Duration, String)>,
}

impl Counts {
    /// For a step that is one test.
    pub(crate) const PASSED: Self = Self::passed(1);
    pub(crate) const FAILED: Self = Self::of(0, 1);

    pub(crate) const fn passed(passed: u64) -> Self {
        Self::of(passed, 0)
    }

    pub(crate) fn skipped(reason: &str) -> Self {
        Self {
            skipped: 1,
            skip_reasons: vec![reason.to_owned()],
            ..Self::default()
        }
    }

    const fn of(passed: u64, failed: u64) -> Self {
        Self {
            passed,
            failed,
            skipped: 0,
            failures: Vec::new(),
            causes: Vec::new(),
            skip_reasons: Vec::new(),
            without_real_packages: BTreeSet::new(),
            durations: Vec::new(),
        }
    }
}

impl std::ops::AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.passed += other.passed;
        self.failed += other.failed;
        self.skipped += other.skipped;
        self.failures.extend(other.failures);
        self.causes.extend(other.causes);
        self.skip_reasons.extend(other.skip_reasons);
        self.without_real_packages.extend(other.without_real_packages);
        self.durations.extend(other.durations);
    }
}

pub(super) fn table(rows: &[Row], elapsed: Duration) -> (String, Counts) {
    let names = rows.iter().map(|row| row.name.chars().count());
    let width = names.max().unwrap_or(0).max(4);
    let mut total = Counts::default();
    let mut text = format!("{:width$}   seconds  passed  failed skipped\n", "step");
    for row in rows {
        let Row {
            name,
            seconds,
            counts,
            remark,
        } = row;
        total += counts.clone();
        let line = format!(
            "{name:width$} {seconds:>9.1} {:>7} {:>7} {:>7} {remark}",
            counts.passed, counts.failed, counts.skipped
        );
        let _ = writeln!(text, "{}", line.trim_end());
    }
    let _ = writeln!(text, "{:width$} {:>9.1}", "all", elapsed.as_secs_f64());

    total.durations.sort_by(|one, other| other.cmp(one));
    let slowest = total.durations.iter().take(SLOWEST_TESTS);
    let slowest = slowest.map(|(time, name)| format!("{:>7.1} s  {name}\n", time.as_secs_f64()));
    let skipped = rows.iter().flat_map(|row| {
        let reasons = row.counts.skip_reasons.iter();
        reasons.map(|reason| format!("SKIPPED {}: {reason}\n", row.name))
    });
    // Repeated at the end, because some systems keep only the end of a log.
    let failed = rows.iter().filter(|row| row.counts.failed > 0).map(|row| {
        let names = match row.counts.failures.as_slice() {
            [] => row.remark.clone(),
            names => names.join(", "),
        };
        format!("FAILED {}: {names}\n", row.name)
    });
    for (title, lines) in [
        ("slowest tests\n", slowest.collect::<String>()),
        ("", skipped.collect()),
        ("", total.causes.iter().flat_map(|cause| [cause, "\n"]).collect()),
        ("", failed.collect()),
    ] {
        if !lines.is_empty() {
            let _ = write!(text, "\n{title}{lines}");
        }
    }
    let _ = write!(
        text,
        "\n{} passed, {} failed, {} skipped",
        total.passed, total.failed, total.skipped
    );
    (text, total)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_ends_with_slow_skipped_and_failed_tests_and_the_sum() {
        let row = |name: &str, counts, remark: &str| Row {
            name: name.to_owned(),
            seconds: 1.25,
            counts,
            remark: remark.to_owned(),
        };
        let crates = Counts {
            failures: vec!["a".to_owned(), "b".to_owned()],
            causes: vec!["b: no answer".to_owned()],
            durations: vec![
                (Duration::from_secs(1), "a".to_owned()),
                (Duration::from_secs(12), "b".to_owned()),
            ],
            ..Counts::of(40, 2)
        };
        let rows = [
            row("format", Counts::PASSED, ""),
            row("scripts", Counts::skipped("without shellcheck"), ""),
            row("crates", crates, ""),
            row("scenarios", Counts::FAILED, "not tried: no image"),
        ];
        let (text, total) = table(&rows, Duration::from_secs(9));
        assert_eq!((total.passed, total.failed), (41, 3));
        assert_eq!(text, include_str!("table.txt").trim_end());
    }
}
