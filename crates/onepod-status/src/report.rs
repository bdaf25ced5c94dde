//! The whole answer of `/status`.

use std::collections::BTreeSet;
use std::time::Instant;

use serde::{Deserialize, Serialize};

use crate::StatusBoard;
use crate::checks::ChecksView;
use crate::guests::GuestsView;
use crate::hosts::HostsView;
use crate::inventory::InventoryView;
use crate::ownership::OwnershipView;
use crate::routing::StandbyView;
use crate::storage::StorageView;
use crate::strangers::StrangerView;
use crate::view::{Role, Status};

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
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub strangers: Vec<StrangerView>,
    /// Only the active front-end has them, and only while it can read Kubernetes' pods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub standbys: Vec<StandbyView>,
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
        let standbys = match status.role {
            Some(Role::Active) => shared.routing.standbys(Instant::now()),
            _ => Vec::new(),
        };
        StatusReport {
            status,
            standbys,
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
            strangers: shared.strangers.clone(),
        }
    }
}
