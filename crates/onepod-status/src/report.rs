//! The whole answer of `/status`.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::StatusBoard;
use crate::checks::ChecksView;
use crate::guests::GuestsView;
use crate::hosts::HostsView;
use crate::inventory::InventoryView;
use crate::ownership::OwnershipView;
use crate::storage::StorageView;
use crate::view::Status;

/// New fields of `/status` belong here: [`Status`] is exhaustive, so a new field there would break its users.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StatusReport {
    #[serde(flatten)]
    pub status: Status,
    #[serde(default)]
    pub storage: StorageView,
    #[serde(default)]
    pub inventory: InventoryView,
    /// The timers whose last finished run has failed.
    #[serde(default)]
    pub failed_timers: BTreeSet<String>,
    #[serde(default)]
    pub guests: GuestsView,
    #[serde(default)]
    pub checks: ChecksView,
    #[serde(default)]
    pub hosts: HostsView,
    #[serde(default)]
    pub ownership: OwnershipView,
}

impl From<Status> for StatusReport {
    fn from(status: Status) -> Self {
        Self {
            status,
            ..Self::default()
        }
    }
}

impl StatusBoard {
    pub fn report(&self, status: Status) -> StatusReport {
        let shared = self.lock();
        StatusReport {
            status,
            storage: shared.storage.clone(),
            inventory: shared.inventory.clone(),
            failed_timers: shared.failed_timers.clone(),
            guests: shared.guests.clone(),
            checks: ChecksView {
                is_update_stuck: shared.is_update_stuck(),
                ..shared.checks.clone()
            },
            hosts: shared.hosts.clone(),
            ownership: shared.ownership.clone(),
        }
    }
}
