//! The health endpoint: `/livez`, `/readyz`, `/startupz`, `/status`, `/metrics`, `/metrics/opennebula`.
//!
//! It runs in its own thread, so that neither a busy service nor a flood of clients delays an answer to the kubelet. It reads
//! the status board and `/proc` only: no request waits for oned or the database. `/status` can request a new inventory, which
//! another task reads at a limited rate.
//! Out of scope: authentication (nothing here is secret) and every method but GET; requests that change something go to
//! `control`.

#![expect(missing_docs, reason = "public only for the other crates of onepod")]

use std::convert::Infallible;
use std::fs;
use std::io;
use std::net::{Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Query, RawQuery, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, VARY};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use futures_util::stream;
use jiff::Timestamp;
use rustix::net::sockopt;
use serde::{Deserialize, Serialize};
use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinSet;

mod connections;
pub mod control;
pub mod helm_values;
pub mod liveness;
mod metrics;
pub mod page;
pub mod usage;

use onepod_cloud::exporter::{self, CloudMetrics};
use onepod_os::log::Log;
use onepod_os::log::visible::write_json;
use onepod_os::process::reaper::Reaper;
use onepod_status::StatusBoard;
use onepod_status::rollout::Canary;
use onepod_status::view::Status;

use connections::Connections;
use liveness::EventLoop;
use usage::{CpuCounters, UsageCache};

/// Where the answers come from.
#[derive(Debug, Clone)]
pub struct Sources {
    pub board: StatusBoard,
    pub reaper: Reaper,
    pub log: Log,
    /// File with OpenNebula's version.
    pub release: PathBuf,
    pub started_at: Timestamp,
    pub cpu: CpuCounters,
    pub usage: UsageCache,
    pub event_loop: EventLoop,
    pub cloud: CloudMetrics,
}

impl Sources {
    /// The current status. It may read all of `/proc`: do not call it on an event loop that answers probes.
    pub(crate) fn status(&self) -> Status {
        let mut status = self.board.status();
        let leaders: Vec<u32> = status.services.iter().filter_map(|service| service.pid).collect();
        let usage = self.usage.of_services(&leaders);
        for service in &mut status.services {
            let used = service.pid.and_then(|pid| Some((pid, *usage.get(&pid)?)));
            if let Some((pid, used)) = used {
                service.memory_kib = Some(used.memory_kib);
                service.processes = Some(used.processes);
                service.cpu_seconds = Some(self.cpu.count(&service.name, pid, used.cpu_seconds));
            } else {
                service.cpu_seconds = self.cpu.last(&service.name);
            }
        }
        Status {
            onepod: env!("CARGO_PKG_VERSION").to_owned(),
            release: fs::read_to_string(&self.release)
                .ok()
                .map(|text| text.trim().to_owned()),
            started_at: self.started_at,
            orphans_reaped: self.reaper.orphans_reaped(),
            log_lines_dropped: self.log.dropped(),
            ..status
        }
    }
}

/// Connections that the kernel queues until they are accepted; `net.core.somaxconn` may lower it.
const BACKLOG: u32 = 4096;

/// In bytes.
const STACK_SIZE: usize = 512 * 1024;

/// The thread that renders pages exits after this time without a request.
const RENDERER_KEEP_ALIVE: Duration = Duration::from_secs(2);

