//! One front-end at a time: a lease in the database, and a file lock on the volume.
//!
//! Two oned on one database corrupt it, and `OpenNebula` has no lock of its own against that. Both locks fail
//! closed: a front-end that cannot take or keep the locks does not write. The holder gives the lease up only
//! when the holder cannot serve clients and a standby can (`handover`), or for the first pod of a new revision
//! (`canary`).
//!
//! # The lease
//!
//! One row in the database names the holder and until when the lease is valid. The terms are those of
//! Kubernetes' leader election.
//!
//! ```text
//!  0 s       3 s       6 s       9 s  10 s             15 s             by default, without a standby
//!  0 s       1 s       2 s       3 s  4 s              7 s              by default, with a standby
//!  ├─────────┼─────────┼─────────┼────┼────────────────┼──────────────►
//!  last      renewals that fail  …    deadline:        duration:
//!  successful                         the lease is     another front-end
//!  renewal                            suspended        may take the lease
//! ```
//!
//! While the lease is suspended, the proxy between oned and the database (`proxy`) pauses oned. oned
//! continues after the next renewal, and is killed if the lease is lost. `machine` has the decisions. A
//! read-only server accepts no renewal, but no other front-end's claim either. So oned may keep reading from
//! such a server, as long as each new connection shows that the row still names this holder.
//!
//! Why two front-ends cannot write at the same time:
//!
//! 1. Every change of the row is one `UPDATE` that succeeds only if nobody has changed the row since it was
//!    read. Of two front-ends that claim the row, one fails. A Galera cluster checks this condition on all of
//!    its nodes. A renewal succeeds only with the holder's token, so if a paused oned continues, no other
//!    front-end has held the lease meanwhile.
//! 2. The holder counts the deadline on its own monotonic clock, from *before* it sent the last successful
//!    renewal. The server counts the duration from when it executed that renewal, which is later. So the
//!    holder has stopped some seconds before another one may begin, whatever the network and the two clocks'
//!    settings do.
//! 3. A statement can be on its way for longer, and a machine's clock can stand still. So a successor first
//!    ends the former holder's sessions. The proxy marks each session (`sessions`), and passes the session's
//!    first command on only after a renewal that was sent after the marking: either that renewal fails, or
//!    the successor finds the session. The successor cannot find sessions on another server of a cluster, so
//!    the proxy also passes nothing on after the deadline. One risk remains: a holder on another server whose
//!    clock stood still too, or that was frozen between this check and the next system call. A single
//!    front-end whose oned.conf is mounted has no proxy. Such a front-end kills oned at the deadline, and its
//!    successor begins only when no session has come from the former holder's address for 5 s.
//! 4. A server whose clock was set back never reports an expired lease. A row that has not changed for twice
//!    the duration on the waiting front-end's own clock counts as expired too.
//!
//! The next front-end need not wait for the end of the lease in two cases: the holder released the lease
//! after its services had stopped, or the next front-end has the holder's place. A place is a lock on the
//! volume, which the kernel releases only with the process, or a pod, whose containers never run at the same
//! time.
//!
//! A dump that locks all tables also blocks renewals. On a single server the holder then keeps the lease,
//! because its connection has a `GET_LOCK` lock without which nobody claims the lease (`named`).

use tokio::sync::watch;

pub mod acquire;
mod canary;
pub mod drift;
pub(crate) mod handle;
mod handover;
mod holder;
mod machine;
mod mailbox;
mod named;
mod notifier;
mod others;
pub mod renew;
mod row;
mod sessions;
mod sql;
mod token;
pub mod volume;

#[doc(hidden)]
pub use crate::compat::Proof;
pub use handle::LeaseHandle;
pub use holder::Holder;
pub use notifier::LeaseState;
use renew::LeaseKeeper;
use volume::VolumeLock;

/// Keeps other front-ends away from the database and from `/var/lib/one` until the guard is dropped.
#[derive(Debug)]
pub struct Guard {
    lease: Option<LeaseKeeper>,
    _volume: Option<VolumeLock>,
}

impl Guard {
    pub fn of_server(lease: LeaseKeeper, volume: Option<VolumeLock>) -> Self {
        Self {
            lease: Some(lease),
            _volume: volume,
        }
    }

    pub fn of_file(volume: Option<VolumeLock>) -> Self {
        Self {
            lease: None,
            _volume: volume,
        }
    }

    /// A handle with which writers check that the lease is still held. `None` for sqlite, which has no lease.
    pub fn lease_handle(&self) -> Option<LeaseHandle> {
        self.lease.as_ref().map(LeaseKeeper::handle)
    }

    /// A channel with the current state of the lease and its changes. `None` for sqlite, which has no lease.
    #[must_use]
    pub fn lease_state(&self) -> Option<watch::Receiver<LeaseState>> {
        self.lease.as_ref().map(LeaseKeeper::state)
    }

    /// Waits until this front-end may no longer write to the database, and returns the reason.
    pub async fn lost(&self) -> String {
        if let Some(mut state) = self.lease_state()
            && let Ok(lost) = state.wait_for(|state| *state != LeaseState::Held).await
            && let LeaseState::Fenced(reason) | LeaseState::Taken(reason) = &*lost
        {
            return reason.clone();
        }
        std::future::pending().await
    }

    /// Waits while the lease is suspended, which means that writing is forbidden because a renewal is
    /// overdue. Returns true if the lease is held again, and false if it is lost.
    pub async fn is_held_again(&self) -> bool {
        let Some(mut state) = self.lease_state() else {
            return true;
        };
        let settled = state.wait_for(|state| !matches!(state, LeaseState::Fenced(_)));
        settled.await.is_ok_and(|state| *state == LeaseState::Held)
    }

    /// Releases the lease, so that the next front-end need not wait for the lease to expire. Call this
    /// function only after everything that writes to the database has stopped.
    pub async fn release(self) {
        if let Some(lease) = self.lease {
            lease.release().await;
        }
    }
}
