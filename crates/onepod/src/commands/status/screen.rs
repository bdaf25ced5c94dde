//! Renders the status for a person at a terminal: the summary, and of the tables only the rows that are not in order.

use jiff::{SignedDuration, Timestamp};
use onepod_os::format::count;
use onepod_status::declared::DeclaredObjectView;
use onepod_status::report::StatusReport;
use onepod_status::summary::{Finding, Summary};
use onepod_status::view::Status;
use onepod_status::zones::ZoneState;
use onepod_status::{ErrorView, ServiceState};

use super::{facts, tables};
use crate::commands::advice;
use crate::commands::table::{Colour, Table, cell, paint, wrap};
use crate::commands::terminal::View;

/// An older error is history, unless a finding still has it.
const ERROR_NEWS_TIME: SignedDuration = SignedDuration::from_hours(1);

/// The source of the errors of the lease and of the proxy.
const DATABASE: &str = "database";

pub(super) fn render(report: &StatusReport, now: Timestamp, view: View) -> String {
    let view = view.readable();
    let status = &report.status;
    let summary = Summary::new(report, now);
    let mut top = tables::headline(status, now, view);
    for finding in &summary.findings {
        top += &tables::finding(finding.severity, finding.standalone_text(), view);
    }
    for (label, text) in summary.known_facts().cloned().chain(facts::all(report, now)) {
        top += &tables::fact(label, &text, view);
    }
    let zones = status.zones.iter().filter(|zone| zone.state != ZoneState::InSync);
    let is_news = |error: &&ErrorView| is_news(error, status, &summary, now);
    let is_unsaid = |object: &DeclaredObjectView| {
        let reason = object.reason.as_deref().unwrap_or_default();
        !has_said(&summary, &format!(": {}: {reason}. ", object.path))
    };
    tables::paragraphs([
        top,
        out_of_order(status, &summary, view),
        tables::datastores(status, view),
        tables::missing_files(report, view),
        tables::unused_image_files(&report.storage, view),
        tables::declared_objects(status, is_unsaid, view),
        tables::zones(zones, view),
        tables::errors(status.errors.iter().filter(is_news), now, view),
        pointer_to_the_rest(status, now, view),
    ])
}

fn has_said(summary: &Summary, text: &str) -> bool {
    summary
        .findings
        .iter()
        .any(|finding| finding.standalone_text().contains(text))
}

fn is_in_order(state: ServiceState) -> bool {
    use ServiceState::{Absent, Done, Off, Ready, Standby};
    matches!(state, Ready | Done | Standby | Off | Absent)
}

/// The services and tasks that are not in order, unless a finding has their cause.
fn out_of_order(status: &Status, summary: &Summary, view: View) -> String {
    let mut table = Table::new(["NOT IN ORDER", "STATE", "CAUSE"], &[]);
    for unit in status.services.iter().filter(|unit| !is_in_order(unit.state)) {
        let cause = unit.cause_with_line().unwrap_or_default();
        let is_subject = |text: &str| {
            text.strip_prefix(&unit.name)
                .is_some_and(|rest| rest.starts_with(':'))
        };
        let mut texts = summary.findings.iter().map(Finding::standalone_text);
        if !texts.any(|text| is_subject(text) && text.contains(&cause)) {
            table.push([cell(&unit.name), tables::state(unit.state), cell(cause)]);
        }
    }
    table.render(view)
}

/// The errors of a unit or a database that still fails only repeat its present cause.
fn is_news(error: &ErrorView, status: &Status, summary: &Summary, now: Timestamp) -> bool {
    let mut units = status.services.iter();
    let is_unit_failing = units.any(|unit| unit.name == error.source && !is_in_order(unit.state));
    let is_database_failing = error.source == DATABASE
        && status
            .database
            .as_ref()
            .is_some_and(|database| database.cause.is_some());
    now.duration_since(error.time) < ERROR_NEWS_TIME
        && !is_unit_failing
        && !is_database_failing
        && !has_said(summary, &error.text)
}

fn pointer_to_the_rest(status: &Status, now: Timestamp, view: View) -> String {
    let older = status
        .errors
        .iter()
        .filter(|error| now.duration_since(error.time) >= ERROR_NEWS_TIME);
    let rest = match older.count() {
        0 => "services, timers and stages".to_owned(),
        older => format!(
            "services, timers, stages and {}",
            count(older, "older error", "older errors")
        ),
    };
    let text = advice::for_reader(&format!("`onepod status --all` also shows {rest}."));
    let lines = wrap(&text, view.width.unwrap_or(usize::MAX));
    lines
        .iter()
        .map(|line| paint(line, Colour::Dim, view) + "\n")
        .collect()
}
