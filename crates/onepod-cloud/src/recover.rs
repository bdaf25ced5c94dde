//! Finds the operations that ended with an earlier oned, and follows them until the last one is continued.
//!
//! oned sends a request to a driver, and waits for its result. The drivers are processes of oned and end with it, and the next oned does
//! not repeat the request: the virtual machine or image stays in its state until an administrator decides
//! (OpenNebula/one#2038; seen with 7.4.0). `advice` says what he can do. `stranded` adds the machines that a hook has not moved.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use one_xmlrpc::{Client, Endpoint};
use onepod_os::error::BoxError;
use onepod_os::paths::Paths;
use onepod_os::wakeups::{self, BEAT};
use onepod_settings::auth;
use onepod_settings::federation;
use onepod_status::{InterruptedView, OperationView, ServiceState, ServiceView, StatusBoard};
use tokio::sync::watch;

use crate::{flows, hooks, operations};

pub mod advice;
mod stranded;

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
    report(
        hooks::describe_cut_off(&hooks::cut_off(paths).unwrap_or_default()),
        board,
    );
    let mut ready = next_ready(&mut services, "oned", None).await;
    while let Some(service) = ready {
        let followed = follow(service.since, paths, oned, services.clone(), board, known);
        ready = tokio::select! {
            next = next_ready(&mut services, "oned", service.pid) => next,
            () = followed => None,
        };
    }
}

/// Waits until the service is ready with another process than `last`; `None` if the supervisor ends first.
async fn next_ready(
    services: &mut watch::Receiver<Vec<ServiceView>>,
    name: &str,
    last: Option<u32>,
) -> Option<ServiceView> {
    let is_next = |service: &&ServiceView| {
        service.name == name && service.state == ServiceState::Ready && service.pid != last
    };
    let services = services
        .wait_for(|all| all.iter().any(|one| is_next(&one)))
        .await
        .ok()?;
    services.iter().find(is_next).cloned()
}

/// Follows what was interrupted before oned became ready, and what each new hook manager finds undone, until the supervisor ends.
async fn follow(
    since: Timestamp,
    paths: &Paths,
    oned: &Endpoint,
    mut services: watch::Receiver<Vec<ServiceView>>,
    board: &StatusBoard,
    known: &Interrupted,
) {
    let mut interrupted: Option<InterruptedView> = None;
    // The hook manager's pid, and the same until the search for stranded machines has had a result.
    let mut manager = None;
    let mut unsearched = None;
    let mut is_reported = false;
    loop {
        let result = async {
            let client = auth::log_in(oned, None, paths).await?;
            let mut found = look(&client, since, interrupted.as_ref()).await?;
            if let Some(pid) = unsearched
                && let Some(mut stranded) = stranded::find(&client, pid).await?
            {
                stranded.retain(|vm| !found.operations.contains(vm));
                found.operations.append(&mut stranded);
                unsearched = None;
            }
            Ok::<_, BoxError>(found)
        };
        match result.await {
            Ok(found) => {
                report_change(
                    interrupted.as_ref().map_or(&[], |before| &before.operations),
                    &found,
                    board,
                );
                known.send_replace(Some(found.operations.clone()));
                board.set_interrupted(found.clone());
                interrupted = Some(found);
            }
            Err(error) if !is_reported => {
                tracing::warn!("recover: cannot find out which operations were interrupted: {error}");
                is_reported = true;
            }
            Err(_) => {}
        }
        let interval = match &interrupted {
            None => Some(BEAT),
            Some(found) => (!found.operations.is_empty() || unsearched.is_some()).then_some(INTERVAL),
        };
        tokio::select! {
            () = wakeups::until(interval.map(wakeups::next)) => {}
            next = next_ready(&mut services, "onehem", manager) => match next {
                Some(next) => (manager, unsearched) = (next.pid, next.pid),
                None => return,
            },
        }
    }
}

/// The operations that nothing continues: at first all that did not begin after the start of this oned, later those that remain of them.
async fn look(
    client: &Client,
    since: Timestamp,
    before: Option<&InterruptedView>,
) -> Result<InterruptedView, one_xmlrpc::Error> {
    let candidates = match before {
        Some(before) => before
            .operations
            .iter()
            .flat_map(with_equivalent_states)
            .collect(),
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

/// A virtual machine that waits for an unfinished image changes the image's state, but does not continue its operation.
fn with_equivalent_states(operation: &OperationView) -> Vec<OperationView> {
    const LOCKED: [&str; 3] = ["LOCKED", "LOCKED_USED", "LOCKED_USED_PERS"];
    if LOCKED.contains(&operation.state.as_str()) {
        LOCKED
            .map(|state| OperationView::new(operation.object, operation.id, state))
            .into()
    } else {
        vec![operation.clone()]
    }
}

fn report_change(before: &[OperationView], found: &InterruptedView, board: &StatusBoard) {
    if found.operations.is_empty() && !before.is_empty() {
        tracing::info!("recover: no operation is interrupted any more");
    }
    let mut new = found.clone();
    new.operations.retain(|operation| !before.contains(operation));
    report(new.warnings(), board);
}

fn report(warnings: impl IntoIterator<Item = String>, board: &StatusBoard) {
    for text in warnings {
        tracing::warn!("recover: {text}");
        board.error("recover", &text);
    }
}
