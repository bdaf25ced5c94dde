//! `/status` for people: one HTML page with everything that the JSON has, for clients that accept HTML.
//!
//! The page is self-contained and read-only: no script, no external resource, no form. The templates escape all text, and the
//! Content-Security-Policy allows this style sheet only.

use axum::http::HeaderMap;
use axum::http::header::{
    ACCEPT, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, REFERRER_POLICY, REFRESH, VARY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use maud::{DOCTYPE, Markup, PreEscaped, html};
use onepod_os::format::{count, mebibytes, span};
use onepod_os::log::visible::visible;
use onepod_status::checks::ChecksView;
use onepod_status::report::StatusReport;
use onepod_status::storage::StorageView;
use onepod_status::summary::Summary;
use onepod_status::view::{Phase, Role, Status};
use onepod_status::{
    DatabaseLock, RemoteKind, RemotesReport, ServiceState, ServiceView, StageState, StageView,
};
use sha2::{Digest as _, Sha256};

mod graph;
mod summary;
mod timeline;

const STYLE: &str = include_str!("page/style.css");

/// In seconds.
const REFRESH_INTERVALS: std::ops::RangeInclusive<u32> = 1..=3600;

/// While the inventory is read, the browser reloads the page after this many seconds. The pause between two readings is longer, so
/// the reloads end with the reading.
const INVENTORY_REFRESH: u32 = 1;

/// Whether a client names HTML in `Accept`; probes and scripts do not.
pub(super) fn accepts_html(head: &HeaderMap) -> bool {
    head.get_all(ACCEPT)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(','))
        .map(|range| range.split(';').next().unwrap_or_default().trim())
        .any(|range| range.eq_ignore_ascii_case("text/html"))
}

/// The page as a response; the browser reloads it every `refresh` seconds.
pub(super) fn response(report: &StatusReport, refresh: Option<u32>) -> Response {
    let refresh = refresh.map(|seconds| seconds.clamp(*REFRESH_INTERVALS.start(), *REFRESH_INTERVALS.end()));
    let style = STANDARD.encode(Sha256::digest(STYLE));
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{style}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    );
    let head = [
        (CONTENT_TYPE, "text/html; charset=utf-8".to_owned()),
        (CONTENT_SECURITY_POLICY, policy),
        (X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
        (REFERRER_POLICY, "no-referrer".to_owned()),
        (CACHE_CONTROL, "no-store".to_owned()),
        (VARY, "accept".to_owned()),
    ];
    let awaited = report.inventory.is_reading.then_some(INVENTORY_REFRESH);
    let again = awaited
        .or(refresh)
        .map(|seconds| [(REFRESH, seconds.to_string())]);
    let now = Timestamp::now();
    (head, again, Page::new(report, now).render(refresh)).into_response()
}

/// The page at the time `now`; `refresh` decides which link to offer.
#[must_use]
pub fn render(status: &Status, now: Timestamp, refresh: Option<u32>) -> String {
    Page::new(&status.clone().into(), now).render(refresh)
}

struct Page<'a> {
    status: &'a Status,
    storage: &'a StorageView,
    checks: &'a ChecksView,
    summary: Summary,
    now: Timestamp,
}

impl<'a> Page<'a> {
    fn new(report: &'a StatusReport, now: Timestamp) -> Self {
        Self {
            status: &report.status,
            storage: &report.storage,
            checks: &report.checks,
            summary: Summary::new(report, now),
            now,
        }
    }

    fn render(&self, refresh: Option<u32>) -> String {
        // The templates leave control characters alone, and have none of their own.
        visible(&self.document(refresh).into_string()).into_owned()
    }

