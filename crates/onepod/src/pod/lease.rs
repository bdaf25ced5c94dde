//! What the supervisor learns about the lease of the database. The proxy holds oned by itself, on a thread that nothing blocks.

use std::future;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use onepod_prepare::{LeaseState, Prepared};
use onepod_status::{Phase, StatusBoard};
use onepod_supervisor::handle::Handle;
use tokio::time;

/// How soon a held oned is killed when the pod stops.
const STOP_INTERVAL: Duration = Duration::from_millis(200);

/// Ends the pod when the lease is lost. Returns when there is no lease.
pub(super) async fn follow(
    prepared: &Prepared,
    handle: &Handle,
    board: &StatusBoard,
    bootstrapping: &AtomicBool,
) {
    let Some(mut state) = prepared.database.lease_state() else {
        return;
    };
    loop {
        let now = state.borrow_and_update().clone();
        let act = async {
            match now {
                LeaseState::Held => handle.set_fenced(false),
                LeaseState::Fenced(reason) if prepared.proxy.is_some() => {
                    tracing::warn!("database: {reason}: oned is held until the lease is renewed");
                    // It could not handle a stop signal.
                    while board.phase() != Phase::Stopping {
                        time::sleep(STOP_INTERVAL).await;
                    }
                    handle.set_fenced(true);
                }
                LeaseState::Fenced(reason) => {
                    handle.set_fenced(true);
                    tracing::error!(
                        "database: {reason}: services that write to it are stopped until the lease is renewed"
                    );
                    if bootstrapping.load(Ordering::Relaxed) {
                        handle.shut_down(format!(
                            "{reason} during the first start on this database; the next start repeats it"
                        ));
                    }
                }
                LeaseState::Taken(reason) => {
                    handle.set_fenced(true);
                    handle.shut_down(reason);
                }
            }
            future::pending().await
        };
        let changed = tokio::select! {
            biased;
            never = act => never,
            changed = state.changed() => changed,
        };
        if changed.is_err() {
            return;
        }
    }
}
