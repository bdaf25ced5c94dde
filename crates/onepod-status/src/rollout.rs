//! Keeps a new standby not ready until its revision has served.
//!
//! Helm, Argo CD and Flux take a `StatefulSet` whose pods are all ready for a success, but a standby does not run oned. The pod that an
//! update replaces last finds only front-ends of its own revision, so its readiness can stand for the cloud's. A standby beside
//! another revision is ready at once, because the update must go on to that pod.

use crate::StatusBoard;

impl StatusBoard {
    /// Records that this pod has a revision, of which no front-end is known to have served.
    pub fn begin_rollout(&self) {
        self.lock().awaits_rollout = true;
    }

    /// Records that the active front-end has served, or has another revision. This lasts, so a takeover leaves the pod ready.
    pub fn end_rollout(&self) {
        self.lock().awaits_rollout = false;
    }

    /// Whether the pod is ready only if it serves clients itself.
    pub fn awaits_rollout(&self) -> bool {
        self.lock().awaits_rollout
    }
}
