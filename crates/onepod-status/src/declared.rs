//! The part of `/status` about the declared cloud.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::words::words;

words! {
    /// How an object relates to its declaration. The cloud has the first state that one of its objects has.
    DeclaredState {
        /// The declaration has an error, and nothing of it is applied.
        Invalid "invalid"
        Failed "failed"
        /// OpenNebula is working on it.
        Pending "pending"
        /// It has changed since it was applied.
        Drifted "drifted"
        /// It needs another object first.
        Blocked "blocked"
        /// This front-end applies nothing, for example because it is a clone.
        Paused "paused"
        InSync "in-sync"
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclaredView {
    pub state: DeclaredState,
    pub checked_at: Timestamp,
    /// The number of objects that are not as declared.
    pub differing: usize,
    /// Those of them that are created as soon as OpenNebula accepts them.
    #[serde(default)]
    pub waiting: usize,
    /// The first of those that differ.
    pub objects: Vec<DeclaredObjectView>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclaredObjectView {
    /// In the values, such as `cloud.images.ubuntu`.
    pub path: String,
    pub state: DeclaredState,
    /// It can quote a driver, so clients without authentication do not get it.
    pub reason: Option<String>,
}
