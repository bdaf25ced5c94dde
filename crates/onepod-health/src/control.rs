//! The control socket: HTTP over a Unix socket that only the pod's own user can open. Its requests change something, so they
//! are not served on the health port, which the whole cluster reaches.
//!
//! `POST /restart/NAME` restarts a service, or runs a task or timer now. `GET /logs/NAME` and `GET /logs` return the last log
//! records: `lines=N` limits them, `follow=true` keeps the connection open for new ones.

use std::convert::Infallible;
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use axum::body::Body;
use axum::extract::{Path as Name, Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use futures_util::{StreamExt as _, stream};
use onepod_os::log::{Log, NewRecords};
use onepod_status::ServiceState;
use onepod_supervisor::handle::{CommandError, Handle};
use onepod_supervisor::services::Kind;
use serde::{Deserialize, Serialize};
use tokio::net::UnixListener;

use super::{Sources, StatusQuery};

const DEFAULT_RECORDS: usize = 100;

/// Binds the socket with mode 0600, and replaces one that an earlier run left.
pub fn bind(path: &Path) -> io::Result<UnixListener> {
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory)?;
    }
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let listener = UnixListener::bind(path)?;
    fs::set_permissions(path, Permissions::from_mode(0o600))?;
    Ok(listener)
}

/// Serves until it is dropped.
pub async fn serve(listener: UnixListener, sources: Sources, handle: Handle) {
    // It never returns an error. No timeout: `onepod logs --follow` stays for hours.
    let _ = axum::serve(listener, router(Control { sources, handle })).await;
}

#[derive(Debug, Clone)]
struct Control {
    sources: Sources,
    handle: Handle,
}

fn router(control: Control) -> Router {
    Router::new()
        .route("/restart/{name}", post(restart))
        .route("/logs", get(all_logs))
        .route("/logs/{name}", get(logs))
        .route("/status", get(status))
        .with_state(control)
}

/// Answer of `POST /restart/NAME`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restarted {
    pub name: String,
    /// `service`, `task` or `timer`.
    pub kind: String,
    pub before: Option<ServiceState>,
    pub old_pid: Option<u32>,
    pub new_pid: Option<u32>,
}

async fn restart(State(control): State<Control>, Name(name): Name<String>) -> Response {
    let board = &control.sources.board;
    let units = board.units();
    let Some((_, kind)) = units.iter().find(|(unit, _)| *unit == name) else {
        let names: Vec<String> = units.into_iter().map(|(unit, _)| unit).collect();
        return (StatusCode::NOT_FOUND, unknown(&name, &names)).into_response();
    };
    tracing::info!(
        "{name}: {} requested through the control socket",
        match kind {
            Kind::Service => "restart",
            Kind::Task | Kind::Timer => "run",
        }
    );
    let find = || board.services().into_iter().find(|service| service.name == name);
    let before = find();
    match control.handle.restart(&name).await {
        Ok(()) => Json(Restarted {
            kind: kind.to_string(),
            before: before.as_ref().map(|service| service.state),
            old_pid: before.and_then(|service| service.pid),
            new_pid: find().and_then(|service| service.pid),
            name,
        })
        .into_response(),
        Err(error) => {
            let status = match error {
                CommandError::Unknown(_) => StatusCode::NOT_FOUND,
                CommandError::Conflict { .. } => StatusCode::CONFLICT,
                CommandError::Failed { .. } => StatusCode::INTERNAL_SERVER_ERROR,
                CommandError::Stopping => StatusCode::SERVICE_UNAVAILABLE,
            };
            (status, format!("{error}\n")).into_response()
        }
    }
}

/// That there is no such name, which one may have been meant, and which ones there are.
fn unknown(name: &str, names: &[String]) -> String {
    if names.is_empty() {
        return format!(
            "there is no service {name:?}: the pod is still preparing, no service is known yet\n"
        );
    }
    let nearest = names
        .iter()
        .map(|known| (strsim::levenshtein(name, known), known))
        .filter(|(edits, known)| *edits <= 3 && *edits < known.len())
        .min_by_key(|(edits, _)| *edits);
    let meant = nearest.map_or_else(String::new, |(_, known)| format!("; did you mean {known}?"));
    format!(
        "there is no service {name:?}{meant}\nknown names: {}\n",
        names.join(", ")
    )
}

async fn status(State(control): State<Control>, Query(query): Query<StatusQuery>) -> Response {
    let sources = control.sources;
    if query.inventory {
        sources.board.request_inventory();
    }
    super::rendered(move || super::json(&sources.board.report(sources.status()))).await
}

#[derive(Debug, Deserialize)]
struct LogQuery {
    lines: Option<usize>,
    #[serde(default)]
    follow: bool,
}

async fn all_logs(State(control): State<Control>, Query(query): Query<LogQuery>) -> Response {
    records(&control.sources.log, None, &query)
}

async fn logs(
    State(control): State<Control>,
    Name(name): Name<String>,
    Query(query): Query<LogQuery>,
) -> Response {
    let Control { sources, .. } = control;
    let units = sources.board.units();
    let mut names: Vec<String> = units.into_iter().map(|(unit, _)| unit).collect();
    names.extend(sources.log.services());
    // The runbooks ask for its log, which is empty as long as it has no error.
    names.extend(sources.board.backup().map(|_| "restic".to_owned()));
    if !names.contains(&name) {
        names.sort_unstable();
        names.dedup();
        return (StatusCode::NOT_FOUND, unknown(&name, &names)).into_response();
    }
    records(&sources.log, Some(&name), &query)
}

fn records(log: &Log, service: Option<&str>, query: &LogQuery) -> Response {
    let mut reader = log.reader(service);
    let records = reader.read().records;
    let skipped = records
        .len()
        .saturating_sub(query.lines.unwrap_or(DEFAULT_RECORDS));
    let records = records.into_iter().skip(skipped);
    let text: String = records.map(|record| record + "\n").collect();
    if !query.follow {
        return text.into_response();
    }
    let new = stream::unfold(reader, |mut reader| async {
        let NewRecords { records, lost } = reader.next().await;
        let mut text = match lost {
            0 => String::new(),
            lost => {
                format!("--- {lost} records skipped: they were written faster than this client reads ---\n")
            }
        };
        text.extend(records.into_iter().map(|record| record + "\n"));
        Some((text, reader))
    });
    let first = stream::iter((!text.is_empty()).then_some(text));
    Body::from_stream(first.chain(new).map(Ok::<_, Infallible>)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_name_is_answered_with_suggestions() {
        let names = ["oned", "oneflow", "onegate"].map(str::to_owned);
        assert_eq!(
            unknown("oneflwo", &names),
            "there is no service \"oneflwo\"; did you mean oneflow?\nknown names: oned, oneflow, onegate\n"
        );
        assert_eq!(
            unknown("sunstone", &names),
            "there is no service \"sunstone\"\nknown names: oned, oneflow, onegate\n"
        );
        assert!(unknown("oned", &[]).contains("still preparing"));
    }

    #[tokio::test]
    async fn bind_replaces_a_stale_socket_and_restricts_access() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("run/control");
        drop(bind(&path).unwrap());
        let _listener = bind(&path).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    }
}
