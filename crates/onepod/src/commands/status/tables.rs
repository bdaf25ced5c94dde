//! Renders the tables of `onepod status`, which a pipe and `--all` get.

use std::fmt::Write as _;

use jiff::Timestamp;
use onepod_os::format::{bytes, count, mebibytes, seconds, span};
use onepod_status::declared::{DeclaredObjectView, DeclaredState};
use onepod_status::report::StatusReport;
use onepod_status::storage::StorageView;
use onepod_status::summary::{Finding, Severity, Summary};
use onepod_status::view::{Phase, Role, Status, with_line};
use onepod_status::zones::{ZoneState, ZoneView};
use onepod_status::{DatabaseLock, ErrorView, ServiceState, ServiceView, StageState};
use onepod_supervisor::services::Kind;

use super::facts;
use crate::commands::advice;
use crate::commands::table::{Cell, Colour, Table, cell, coloured, paint, wrap};
use crate::commands::terminal::{View, sanitize};

/// `--json` has all errors.
const SHOWN_ERRORS: usize = 5;

/// `--json` has all unused and missing files.
const SHOWN_FILES: usize = 10;

pub(super) fn all(report: &StatusReport, now: Timestamp, view: View) -> String {
    let StatusReport { status, storage, .. } = report;
    let parts = [
        headline(status, now, view) + &summary(report, now, view),
        services(status, now, view),
        tasks(status, now, view),
        timers(status, now, view),
        stages(status, view),
        database(status, view),
        lease(status, now, view),
        backup(report, now, view),
        remotes(status, view),
        files(status, view),
        datastores(status, view),
        missing_files(report, view),
        unused_image_files(storage, view),
        declared(status, now, view),
        zones(&status.zones, view),
        errors(status.errors.iter(), now, view),
        counts(status, storage, now),
    ];
    paragraphs(parts)
}

/// Puts an empty line between the parts that have any text.
pub(super) fn paragraphs(parts: impl IntoIterator<Item = String>) -> String {
    let parts: Vec<String> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    parts.join("\n")
}

pub(super) fn headline(status: &Status, now: Timestamp, view: View) -> String {
    let release = status.release.as_deref().unwrap_or("of unknown version");
    let (words, colour) = match (status.phase, status.ready) {
        (Phase::Running, true) if status.quiesced.is_some() => ("ready, but quiesced", Colour::Warn),
        (Phase::Running, true) => ("ready", Colour::Good),
        (Phase::Running, false) => ("not ready", Colour::Bad),
        (Phase::Standby, _) if status.role == Some(Role::Unavailable) => {
            ("standby, but cannot take over", Colour::Bad)
        }
        (Phase::Standby, _) => ("standby", Colour::Good),
        (Phase::Preparing, _) => ("preparing", Colour::Busy),
        (Phase::Stopping, _) => ("stopping", Colour::Warn),
    };
    format!(
        "{}: {}; onepod {}, up {}\n",
        paint(&format!("OpenNebula {}", sanitize(release)), Colour::Head, view),
        paint(words, colour, view),
        sanitize(&status.onepod),
        span(now.duration_since(status.started_at)),
    )
}

pub(super) fn finding(severity: Severity, text: &str, view: View) -> String {
    let colour = match severity {
        Severity::Critical => Colour::Bad,
        Severity::Warning => Colour::Warn,
        Severity::Good => Colour::Good,
        _ => Colour::Busy,
    };
    indented(&sanitize(text), colour, view)
}

pub(super) fn fact(label: &str, text: &str, view: View) -> String {
    indented(&sanitize(&format!("{label}: {text}")), Colour::Plain, view)
}

fn summary(report: &StatusReport, now: Timestamp, view: View) -> String {
    let summary = Summary::new(report, now);
    let lines = |one: &Finding| finding(one.severity, &one.text, view);
    let (above, below) = summary.split(|finding| lines(finding).lines().count());
    let above: String = above.iter().map(lines).collect();
    let mut facts: String = summary
        .facts
        .iter()
        .map(|(label, text)| fact(label, text, view))
        .collect();
    if let Some(standby) = facts::standby(report) {
        facts += &fact("Standby", &standby, view);
    }
    if below.is_empty() {
        return above + &facts;
    }
    let more = below.len();
    let heading = paint("MORE PROBLEMS", Colour::Head, view);
    let below: String = below.iter().map(lines).collect();
    format!("{above}  and {more} more below\n{facts}\n{heading}\n{below}")
}

