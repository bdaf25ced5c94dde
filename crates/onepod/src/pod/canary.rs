//! Judges the start of a canary, and remembers its outcome for the pod's next container. `onepod_status::rollout` explains the update.

use std::path::Path;
use std::time::Duration;

use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_status::rollout::{Baseline, Canary, FailedStart, Position};
use onepod_status::{Phase, ServiceState, ServiceView, StatusBoard};
use onepod_supervisor::handle::Handle;
use tokio::time::{self, Instant};

/// The services of a canary get this long, or so many times as long as the size of the cloud suggests: see [`start_timeout`].
const MIN_START_TIMEOUT: Duration = Duration::from_secs(30);
const START_TIMEOUT_FACTOR: f64 = 3.0;

/// Only during an update.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Continues with the outcome of an earlier container. Call this before the first stage.
pub(super) fn follow(board: &StatusBoard, handle: &Handle, paths: &Paths) {
    let stored = files::read(&paths.canary()).ok().flatten();
    if let Some(failure) = stored.and_then(|text| serde_json::from_slice(&text).ok()) {
        board.set_canary(Canary::Failed(failure));
    }
    let (board, handle, file) = (board.clone(), handle.clone(), paths.canary());
    tokio::spawn(async move {
        loop {
            if board.canary() == Canary::No {
                board.canary_began().await;
                try_start(&board, &handle, &file).await;
            }
            // Without an outdated pod, nobody else could take the lease back.
            while board.position() != Some(Position::Settled) && !has_been_superseded(&board) {
                time::sleep(POLL_INTERVAL).await;
            }
            forget(&file);
            board.set_canary(Canary::No);
        }
    });
}

/// A canary that serves is the working pod of the next update.
fn has_been_superseded(board: &StatusBoard) -> bool {
    board.canary() == Canary::Serving && board.position() == Some(Position::Outdated)
}

/// Call this when the process ends or starts again. `failure` is why, unless that was intended.
pub(super) fn record_end(failure: Option<&str>, board: &StatusBoard, paths: &Paths) {
    if matches!(board.canary(), Canary::Starting(_) | Canary::Serving) {
        match failure {
            Some(reason) => remember(&FailedStart::of_exit(reason), &paths.canary()),
            None => forget(&paths.canary()),
        }
    }
}

async fn try_start(board: &StatusBoard, handle: &Handle, file: &Path) {
    let Canary::Starting(baseline) = board.canary() else {
        return;
    };
    remember(&FailedStart::new("its container was killed", None), file);
    let took_lease = Instant::now();
    while board.phase() != Phase::Running {
        if let Canary::Failed(failure) = board.canary() {
            return remember(&failure, file);
        }
        time::sleep(POLL_INTERVAL).await;
    }
    let began = Instant::now();
    let timeout = start_timeout(&baseline, began - took_lease);
    let is_service = |name: &str| board.is_service(name);
    let failure = loop {
        if board.phase() == Phase::Stopping {
            return;
        }
        match judge(
            &board.services(),
            is_service,
            &baseline,
            (began.elapsed(), timeout),
        ) {
            Verdict::Wait => time::sleep(POLL_INTERVAL).await,
            Verdict::Serves => {
                tracing::info!("rollout: the new revision serves");
                board.end_rollout();
                return board.set_canary(Canary::Serving);
            }
            Verdict::Fails { service, cause } => {
                let mut errors = board.errors().into_iter().rev();
                let error = errors.find(|error| error.source == service);
                break FailedStart::new(&cause, error.and_then(|error| error.last_line));
            }
        }
    };
    remember(&failure, file);
    let reason = format!("the new revision gives the lease back, because {}", failure.cause);
    // First, so that no probe finds the pod ready in between.
    board.fail(&reason);
    board.set_canary(Canary::Failed(failure));
    // An oned that has never answered has no work to finish, and may take its whole stop timeout.
    let is_ready_oned = |unit: &ServiceView| unit.name == "oned" && unit.state == ServiceState::Ready;
    if !board.services().iter().any(is_ready_oned) {
        handle.set_fenced(true);
    }
    handle.shut_down(reason);
}

/// The former front-end's start shows how large the cloud was. After a restore or a migration, which have no limit themselves, the
/// duration of this `preparation` shows how large it is now.
fn start_timeout(baseline: &Baseline, preparation: Duration) -> Duration {
    let seconds = baseline.start_seconds.max(preparation.as_secs_f64());
    let scaled = Duration::try_from_secs_f64(seconds * START_TIMEOUT_FACTOR);
    scaled.unwrap_or_default().max(MIN_START_TIMEOUT)
}

