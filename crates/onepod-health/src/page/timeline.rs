//! The start as a chart: a row for each stage and service, a bar for each run, over the seconds since onepod started.

use std::cmp::Ordering;
use std::iter::successors;

use maud::{Markup, html};
use onepod_os::format;
use onepod_status::{Bar, BarKind};

use super::graph::{as_f64, pixels};

/// Width of one letter of the names, in pixels: 12 px in a monospaced font.
const LETTER_WIDTH: f64 = 7.25;

const ROW_HEIGHT: f64 = 23.0;

const BAR_HEIGHT: f64 = 13.0;

const CHART_WIDTH: f64 = 640.0;

/// Space right of the bars, for the longest label.
const LABEL_WIDTH: f64 = 128.0;

const SCALE_HEIGHT: f64 = 24.0;

/// The chart as SVG. Open bars end at `now`, in seconds since onepod started.
pub(super) fn draw(bars: &[Bar], now: f64) -> Markup {
    let rows = rows(bars);
    let end = bars.iter().map(|bar| end(bar, now)).fold(0.001, f64::max);
    let letters = rows.iter().map(|(name, _)| name.chars().count()).max();
    let left = LETTER_WIDTH * as_f64(letters.unwrap_or(0)) + 14.0;
    let width = (left + CHART_WIDTH + LABEL_WIDTH).round();
    let height = SCALE_HEIGHT + ROW_HEIGHT * as_f64(rows.len()) + 4.0;
    let x = |seconds: f64| left + seconds / end * CHART_WIDTH;
    let step = step(end);
    html! {
        svg.timeline role="img" aria-labelledby="timeline-title timeline-desc" viewBox={ "0 0 " (width) " " (height) } width=(width) height=(height) {
            title #timeline-title { "Start timeline" }
            desc #timeline-desc { (describe(bars)) }
            @for tick in successors(Some(0.0), |tick| Some(tick + step)).take_while(|tick| *tick <= end) {
                path.grid d={ "M" (pixels(x(tick))) " " (SCALE_HEIGHT) "V" (pixels(height - 4.0)) } {}
                text.tick x=(pixels(x(tick))) y="15" { (scale_text(tick, step)) }
            }
            @for (row, (name, runs)) in rows.iter().enumerate() {
                @let top = SCALE_HEIGHT + ROW_HEIGHT * as_f64(row);
                @let baseline = pixels(top + ROW_HEIGHT / 2.0 + 4.0);
                text.name x=(pixels(left - 10.0)) y=(baseline) { (name) }
                @for bar in runs {
                    @let start = x(bar.begins);
                    @let length = x(end_of(bar, now)) - x(bar.begins);
                    rect class={ "bar " (class(bar)) } x=(pixels(start)) y=(pixels(top + (ROW_HEIGHT - BAR_HEIGHT) / 2.0))
                        width=(pixels(length.max(3.0))) height=(BAR_HEIGHT) rx="3" {}
                }
                @if let Some(last) = runs.last() {
                    @let right = x(end_of(last, now)).max(x(last.begins) + 3.0);
                    text.took x=(pixels(right + 7.0)) y=(baseline) { (label(last, runs.len(), now)) }
                }
            }
        }
    }
}

/// Groups the bars by name, in the order of the first bar.
fn rows(bars: &[Bar]) -> Vec<(&str, Vec<&Bar>)> {
    let mut rows: Vec<(&str, Vec<&Bar>)> = Vec::new();
    for bar in bars {
        let same = |(name, runs): &&mut (&str, Vec<&Bar>)| {
            // A stage and a task may have the same name.
            *name == bar.name && runs.first().is_some_and(|first| first.kind == bar.kind)
        };
        match rows.iter_mut().find(same) {
            Some((_, runs)) => runs.push(bar),
            None => rows.push((&bar.name, vec![bar])),
        }
    }
    // Stages before services, then by start time.
    let key = |runs: &[&Bar]| runs.first().map(|bar| (bar.kind == BarKind::Service, bar.begins));
    rows.sort_by(|(_, a), (_, b)| key(a).partial_cmp(&key(b)).unwrap_or(Ordering::Equal));
    rows
}

fn end_of(bar: &Bar, now: f64) -> f64 {
    end(bar, now).max(bar.begins)
}