pub(super) fn indented(text: &str, colour: Colour, view: View) -> String {
    let width = view
        .width
        .map_or(usize::MAX, |width| width.saturating_sub(2).max(8));
    wrap(&advice::for_reader(text), width)
        .iter()
        .map(|line| format!("  {}\n", paint(line, colour, view)))
        .collect()
}

fn is_task(status: &Status, name: &str) -> bool {
    status
        .plan
        .iter()
        .any(|unit| unit.name == name && unit.kind == Kind::Task)
}

pub(super) fn state(state: ServiceState) -> Cell {
    let colour = match state {
        ServiceState::Ready | ServiceState::Done => Colour::Good,
        ServiceState::Starting | ServiceState::Running => Colour::Busy,
        ServiceState::Waiting | ServiceState::Stopping => Colour::Warn,
        ServiceState::Unready | ServiceState::Backoff | ServiceState::Failed => Colour::Bad,
        ServiceState::Stopped | ServiceState::Standby | ServiceState::Off | ServiceState::Absent => {
            Colour::Dim
        }
    };
    coloured(state.name(), colour)
}

fn remark(service: &ServiceView) -> Cell {
    match (service.cause_with_line(), &service.last_exit) {
        (Some(cause), _) => cell(cause),
        (None, Some(exit)) => coloured(format!("last run: {exit}"), Colour::Dim),
        (None, None) => cell(""),
    }
}

fn services(status: &Status, now: Timestamp, view: View) -> String {
    let head = [
        "SERVICE", "STATE", "SINCE", "RESTARTS", "MEMORY", "CPU", "PID", "REMARK",
    ];
    let mut table = Table::new(head, &["PID", "CPU", "SINCE", "MEMORY"]);
    for service in status
        .services
        .iter()
        .filter(|service| !is_task(status, &service.name))
    {
        table.push([
            cell(&service.name),
            state(service.state),
            cell(span(now.duration_since(service.since))),
            failures(service.restarts),
            cell(service.memory_kib.map_or_default(mebibytes)),
            cell(
                service
                    .cpu_seconds
                    .map_or_else(String::new, |seconds| format!("{seconds:.1} s")),
            ),
            cell(service.pid.map_or_else(String::new, |pid| pid.to_string())),
            remark(service),
        ]);
    }
    table.render(view)
}

fn tasks(status: &Status, now: Timestamp, view: View) -> String {
    let mut table = Table::new(["TASK", "STATE", "SINCE", "FAILURES", "REMARK"], &["SINCE"]);
    for task in status
        .services
        .iter()
        .filter(|service| is_task(status, &service.name))
    {
        table.push([
            cell(&task.name),
            state(task.state),
            cell(span(now.duration_since(task.since))),
            cell(task.restarts.to_string()),
            remark(task),
        ]);
    }
    table.render(view)
}

fn timers(status: &Status, now: Timestamp, view: View) -> String {
    let head = ["TIMER", "NEXT RUN", "SCHEDULE", "RUNS", "FAILED", "LAST RUN"];
    let mut table = Table::new(head, &["SCHEDULE", "RUNS"]);
    for timer in &status.timers {
        let next = match (timer.state, timer.next) {
            (ServiceState::Waiting, Some(next)) => cell(format!("in {}", span(next.duration_since(now)))),
            (ServiceState::Running, _) => coloured("running", Colour::Busy),
            (state, _) => coloured(state.name(), Colour::Dim),
        };
        let last = timer.last.map(|last| {
            let ago = span(now.duration_since(last));
            format!("{ago} ago: {}", timer.outcome())
        });
        table.push([
            cell(&timer.name),
            next,
            cell(&timer.schedule),
            cell(timer.runs.to_string()),
            failures(timer.failures),
            cell(last.unwrap_or_default()),
        ]);
    }
    table.render(view)
}

fn stages(status: &Status, view: View) -> String {
    let mut table = Table::new(["STAGE", "STATE", "TIME", "REMARK"], &[]);
    for stage in &status.stages {
        let colour = match stage.state {
            StageState::Done => Colour::Good,
            StageState::Running => Colour::Busy,
            StageState::Waiting => Colour::Warn,
            StageState::Failed => Colour::Bad,
        };
        let remarks: Vec<&str> = stage
            .cause
            .iter()
            .chain(&stage.notes)
            .map(String::as_str)
            .collect();
        table.push([
            cell(&stage.name),
            coloured(stage.state.name(), colour),
            cell(seconds(stage.seconds)),
            coloured(remarks.join("; "), Colour::Warn),
        ]);
    }
    table.render(view)
}

