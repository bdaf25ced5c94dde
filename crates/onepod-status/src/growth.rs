//! The part of `/status` about the size of the database.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::StatusBoard;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrowthView {
    /// By table; most are counted together, as `other`.
    pub bytes: BTreeMap<String, u64>,
    pub finished_vms: u64,
}

impl StatusBoard {
    pub fn set_growth(&self, growth: GrowthView) {
        self.lock().status.growth = Some(growth);
    }
}
