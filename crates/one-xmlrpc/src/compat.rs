//! The names under which earlier releases had what is now in `one-objects`.

pub use one_objects::host::{State as HostState, Status as HostStatus};
pub use one_objects::raft::State as RaftState;