fn end(bar: &Bar, now: f64) -> f64 {
    bar.ready.or(bar.failed).unwrap_or(now)
}

fn class(bar: &Bar) -> &'static str {
    match (bar.ready, bar.failed, bar.kind) {
        (None, Some(_), _) => "failed",
        (None, None, _) => "open",
        (Some(_), _, BarKind::Stage) => "stage",
        (Some(_), _, BarKind::Service) => "service",
    }
}

/// Label of the last bar of a row.
fn label(bar: &Bar, runs: usize, now: f64) -> String {
    let seconds = format::seconds(end_of(bar, now) - bar.begins);
    let how = match (bar.ready, bar.failed) {
        (Some(_), _) if runs > 1 => format!(", run {runs}"),
        (Some(_), _) => String::new(),
        (None, Some(_)) => ", failed".to_owned(),
        (None, None) => ", not ready yet".to_owned(),
    };
    seconds + &how
}

/// The chart in words, for screen readers.
fn describe(bars: &[Bar]) -> String {
    let sentences: Vec<String> = bars
        .iter()
        .map(|bar| {
            let name = &bar.name;
            let begins = bar.begins;
            match (bar.ready, bar.failed) {
                (Some(at), _) => format!("{name} started at {begins:.2} s and was ready at {at:.2} s"),
                (None, Some(at)) => format!("{name} started at {begins:.2} s and failed at {at:.2} s"),
                (None, None) => format!("{name} started at {begins:.2} s and is not ready yet"),
            }
        })
        .collect();
    sentences.join("; ")
}

/// A round distance between two marks of the scale, for about six marks.
fn step(end: f64) -> f64 {
    let mut step = 0.001;
    loop {
        for factor in [1.0, 2.0, 5.0] {
            if end / (step * factor) <= 7.0 {
                return step * factor;
            }
        }
        step *= 10.0;
    }
}

fn scale_text(seconds: f64, step: f64) -> String {
    if step < 1.0 {
        let digits = if step < 0.01 {
            3
        } else if step < 0.1 {
            2
        } else {
            1
        };
        format!("{seconds:.digits$} s")
    } else {
        format!("{seconds:.0} s")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bar(name: &str, kind: BarKind, times: (f64, Option<f64>, Option<f64>)) -> Bar {
        Bar {
            name: name.to_owned(),
            kind,
            begins: times.0,
            ready: times.1,
            failed: times.2,
        }
    }

    #[test]
    fn the_scale_has_round_marks() {
        for (end, wanted) in [
            (0.004, 0.001),
            (0.5, 0.1),
            (5.8, 1.0),
            (61.0, 10.0),
            (400.0, 100.0),
        ] {
            assert!((step(end) - wanted).abs() < 1e-9, "{end}: {}", step(end));
        }
        assert_eq!(
            (
                scale_text(0.2, 0.1),
                scale_text(0.03, 0.01),
                scale_text(10.0, 10.0)
            ),
            ("0.2 s".to_owned(), "0.03 s".to_owned(), "10 s".to_owned())
        );
    }

    #[test]
    fn runs_of_one_service_share_a_row_with_one_label() {
        let bars = [
            bar("oned", BarKind::Service, (1.0, None, Some(1.5))),
            bar("layout", BarKind::Stage, (0.1, Some(0.2), None)),
            bar("oned", BarKind::Service, (2.0, Some(7.0), None)),
            bar("slow", BarKind::Service, (7.0, None, None)),
            bar("layout", BarKind::Service, (8.0, Some(8.5), None)),
        ];
        let names: Vec<(&str, usize)> = rows(&bars)
            .iter()
            .map(|(name, runs)| (*name, runs.len()))
            .collect();
        assert_eq!(names, [("layout", 1), ("oned", 2), ("slow", 1), ("layout", 1)]);
        assert_eq!(label(&bars[2], 2, 9.0), "5.0 s, run 2");
        assert_eq!(label(&bars[3], 1, 9.0), "2.0 s, not ready yet");
        assert_eq!(label(&bars[0], 1, 9.0), "500 ms, failed");
        let svg = draw(&bars, 9.0).into_string();
        assert_eq!(svg.matches("<rect").count(), 5);
    }
}
