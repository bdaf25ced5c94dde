//! How the slaves of a federation compare with their master.

use serde::{Deserialize, Serialize};

use crate::StatusBoard;
use crate::words::words;

words! {
    /// The state of a slave's shared tables.
    ZoneState {
        InSync "in-sync"
        /// The master has changes that the slave has not applied yet, or checksums have not confirmed the tables.
        Behind "behind"
        /// The replication cannot make the tables equal again.
        Diverged "diverged"
        /// The master or the slave cannot be asked.
        Unknown "unknown"
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZoneView {
    pub name: String,
    pub state: ZoneState,
    /// The number of changes that the slave has not applied, and the age of the oldest one.
    pub lag_records: Option<u64>,
    pub lag_seconds: Option<u64>,
    /// What is wrong and what to do. It is empty for a slave that is only a moment behind.
    pub reason: String,
}

impl ZoneView {
    /// The view of a slave that could not be compared with its master.
    pub fn unknown(name: &str, reason: String) -> Self {
        Self {
            name: name.to_owned(),
            state: ZoneState::Unknown,
            lag_records: None,
            lag_seconds: None,
            reason,
        }
    }
}

impl StatusBoard {
    /// Returns the previous views.
    pub fn replace_zones(&self, zones: Vec<ZoneView>) -> Vec<ZoneView> {
        std::mem::replace(&mut self.lock().status.zones, zones)
    }
}
