//! The servers of a zone, in OpenNebula's own Raft.

use crate::numbered::numbered;

numbered! {
    /// `enum State` in `include/RaftManager.h`.
    State {
        Solo = 0,
        Candidate = 1,
        Follower = 2,
        Leader = 3,
        _ => Unknown,
    }
}

impl State {
    /// Whether this server may change something.
    #[must_use]
    pub fn leads(self) -> bool {
        matches!(self, Self::Solo | Self::Leader)
    }
}
