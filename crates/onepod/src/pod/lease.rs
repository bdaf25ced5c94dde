//! Tells the supervisor of the services when the database lease is lost, or suspended because its renewal is
//! overdue. During a suspension oned is paused so that it cannot write. That is not done here, but by the
//! database proxy, on a thread that nothing else can block.

use std::future;

use onepod_prepare::{LeaseState, Prepared};
use onepod_supervisor::PodReadiness;
use onepod_supervisor::handle::Handle;
use tokio::sync::watch;

/// Follows the state of the lease, and ends the pod when the lease is lost. Returns if there is no lease.
pub(super) async fn follow(
    prepared: &Prepared,
    handle: &Handle,
    mut readiness: watch::Receiver<PodReadiness>,
    is_bootstrapping: impl Fn() -> bool,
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
                    tracing::warn!("database: {reason}: writes wait until the lease is renewed");
                    // The database proxy pauses oned while the lease's renewal is overdue, and a paused oned
                    // cannot handle SIGTERM. So if the pod begins to stop meanwhile, tell the supervisor that
                    // writing is forbidden (`set_fenced`), which makes it kill oned instead.
                    let _ = readiness.wait_for(|now| *now == PodReadiness::Stopping).await;
                    handle.set_fenced(true);
                }
                LeaseState::Fenced(reason) => {
                    handle.set_fenced(true);
                    tracing::error!(
                        "database: {reason}: services that write to it are stopped until the lease is renewed"
                    );
                    if is_bootstrapping() {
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