    fn document(&self, refresh: Option<u32>) -> Markup {
        let status = self.status;
        let release = status.release.as_deref().unwrap_or("of unknown version");
        let (class, state) = self.headline();
        let volumes: Vec<_> = self
            .storage
            .warnings()
            .into_iter()
            .map(|(_, text)| text)
            .collect();
        let datastores = status.unusable_datastores.iter();
        let datastores: Vec<_> = datastores
            .map(|one| format!("{} ({}): {}", one.name, one.id, one.problem))
            .collect();
        let declared = status.declared.iter().flat_map(|declared| &declared.objects);
        let declared: Vec<_> = declared
            .map(|one| format!("{}: {}", one.path, one.state.name()))
            .collect();
        let zones = status.zones.iter().filter(|zone| !zone.reason.is_empty());
        let zones: Vec<_> = zones.map(|one| format!("{}: {}", one.name, one.reason)).collect();
        html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title { "OpenNebula " (release) " – " (state) }
                    style { (PreEscaped(STYLE)) }
                }
                body {
                    header {
                        h1 { "OpenNebula " (release) " " (pill(class, state)) }
                        p {
                            "onepod " (status.onepod) " · up " (self.since(status.started_at)) " · as of " (time(self.now)) " · "
                            @if refresh.is_some() {
                                a href="/status" { "stop refreshing" }
                            } @else {
                                a href="?refresh=5" { "refresh every 5 s" }
                            }
                        }
                    }
                    main {
                        (section("summary", "Summary", &summary::render(&self.summary)))
                        (alert("volumes", "Volumes", &volumes))
                        (alert("reasons", "Not ready because", &status.reasons))
                        (alert("quiesced", "Changes are refused", status.quiesced.as_ref().map(|view| view.message.clone()).as_slice()))
                        (alert("node", "One node", status.node_warning().as_slice()))
                        (alert("interrupted", "Interrupted operations", &status.recovery_warnings()))
                        (alert("datastores", "Unusable datastores", &datastores))
                        (alert("declared", "Not as declared", &declared))
                        (alert("zones", "Zones that are not in sync", &zones))
                        (section("services", "Services and tasks", &self.services()))
                        @if !status.plan.is_empty() { (section("order", "Start order", &self.order())) }
                        (section("start", "Start timeline", &self.start()))
                        div.pair {
                            (section("database", "Database", &self.database()))
                            (section("timers", "Timers", &self.timers()))
                        }
                        @if let Some(backup) = &status.backup {
                            (section("backup", "Backup", &remark(&format!("{}: {}.", backup.repository, backup.describe(self.checks, self.now)))))
                        }
                        @if let Some(report) = &status.remotes { (section("remotes", "Remotes", &remotes(report))) }
                        @if !status.files.is_empty() { (section("files", "Added files", &self.files())) }
                        (section("errors", "Recent errors", &self.errors()))
                    }
                    footer {
                        (count(as_count(status.orphans_reaped), "orphan reaped", "orphans reaped")) "; "
                        @if let Some(loss) = self.storage.log_loss(self.now) {
                            "log lines dropped: " (loss)
                        } @else {
                            (count(as_count(status.log_lines_dropped), "log line dropped", "log lines dropped"))
                        }
                        ". The same as JSON: " code { "onepod status --json" } ". Numbers: " a href="/metrics" { "/metrics" } "."
                    }
                }
            }
        }
    }

    /// CSS class and text of the pod's state.
    fn headline(&self) -> (&'static str, &'static str) {
        match (self.status.phase, self.status.ready) {
            (Phase::Running, true) if self.status.quiesced.is_some() => ("warn", "ready, but quiesced"),
            (Phase::Running, true) => ("good", "ready"),
            (Phase::Running, false) => ("bad", "not ready"),
            (Phase::Standby, _) if self.status.role == Some(Role::Unavailable) => {
                ("bad", "standby, but cannot take over")
            }
            (Phase::Standby, _) => ("good", "standby"),
            (Phase::Preparing, _) => ("busy", "preparing"),
            (Phase::Stopping, _) => ("warn", "stopping"),
        }
    }

    fn since(&self, time: Timestamp) -> String {
        span(self.now.duration_since(time))
    }

    fn services(&self) -> Markup {
        if self.status.services.is_empty() {
            return remark("No service has started yet: the start stages come first.");
        }
        html! {
            div.wide tabindex="0" role="region" aria-labelledby="services" {
                table {
                    thead { tr {
                        @for name in ["Service or task", "State", "Since"] { th scope="col" { (name) } }
                        @for name in ["Restarts", "Memory"] { th.number scope="col" { (name) } }
                        @for name in ["CPU", "Processes", "PID"] { th.number.minor scope="col" { (name) } }
                    } }
                    tbody { @for service in &self.status.services { (self.service(service)) } }
                }
            }
        }
    }

    fn service(&self, service: &ServiceView) -> Markup {
        let number = |value: Option<String>| value.unwrap_or_else(|| "–".to_owned());
        let remark = match (&service.cause, &service.last_exit) {
            (Some(cause), _) => Some(cause.clone()),
            (None, Some(exit)) if service.state != ServiceState::Done => Some(format!("last run: {exit}")),
            (None, _) => None,
        };
        html! {
            tr {
                th scope="row" { (service.name) @if service.essential { span.tag { "essential" } } }
                td { (pill(class(service.state), service.state.name())) }
                td.since { (self.since(service.since)) }
                td.number { (service.restarts) }
                td.number { (number(service.memory_kib.map(mebibytes))) }
                td.number.minor { (number(service.cpu_seconds.map(|seconds| format!("{seconds:.1} s")))) }
                td.number.minor { (number(service.processes.map(|processes| processes.to_string()))) }
                td.number.minor { (number(service.pid.map(|pid| pid.to_string()))) }
            }
            @if let Some(remark) = remark { tr.more { td colspan="8" { (remark) } } }
        }
    }

    fn order(&self) -> Markup {
        let state = |name: &str| {
            let service = self.status.services.iter().find(|service| service.name == name);
            service.map_or(ServiceState::Waiting, |service| service.state)
        };
        let units = self.status.plan.iter();
        let nodes: Vec<_> = units
            .map(|unit| graph::Node {
                unit,
                state: state(&unit.name),
            })
            .collect();
        let caption = html! {
            "Arrows point to the services that start later. Dashed: soft dependency, which delays a start only while it can still "
            "become ready. Implied arrows are left out. Services stop in reverse order."
        };
        figure("order", &graph::draw(&nodes), &caption)
    }

    fn start(&self) -> Markup {
        let up = self.now.duration_since(self.status.started_at).as_secs_f64();
        let caption = html! {
            span.key.stage {} "stage "
            span.key.service {} "service or task, until ready "
            span.key.failed {} "failed "
            span.key.open {} "not ready yet"
        };
        let has_notes = |stage: &&StageView| {
            !stage.notes.is_empty() || (stage.cause.is_some() && stage.state != StageState::Done)
        };
        let stages: Vec<_> = self.status.stages.iter().filter(has_notes).collect();
        html! {
            @if !self.status.timeline.is_empty() { (figure("start", &timeline::draw(&self.status.timeline, up), &caption)) }
            @if !stages.is_empty() {
                ul.notes {
                    @for stage in stages {
                        @for note in stage.cause.iter().chain(&stage.notes) { li { (stage.name) ": " (note) } }
                    }
                }
            }
        }
    }

    fn database(&self) -> Markup {
        let lease = html! {
            @if let Some(lease) = &self.status.lease { dt { "Lease" } dd { (lease.describe(self.now)) } }
        };
        html! {
            @if let Some(database) = &self.status.database {
                dl {
                    dt { "Backend" } dd { (database.backend) }
                    dt { "Server" } dd.path { (database.server) }
                    @if let Some(version) = &database.version { dt { "Version" } dd { (version) } }
                    (lease)
                    dt { "Schema" } dd { (database.schema.as_deref().unwrap_or("created by oned")) " (" (database.class) " at the start)" }
                    dt { "Lock" } dd {
                        @match database.lock {
                            DatabaseLock::Held => (pill("good", "held by this front-end")),
                            DatabaseLock::Lost => (pill("bad", "lost")),
                            DatabaseLock::Unknown => "unknown",
                        }
                    }
                    dt { "Dumps kept" } dd { (database.dumps) }
                }
            } @else if self.status.lease.is_some() {
                dl { (lease) }
            } @else {
                (remark("Not connected yet."))
            }
        }
    }

    fn timers(&self) -> Markup {
        if self.status.timers.is_empty() {
            return remark("No timers.");
        }
        let rows = html! {
            @for timer in &self.status.timers {
                tr {
                    th scope="row" { (timer.name) }
                    td.since {
                        @match (timer.state, timer.next) {
                            (ServiceState::Waiting, Some(next)) => { "in " (span(next.duration_since(self.now))) },
                            (state, _) => (state.name()),
                        }
                    }
                    td.remark { @if let Some(last) = timer.last { (self.since(last)) " ago: " (timer.outcome()) } @else { "–" } }
                }
                tr.more { td colspan="3" { (timer.schedule) } }
            }
        };
        table(["Timer", "Next run", "Last run"], &rows)
    }

    fn files(&self) -> Markup {
        let rows = html! {
            @for file in &self.status.files {
                tr { td.path { (file.path) } td { (file.mode) } td.remark { (file.origin) } }
            }
        };
        table(["File", "Mode", "From"], &rows)
    }

    fn errors(&self) -> Markup {
        if self.status.errors.is_empty() {
            return remark("No errors since the start.");
        }
        let rows = html! {
            @for error in self.status.errors.iter().rev() {
                tr {
                    td { (time(error.time)) }
                    th scope="row" { (error.source) }
                    td.remark { (error.text) @if error.times > 1 { " (" (error.times) " times)" } }
                }
            }
        };
        table(["Time", "Source", "Error"], &rows)
    }
}

