//! Finds the operations that ended with an earlier oned, and follows them until the last one is continued.
//!
//! oned sends a request to a driver, and waits for its result. The drivers are processes of oned and end with it, and the next oned does
//! not repeat the request: the virtual machine or image stays in its state until an administrator decides
//! (OpenNebula/one#2038; seen with 7.4.0). `advice` says what he can do.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use one_xmlrpc::{Client, Endpoint};
use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::auth;
use onepod_settings::federation;
use onepod_status::{InterruptedView, OperationView, ServiceState, ServiceView, StatusBoard};
use tokio::sync::watch;
use tokio::time::sleep_until;

use crate::{flows, operations};

pub mod advice;

/// The time between two looks while something is interrupted: 61 s.
const INTERVAL: Duration = BEAT.saturating_mul(15);

/// oned answers so long before its probe succeeds. What begins then is not interrupted.
const PROBE_DELAY: SignedDuration = SignedDuration::from_secs(1);

/// The operations that no driver works on any more; `None` until they are known.
pub type Interrupted = watch::Sender<Option<Vec<OperationView>>>;

/// Looks after each start of oned, until it is dropped. Returns at once for one of several servers with OpenNebula's Raft: there, the
/// drivers of another server may work.
pub async fn watch(
    paths: &Paths,
    oned: &Endpoint,
    mut services: watch::Receiver<Vec<ServiceView>>,
    board: &StatusBoard,
    known: &Interrupted,
) {
    if !federation::is_single(paths) {
        return;
    }
    let mut ready = next_oned(&mut services, None).await;
    while let Some(service) = ready {
        let followed = async {
            follow(service.since, paths, oned, board, known).await;
            std::future::pending().await
        };
        ready = tokio::select! {
            next = next_oned(&mut services, service.pid) => next,
            never = followed => never,
        };
    }
}

/// Waits until an oned other than this process is ready; `None` if the supervisor ends first.
async fn next_oned(
    services: &mut watch::Receiver<Vec<ServiceView>>,
    last: Option<u32>,
) -> Option<ServiceView> {
    let is_next = |service: &&ServiceView| {
        service.name == "oned" && service.state == ServiceState::Ready && service.pid != last
    };
    let services = services
        .wait_for(|all| all.iter().any(|one| is_next(&one)))
        .await
        .ok()?;
    services.iter().find(is_next).cloned()
}

/// Follows what was interrupted before oned became ready. Returns when nothing is left.
async fn follow(since: Timestamp, paths: &Paths, oned: &Endpoint, board: &StatusBoard, known: &Interrupted) {
    let mut interrupted = None;
    let mut is_reported = false;
    loop {
        let result = async {
            let client = auth::log_in(oned, None, paths).await?;
            let found = look(&client, since, interrupted.as_ref()).await;
            found.map_err(|error| error.to_string())
        };
        match result.await {
            Ok(found) => {
                if interrupted.is_none() {
                    report(&found, board);
                } else if found.operations.is_empty() {
                    tracing::info!("recover: no operation is interrupted any more");
                }
                known.send_replace(Some(found.operations.clone()));
                board.set_interrupted(found.clone());
                if found.operations.is_empty() {
                    return;
                }
                interrupted = Some(found);
            }
            Err(error) if !is_reported => {
                tracing::warn!("recover: cannot find out which operations were interrupted: {error}");
                is_reported = true;
            }
            Err(_) => {}
        }
        sleep_until(wakeups::next(if interrupted.is_some() { INTERVAL } else { BEAT })).await;
    }
}

/// The operations that nothing continues: at first all that did not begin after the start of this oned, later those that remain of them.
async fn look(
    client: &Client,
    since: Timestamp,
    before: Option<&InterruptedView>,
) -> Result<InterruptedView, one_xmlrpc::Error> {
    let candidates = match before {
        Some(before) => before.operations.clone(),
        // The services first, because OneFlow is about to continue them.
        None => [flows::deploying(client).await?, operations::all(client).await?].concat(),
    };
    let mut found = Vec::new();
    for operation in candidates {
        let details = operations::details(client, &operation).await?;
        // The clock of another front-end may be ahead.
        let own = since - PROBE_DELAY..=Timestamp::now();
        if details.is_some_and(|details| {
            before.is_some() || details.last_time.is_none_or(|time| !own.contains(&time))
        }) {
            found.push(operation);
        }
    }
    Ok(InterruptedView {
        since,
        operations: found,
    })
}

fn report(found: &InterruptedView, board: &StatusBoard) {
    let number = found.operations.len();
    if number == 0 {
        return;
    }
    let names: Vec<String> = found.operations.iter().map(ToString::to_string).collect();
    let text = format!(
        "{} interrupted when OpenNebula ended: {}. `onepod recover` shows how to continue",
        format::count(number, "operation was", "operations were"),
        format::list(&names)
    );
    tracing::warn!("recover: {text}");
    board.error("recover", &text);
}