/// Binds the port, so that a port in use is reported before the start changes anything.
pub fn bind(listen: SocketAddr) -> io::Result<TcpListener> {
    let socket = match listen {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    if listen.ip() == Ipv6Addr::UNSPECIFIED {
        sockopt::set_ipv6_v6only(&socket, false)?;
    }
    socket.set_reuseaddr(true)?;
    socket.bind(listen)?;
    socket.listen(BACKLOG)
}

/// Serves in a separate thread until the process exits. With a listener for `/metrics/opennebula`, only that one answers it.
pub fn start(listener: TcpListener, object_metrics: Option<TcpListener>, sources: Sources) -> io::Result<()> {
    let probe = |path: ProbePath| {
        get(
            async move |State(sources): State<Sources>, RawQuery(query): RawQuery| {
                path.answer(&sources, query.as_deref() == Some(STANDBY_OK))
            },
        )
    };
    let all = Router::new()
        // For clients that send their request in pieces.
        .route("/livez", probe(ProbePath::Live))
        .route("/readyz", probe(ProbePath::Ready))
        .route("/startupz", probe(ProbePath::Startup))
        .route("/status", get(status))
        .route("/metrics", get(metrics));
    let objects = Router::new().route("/metrics/opennebula", get(cloud_metrics));
    let served = match object_metrics {
        Some(other) => vec![(listener.into_std()?, all), (other.into_std()?, objects)],
        None => vec![(listener.into_std()?, all.merge(objects))],
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        // Renders pages one at a time, next to the probes.
        .max_blocking_threads(1)
        .thread_name("health-pages")
        .thread_stack_size(STACK_SIZE)
        .thread_keep_alive(RENDERER_KEEP_ALIVE)
        .build()?;
    thread::Builder::new()
        .name("health".to_owned())
        .stack_size(STACK_SIZE)
        .spawn(move || {
            runtime.block_on(async {
                let mut servers = JoinSet::new();
                for (listener, pages) in served {
                    // Registering fails only if the event loop could not be built.
                    if let Ok(listener) = TcpListener::from_std(listener) {
                        let pages = pages.with_state(sources.clone());
                        servers.spawn(Connections::new(pages, sources.clone()).serve(listener));
                    }
                }
                servers.join_all().await;
            });
        })?;
    Ok(())
}

/// The query with which a front-end that waits is good too, as Vault's `standbyok`.
const STANDBY_OK: &str = "standbyok";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ProbePath {
    Live,
    Ready,
    Startup,
}

impl ProbePath {
    /// With `accepts_standby`, a front-end that can take over is as good as an active one.
    fn answer(self, sources: &Sources, accepts_standby: bool) -> (StatusCode, String) {
        let (status, body) = self.by_state(sources, accepts_standby);
        if self != Self::Ready || !accepts_standby {
            return (status, body);
        }
        // The sidecar `route` reads the first line.
        if sources.board.waits_for_replacement() {
            (StatusCode::OK, body)
        } else if matches!(sources.board.canary(), Canary::Starting(_)) {
            (
                StatusCode::SERVICE_UNAVAILABLE,
                body + "the new revision has not started all services yet\n",
            )
        } else {
            (status, body)
        }
    }

    fn by_state(self, sources: &Sources, accepts_standby: bool) -> (StatusCode, String) {
        if accepts_standby
            && self != Self::Live
            && let Some(state) = sources.board.standby()
        {
            if self == Self::Ready && sources.board.awaits_rollout() && !sources.board.reasons().is_empty() {
                return (
                    StatusCode::SERVICE_UNAVAILABLE,
                    format!("{state}no front-end of this revision has served yet\n"),
                );
            }
            return (StatusCode::OK, state.to_owned());
        }
        let (good, reasons) = match self {
            Self::Live => match sources.event_loop.stalled() {
                None => ("alive\n", Vec::new()),
                Some(since) => (
                    "",
                    vec![format!("process 1 has not responded for {} s", since.as_secs())],
                ),
            },
            Self::Ready => ("ready\n", sources.board.reasons()),
            Self::Startup if sources.board.started_up() => ("started\n", Vec::new()),
            Self::Startup => ("", sources.board.start_reasons()),
        };
        if reasons.is_empty() && !good.is_empty() {
            (StatusCode::OK, good.to_owned())
        } else {
            (StatusCode::SERVICE_UNAVAILABLE, reasons.join("\n") + "\n")
        }
    }
}

#[derive(Debug, Deserialize)]
struct StatusQuery {
    /// Requests a new inventory for later answers. The page always does so.
    #[serde(default)]
    inventory: bool,
    /// For the page, in seconds.
    refresh: Option<u32>,
}

/// HTML for browsers, JSON for all other clients.
async fn status(
    State(sources): State<Sources>,
    Query(query): Query<StatusQuery>,
    head: HeaderMap,
) -> Response {
    let html = page::accepts_html(&head);
    if html || query.inventory {
        sources.board.request_inventory();
    }
    rendered(move || {
        let mut report = sources.board.report(sources.status().without_lines());
        report.checks.files.remove_names();
        if let Some(failure) = &mut report.checks.failed_start {
            failure.last_line = None;
        }
        if let Some(inventory) = &mut report.inventory.counts {
            inventory.refusal = None;
        }
        if html {
            helm_values::add_to(&mut report.status);
            page::response(&report, query.refresh)
        } else {
            json(&report)
        }
    })
    .await
}

async fn metrics(State(sources): State<Sources>) -> Response {
    rendered(move || match metrics::render(&sources) {
        Ok(text) => ([(CONTENT_TYPE, metrics::CONTENT_TYPE)], text).into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    })
    .await
}

async fn cloud_metrics(State(sources): State<Sources>) -> Response {
    let text = sources.cloud.text();
    if text.is_empty() {
        let reason = "there are no metrics of OpenNebula yet, or ONEPOD_METRICS_INTERVAL is not set\n";
        return (StatusCode::SERVICE_UNAVAILABLE, reason).into_response();
    }
    let body = Body::from_stream(stream::iter(text.into_iter().map(Ok::<_, Infallible>)));
    ([(CONTENT_TYPE, exporter::CONTENT_TYPE)], body).into_response()
}

/// JSON whose control characters are escaped, because people read it in a terminal.
fn json(value: &impl Serialize) -> Response {
    let mut body = Vec::new();
    match write_json(&mut body, value) {
        Ok(()) => {
            let head = [
                (CONTENT_TYPE, "application/json"),
                (CACHE_CONTROL, "no-store"),
                (VARY, "accept"),
            ];
            (head, body).into_response()
        }
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}

/// Renders in the thread for pages, so that probes are not delayed.
async fn rendered(render: impl FnOnce() -> Response + Send + 'static) -> Response {
    tokio::task::spawn_blocking(render)
        .await
        .unwrap_or_else(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response())
}