fn remotes(remotes: &RemotesReport) -> Markup {
    let release = remotes.release.as_deref().unwrap_or("the image");
    let rows = html! {
        @for difference in &remotes.differences {
            @let needs_attention = matches!(difference.kind, RemoteKind::Conflict | RemoteKind::Replaced);
            tr {
                td.path { (difference.path) }
                td { (pill(if needs_attention { "warn" } else { "busy" }, difference.kind.name())) }
                td.remark { (difference.note.as_deref().unwrap_or_default()) }
            }
        }
    };
    html! {
        p.none {
            "Files of " (release)
            @if let Some(before) = remotes.before.as_deref().filter(|before| *before != release) { ", before this start of " (before) }
            "; " (count(remotes.differences.len(), "file differs", "files differ")) " from it."
        }
        @if !remotes.differences.is_empty() { (table(["File", "Difference", "Note"], &rows)) }
    }
}

/// A highlighted list; nothing without items.
fn alert(id: &str, title: &str, items: &[String]) -> Markup {
    html! {
        @if !items.is_empty() {
            section.alert aria-labelledby=(id) {
                h2 id=(id) { (title) }
                ul { @for item in items { li { (item) } } }
            }
        }
    }
}

fn section(id: &str, title: &str, content: &Markup) -> Markup {
    html! { section aria-labelledby=(id) { h2 id=(id) { (title) } (content) } }
}

