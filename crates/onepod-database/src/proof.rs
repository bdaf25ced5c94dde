//! What lets the proxy pass a statement on: a lease that is renewed. The reasoning is in `lock`.

use std::sync::Arc;

use tokio::sync::{Notify, watch};
use tokio::time::{self, Instant};

use crate::wire::activity::Workload;

/// What the renewals of the lease allow.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Permit {
    /// Taken before the last successful renewal was sent.
    pub(crate) renewed_at: Instant,
    pub(crate) write_until: Instant,
    /// Later than `write_until` while a read-only server still names this front-end as the holder.
    pub(crate) read_until: Instant,
}

/// Proves that this front-end still has the lease.
#[derive(Debug, Clone)]
pub struct Proof {
    permit: watch::Receiver<Permit>,
    /// Tells the lease that somebody waits for its next renewal.
    pub(crate) wanted: Arc<Notify>,
    /// Tells the lease whether oned works.
    pub(crate) workload: Arc<Workload>,
}

impl Proof {
    pub(crate) fn new(permit: watch::Receiver<Permit>) -> Self {
        Self {
            permit,
            wanted: Arc::default(),
            workload: Arc::default(),
        }
    }

    /// Waits until it is before the deadline of the last renewal. Returns false when there will be no more renewals.
    pub(crate) async fn held(&self) -> bool {
        self.wait_for(|permit| Instant::now() < permit.write_until).await
    }

    /// The same, after a renewal that is sent after this call.
    pub async fn renewed(&self) -> bool {
        self.renewed_since(Instant::now()).await
    }

    /// The same, after a renewal that is sent after `moment`.
    pub(crate) async fn renewed_since(&self, moment: Instant) -> bool {
        if self.permit.borrow().renewed_at <= moment {
            self.wanted.notify_one();
        }
        self.wait_for(|permit| moment < permit.renewed_at && Instant::now() < permit.write_until)
            .await
    }

    /// Waits until oned may run and read. Returns false when there will be no more renewals.
    pub(crate) async fn readable(&self) -> bool {
        self.wait_for(|permit| Instant::now() < permit.read_until).await
    }

    /// Waits until oned may no longer run and read.
    pub(crate) async fn unreadable(&self) {
        let mut permit = self.permit.clone();
        loop {
            let end = permit.borrow_and_update().read_until;
            tokio::select! {
                biased;
                Ok(()) = permit.changed() => {}
                () = time::sleep_until(end) => return,
            }
        }
    }

    async fn wait_for(&self, condition: impl FnMut(&Permit) -> bool) -> bool {
        self.permit.clone().wait_for(condition).await.is_ok()
    }
}