/// A number that is of interest if it is not 0.
fn failures(number: impl Into<u64>) -> Cell {
    let number = number.into();
    let colour = if number > 0 { Colour::Warn } else { Colour::Plain };
    coloured(number.to_string(), colour)
}

fn database(status: &Status, view: View) -> String {
    let Some(database) = &status.database else {
        return String::new();
    };
    let (lock, colour) = match database.lock {
        DatabaseLock::Held => ("held by this front-end", Colour::Good),
        DatabaseLock::Lost => ("lost", Colour::Bad),
        DatabaseLock::Unknown => ("unknown", Colour::Warn),
    };
    let version = database
        .version
        .as_ref()
        .map_or_default(|version| format!(" ({version})"));
    let schema = database.schema.as_deref().unwrap_or("created by oned");
    let mut out = paint("DATABASE", Colour::Head, view) + "\n";
    // Writing to a String does not fail.
    let _ = writeln!(
        out,
        "  {}: {}",
        sanitize(&database.backend),
        sanitize(&format!("{}{version}", database.server))
    );
    let _ = writeln!(
        out,
        "  schema {}; lock {}; {}",
        sanitize(&format!("{schema} ({} at the start)", database.class)),
        paint(lock, colour, view),
        count(
            usize::try_from(database.dumps).unwrap_or(usize::MAX),
            "dump kept",
            "dumps kept"
        ),
    );
    out.extend(
        database
            .cause
            .iter()
            .map(|cause| indented(&sanitize(cause), Colour::Bad, view)),
    );
    out
}

/// Which front-end is active.
fn lease(status: &Status, now: Timestamp, view: View) -> String {
    status.lease.as_ref().map_or_else(String::new, |lease| {
        let text = indented(&sanitize(&lease.describe(now)), Colour::Plain, view);
        format!("{}\n{text}", paint("LEASE", Colour::Head, view))
    })
}

fn backup(report: &StatusReport, now: Timestamp, view: View) -> String {
    let status = &report.status;
    let Some(backup) = &status.backup else {
        return String::new();
    };
    let is_overdue = !backup.is_working() && backup.due.is_some_and(|due| due < now);
    let colour = if is_overdue { Colour::Bad } else { Colour::Plain };
    let installation = status
        .installation
        .as_ref()
        .map(|own| indented(&sanitize(&own.describe()), Colour::Plain, view));
    format!(
        "{}\n  {}\n{}{}",
        paint("BACKUP", Colour::Head, view),
        sanitize(&backup.repository),
        installation.unwrap_or_default(),
        indented(&sanitize(&backup.describe(&report.checks, now)), colour, view)
    )
}

/// The files below `remotes` that differ from the release.
pub(in crate::commands) fn remotes(status: &Status, view: View) -> String {
    let mut table = Table::new(["REMOTES", "KIND", "REMARK"], &[]);
    for difference in status.remotes.iter().flat_map(|remotes| &remotes.differences) {
        table.push([
            cell(&difference.path),
            cell(difference.kind.name()),
            cell(difference.note.as_deref().unwrap_or_default()),
        ]);
    }
    table.render(view)
}

/// The user's own files.
fn files(status: &Status, view: View) -> String {
    let mut table = Table::new(["ADDED FILES", "MODE", "FROM"], &[]);
    for file in &status.files {
        table.push([cell(&file.path), cell(&file.mode), cell(&file.origin)]);
    }
    table.render(view)
}

pub(super) fn datastores(status: &Status, view: View) -> String {
    let mut table = Table::new(["UNUSABLE DATASTORES", "ID", "PROBLEM"], &[]);
    for datastore in &status.unusable_datastores {
        table.push([
            coloured(&datastore.name, Colour::Bad),
            cell(datastore.id.to_string()),
            cell(&datastore.problem),
        ]);
    }
    table.render(view)
}

pub(super) fn missing_files(report: &StatusReport, view: View) -> String {
    let missing = &report.checks.files.missing;
    if missing.is_empty() {
        return String::new();
    }
    let mut table = Table::new(["MISSING FILE OF", "NAME", "PATH"], &[]);
    for file in missing.iter().take(SHOWN_FILES) {
        table.push([
            cell(format!("{} {}", file.object.name(), file.id)),
            cell(&file.name),
            cell(&file.path),
        ]);
    }
    table.render(view)
}

