//! The first section of the page: problems, hosts, virtual machines, the last backup and the disks.

use maud::{Markup, html};
use onepod_status::summary::{Finding, Severity, Summary};

pub(super) fn render(summary: &Summary) -> Markup {
    let (above, below) = summary.split(|_| 1);
    html! {
        (findings(above))
        dl { @for (label, text) in &summary.facts { dt { (label) } dd { (text) } } }
        @if !below.is_empty() { h3 { "More problems" } (findings(below)) }
    }
}

fn findings(findings: &[Finding]) -> Markup {
    html! {
        ul.findings {
            @for finding in findings { li class=(class(finding.severity)) { (with_commands(&finding.text)) } }
        }
    }
}

fn class(severity: Severity) -> &'static str {
    match severity {
        Severity::Critical => "bad",
        Severity::Warning => "warn",
        Severity::Good => "good",
        _ => "busy",
    }
}

/// Messages have their commands between backticks.
fn with_commands(text: &str) -> Markup {
    html! {
        @for (index, part) in text.split('`').enumerate() {
            @if index % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}
