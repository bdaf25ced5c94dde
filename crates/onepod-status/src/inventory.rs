//! The field `inventory` of `/status`: how many hosts, virtual machines and datastores are in which state.
//!
//! oned is asked only after somebody has asked for the inventory, so an idle front-end makes no calls. The inventory has no names,
//! because `/status` has no login.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use jiff::{SignedDuration, Timestamp};
use onepod_os::files::space::Capacity;
use serde::{Deserialize, Serialize};

use crate::view::Status;
use crate::words::words;
use crate::{Phase, ServiceState, StatusBoard};

/// An older measurement says nothing about the present.
pub(crate) const MAX_MEASUREMENT_AGE: SignedDuration = SignedDuration::from_mins(1);

/// The pause after a reading is this many times as long as the reading, so that clients cannot keep a large cloud's oned busy.
const PAUSE_FACTOR: u32 = 20;
const MIN_PAUSE: Duration = Duration::from_secs(5);
const MAX_PAUSE: Duration = MAX_MEASUREMENT_AGE.unsigned_abs();

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct InventoryView {
    pub is_reading: bool,
    /// When the last reading ended.
    pub read_at: Option<Timestamp>,
    /// `None` before the first reading, and after one that has failed.
    pub counts: Option<Inventory>,
    /// The object at whose damaged XML the last reading has failed, such as `VM 7`.
    #[serde(default)]
    pub unreadable: Option<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Inventory {
    pub hosts: HostCounts,
    pub vms: VmCounts,
    /// The bytes of each datastore whose size oned knows.
    pub datastores: Vec<Capacity>,
    /// `None` if the services do not log in with a secret.
    pub service_login: Option<ServiceLogin>,
    /// The id of this zone, if it refuses changes.
    pub disabled_zone: Option<i32>,
    /// Of the monitored hosts' memory or CPU, whichever is more.
    pub allocated_percent: u64,
    /// The ids of pending machines on which the scheduler has left no message.
    pub pending_without_reason: BTreeSet<i32>,
    /// The ids of pending machines for which oned has refused the scheduler's choice.
    pub refused: BTreeSet<i32>,
    /// oned's reason for one of them. A tenant can change it, and clients without a login do not get it.
    pub refusal: Option<String>,
    pub failed_images: Vec<i32>,
    /// Images that have been waiting for their content for minutes.
    pub locked_images: Vec<i32>,
    pub nearly_full_networks: Vec<i32>,
    /// The ids of machines.
    pub failed_vm_backups: Vec<i32>,
    pub overdue_vm_backups: Vec<i32>,
    /// The ids of OneFlow's services.
    pub failed_services: Vec<i32>,
}

words! {
    /// The result of a login as serveradmin, with which the services act for their users.
    #[non_exhaustive]
    ServiceLogin {
        Works "works"
        Rejected "rejected"
        Disabled "disabled"
        Unanswered "unanswered"
    }
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HostCounts {
    pub on: usize,
    pub error: usize,
    /// Hosts that have not sent monitoring data yet.
    pub init: usize,
    /// Disabled or offline.
    pub disabled: usize,
}

/// Finished virtual machines are not counted.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct VmCounts {
    pub running: usize,
    pub failed: usize,
    /// Machines whose hosts do not report on them.
    pub unknown: usize,
    pub pending: usize,
    /// On hold, stopped, suspended, powered off or undeployed.
    pub off: usize,
    /// In an operation, such as a boot or a migration.
    pub busy: usize,
}

impl Status {
    pub(crate) fn is_oned_ready(&self) -> bool {
        let oned = self.services.iter().find(|service| service.name == "oned");
        self.phase == Phase::Running && oned.is_some_and(|oned| oned.state == ServiceState::Ready)
    }
}

impl StatusBoard {
    /// Asks for a new reading unless one runs or has just ended. Does not wait for it.
    pub fn request_inventory(&self) {
        let mut shared = self.lock();
        if shared.status.is_oned_ready()
            && !shared.inventory.is_reading
            && shared.next_inventory <= Instant::now()
        {
            shared.inventory.is_reading = true;
            self.inventory_requested.notify_one();
        }
    }

    pub async fn inventory_requested(&self) {
        self.inventory_requested.notified().await;
    }

    /// Ends a reading that took `duration`. A failed reading has no counts.
    pub fn set_inventory(&self, counts: Option<Inventory>, duration: Duration) {
        self.end_reading(counts, None, duration);
    }

    /// Ends a reading that has failed at this object.
    pub fn set_unreadable_object(&self, object: String, duration: Duration) {
        self.end_reading(None, Some(object), duration);
    }

    fn end_reading(&self, counts: Option<Inventory>, unreadable: Option<String>, duration: Duration) {
        let mut shared = self.lock();
        shared.next_inventory = Instant::now() + (duration * PAUSE_FACTOR).clamp(MIN_PAUSE, MAX_PAUSE);
        shared.inventory = InventoryView {
            is_reading: false,
            read_at: Some(Timestamp::now()),
            counts,
            unreadable,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ServiceView;

    #[test]
    fn a_reading_needs_a_ready_oned_and_a_pause() {
        let board = StatusBoard::new();
        let starts_reading = || {
            board.request_inventory();
            board.lock().inventory.is_reading
        };
        board.set_phase(Phase::Running);
        assert!(!starts_reading());
        let oned = ServiceView {
            name: "oned".to_owned(),
            state: ServiceState::Ready,
            ..ServiceView::default()
        };
        board.set_services(vec![oned], true);
        assert!(starts_reading());
        board.set_inventory(None, Duration::from_secs(30));
        assert!(!starts_reading());
        board.lock().next_inventory = Instant::now();
        assert!(starts_reading());
    }
}