/// The largest files first.
pub(super) fn unused_image_files(storage: &StorageView, view: View) -> String {
    let mut files: Vec<_> = storage.unused_image_files.iter().collect();
    if files.is_empty() {
        return String::new();
    }
    files.sort_by_key(|(_, size)| std::cmp::Reverse(**size));
    let mut table = Table::new(["FILES WITHOUT AN IMAGE", "SIZE"], &[]);
    for (path, size) in files.iter().take(SHOWN_FILES) {
        table.push([cell(*path), cell(bytes(**size))]);
    }
    let advice = format!(
        "{} in all. After a restore, or on shared storage, such a file may be the only copy of an image: read docs/volumes.md \
         before you remove it.",
        count(files.len(), "file", "files")
    );
    table.render(view) + &indented(&advice, Colour::Warn, view)
}

fn declared_colour(state: DeclaredState) -> Colour {
    match state {
        DeclaredState::Invalid | DeclaredState::Failed => Colour::Bad,
        DeclaredState::Drifted | DeclaredState::Paused => Colour::Warn,
        DeclaredState::Pending | DeclaredState::Blocked => Colour::Busy,
        DeclaredState::InSync => Colour::Good,
    }
}

fn declared(status: &Status, now: Timestamp, view: View) -> String {
    let Some(declared) = &status.declared else {
        return String::new();
    };
    let state = paint(declared.state.name(), declared_colour(declared.state), view);
    let age = span(now.duration_since(declared.checked_at));
    format!(
        "Declared cloud: {state}, checked {age} ago\n{}",
        declared_objects(status, |_| true, view)
    )
}

/// The selected ones of the objects that are not as declared, and the warnings about the declaration.
pub(super) fn declared_objects(
    status: &Status,
    is_selected: impl Fn(&DeclaredObjectView) -> bool,
    view: View,
) -> String {
    let Some(declared) = &status.declared else {
        return String::new();
    };
    let mut table = Table::new(["NOT AS DECLARED", "STATE", "REASON"], &[]);
    for object in declared.objects.iter().filter(|object| is_selected(object)) {
        let reason = object.reason.as_deref().unwrap_or_default();
        table.push([
            cell(&object.path),
            coloured(object.state.name(), declared_colour(object.state)),
            cell(reason),
        ]);
    }
    let unlisted = match declared.differing.saturating_sub(declared.objects.len()) {
        0 => String::new(),
        count => advice::for_reader(&format!("and {count} more: see `onepod cloud plan`\n")),
    };
    let mut warnings = Table::new(["WARNINGS ABOUT THE DECLARED CLOUD"], &[]);
    for warning in &status.declared_warnings {
        warnings.push([cell(warning)]);
    }
    paragraphs([table.render(view) + &unlisted, warnings.render(view)])
}

pub(super) fn zones<'a>(zones: impl IntoIterator<Item = &'a ZoneView>, view: View) -> String {
    let mut table = Table::new(["ZONE", "STATE", "LAG", "REASON"], &[]);
    for zone in zones {
        let colour = match zone.state {
            ZoneState::InSync => Colour::Good,
            ZoneState::Behind => Colour::Busy,
            ZoneState::Diverged | ZoneState::Unknown => Colour::Bad,
        };
        let lag = zone.lag_records.zip(zone.lag_seconds);
        let lag = lag.map(|(records, seconds)| format!("{records} changes, {seconds} s"));
        let state = coloured(zone.state.name(), colour);
        table.push([
            cell(&zone.name),
            state,
            cell(lag.unwrap_or_default()),
            cell(&zone.reason),
        ]);
    }
    table.render(view)
}

/// `errors` has the oldest first.
pub(super) fn errors<'a>(
    errors: impl DoubleEndedIterator<Item = &'a ErrorView>,
    now: Timestamp,
    view: View,
) -> String {
    let mut table = Table::new(["LAST ERRORS", "SOURCE", "TIMES", "ERROR"], &["TIMES"]);
    for error in errors.rev().take(SHOWN_ERRORS) {
        table.push([
            cell(format!("{} ago", span(now.duration_since(error.time)))),
            cell(&error.source),
            cell(error.times.to_string()),
            cell(with_line(&error.text, error.last_line.as_deref())),
        ]);
    }
    table.render(view)
}

fn counts(status: &Status, storage: &StorageView, now: Timestamp) -> String {
    let dropped = storage
        .log_loss(now)
        .unwrap_or_else(|| status.log_lines_dropped.to_string());
    format!(
        "orphans reaped: {}; log lines dropped: {dropped}\n",
        status.orphans_reaped
    )
}