/// A frame that scrolls on narrow screens.
fn figure(id: &str, picture: &Markup, caption: &Markup) -> Markup {
    html! {
        figure {
            div.wide tabindex="0" role="region" aria-labelledby=(id) { (picture) }
            figcaption { (caption) }
        }
    }
}

fn table(columns: [&str; 3], rows: &Markup) -> Markup {
    html! {
        div.wide {
            table {
                thead { tr { @for name in columns { th scope="col" { (name) } } } }
                tbody { (rows) }
            }
        }
    }
}

fn pill(class: &str, text: &str) -> Markup {
    html! { span class={ "pill " (class) } { (text) } }
}

fn remark(text: &str) -> Markup {
    html! { p.none { (text) } }
}

fn time(time: Timestamp) -> Markup {
    let text = format!("{time:.0}");
    html! { time datetime=(text) { (text.replace('T', " ").replace('Z', " UTC")) } }
}

fn class(state: ServiceState) -> &'static str {
    match state {
        ServiceState::Ready | ServiceState::Done => "good",
        ServiceState::Starting | ServiceState::Running => "busy",
        ServiceState::Unready | ServiceState::Backoff | ServiceState::Failed => "bad",
        ServiceState::Waiting | ServiceState::Stopping => "warn",
        ServiceState::Stopped | ServiceState::Standby | ServiceState::Off | ServiceState::Absent => "",
    }
}

fn as_count(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests;