#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Wait,
    Serves,
    Fails { service: String, cause: String },
}

/// A canary needs the essential units, and every service that worked before. A task may need several attempts.
fn judge(
    units: &[ServiceView],
    is_service: impl Fn(&str) -> bool,
    baseline: &Baseline,
    (elapsed, timeout): (Duration, Duration),
) -> Verdict {
    let is_needed = |unit: &&ServiceView| unit.essential || baseline.ready_services.contains(&unit.name);
    let missing: Vec<_> = units
        .iter()
        .filter(|unit| is_needed(unit) && !unit.satisfied)
        .collect();
    let fails = |unit: &ServiceView, summary: String| Verdict::Fails {
        service: unit.name.clone(),
        cause: match &unit.cause {
            Some(cause) => format!("{summary}: {cause}"),
            None => summary,
        },
    };
    let has_failed = |unit: &&&ServiceView| {
        matches!(unit.state, ServiceState::Backoff | ServiceState::Failed) && is_service(&unit.name)
    };
    if let Some(unit) = missing.iter().find(has_failed) {
        return fails(unit, format!("{} has failed", unit.name));
    }
    match missing.first() {
        None => Verdict::Serves,
        Some(unit) if elapsed > timeout => fails(
            unit,
            format!("{} was not ready within {} s", unit.name, timeout.as_secs()),
        ),
        Some(_) => Verdict::Wait,
    }
}

fn remember(failure: &FailedStart, file: &Path) {
    let text = serde_json::json!(failure).to_string();
    if let Err(error) = files::write(file, text.as_bytes(), 0o600) {
        tracing::warn!("rollout: the next container may try the new revision again: {error}");
    }
}

fn forget(file: &Path) {
    if let Err(error) = files::remove(file) {
        tracing::warn!("rollout: the next container may wait before it takes the lease: {error}");
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn verdict(states: [&str; 3], former_seconds: f64, seconds: u64) -> String {
        let units = ["oned", "bootstrap", "fireedge"].into_iter().zip(states);
        let units = units.map(|(name, state)| {
            let view = json!({"name": name, "state": state, "since": "2027-01-01T00:00:00Z", "restarts": 0, "essential": name != "fireedge"});
            let mut view: ServiceView = serde_json::from_value(view).unwrap();
            view.satisfied = matches!(state, "ready" | "done" | "off");
            view
        });
        let mut baseline = Baseline::default();
        baseline.start_seconds = former_seconds;
        if former_seconds > 0.0 {
            baseline.ready_services.insert("fireedge".to_owned());
        }
        let is_service = |name: &str| name != "bootstrap";
        match judge(
            &units.collect::<Vec<_>>(),
            is_service,
            &baseline,
            (
                Duration::from_secs(seconds),
                start_timeout(&baseline, Duration::ZERO),
            ),
        ) {
            Verdict::Fails { cause, .. } => cause,
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn a_cloud_that_was_restored_over_a_small_one_gets_more_time() {
        let mut small = Baseline::default();
        small.start_seconds = 5.0;
        for (preparation, timeout) in [(2, 30), (100, 300)] {
            assert_eq!(
                start_timeout(&small, Duration::from_secs(preparation)).as_secs(),
                timeout
            );
        }
    }

    #[test]
    fn a_canary_needs_what_worked_before() {
        for (states, former_seconds, seconds, expected) in [
            (["ready", "done", "ready"], 5.0, 1, "Serves"),
            (["ready", "done", "starting"], 5.0, 1, "Wait"),
            (["ready", "done", "backoff"], 5.0, 1, "fireedge has failed"),
            (["ready", "done", "off"], 5.0, 1, "Serves"),
            (["ready", "done", "backoff"], 0.0, 1, "Serves"),
            (["backoff", "waiting", "waiting"], 0.0, 1, "oned has failed"),
            (["ready", "backoff", "waiting"], 5.0, 1, "Wait"),
            (
                ["starting", "waiting", "waiting"],
                5.0,
                31,
                "oned was not ready within 30 s",
            ),
            (["starting", "waiting", "waiting"], 50.0, 149, "Wait"),
        ] {
            assert_eq!(verdict(states, former_seconds, seconds), expected, "{states:?}");
        }
    }
}
