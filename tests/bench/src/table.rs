//! A measurement as a Markdown table, with the ratio of each figure to the first one.

use std::fmt;
use std::io::Write as _;

use crate::stats::{median, percentile};

/// The same quantity of several programs.
#[derive(Debug)]
pub(crate) struct Table {
    pub(crate) title: String,
    /// The sample, the load, and what is left out.
    pub(crate) method: String,
    pub(crate) unit: &'static str,
    pub(crate) goal: Option<String>,
    /// The ratios are to the first line.
    pub(crate) lines: Vec<Line>,
}

#[derive(Debug)]
pub(crate) struct Line {
    pub(crate) program: String,
    pub(crate) figure: f64,
    pub(crate) remark: String,
}

impl Line {
    /// The median, with the spread as its remark.
    pub(crate) fn of_sample(program: &str, sample: Option<&Vec<f64>>) -> Self {
        let sample = sample.map_or_default(Vec::as_slice);
        let spread = format!("{:.2} to {:.2}", percentile(sample, 0), percentile(sample, 100));
        Self::new(program, median(sample), spread)
    }

    pub(crate) fn new(program: impl Into<String>, figure: f64, remark: impl Into<String>) -> Self {
        Self {
            program: program.into(),
            figure,
            remark: remark.into(),
        }
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "### {}\n", self.title)?;
        writeln!(f, "{}", self.method)?;
        if let Some(goal) = &self.goal {
            writeln!(f, "Goal: {goal}.")?;
        }
        writeln!(f, "\n| | {} | ratio | |\n|---|--:|--:|---|", self.unit)?;
        let first = self.lines.first().map_or(0.0, |line| line.figure);
        for line in &self.lines {
            let figure = format_figure(line.figure);
            let ratio = if first > 0.0 {
                format!("{:.2}", line.figure / first)
            } else {
                "–".to_owned()
            };
            writeln!(f, "| {} | {figure} | {ratio} | {} |", line.program, line.remark)?;
        }
        Ok(())
    }
}

/// Three significant digits, and commas between thousands.
pub(crate) fn format_figure(figure: f64) -> String {
    let text = match figure.abs() {
        size if size < 1.0 => format!("{figure:.3}"),
        size if size < 10.0 => format!("{figure:.2}"),
        size if size < 100.0 => format!("{figure:.1}"),
        _ => format!("{figure:.0}"),
    };
    let (whole, rest) = text.split_at(text.find('.').unwrap_or(text.len()));
    let mut grouped = String::new();
    for (index, digit) in whole.chars().enumerate() {
        if index > 0 && (whole.len() - index) % 3 == 0 {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    grouped + rest
}

/// Prints a line. A closed standard output is no error.
pub(crate) fn print(text: &str) {
    let _ = writeln!(std::io::stdout().lock(), "{text}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ratios_are_to_the_first_line() {
        let table = Table {
            title: "Memory".to_owned(),
            method: "Eight services.".to_owned(),
            unit: "kB",
            goal: Some("≤ 8,192 kB".to_owned()),
            lines: vec![
                Line::new("onepod", 8000.0, ""),
                Line::new("supervisord", 30_800.0, "Python"),
            ],
        };
        assert_eq!(
            table.to_string(),
            "### Memory\n\nEight services.\nGoal: ≤ 8,192 kB.\n\n| | kB | ratio | |\n|---|--:|--:|---|\n\
             | onepod | 8,000 | 1.00 |  |\n| supervisord | 30,800 | 3.85 | Python |\n"
        );
    }

    #[test]
    fn figures_have_three_significant_digits() {
        let figures = [0.1234, 1.234, 12.34, 123.4, 1_234_567.0].map(format_figure);
        assert_eq!(figures, ["0.123", "1.23", "12.3", "123", "1,234,567"]);
    }
}
