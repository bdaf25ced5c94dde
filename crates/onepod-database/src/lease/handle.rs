//! Lets the database proxy check that this front-end still holds the lease, before the proxy passes a
//! statement on. The module `lease` explains why this check keeps two front-ends from writing.

use std::sync::Arc;

use tokio::sync::{Notify, watch};
use tokio::time::{self, Instant};

use crate::connection::wire::activity::Workload;

/// Until when this front-end may read and write, according to the last renewal of the lease.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Permit {
    /// The time just before the last successful renewal of the lease was sent to the server.
    pub(crate) renewed_at: Instant,
    pub(crate) write_until: Instant,
    /// Until when oned may read from the database. This is later than `write_until` if the server is
    /// read-only, and the lease's row there still names this front-end as the holder.
    pub(crate) read_until: Instant,
}

/// A handle with which a writer waits until the lease allows access to the database.
#[derive(Debug, Clone)]
pub struct LeaseHandle {
    permit: watch::Receiver<Permit>,
    /// Asks the task that renews the lease for an immediate renewal, because a statement is waiting for one.
    pub(crate) wanted: Arc<Notify>,
    /// oned's activity on the database, from which the task that renews the lease learns whether oned hangs.
    pub(crate) workload: Arc<Workload>,
}

impl LeaseHandle {
    pub(crate) fn new(permit: watch::Receiver<Permit>) -> Self {
        Self {
            permit,
            wanted: Arc::default(),
            workload: Arc::default(),
        }
    }

    /// Waits until the lease allows writing. Returns false if the lease will never be renewed again.
    pub(crate) async fn held(&self) -> bool {
        self.wait_for(|permit| Instant::now() < permit.write_until).await
    }

    /// Waits until a renewal sent after this call allows writing. Returns false if renewals have ended.
    pub async fn renewed(&self) -> bool {
        self.renewed_since(Instant::now()).await
    }

    /// Waits until a renewal sent after `moment` allows writing. Returns false if renewals have ended.
    pub(crate) async fn renewed_since(&self, moment: Instant) -> bool {
        if self.permit.borrow().renewed_at <= moment {
            self.wanted.notify_one();
        }
        self.wait_for(|permit| moment < permit.renewed_at && Instant::now() < permit.write_until)
            .await
    }

    /// Waits until the lease allows oned to run and read. Returns false if renewals have ended.
    pub(crate) async fn readable(&self) -> bool {
        self.wait_for(|permit| Instant::now() < permit.read_until).await
    }

    /// Whether the lease allows oned to run and read now.
    pub(crate) fn is_readable(&self) -> bool {
        Instant::now() < self.permit.borrow().read_until
    }

    /// Waits until the lease no longer allows oned to run and read.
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
